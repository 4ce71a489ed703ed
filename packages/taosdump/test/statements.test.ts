/** A restore replaces no stored statement, and gives none more rights than it had. */
import { objectsOf } from '@tdnode/testkit';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { startTool } from './tool.ts';

const { dnode, run, dump, read } = await startTool();
const TOPIC = 'create topic news as select v from d.n';
const STREAM = 'create stream s into d.r as select sum(v) as v from d.n interval(1d)';

async function statements(): Promise<string[]> {
  const rows = await objectsOf(dnode, 'show statements');
  return rows.map(({ kind, name, db_name, owner }) => [kind, name, db_name, owner].join(' '));
}

async function createAsEve(text: string): Promise<void> {
  await run("create user eve pass 'x'", 'alter user eve privilege read', 'grant all on d.* to eve');
  const headers = { authorization: `Basic ${btoa('eve:x')}` };
  const response = await fetch(`${dnode.rest}/rest/sql`, { method: 'POST', headers, body: text });
  expect(await response.json()).toMatchObject({ status: 'succ' });
}

beforeEach(() => run('create database d', 'create table d.n (ts timestamp, v int)'));
afterEach(async () => {
  await run('drop database if exists d', 'drop database if exists e');
  if ((await objectsOf(dnode, 'show users')).some(({ name }) => name === 'eve'))
    await run('drop user eve');
});

test.each([
  [[], [], ['stream s d eve'], 'does not run until eve is granted'],
  [[], ['drop user eve'], ['stream s d root'], 'belongs to root instead of eve'],
  [['revoke write on d.* from eve'], ['drop user eve'], [], 'eve was not allowed to run it'],
  [['revoke write on d.* from eve', 'drop user eve'], [], [], 'since its owner was dropped'],
])("eve's query, with %j before the dump and %j after it", async (before, after, left, warning) => {
  await createAsEve(STREAM);
  await run(...before);
  const folder = await dump('d');
  await run('drop database d', ...after);
  expect(await read(folder)).toMatchObject({
    problems: [],
    printed: expect.stringContaining(warning),
  });
  expect(await statements()).toEqual(left);
});

test("the cluster's version of a statement stays", async () => {
  await run(TOPIC);
  const folder = await dump('d');
  await run('drop topic news', `${TOPIC} where v > 5`);
  expect((await read(folder)).printed).toMatch(/topic news exists with another text.*v > 5/u);
});

test('an alert rule that was paused comes back paused', async () => {
  const rule = 'every 1m as select v from d.n where v > 9';
  await run(
    `create alert \`Old one\` ${rule}`,
    `create alert hot ${rule}`,
    'pause alert `Old one`',
  );
  const folder = await dump('d');
  await run('drop database d');
  expect((await read(folder)).problems).toEqual([]);
  const rules = await objectsOf(dnode, 'show alerts');
  const isPaused = rules.map(({ alert_name, status }) => [alert_name, status === 'paused']);
  expect(Object.fromEntries(isPaused)).toEqual({ 'Old one': true, hot: false });
});

test('a name that another database has taken is a problem', async () => {
  await run(TOPIC);
  const folder = await dump('d');
  await run('drop topic news', 'create database e', 'create topic news as database e');
  expect((await read(folder)).problems).toEqual([expect.stringContaining('name is taken in e')]);
  expect(await statements()).toEqual(['topic news e root']);
});

test("a renamed copy's statements read and write the copy, and the originals stay", async () => {
  await run(TOPIC, STREAM, 'create view d.w as select v from d.n');
  const originals = await objectsOf(dnode, 'show statements');
  const { problems, printed } = await read(await dump('d'), '-W', 'd=e');
  expect(problems).toEqual([]);
  expect(printed).toContain('topic news is left out, because the original in d has its name');
  const all = await objectsOf(dnode, 'show statements');
  expect(all.filter(({ db_name }) => db_name === 'd')).toEqual(originals);
  const copies = all.filter(({ db_name }) => db_name === 'e');
  expect(copies.map(({ name }) => String(name)).toSorted()).toEqual(['e.w', 'e_r_s']);
  for (const { sql } of copies) expect(sql).not.toContain('d.');
});

test("a stream's trigger, lists and table names come back", async () => {
  await run(
    "create stream s trigger at_once into d.r (t, n) tags (k binary(9)) subtable(concat('x', k)) as select _wstart, count(*) from d.n partition by tbname k session(ts, 1s)",
  );
  const [original] = await objectsOf(dnode, 'show statements');
  const folder = await dump('d');
  await run('drop database d');
  expect((await read(folder)).problems).toEqual([]);
  expect(await objectsOf(dnode, 'show statements')).toEqual([original]);
});

test('a restore of chosen tables, or of another database, creates none', async () => {
  await run(TOPIC, 'create database e');
  const folder = await dump('-D', 'd,e');
  await run('drop database d');
  expect((await read(folder, '-D', 'e')).problems).toEqual([]);
  expect((await read(folder, '-D', 'd', '--tables', 'n')).printed).toContain('whole database');
  expect(await statements()).toEqual([]);
});
