/** Logins on `postgresPort`, with node-postgres and raw sockets. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { until, writeCertificate, sql, WITH_POSTGRES } from '@tdnode/testkit';
import { Client, type ClientConfig } from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { newTaosd, type Server } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { taosd } from '../shared-server.ts';

const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex');
const COPY_DONE = Buffer.from('6300000004', 'hex');

/** `ended` resolves with the error with which the server ends the session. */
async function logIn(server: Server, user: string, password: string, more: ClientConfig = {}) {
  const client = new Client({
    host: '127.0.0.1',
    port: server.postgresPort,
    user,
    password,
    ...more,
  });
  let method = 'clear text';
  client.connection.on('authenticationSASLFinal', () => (method = 'SCRAM'));
  const key = { processID: 0, secretKey: 0 };
  client.connection.on('backendKeyData', (message) => Object.assign(key, message));
  const ended = new Promise((resolve) => client.on('error', resolve));
  await client.connect();
  onTestFinished(() => client.end());
  return { client, method, key, ended };
}

/** The method of a login, or the SQLSTATE of its refusal. */
function outcome(...login: Parameters<typeof logIn>): Promise<string> {
  return logIn(...login).then(
    ({ method }) => method,
    ({ code }: { code: string }) => code,
  );
}

/** Sends bytes, and returns all that arrives until the server closes the connection. */
async function responseTo(server: Server, bytes: Buffer): Promise<string> {
  const socket = connect(server.postgresPort, '127.0.0.1');
  socket.write(bytes);
  return (await socket.toArray()).join('');
}

test('a verifier follows its password through changes, dumps and hashes', async () => {
  const password = 'p\u00aass\u00a0wo\u0308rd';
  await sql(taosd, `create user pg_ann pass '${password}'`);
  await sql(taosd, 'alter user pg_ann privilege read');
  expect(await outcome(taosd, 'pg_ann', password)).toBe('SCRAM');
  const hash = String((await sql(taosd, 'show create user pg_ann'))[0]![1]).split("'")[1]!;
  await sql(taosd, `create user pg_copy pass '${hash}'`);
  expect(await outcome(taosd, 'pg_copy', password)).toBe('SCRAM');

  await sql(taosd, "alter user pg_ann pass 'second'");
  expect(await outcome(taosd, 'pg_ann', password)).toBe('28P01');
  expect(await outcome(taosd, 'pg_ann', 'second')).toBe('SCRAM');
  await sql(taosd, `alter user pg_ann pass '${hash.split(':')[0]}'`);
  expect(await outcome(taosd, 'pg_ann', 'second')).toBe('28P01');
  expect(await outcome(taosd, 'pg_ann', password)).toBe('clear text');
});

test.each(['pg_nobody', '_root', 'ü'.repeat(64), 'x'.repeat(3000)])(
  'a name that cannot log in is refused like a wrong password (%#)',
  async (user) => expect(await outcome(taosd, user, 'taosdata')).toBe('28P01'),
);

test('a session lasts as long as its password or token', async () => {
  await sql(taosd, "create user pg_bob pass 'one'");
  const withPassword = await logIn(taosd, 'pg_bob', 'one');
  const token = String((await sql(taosd, 'create token pg_token from user pg_bob'))[0]![0]);
  const { client } = await logIn(taosd, 'pg_bob', token);
  const change = "alter user pg_bob pass 'two'";
  await expect(client.query(change)).rejects.toMatchObject({ code: '42501' });
  await sql(taosd, 'drop token pg_token');
  await expect(client.query('select 1')).rejects.toThrow(/no user pg_bob|not queryable/u);
  await withPassword.client.query(change);
  expect(await withPassword.ended).toMatchObject({ severity: 'FATAL', code: '28P01' });
});

test('the database must exist and be granted, unless its name is a default', async () => {
  for (const name of ['pg_mine', 'pg_other']) await sql(taosd, `create database ${name}`);
  await sql(taosd, "create user pg_eve pass 'pw'");
  await sql(taosd, 'grant read on pg_mine.* to pg_eve');
  for (const [database, db] of Object.entries({
    pg_mine: 'pg_mine',
    pg_eve: null,
    postgres: null,
  })) {
    const { client } = await logIn(taosd, 'pg_eve', 'pw', { database });
    expect((await client.query('select database() as db')).rows).toEqual([{ db }]);
  }
  expect(await outcome(taosd, 'pg_eve', 'pw', { database: 'pg_other' })).toBe('3D000');
  expect(await outcome(taosd, 'root', 'taosdata', { database: 'pg_none' })).toBe('3D000');
});

test('a cancel request needs the secret of its session', async () => {
  await sql(taosd, 'create database pg_cancel');
  await sql(taosd, 'create table pg_cancel.t (ts timestamp, v int)');
  const { client, key } = await logIn(taosd, 'root', 'taosdata');
  // A copy runs for as long as its client wants.
  const cancelCopy = (secret: number): Promise<unknown> =>
    new Promise((resolve) => {
      const request = Buffer.from(Int32Array.of(16, 80_877_102, key.processID, secret).buffer);
      client.query({
        submit: () => client.connection.query('copy pg_cancel.t from stdin'),
        handleCopyInResponse: async () => {
          await responseTo(taosd, request.swap32());
          client.connection.stream.write(COPY_DONE);
        },
        handleCommandComplete: resolve,
        handleError: resolve,
        handleReadyForQuery: () => {},
      });
    });
  expect(await cancelCopy(key.secretKey ^ 1)).toMatchObject({ text: 'COPY 0' });
  expect(await cancelCopy(key.secretKey)).toMatchObject({ code: '57014' });
});

test('a new server with required TLS, from its first login to its shutdown', async () => {
  const server = await newTaosd({ ...WITH_POSTGRES, postgresTls: 'require' });
  onTestFinished(() => server.dispose());
  const stem = `${server.dir}/node`;
  const tls = () => ({ ssl: { ca: readFileSync(`${stem}.pem`), servername: 'localhost' } });
  server.change(writeCertificate(stem));
  await server.startOnFreePorts();
  await until(async () => expect(await outcome(server, 'root', 'taosdata', tls())).toBe('SCRAM'));
  const { client, ended } = await logIn(server, 'root', 'taosdata', tls());
  expect(await outcome(server, 'root', 'taosdata')).toBe('28000');
  expect(await responseTo(server, Buffer.concat([SSL_REQUEST, Buffer.from('x')]))).toContain(
    'unencrypted data after the request for TLS',
  );
  const garbling = connect(server.postgresPort, '127.0.0.1');
  garbling.once('data', () => garbling.write('this is no handshake')).write(SSL_REQUEST);
  await once(garbling, 'close');

  expect(await outcome(server, 'root', 'wrong', tls())).toBe('28P01');
  expect((await server.metrics())['tdnode_logins_refused_total']).toBe(1);
  await client.query("create user ann pass 'pw'");
  await waitForLog(server, /user root at 127\.0\.0\.1:\d+: create user ann pass \*\*\*/u);

  writeCertificate(stem);
  process.kill(server.pid, 'SIGHUP');
  await until(async () => expect(await outcome(server, 'ann', 'pw', tls())).toBe('SCRAM'));
  expect(await server.stop()).toBe(0);
  expect(await ended).toMatchObject({ code: '57P01' });
  await server.start();
  expect(await outcome(server, 'ann', 'pw', tls())).toBe('SCRAM');
});

test('a dnode without an mnode logs users in before and after an upgrade', async () => {
  const cluster = await clusterOf(0, { ...WITH_POSTGRES, numOfMnodes: 1 });
  const first = await cluster.join({ maxFeatureLevel: 35 });
  const second = await cluster.join();
  await sql(first, "create user old pass 'pw'");
  expect(await outcome(second, 'old', 'pw')).toBe('clear text');

  await first.stop();
  first.change({ maxFeatureLevel: 36 });
  await first.start();
  await until(async () => expect(await outcome(second, 'root', 'taosdata')).toBe('SCRAM'));
  expect(await outcome(second, 'old', 'pw')).toBe('clear text');
  expect(await outcome(second, '€'.repeat(64), 'pw')).toBe('28P01');
  await sql(first, "alter user old pass 'pw'");
  const { method, ended } = await logIn(second, 'old', 'pw');
  expect(method).toBe('SCRAM');
  await sql(first, 'drop user old');
  expect(await ended).toMatchObject({ code: '28P01' });
});

test('a full port says so, and only a login displaces a session, which must be idle', async () => {
  const server = await newTaosd({ ...WITH_POSTGRES, maxConnections: 4 });
  onTestFinished(() => server.dispose());
  await server.start();
  const fromElsewhere = (): Socket =>
    connect({ host: '127.0.0.1', port: server.postgresPort, localAddress: '127.0.0.2' });
  // The driver connects the socket that it is given.
  const stream = (): Socket => Object.assign(fromElsewhere(), { connect() {} });
  const sessions = await Promise.all([1, 2, 3, 4].map(() => logIn(server, 'root', 'taosdata')));
  const withoutLogin = fromElsewhere();
  withoutLogin.write(SSL_REQUEST);
  await once(withoutLogin, 'data');
  withoutLogin.destroy();
  expect(await outcome(server, 'root', 'taosdata')).toBe('53300');

  for (const { client } of sessions) await client.query('begin');
  expect(await outcome(server, 'root', 'taosdata', { stream })).toBe('53300');
  await sessions[2]!.client.query('commit');
  expect(await outcome(server, 'root', 'taosdata', { stream })).toBe('SCRAM');
  expect(await sessions[2]!.ended).toMatchObject({ code: '53300' });
});
