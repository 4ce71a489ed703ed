/** Pipes beside `schema_lock`, `max_tables` and `drop tables`. */
import { expect, test } from 'vitest';
import { T, range } from './meters.ts';
import { startPair } from './pair.ts';
import { linesOf, run, untilPipe } from './pipe-harness.ts';

const { plant, centre, databases, same } = await startPair({});

const insert = (sites: readonly number[], time = T): string =>
  `insert into ${sites.map((i) => `t${i} using m tags (${i}) (ts, v) values (${time}, ${i})`).join(' ')}`;

test('a lock or a limit at the target holds rows back until its owner makes room', async () => {
  await databases('held');
  await run(plant, 'held', insert([1]), 'create pipe held from database held to centre');
  await same('select v from held.m', 1);
  await run(centre, 'held', 'alter stable m schema_lock 1');
  await run(
    plant,
    'held',
    'alter stable m add column w int',
    `insert into t1 (ts, w) values (${T + 1}, 7)`,
  );
  await untilPipe(plant, 'held', { last_error: expect.stringContaining('schema_lock 1') });
  await run(centre, 'held', 'alter stable m add column w int', 'alter user plant max_tables 1');
  await same('select v, w from held.m', 2);
  await run(plant, 'held', insert([2]));
  await untilPipe(plant, 'held', { last_error: expect.stringContaining('max_tables') });
  await run(centre, 'held', 'alter user plant max_tables none');
  await same('select v, w from held.m', 3);
});

test('a mirror follows drop tables and its undo, and gets no drop that was undone first', async () => {
  const all = 'select tbname, * from many.m';
  const drop = 'drop tables from m where site > 1';
  await databases('many');
  await run(
    plant,
    'many',
    insert(range(6)),
    'create pipe many from database many to centre with deletes',
  );
  await same(all, 6);
  await run(plant, 'many', 'pause pipe many');
  await untilPipe(plant, 'many', { status: 'paused' });
  await run(plant, 'many', drop, 'undo last', insert([0], T + 1), 'resume pipe many');
  await same(all, 7);
  expect(await linesOf(centre, 'show dropped')).toEqual([]);
  await run(plant, 'many', drop, insert([2], T + 1));
  await same(all, 4);
  await run(plant, 'many', 'undo last');
  await same(all, 8);
});
