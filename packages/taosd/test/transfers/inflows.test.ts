/** A centre governs a real pipe, which has a token for its inflow. The tests build on each other. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { SqlClient } from '@tdnode/client';
import { until, endPoint, sql, WITH_POSTGRES } from '@tdnode/testkit';
import { Client } from 'pg';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { SocketClient } from '../websocket-client.ts';
import { objectsOf, untilPipe } from './pipe-harness.ts';

const PIPE = "from database d to centre tag plant 'north'";
const AUTH_FAILURE = { code: 3 };

const folder = mkdtempSync(`${tmpdir()}/tdnode-inflows-`);
let plant: Taosd;
let centre: Taosd;
let token: string;

const hasRows = (count: number) =>
  until(async () =>
    expect(await centre.sql('select count(*) from d.m')).toMatchObject({ data: [[count]] }),
  );

const inflowName = async () => String((await sql(centre, 'show inflows'))[0][0]);

const fails = (pipe: string, error: string) =>
  untilPipe(plant, pipe, { status: 'failing', last_error: expect.stringContaining(error) });

async function run(server: Taosd, ...statements: string[]): Promise<void> {
  for (const text of statements) await sql(server, text);
}

beforeAll(async () => {
  centre = await startTaosd({ ...WITH_POSTGRES, httpWorkers: 2, backupTarget: `file://${folder}` });
  await run(centre, 'create database d', "create user north pass 'Secret-12345'");
  token = String(
    await sql(centre, "create token north from user north for inflow into d tag plant 'north'"),
  );
  plant = await startTaosd({ pipeTarget: `centre ${centre.rest} token=${token}` });
  await run(
    plant,
    'create database d',
    'create table d.m (ts timestamp, v int) tags (site int)',
    'insert into d.a using d.m tags (1) values (now - 1h, 1)',
    `create pipe up ${PIPE}`,
  );
  await hasRows(1);
});

afterAll(async () => {
  await Promise.all([plant.dispose(), centre.dispose()]);
  rmSync(folder, { recursive: true });
});

async function expectNoLogin(): Promise<void> {
  const post = (path: string) =>
    fetch(centre.rest + path, {
      method: 'POST',
      headers: { authorization: `Bearer ${token}` },
      body: 'show databases',
    });
  // Concurrent requests reach both threads. Each has first accepted the token for a pipe.
  for (const response of await Promise.all(Array.from({ length: 6 }, () => post('/pipe/1/none'))))
    expect(response.status).toBe(404);
  const rest = [
    '/rest/sql',
    '/rest/subscribe',
    '/telegraf/d',
    '/mqtt/preview',
    `/rest/login/north/${token}`,
  ];
  for (const response of await Promise.all(rest.map(post)))
    expect(await response.json(), response.url).toMatchObject(AUTH_FAILURE);
  const others = ['/write', '/query', '/api/v1/read', '/api/v1/write', '/v1/metrics'];
  for (const response of await Promise.all(others.map((path) => post(`${path}?db=d`))))
    expect(response.status, response.url).toBe(401);
  const events = await fetch(`${centre.rest}/events`, {
    headers: { authorization: `Bearer ${token}` },
  });
  expect(events.headers.get('x-taos-detail')).toContain('can only feed an inflow');

  const login = { user: 'north', password: token };
  const socket = await SocketClient.open(centre.rest);
  expect(await socket.request('conn', login)).toMatchObject(AUTH_FAILURE);
  socket.close();
  const shell = new SqlClient({ endPoint: endPoint(centre), ...login });
  await expect(shell.execute('show databases')).rejects.toMatchObject(AUTH_FAILURE);
  await shell.close();
  const postgres = new Client({ host: '127.0.0.1', port: centre.postgresPort, ...login });
  await expect(postgres.connect()).rejects.toMatchObject({ code: '28P01' });
}

test('no other route or protocol takes the token', expectNoLogin);

test('the token serves no other database, prefix or tag', async () => {
  const targets = [
    "centre.other tag plant 'north'",
    "centre tag plant 'south' prefix 'north_'",
    "centre tag plant 'north' prefix 'south_'",
    "centre prefix 'north_'",
  ];
  for (const [i, target] of targets.entries())
    await sql(plant, `create pipe p${i} from database d to ${target}`);
  await Promise.all(
    targets.map(async (_, i) => {
      await fails(`p${i}`, "token north is for the inflow into d tag plant 'north'");
      await sql(plant, `drop pipe p${i}`);
    }),
  );
});

test('the centre lists the inflow', async () => {
  const listed = await objectsOf(centre, 'show inflows');
  expect(listed).toMatchObject([
    {
      db_name: 'd',
      status: 'running',
      pipe: 'up',
      prefix: 'north_',
      tag_name: 'plant',
      tag_value: 'north',
      user_name: 'north',
      address: expect.stringMatching(/127\.0\.0\.1|::1/),
    },
  ]);
  expect(await (await fetch(`${centre.rest}/metrics`)).text()).toContain(
    `tdnode_inflow_status{db="d",inflow="${await inflowName()}",status="running"} 1`,
  );
});

test('a refill with the token fetches no table of another plant', async () => {
  await sql(centre, "insert into d.south_b using d.m tags (1, 'south') values (now, 9)");
  await sql(plant, 'repair pipe up from target');
  await waitForLog(plant, 'repair pipe up from target');
  expect(await sql(plant, 'select tbname, v from d.m')).toEqual([['a', 1]]);
  await sql(centre, 'drop table d.south_b');
});

test('a pause and the limits of the token outlast an undrop, a restore and a new pipe', async () => {
  const name = await inflowName();
  await sql(centre, `pause inflow ${name}`);
  await waitForLog(centre, `pause inflow ${name}`);
  await sql(plant, 'insert into d.a values (now - 1m, 2)');
  await fails('up', `resume inflow ${name}`);
  await sql(plant, 'drop pipe up');

  await run(centre, 'drop database d', 'undrop database d');
  await run(centre, 'backup cluster', 'drop database d', 'drop user north', 'restore cluster');
  await expectNoLogin();
  await sql(plant, `create pipe again ${PIPE}`);
  await fails('again', 'inflow is paused');
  await hasRows(1);
  await run(centre, `resume inflow ${name}`, `drop inflow ${name}`);
  await hasRows(2);
});

test('a pipe whose inflow is dropped connects again', async () => {
  const name = await inflowName();
  await sql(centre, `drop inflow ${name}`);
  await sql(plant, 'insert into d.a values (now, 3)');
  await hasRows(3);
  expect(await objectsOf(centre, 'show inflows')).toMatchObject([{ name, pipe: 'again' }]);
});
