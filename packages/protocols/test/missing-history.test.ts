/** Every interface says that history is missing, as a warning or, on request, as an error. */
import { startDnode } from '@tdnode/testcluster';
import { WITH_POSTGRES, objectsOf, sql, until } from '@tdnode/testkit';
import pg from 'pg';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { SocketClient } from '../../websocket/test/websocket-client.ts';
import { ProtocolClient } from './protocol-client.ts';

const LACKING = 'select min(`value`) from d.up';
const INCOMPLETE = expect.stringContaining('the result may be incomplete');
const REFUSED = expect.stringContaining('history is missing');

const dnode = await startDnode({ ...WITH_POSTGRES, maxFirstStreamCompDelay: 1000 });

async function post(user: string, parameters = ''): Promise<unknown> {
  const headers = { authorization: `Basic ${btoa(`${user}:password1`)}` };
  const url = `${dnode.rest}/rest/sql${parameters}`;
  return (await fetch(url, { method: 'POST', headers, body: LACKING })).json();
}

beforeAll(async () => {
  for (const text of [
    'create database d',
    'create stable d.up (ts timestamp, `value` double) tags (job nchar(8))',
    "insert into d.a using d.up tags ('a') values (now - 50d, 1) (now - 1d, 2)",
    'create tsma daily on d.up function(max(`value`)) interval(1d)',
    'alter stable d.up keep 30',
    "create user plain pass 'password1'",
    "create user bi pass 'password1'",
    'alter user bi missing_history error',
    "alter user bi pass 'password1'",
  ])
    await sql(dnode, text);
  await until(async () => expect(await post('plain')).toMatchObject({ warning: INCOMPLETE }));
});

test("over REST, the URL's setting overrides the user's", async () => {
  expect(await post('plain', '?missing_history=error')).toMatchObject({ desc: REFUSED });
  expect(await post('bi')).toMatchObject({ desc: REFUSED });
  expect(await post('bi', '?missing_history=warning')).toMatchObject({ warning: INCOMPLETE });
  expect(await post('bi', '?missing_history=no')).toMatchObject({ code: 512 });
  expect(String(await sql(dnode, 'show create user bi'))).toContain('missing_history error');
});

test.each([
  ['/ws', { warning: INCOMPLETE }],
  ['/ws?missing_history=error', { message: REFUSED }],
])('over %s', async (path, response) => {
  const client = await SocketClient.open(dnode.rest, path);
  onTestFinished(() => client.close());
  await client.request('conn', { user: 'plain', password: 'password1' });
  expect(await client.request('query', { sql: LACKING })).toMatchObject(response);
});

test("over PostgreSQL's protocol", async () => {
  const client = new pg.Client({ connectionString: dnode.postgresUrl() });
  await client.connect();
  onTestFinished(() => client.end());
  const notices: unknown[] = [];
  client.on('notice', ({ message }) => notices.push(message));
  const lacking = 'select min("value") from d.up';
  await client.query(lacking);
  expect(notices).toEqual([INCOMPLETE]);

  await client.query('set missing_history = error');
  await expect(client.query(lacking)).rejects.toThrow('missing_history is error');
});

test('remote read fails for a user who wants errors', async () => {
  const readAs = (user: string): Promise<unknown> =>
    new ProtocolClient(dnode, `${user}:password1`).remoteRead('d', ['__name__', '=', 'up']);
  expect(await readAs('plain')).toHaveLength(1);
  expect(await readAs('bi')).toBe(400);
});

test('an alert rule shows the warning', async () => {
  await sql(dnode, `create alert low every 1s as ${LACKING} having min(\`value\`) < 0`);
  await until(async () =>
    expect(await objectsOf(dnode, 'show alerts')).toMatchObject([
      { status: 'ok', last_error: INCOMPLETE },
    ]),
  );
});
