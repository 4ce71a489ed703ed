/** `use` over REST, when several programs share a login and reconnect. */
import { once } from 'node:events';
import { Agent, request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { ErrorCode } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { sql, type SqlResponse } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const dnode = await startDnode();
for (const db of ['live', 'trial']) {
  await sql(dnode, `create database ${db}`);
  await sql(dnode, `create table ${db}.m (ts timestamp, v int) tags (k int)`);
  await sql(dnode, `create table ${db}.t using ${db}.m tags (1)`);
  await sql(dnode, `create table ${db}.only_${db} (ts timestamp, v int)`);
}

/** Sends a statement from an address, on a new connection unless there is an agent. */
async function send(
  localAddress: string,
  text: string,
  { agent = false, path = '/rest/sql' }: { agent?: Agent | false; path?: string } = {},
): Promise<SqlResponse> {
  const options = { method: 'POST', auth: 'root:taosdata', family: 4, localAddress, agent };
  const sent = request(dnode.rest + path, options).end(text);
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  return (await json(response)) as SqlResponse;
}

const valuesOf = async (table: string) => (await sql(dnode, `select v from ${table}`)).flat();

test('each address has its own database', async () => {
  await send('127.0.0.2', 'use live');
  await send('127.0.0.3', 'use trial');
  await send('127.0.0.2', 'insert into t values (now, 1)');
  await send('127.0.0.3', 'insert into t values (now, 2)');
  expect([await valuesOf('live.t'), await valuesOf('trial.t')]).toEqual([[1], [2]]);
});

test.each([
  'insert into t values (now, 3)',
  'insert into trial.only_trial values (now, 3) t values (now, 3)',
  'insert into added using m tags (2) values (now, 3)',
  'insert into trial.only_trial select ts, v from t',
  'select * from T',
  'select * from only_trial where v in (select v from m)',
  'delete from t where v > 0',
  'create table added using m tags (2)',
  'alter table m add column w int',
  'describe t',
  'drop table t',
])('a table of two chosen databases is refused: %s', async (text) => {
  await send('127.0.0.4', 'use live');
  await send('127.0.0.4', 'use trial');
  expect(await send('127.0.0.4', text)).toMatchObject({
    code: ErrorCode.TSC_DB_NOT_SELECTED,
    desc: expect.stringMatching(/both live and trial.*name the database in the URL/u),
  });
  expect(await valuesOf('trial.only_trial')).toEqual([]);
});

test('statements with only one meaning run', async () => {
  const from = '127.0.0.5';
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(() => agent.destroy());
  await send(from, 'use live', { agent });
  await send(from, 'use trial');
  await send(from, 'insert into t values (now + 1s, 4)', { agent });
  await send(from, 'insert into live.t values (now + 2s, 5)');
  await send(from, 'insert into t values (now + 3s, 6)', { path: '/rest/sql/live' });
  await send(from, 'insert into only_trial values (now, 7)');
  expect((await valuesOf('live.t')).slice(-3)).toEqual([4, 5, 6]);
  expect(await valuesOf('trial.only_trial')).toEqual([7]);
  await sql(dnode, 'drop database live');
  expect(await send(from, 'select * from t')).toMatchObject({ code: 0 });
});
