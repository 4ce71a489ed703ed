/** Logins on `postgresPort`, and the end of their sessions. */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { startCluster, startDnode } from '@tdnode/testcluster';
import { sql, WITH_POSTGRES } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { SSL_REQUEST, logIn, outcome, responseTo } from './logins.ts';

const dnode = await startDnode(WITH_POSTGRES);
const COPY_DONE = Buffer.from('6300000004', 'hex');

test('a verifier follows its password through changes, dumps and hashes', async () => {
  const password = 'p\u00aass\u00a0wo\u0308rd';
  await sql(dnode, `create user pg_ann pass '${password}'`);
  await sql(dnode, 'alter user pg_ann privilege read');
  expect(await outcome(dnode, 'pg_ann', password)).toBe('SCRAM');
  const hash = String((await sql(dnode, 'show create user pg_ann'))[0]![1]).split("'")[1]!;
  await sql(dnode, `create user pg_copy pass '${hash}'`);
  expect(await outcome(dnode, 'pg_copy', password)).toBe('SCRAM');

  await sql(dnode, "alter user pg_ann pass 'second'");
  expect(await outcome(dnode, 'pg_ann', password)).toBe('28P01');
  expect(await outcome(dnode, 'pg_ann', 'second')).toBe('SCRAM');
  await sql(dnode, `alter user pg_ann pass '${hash.split(':')[0]}'`);
  expect(await outcome(dnode, 'pg_ann', 'second')).toBe('28P01');
  expect(await outcome(dnode, 'pg_ann', password)).toBe('clear text');
});

test.each(['pg_nobody', '_root', 'ü'.repeat(64), 'x'.repeat(3000)])(
  'a name that cannot log in is refused like a wrong password (%#)',
  async (user) => expect(await outcome(dnode, user, 'taosdata')).toBe('28P01'),
);

test('a session lasts as long as its password or token', async () => {
  await sql(dnode, "create user pg_bob pass 'one'");
  const withPassword = await logIn(dnode, 'pg_bob', 'one');
  const token = String((await sql(dnode, 'create token pg_token from user pg_bob'))[0]![0]);
  const { client } = await logIn(dnode, 'pg_bob', token);
  const change = "alter user pg_bob pass 'two'";
  await expect(client.query(change)).rejects.toMatchObject({ code: '42501' });
  await sql(dnode, 'drop token pg_token');
  await expect(client.query('select 1')).rejects.toThrow(/no user pg_bob|not queryable/u);
  await withPassword.client.query(change);
  expect(await withPassword.ended).toMatchObject({ severity: 'FATAL', code: '28P01' });
});

test('the database must exist and be granted, unless its name is a default', async () => {
  for (const name of ['pg_mine', 'pg_other']) await sql(dnode, `create database ${name}`);
  await sql(dnode, "create user pg_eve pass 'pw'");
  await sql(dnode, 'grant read on pg_mine.* to pg_eve');
  for (const [database, db] of Object.entries({
    pg_mine: 'pg_mine',
    pg_eve: null,
    postgres: null,
  })) {
    const { client } = await logIn(dnode, 'pg_eve', 'pw', { database });
    expect((await client.query('select database() as db')).rows).toEqual([{ db }]);
  }
  expect(await outcome(dnode, 'pg_eve', 'pw', { database: 'pg_other' })).toBe('3D000');
  expect(await outcome(dnode, 'root', 'taosdata', { database: 'pg_none' })).toBe('3D000');
});

test('a cancel request needs the secret of its session', async () => {
  await sql(dnode, 'create database pg_cancel');
  await sql(dnode, 'create table pg_cancel.t (ts timestamp, v int)');
  const { client, key } = await logIn(dnode, 'root', 'taosdata');
  // A copy runs for as long as its client wants.
  const cancelCopy = (secret: number): Promise<unknown> =>
    new Promise((resolve) => {
      const request = Buffer.from(Int32Array.of(16, 80_877_102, key.processID, secret).buffer);
      client.query({
        submit: () => client.connection.query('copy pg_cancel.t from stdin'),
        handleCopyInResponse: async () => {
          await responseTo(dnode, request.swap32());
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

test('a dnode without an mnode logs users in', async () => {
  const cluster = await startCluster({ dnodes: 0, settings: { ...WITH_POSTGRES, numOfMnodes: 1 } });
  const first = await cluster.join();
  const second = await cluster.join();
  await sql(first, "create user ann pass 'pw'");
  expect(await outcome(second, 'root', 'taosdata')).toBe('SCRAM');
  expect(await outcome(second, '€'.repeat(64), 'pw')).toBe('28P01');
  const { method, ended } = await logIn(second, 'ann', 'pw');
  expect(method).toBe('SCRAM');
  await sql(first, 'drop user ann');
  expect(await ended).toMatchObject({ code: '28P01' });
});

test('a full port says so, and only a login displaces a session, which must be idle', async () => {
  const server = await startDnode({ ...WITH_POSTGRES, maxConnections: 4 });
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
