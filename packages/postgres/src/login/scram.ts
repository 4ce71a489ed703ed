/** The messages of SCRAM-SHA-256 (RFC 5802), without channel binding. The mnode holds the keys. */
import { randomBytes } from 'node:crypto';
import type { ScramChallenge, ScramProof } from '@tdnode/contracts';
import { protocolViolation } from '../wire/errors.ts';
import { strictText } from '../wire/message-body.ts';
import type { LoginChannel } from './login-channel.ts';

const MECHANISM = 'SCRAM-SHA-256';
/** Three such messages fit into the mnode's call. */
const MAX_BYTES = 1024;
const NONCE_BYTES = 18;

/** The header, the rest, and the nonce. The name is ignored: the startup message has the user. */
const CLIENT_FIRST = /^([ny],,)(n=[^,]*,r=([!-+\--~]+)(?:,[a-z]=[^,]*)*)$/u;
/** All before the proof, the encoded header, the nonce, and the proof. */
const CLIENT_FINAL = /^(c=([^,]*),r=([^,]*)(?:,[a-oq-z]=[^,]*)*),p=([A-Za-z\d+/]{43}=)$/u;

/** Runs the exchange up to the client's proof, which it does not check. Throws PostgresError. */
export async function askForProof(
  channel: LoginChannel,
  user: string,
  { salt, iterations }: ScramChallenge,
): Promise<ScramProof> {
  const initial = await channel.ask('sasl', `${MECHANISM}\0\0`);
  const mechanism = initial.string();
  if (mechanism !== MECHANISM)
    throw protocolViolation(`the SASL mechanism must be ${MECHANISM}, not "${mechanism}"`);
  const first = initial.value() ?? (await channel.ask('saslContinue')).bytes();
  initial.end();
  const [, header, clientFirst, clientNonce] = partsOf(first, CLIENT_FIRST, 'n,,n=…,r=…');
  const nonce = clientNonce + base64(randomBytes(NONCE_BYTES));
  const serverFirst = `r=${nonce},s=${base64(salt)},i=${iterations}`;
  const final = (await channel.ask('saslContinue', serverFirst)).bytes();
  const [, clientFinal, binding, echoed, proof] = partsOf(final, CLIENT_FINAL, 'c=…,r=…,p=…');
  if (binding !== base64(Buffer.from(header!)) || echoed !== nonce)
    throw protocolViolation('the final SCRAM message does not repeat the header and the nonce');
  const authMessage = `${clientFirst},${serverFirst},${clientFinal}`;
  return { user, authMessage, proof: Buffer.from(proof!, 'base64') };
}

/** Ends the exchange by proving that the server has the verifier. */
export function sendSignature(channel: LoginChannel, signature: Uint8Array): void {
  channel.send('saslFinal', `v=${base64(signature)}`);
}

function partsOf(message: Buffer, form: RegExp, example: string): readonly string[] {
  const parts = message.length > MAX_BYTES ? null : form.exec(strictText(message));
  if (parts !== null) return parts;
  throw protocolViolation(
    `malformed SCRAM message: expected ${example} in at most ${MAX_BYTES} bytes`,
  );
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}
