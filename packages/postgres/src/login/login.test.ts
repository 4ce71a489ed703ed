/** The messages before login, over a stream in memory that appears to come from another host. */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { ErrorCode, TaosError } from '@tdnode/common';
import type { ScramChallenge, ScramProof } from '@tdnode/contracts';
import type { DataService } from '@tdnode/coordinator';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PostgresError } from '../wire/errors.ts';
import { MessageWriter } from '../wire/message-writer.ts';
import { authenticate } from './authenticate.ts';
import { LoginChannel } from './login-channel.ts';
import { negotiate } from './startup.ts';

const CHALLENGE: ScramChallenge = { salt: new Uint8Array(3), iterations: 1, needsClearText: true };
const REMOTE = '192.0.2.1';
const PROOF = Buffer.alloc(32).toString('base64');

const typed = (): MessageWriter => new MessageWriter().begin('p');
const untyped = (code: number, text = ''): Buffer =>
  typed().int32(code).bytes(Buffer.from(text)).end().take().subarray(1);
const response = (text: string): Buffer => typed().bytes(Buffer.from(text)).end().take();
const initial = (text: string, mechanism = 'SCRAM-SHA-256'): Buffer =>
  typed().string(mechanism).int32(text.length).bytes(Buffer.from(text)).end().take();
const final = (nonce: string): Buffer => response(`c=biws,r=${nonce},p=${PROOF}`);
const STARTUP = untyped(0x3_0000, 'user\0ann\0\0');
const [SSL, GSS] = [untyped(80_877_103), untyped(80_877_104)];
const FIRST = initial('n,,n=,r=abc');

/** Bytes, or a function of the server's nonce. */
type Step = Buffer | ((nonce: string) => Buffer);

/** Sends the steps to a server that refuses all credentials, and disconnects. */
async function attempt(steps: readonly Step[], remoteAddress = REMOTE) {
  let received = '';
  const checked: (string | ScramProof)[] = [];
  const refuse = (credential: string | ScramProof): Promise<never> => {
    checked.push(credential);
    return Promise.reject(new TaosError(ErrorCode.RPC_AUTH_FAILURE));
  };
  const service: Partial<DataService> = {
    scramChallenge: async () => CHALLENGE,
    authenticateScram: refuse,
    authenticate: (_user, password) => refuse(password),
  };
  const socket = new Duplex({
    read: () => {},
    write: (chunk: Buffer, _encoding, done) => {
      received += chunk.toString('latin1');
      done();
    },
  });
  const channel = new LoginChannel(Object.assign(socket, { remoteAddress }) as Socket);
  const outcome = negotiate(channel, undefined)
    .then<unknown>((request) =>
      request.kind === 'cancel'
        ? request.kind
        : authenticate(channel, request.user, service as DataService),
    )
    .catch((error: unknown) =>
      error instanceof PostgresError ? `${error.sqlState} ${error.message}` : error,
    );
  for (const step of steps) {
    socket.push(
      typeof step === 'function' ? step(/r=(abc.{24})/u.exec(received)?.[1] ?? '') : step,
    );
    await new Promise((resolve) => setImmediate(resolve));
  }
  socket.destroy();
  return { outcome: await outcome, received, checked };
}

test('another host without TLS is never asked for clear text, and is told what to do', async () => {
  const { outcome, received, checked } = await attempt([GSS, SSL, STARTUP, FIRST, final]);
  expect(received).toContain('NNR\0\0\0\x17\0\0\0\nSCRAM-SHA-256\0\0');
  expect(checked).toMatchObject([{ user: 'ann' }]);
  expect(outcome).toMatch(/^28P01 .*needs TLS or the local host.*alter user$/u);
});

test('the local host may send clear text', async () => {
  expect(await attempt([STARTUP, response('pw\0')], '::1')).toMatchObject({
    outcome: '28P01 password authentication failed for user "ann"',
    checked: ['pw'],
  });
});

test('a newer client is told the version, and the extensions that are unknown', async () => {
  const { received } = await attempt([untyped(0x3_0002, 'user\0ann\0_pq_.x\0on\0\0')]);
  expect(received).toContain('v\0\0\0\x13\0\x03\0\0\0\0\0\x01_pq_.x\0R');
});

test.each<[string, Step[]]>([
  ['0A000 unsupported protocol 2.0', [untyped(0x2_0000)]],
  ['28000 the startup message has no user', [untyped(0x3_0000, '\0')]],
  ['08P01 invalid message length', [Buffer.from('GET / HTTP/1.1\r\n')]],
  ['08P01 invalid message length 10001', [STARTUP, Buffer.from("p\0\0'\x11")]],
  ['08P01 encryption was already negotiated', [SSL, SSL]],
  ['08P01 expected a password message', [STARTUP, Buffer.from('Q\0\0\0\x05\0')]],
  ['08P01 the SASL mechanism must be', [STARTUP, initial('', 'PLAIN')]],
  ['08P01 malformed SCRAM message', [STARTUP, initial('p=tls-unique,,n=,r=abc')]],
  ['08P01 malformed SCRAM message', [STARTUP, initial('n,a=root,n=,r=abc')]],
  ['08P01 the final SCRAM message', [STARTUP, FIRST, final('abc')]],
  ['08P01 the final SCRAM message', [STARTUP, initial('y,,n=,r=abc'), final]],
])('refuses with %s', async (error, steps) => {
  expect(await attempt(steps)).toMatchObject({
    outcome: expect.stringContaining(error),
    checked: [],
  });
});

test('any change to the messages of a login ends in an error with an SQLSTATE', async () => {
  const logins = fc.constantFrom<[Step[], string]>(
    [[GSS, SSL, STARTUP, FIRST, final], REMOTE],
    [[STARTUP, response('pw\0')], '::1'],
    [[untyped(80_877_102, '12345678')], REMOTE],
  );
  const edit = fc.record({
    step: fc.nat(),
    at: fc.nat(),
    added: fc.uint8Array({ maxLength: 6 }),
    removed: fc.option(fc.nat(8), { freq: 2 }),
  });
  const edits = fc.array(edit, { minLength: 1, maxLength: 3 });
  const property = fc.property(logins, edits, async ([valid, address], changes) => {
    const steps = [...valid];
    for (const { step, at, added, removed } of changes) {
      const before = steps[step % steps.length]!;
      steps[step % steps.length] = (nonce) => {
        const bytes = typeof before === 'function' ? before(nonce) : before;
        const from = at % (bytes.length + 1);
        const rest = bytes.subarray(from + (removed ?? added.length));
        return Buffer.concat([bytes.subarray(0, from), added, rest]);
      };
    }
    expect((await attempt(steps, address)).outcome).toMatch(/^(?:cancel$|[02]\w{4} )/u);
  });
  await fc.assert(property, { numRuns: process.env['TDNODE_FULL'] === '1' ? 30_000 : 3000 });
}, 120_000);
