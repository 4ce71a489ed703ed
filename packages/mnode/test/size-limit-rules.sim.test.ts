/**
 * What `max_size` promises for any rows. Each seed draws the options and the rows' times and widths,
 * and repeats or deletes some rows. The oracle for sizes is a new database with only the rows that count.
 */
import { startCluster } from '@tdnode/testcluster';
import { Dice, isFull, objectsOf, sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const KIB = 1024;
const DAY = 86_400_000;
const ROWS = 1200;
const MAX_PAD = 8000;
const ROWS_PER_INSERT = 100;
/** Longer than the vnodes take to prune and to cut. */
const SETTLE_MS = 40_000;
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 100 : 8));
const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 0);

/** The ms from each row to the next one. `at` runs from 0 to 1. */
const GAPS = {
  even: () => 60_000,
  burstFirst: (at) => (at < 0.99 ? 1 : DAY / 24),
  burstLast: (at) => (at < 0.01 ? DAY : 1),
  bursts: (_at, dice) => (dice.oneIn(100) ? DAY / 2 : 1 + dice.below(5)),
};
const noise = (length, dice) => Array.from({ length }, () => dice.below(36).toString(36)).join('');
const PADS = {
  even: (_at, dice) => noise(1000, dice),
  wideFirst: (at, dice) => noise(at < 0.1 ? MAX_PAD : 200, dice),
  wideLast: (at, dice) => noise(at > 0.9 ? MAX_PAD : 200, dice),
  rareWide: (_at, dice) => noise(dice.oneIn(10) ? MAX_PAD : 200, dice),
  repetitiveFirst: (at, dice) => (at < 0.5 ? 'x'.repeat(2000) : noise(2000, dice)),
};

/** So that even a few seeds have each shape. */
const inTurn = (items, turn) => items[turn % items.length];

function draw(seed) {
  const dice = new Dice(seed);
  const options = [
    `comp ${dice.pick([0, 2, 2])} update ${dice.below(3)} days ${dice.pick([1, 10, 100])}`,
    `vgroups ${dice.pick([1, 2])} maxrows ${dice.pick([200, 4096])}`,
  ].join(' ');
  return {
    seed,
    options,
    gaps: inTurn(Object.keys(GAPS), seed + Math.floor(seed / 4)),
    pads: inTurn(Object.keys(PADS), seed),
    tables: dice.pick([1, 4, 40]),
    share: dice.pick([1.25, 0.98, 0.9, 0.5]),
    extra: inTurn(['none', 'repeated', 'deleted', 'future'], seed),
    isStanding: dice.oneIn(2),
  };
}

/** Oldest first. The last one is a minute before `now`. */
function rowsOf({ gaps, pads, tables }, now, dice) {
  let ts = 0;
  const rows = Array.from({ length: ROWS }, (_, i) => {
    ts += GAPS[gaps](i / ROWS, dice);
    return { table: dice.below(tables), ts, pad: PADS[pads](i / ROWS, dice) };
  });
  return rows.map((row) => ({ ...row, ts: row.ts - ts + now - 60_000 }));
}

async function openSite(options) {
  const settings = { maxSQLLength: KIB * KIB, sqlDialect: 3, dropGrace: 0 };
  const cluster = await startCluster({ settings });
  const run = (text) => sql(cluster.first, text);
  const site = {
    cluster,
    run,
    async create(db) {
      await run(`create database ${db} ${options}`);
      await run(`create stable ${db}.s (ts timestamp, pad binary(${MAX_PAD})) tags (g int)`);
    },
    async write(db, rows) {
      for (let at = 0; at < rows.length; at += ROWS_PER_INSERT) {
        const parts = rows.slice(at, at + ROWS_PER_INSERT).map(({ table, ts, pad }) => {
          return `${db}.t${table} using ${db}.s tags (${table}) values (${ts}, '${pad}')`;
        });
        await run(`insert into ${parts.join(' ')}`);
      }
      await run(`flush database ${db}`);
    },
    sizeOf: async (db) =>
      (await objectsOf(cluster.first, 'show sizes')).find(({ database }) => database === db),
    async freshBytes(db, rows) {
      await site.create(db);
      await site.write(db, rows);
      await cluster.advance(3000);
      return (await site.sizeOf(db)).bytes;
    },
  };
  return site;
}

const plans = Array.from({ length: CASES }, (_, i) => draw(FIRST_SEED + i));

test.each(plans)('seed $seed: $gaps times, $pads widths, $extra extra rows', async (plan) => {
  const site = await openSite(plan.options);
  const { cluster, run } = site;
  const dice = new Dice(~plan.seed);
  const now = Math.floor(cluster.clock.now());
  const sent = rowsOf(plan, now, dice);
  // They have texts of their own. Repeated ones would shrink in the oracle's one file, and not in many small ones.
  const others = rowsOf(plan, now, dice).slice(0, ROWS / 4);
  const future = others.map((row, i) => ({ ...row, ts: now + DAY / 2 + i }));
  const deleted = plan.extra === 'deleted' ? sent.slice(ROWS / 2, ROWS * 0.75) : [];
  const live = [...new Set(sent).difference(new Set(deleted))];
  if (plan.extra === 'future') live.push(...future);
  const limit = Math.round(plan.share * (await site.freshBytes('whole', live)));

  await site.create('d');
  // The rows that are deleted later count until then.
  const isStanding = plan.isStanding && deleted.length === 0;
  if (isStanding) await run(`alter database d max_size ${limit}B`);
  await site.write('d', [...live, ...deleted]);
  if (plan.extra === 'repeated') await site.write('d', sent.slice(ROWS / 2));
  if (deleted.length > 0)
    await run(`delete from d.s where ts between ${deleted[0].ts} and ${deleted.at(-1).ts}`);
  if (!isStanding) await run(`alter database d max_size ${limit}B`);
  await cluster.advance(SETTLE_MS);

  const { bytes, note, kept_from: keptFrom } = await site.sizeOf('d');
  const stored = new Map(await run('select cast(ts as bigint), pad from d.s'));
  const left = live.filter(({ ts, pad }) => stored.get(ts) === pad);
  const lost = live.filter(({ ts }) => !stored.has(ts));
  expect(stored.size, 'the rows that are as they were sent').toBe(left.length);
  expect(lost.filter(({ ts }) => ts >= Date.parse(keptFrom ?? '1970')).length).toBe(0);
  expect(stored.has(sent.at(-1).ts), 'the newest row up to now').toBe(true);
  if (plan.share > 1) return expect(lost.length).toBe(0);
  expect(await site.freshBytes('rest', left)).toBeGreaterThan(0.9 * limit);
  if (note === '') expect(bytes).toBeLessThanOrEqual(limit);
  else expect([plan.extra, note]).toEqual(['future', expect.stringContaining('future rows')]);
});
