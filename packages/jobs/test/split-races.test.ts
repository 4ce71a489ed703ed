/** Statements and faults at chosen steps of a split. The table `b` is the one that moves. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { expect, test } from 'vitest';
import { TABLES, before, openSite } from './direct-setup.ts';

async function open() {
  const site = await openSite({ splitGrace: 0 });
  const { run } = site;
  await run(TABLES[0]!, TABLES[1]!, TABLES[3]!);
  const rows = async (): Promise<string[]> =>
    (await run('select tbname, g, v from m order by v')).map((row) => row.join(' '));
  return { ...site, rows };
}

const fail = (): Promise<never> =>
  Promise.reject(new TaosError(ErrorCode.TDB_FILE_CORRUPTED, 'the disk has failed'));

test.each([
  ['insert into b (ts, v) values (now, 3)', ['a 1 1', 'b 2 2', 'b 2 3']],
  ['delete from b where ts < now', ['a 1 1']],
  ['update m set v = v + 10 where true', ['a 1 11', 'b 2 12']],
  ['alter table b set tag g = 7', ['a 1 1', 'b 7 2']],
  ['alter table b rename to c', ['a 1 1', 'c 2 2']],
])('"%s" after the snapshot reaches the new vgroup', async (text, expected) => {
  const { run, rows } = await open();
  before('begin', () => run(text));
  await run('split vgroup 2');
  expect(await rows()).toEqual(expected);
});

test('a table that is replaced while it moves does not get its old rows back', async () => {
  const { server, run, rows } = await open();
  before('finish', () => run('drop table b', 'create table b using m tags (9, 9)'));
  await run('split vgroup 2', 'insert into b (ts, v) values (now, 5)', 'undrop table b as old');
  expect(server.dnode.log.text).toContain('dropped or renamed meanwhile');
  expect(await rows()).toEqual(['a 1 1', 'old 2 2', 'b 9 5']);
});

test('a column that is added while writes are stopped reaches the new vgroup', async () => {
  const { run, column } = await open();
  before('finish', () => run('alter stable m add column w int'));
  await run('split vgroup 2', 'insert into b (ts, w) values (now, 5)');
  expect(await column('select w from b')).toEqual([null, 5]);
});

test.each([
  [2, 'accepted', 2],
  [3, 'the disk has failed', 1],
])('after %i failed attempts, all tables are whole and writable', async (times, outcome, count) => {
  const { server, run, refusal, rows } = await open();
  before('finish', fail, times);
  expect(await refusal('split vgroup 2')).toContain(outcome);
  await run('insert into b (ts, v) values (now, 3)');
  await server.advance(60_000);
  expect(await rows()).toEqual(['a 1 1', 'b 2 2', 'b 2 3']);
  expect(await run('show vgroups')).toHaveLength(count);
  expect(server.dnode.fs.list('/data/vnode').filter((name) => /^vnode\d/u.test(name))).toHaveLength(
    count,
  );
});

test('a database is not renamed while a job works on it', async () => {
  const { run, refusal } = await open();
  let outcome = '';
  before('begin', async () => (outcome = await refusal('alter database d rename to e')));
  await run('split vgroup 2');
  expect(outcome).toContain('works on d');
});
