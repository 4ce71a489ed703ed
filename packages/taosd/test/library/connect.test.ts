/** `connect()` against a server with certificate files and HTTP workers. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { json } from 'node:stream/consumers';
import { connect, type ConnectOptions, type Connection } from '@tdnode/client';
import { ErrorCode } from '@tdnode/common';
import { until, writeCertificate } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';

const T0 = Date.UTC(2024, 0, 1);
const folder = mkdtempSync(path.join(tmpdir(), 'tdnode-connect-'));
const certificate = writeCertificate(path.join(folder, 'server'));
let taosd: Taosd;
let db: Connection;

beforeAll(async () => {
  taosd = await startTaosd({
    ...certificate,
    httpWorkers: 2,
  });
  db = await connect(`${taosd.rest}/d`);
  await db.execute('create database d keep 36500');
});
afterAll(async () => {
  await db.close();
  await taosd.dispose();
  rmSync(folder, { recursive: true });
});

async function open(options: ConnectOptions = {}, url = taosd.rest): Promise<Connection> {
  const connection = await connect(url, { database: 'd', ...options });
  onTestFinished(() => connection.close());
  return connection;
}

test('a token over TLS has the rights of its user, until it is dropped', async () => {
  await db.execute('create table secure (ts timestamp, v int)');
  await db.execute('create user collector pass ?', ['p@ss']);
  await db.execute('grant write on d.* to collector');
  const [row] = await db.query<[string]>('create token one from user collector', [], {
    rowMode: 'array',
  });
  const url = taosd.rest.replace('http://127.0.0.1', 'https://localhost');
  await expect(connect(url)).rejects.toThrow('the option ca');
  await expect(connect(taosd.rest, { password: 'wrong' })).rejects.toMatchObject({ code: 3 });
  await open({}, taosd.rest.replace('//', '//collector:p%40ss@'));

  const own = await open({ token: row![0], ca: readFileSync(certificate.tlsCa) }, url);
  const writer = await own.writer('secure');
  await writer.write({ ts: T0 });
  await writer.close();
  await expect(own.query('select * from secure')).rejects.toMatchObject({ code: 771 });
  await db.execute('drop token one');
  await until(async () =>
    expect(await own.query('select 1').catch((error: unknown) => error)).toMatchObject({ code: 3 }),
  );
});

test.each(['', '/write', '/overwrite', '/import', '/hello'])(
  '/rpc/sql%s obeys the rules of the REST port',
  async (call) => {
    const answerTo = async (
      headers: Record<string, string>,
      auth: string | null = 'root:taosdata',
    ) => {
      const options = { method: 'POST', auth, headers, agent: false };
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        request(`${taosd.rest}/rpc/sql${call}`, options, resolve).on('error', reject).end();
      });
      return json(response);
    };
    expect(await answerTo({}, null)).toMatchObject({ code: ErrorCode.HTTP_NO_AUTH_INFO });
    // With this header a client is not local, so it cannot use the default password.
    expect(await answerTo({ via: 'proxy' })).toMatchObject({ code: ErrorCode.RPC_AUTH_FAILURE });
    const form = { 'sec-fetch-mode': 'navigate', 'sec-fetch-site': 'cross-site' };
    expect(await answerTo(form)).toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
    const large = { 'content-length': String(9 * 2 ** 20) };
    expect(await answerTo(large)).toMatchObject({ code: ErrorCode.HTTP_REQUSET_TOO_BIG });
  },
);

test('a server that requires TLS says so', async () => {
  await taosd.stop();
  taosd.change({ restfulTls: 'require' });
  taosd.launch();
  await until(async () =>
    expect(await connect(taosd.rest).catch(String)).toContain('use https instead of http'),
  );
});
