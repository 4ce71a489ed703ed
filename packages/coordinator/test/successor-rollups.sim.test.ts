/** The merge of a successor whose rows are left only in rollups. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { open } from './successor-site.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const GRACE_SECONDS = 3600;
/** Expiry looks for rows this often. */
const SWEEP_MS = 60_000;
/** Enough sweeps for the rollups to count a row, and for expiry to remove it then. */
const SWEEPS = 5;

const fail = () => Promise.reject(new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL));

/** Raw rows are kept for ten days. Older ones go within a minute, once the rollups have counted them. */
async function openRollups() {
  const site = await open({ settings: { dropGrace: GRACE_SECONDS } });
  const { root, cluster, dnode } = site;
  const settle = async () => {
    await root.run('flush database d');
    for (let sweep = 0; sweep < SWEEPS; sweep++) await cluster.advance(SWEEP_MS);
  };
  const today = Math.floor(dnode.clock.now() / DAY) * DAY;
  const at = (days, hours = 0) => today - days * DAY + hours * HOUR;
  const write = (rows, table = 'a') =>
    root.run(
      `insert into ${table} (ts, kw) using m tags ('south', '${table}') values ${rows.map((row) => `(${row})`).join('')}`,
    );
  await root.run(
    'create tsma hourly on m function(sum(kw)) interval(1h)',
    'create recursive tsma daily on hourly interval(1d)',
    'alter stable m keep 10',
  );
  return {
    ...site,
    at,
    write,
    settle,
    /** Lets the grace period of `keep` pass, which begins with the first expired row of a vgroup. */
    async age() {
      await settle();
      await cluster.advance(GRACE_SECONDS * 1000);
      await settle();
    },
    sums: async (interval) =>
      (await root.run(`select sum(kw) from m where meter = 'a' interval(${interval})`)).flat(),
    tables: async () => (await root.run("select distinct tbname from m where meter = 'a'")).flat(),
  };
}

/** The dropped table has a final hour 50 days ago. Its successor has one 40 days ago, and a raw row. */
async function openFinalPair() {
  const site = await openRollups();
  const { root, at, write, age, drop, settle } = site;
  await write([[at(50), 1]]);
  // These keep the vgroups open, and begin their grace periods.
  for (const table of ['x', 'y']) await write([[at(50), 0]], table);
  await age();
  const undo = await drop("drop tables from m where meter = 'a'");
  await write([
    [at(40), 10],
    [at(40) + 1, 20],
    [at(2), 400],
  ]);
  await settle();
  // Rows that were only hidden would show under a longer keep.
  await root.run('alter stable m keep 100');
  expect(await root.run("select kw from m where meter = 'a'")).toEqual([[400]]);
  await root.run('alter stable m keep 10');
  return { ...site, undo };
}

test("a successor's final states move to the table that returns", async () => {
  const { root, undo, sums, tables, restart, settle } = await openFinalPair();
  expect(await root.ask(undo)).toMatchObject({ error: '', warning: '' });
  expect([await sums('1h'), await sums('1d')]).toEqual([
    [1, 30, 400],
    [1, 30, 400],
  ]);
  await restart('kill');
  await settle();
  expect([await sums('1h'), await sums('1d')]).toEqual([
    [1, 30, 400],
    [1, 30, 400],
  ]);
  expect([await tables(), await root.run('show dropped')]).toEqual([['a'], []]);
});

test.each([true, false])(
  'a final window that is deleted from a successor stays away; interrupted: %s',
  async (isInterrupted) => {
    const { root, undo, undoWith, sums, at, settle } = await openFinalPair();
    const erase = () => root.run(`delete from a where ts >= ${at(40)} and ts < ${at(39)}`);
    let erasing;
    if (isInterrupted) {
      await expect(undoWith(() => ({ replaceSuccessors: fail }), undo)).rejects.toThrow(TaosError);
      await (erasing = erase());
    }
    await undoWith(
      (real) => ({
        async sealSuccessors(request) {
          await (erasing ??= erase());
          return real.sealSuccessors(request);
        },
      }),
      undo,
    );
    await settle();
    expect([await sums('1h'), await sums('1d')]).toEqual([
      [1, 400],
      [1, 400],
    ]);
  },
);

test('tables that have a final window in common stay apart, and both count', async () => {
  const { root, undo, write, at, sums, tables, settle } = await openFinalPair();
  await write([[at(50) + 1, 2]]);
  await settle();
  expect((await root.ask(undo)).warning).toMatch(/1 tables, such as a_\d+, are back beside/u);
  await settle();
  expect([await sums('1h'), await sums('1d')]).toEqual([
    [3, 30, 400],
    [3, 30, 400],
  ]);
  expect(await tables()).toHaveLength(2);
});

test('a dropped rollup keeps the history of a successor', async () => {
  const { root, undo, sums } = await openFinalPair();
  await root.run('drop tsma daily', 'drop tsma hourly', undo, 'undrop tsma hourly');
  await until(async () => expect(await sums('1h')).toEqual([1, 30, 400]));
});

test('states stay final in a vgroup that has removed nothing itself', async () => {
  const { root, write, at, age, drop, sums, tables, settle } = await openRollups();
  const vgroupOf = async (table) => (await root.run(`show tables like '${table}'`))[0][6];
  await write([[at(5), 1]]);
  await write([[at(50), 0]], 'x');
  await write([[at(5), 0]], 'y');
  await age();
  const earlier = await vgroupOf('a');
  const undo = await drop("drop tables from m where meter = 'a'");
  // This takes the dropped table's place, so that the successor is in the vgroup of x.
  await write([[at(5), 0]], 'z');
  await write([
    [at(40), 10],
    [at(2), 400],
  ]);
  expect(await vgroupOf('a')).not.toBe(earlier);
  await settle();
  expect(await root.ask(undo)).toMatchObject({ error: '', warning: '' });
  expect(await sums('1h')).toEqual([10, 1, 400]);
  await settle();
  expect([await sums('1h'), await tables()]).toEqual([[10, 1, 400], ['a']]);
});

test('rows that keep only hides are merged too', async () => {
  const { root, write, at, drop, sums } = await openRollups();
  await write([
    [at(30), 1],
    [at(1), 2],
  ]);
  const undo = await drop();
  await write([
    [at(40), 10],
    [at(20), 20],
  ]);
  await root.run(undo, 'alter stable m keep 100');
  await until(async () =>
    expect((await root.run('select kw from a')).flat()).toEqual([10, 1, 20, 2]),
  );
  expect(await sums('1d')).toEqual([10, 1, 20, 2]);
});
