/** A centre governs a pipe, which has a token for its inflow. The tests build on each other. */
import { startDnode, waitForLog, type LocalDnode } from '@tdnode/testcluster';
import { FastClock, WITH_POSTGRES, objectsOf, sql, until } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { expectNoLogin, inflowToken } from './inflow-token.ts';
import { withBackups } from './pair.ts';
import { untilPipe } from './pipe-harness.ts';

const PIPE = "from database d to centre tag plant 'north'";

let plant: LocalDnode;
let centre: LocalDnode;
let token: string;

const hasRows = (count: number) =>
  until(async () =>
    expect(await centre.sql('select count(*) from d.m')).toMatchObject({ data: [[count]] }),
  );

const inflowName = async () => String((await sql(centre, 'show inflows'))[0][0]);

const fails = (pipe: string, error: string) =>
  untilPipe(plant, pipe, { status: 'failing', last_error: expect.stringContaining(error) });

async function run(server: LocalDnode, ...statements: string[]): Promise<void> {
  for (const text of statements) await sql(server, text);
}

beforeAll(async () => {
  const clock = new FastClock();
  centre = await startDnode({ ...WITH_POSTGRES, ...withBackups() }, clock);
  token = await inflowToken(centre);
  plant = await startDnode({ pipeTarget: `centre ${centre.rest} token=${token}` }, clock);
  await run(
    plant,
    'create database d',
    'create table d.m (ts timestamp, v int) tags (site int)',
    'insert into d.a using d.m tags (1) values (now - 1h, 1)',
    `create pipe up ${PIPE}`,
  );
  await hasRows(1);
});

test('no other route or protocol takes the token', () => expectNoLogin(centre, token));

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
  await expectNoLogin(centre, token);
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
