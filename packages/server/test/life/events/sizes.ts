/**
 * A `max_size` that matters. Each event sets one for a while, and ends with the limit that was drawn
 * for the database. So the reference knows of each cut before the next event.
 */
import { OPEN_LOAD_MS } from '@tdnode/contracts';
import { expectEqualReplicas, pause, type Dice } from '@tdnode/testkit';
import { expect } from 'vitest';
import { expectContents } from '../contents.ts';
import { createPipe, verdictOf } from '../pipes.ts';
import { DAY, ROW_STEP, rowsOf, type Table } from '../reference.ts';
import { MAX_PAD, literal, type World } from '../world.ts';
import { stepClocks } from './clocks.ts';
import { onTable, pickTime, writtenFrom, type LifeEvent } from './event.ts';
import { FAULTS } from './faults.ts';
import { UPKEEP, untilServing } from './upkeep.ts';
import { HUGE, burstOf, insert, randomText, send } from './writes.ts';

const KIB = 1024;
/** More than the table definitions, the rollup's states and the files' indexes take. */
const OVERHEAD_BYTES = 24 * KIB;
/** Beyond this weight, no event adds heavy rows. */
const MAX_WEIGHT = 200 * KIB;
/** After a cut, the rows take this share of the limit at least: a tenth may be free, and the WAL takes up to 15 %. */
const LEAST_SHARE = 0.75;
/** More than the WAL that any limit leaves to a vnode's feed. */
const FLOOD_BYTES = 1200 * KIB;
/** A database that is above its limit loses rows within this time, unless something protects them. */
const CUT_MS = 12_000;
/** A vnode keeps the WAL for this long after a reader has asked for it. */
const FEED_LEASE_MS = 61_000;

const { flush, compact, split, move, stepClock } = UPKEEP;
/** What may happen while a limit is at work. */
const MEANWHILE: readonly LifeEvent[] = [
  flush,
  compact,
  split,
  move,
  stepClock,
  FAULTS.kill,
  FAULTS.partition,
];

/** The bytes of padding in the rows that a select finds. Compression saves at most a fifth of them. */
async function weightOf(world: World): Promise<number> {
  const [[weight] = []] = await world.read('select sum(length(pad)) from m');
  return Number(weight ?? 0);
}

/** The most padding that the rows of one time have. */
async function heaviestTimeOf(world: World): Promise<number> {
  const weights = await world.read('select sum(length(pad)) from m group by ts');
  return Math.max(0, ...weights.map(([weight]) => Number(weight)));
}

/** The row of `show sizes`. */
export async function sizeOf(world: World, db: string): Promise<Record<string, unknown>> {
  return (await world.list('show sizes')).find(({ database }) => database === db)!;
}

function withLimit(
  weight: number,
  play: (world: World, table: Table, dice: Dice) => Promise<void>,
): LifeEvent {
  return onTable(weight, async (world, table, dice) => {
    if ((await weightOf(world)) > MAX_WEIGHT) return;
    await play(world, table, dice);
    await world.resetLimit();
  });
}

/** Sets a limit without a grace period. */
async function enforce(world: World, bytes: number): Promise<void> {
  await world.run(`alter database d max_size ${Math.ceil(bytes)}B`);
  await world.run('trim database d');
}

/** Waits until the database is within its limit, and notes the cut. It must not have taken too much. */
async function untilCut(world: World, limit: number): Promise<void> {
  const { reference } = world;
  await world.run('flush database d');
  await world.untilReported();
  const maxBytes = limit + (await heaviestTimeOf(world));
  await world.settle(async () => {
    const { bytes, note } = await sizeOf(world, 'd');
    // Follows the rule `cutsTakeWholeTimes`.
    if (Number(bytes) > maxBytes || !/only its newest|yet to compute/u.test(String(note)))
      expect(note).toBe('');
  }, OPEN_LOAD_MS);
  await pause(CUT_MS);
  const keptFrom = Number((await sizeOf(world, 'd'))['kept_from']);
  world.note(`the cut is at ${literal(keptFrom)}`);
  reference.cut = Math.max(reference.cut, keptFrom);
  const weight = await weightOf(world);
  expect(weight, 'the bytes that the cut has left').toBeGreaterThan(
    LEAST_SHARE * limit - OVERHEAD_BYTES,
  );
  expect(0.8 * weight, 'the bytes that the cut has left').toBeLessThan(maxBytes);
}

/** Sends heavy rows for a day before the cut on which the table has no row, as a device does after an outage. */
async function sendBacklog(world: World, limit: number, dice: Dice): Promise<void> {
  const { live, cut, expiredBefore, watchers } = world.reference;
  for (const watch of watchers) watch();
  const day = cut - (cut % DAY) - DAY;
  const hasRows = ({ rows }: Table): boolean => rows.keys().some((ts) => ts - (ts % DAY) === day);
  for (const table of day < expiredBefore ? [] : live.filter((one) => !hasRows(one))) {
    await send(world, [burstOf(table, day + ROW_STEP, limit / 8, dice)]);
    await world.run('flush database d');
    await pause(dice.below(4000));
  }
  await untilCut(world, limit);
}

/** Heavy rows arrive for the oldest day that is written, and the cut falls among them. */
async function overfill(world: World, dice: Dice): Promise<void> {
  const { live, now } = world.reference;
  const from = writtenFrom(world);
  // A cut within today would leave no day to write. A sliding window that is still open holds yesterday.
  if (from >= now - (now % DAY) - DAY) return;
  // Follows the rule `failedWindowsWait`: such a window keeps its rows from the cut.
  if (rowsOf(live).some(({ v }) => v >= HUGE)) return;
  const before = await weightOf(world);
  const added = 1.5 * before + 4 * OVERHEAD_BYTES;
  const limit = 0.7 * (before + added);
  const isStanding = dice.oneIn(2);
  if (isStanding) await enforce(world, limit);
  const bursts = live.map((table) => burstOf(table, from, added / live.length, dice));
  // A light row of today follows each burst, so the rows of a block have very uneven times.
  const today = live.map((table) => burstOf(table, now - (now % ROW_STEP), 1, dice));
  await send(world, [...bursts, ...today]);
  if (!isStanding) await enforce(world, limit);
  await world.run('flush database d');
  await pause(dice.below(2000));
  if (dice.oneIn(2)) await dice.pick(MEANWHILE)!.play(world, dice);
  await untilCut(world, limit);
  if (dice.oneIn(2)) await sendBacklog(world, limit, dice);
  await world.settle(() => expectEqualReplicas(world.requests.dnode, 'd'));
}

/** The pipes miss an `overfill`, for so long that the feed no longer has its rows. */
async function overfillInOutage(world: World, dice: Dice): Promise<void> {
  const pipes = (await world.read('show pipes')).map(([name]) => String(name));
  for (const name of pipes) await world.run(`pause pipe ${name}`);
  world.feedLosses++;
  world.wasDisturbed = true;
  await world.run('alter database d wal_retention_size 1');
  await overfill(world, dice);
  world.note('a minute passes');
  world.cluster.clock.advance(FEED_LEASE_MS);
  await world.round();
  await untilServing(world);
  await world.run(`alter database d wal_retention_size ${world.options.wal_retention_size}`);
  for (const name of pipes) await world.run(`resume pipe ${name}`);
}

/** A limit with a wrong unit is taken back within its grace period. Nothing may be lost, whatever happens meanwhile. */
async function mistakeLimit(world: World, table: Table, dice: Dice): Promise<void> {
  const burst = burstOf(table, pickTime(world, dice), FLOOD_BYTES / 16, dice);
  for (let times = dice.oneIn(2) ? 16 : 1; times > 0; times--) await send(world, [burst]);
  await insert(world, table, dice);
  await world.run('flush database d');
  await world.untilReported();
  expect(await world.requests.warningOf('alter database d max_size 16KB')).toContain('in 300 s');
  if (dice.oneIn(2)) stepClocks(world, dice);
  else await dice.pick(MEANWHILE)!.play(world, dice);
  const isRestored = dice.oneIn(2);
  if (isRestored) await world.run('backup database d');
  await pause(CUT_MS);
  await world.resetLimit();
  if (isRestored) await restoreLater(world);
}

/** Restores the last backup after its limit's grace period would have ended. */
async function restoreLater(world: World): Promise<void> {
  world.note('five minutes pass');
  world.cluster.clock.advance(5 * FEED_LEASE_MS);
  await world.round();
  await untilServing(world);
  await world.run('restore database d as graced');
  await pause(CUT_MS);
  await expectContents(world, 'graced.m', world.reference.visible);
  await world.run('drop database graced');
  await world.run('purge database graced');
}

/** A new pipe goes to a database whose own limit has removed rows, and may have been raised since. */
async function copyToLimited(world: World, dice: Dice): Promise<void> {
  const { reference } = world;
  await world.createLike('centre', ' max_size 64KB');
  await world.run(`create table centre.own (ts timestamp, pad varchar(${MAX_PAD}))`);
  const from = pickTime(world, dice) - DAY;
  const values = Array.from(
    { length: 32 },
    (_, at) => `(${literal(from + at * 1000)}, '${randomText(4 * KIB, dice)}')`,
  );
  await world.run(`insert into centre.own values ${values.join(' ')}`);
  await world.run('flush database centre');
  await world.settle(async () =>
    expect((await sizeOf(world, 'centre'))['kept_from']).toBeGreaterThan(from),
  );
  const isRaised = dice.oneIn(2);
  if (isRaised) await world.run('alter database centre max_size 1GB');
  await createPipe(world, 'centre', '');
  await world.settle(async () => {
    // Follows the rule `copiesSayWhatTheyLack`.
    if (!isRaised && (await verdictOf(world, 'centre')).includes('max_size')) return;
    const source = `centre.m where ts >= ${literal(reference.keptFrom)}`;
    await expectContents(world, source, reference.visible);
  });
  for (const text of ['drop pipe', 'drop database', 'purge database'])
    await world.run(`${text} centre`);
}

export const SIZES = {
  overfill: withLimit(3, (world, _table, dice) => overfill(world, dice)),
  overfillInOutage: withLimit(1, (world, _table, dice) => overfillInOutage(world, dice)),
  mistakeLimit: withLimit(1, mistakeLimit),
  /** A sender repeats heavy rows. They fit once, so no row may go. */
  sendAgain: withLimit(1, async (world, table, dice) => {
    const burst = burstOf(table, pickTime(world, dice), 4 * OVERHEAD_BYTES, dice);
    await send(world, [burst]);
    await enforce(world, (await weightOf(world)) / LEAST_SHARE + 2 * OVERHEAD_BYTES);
    for (let times = 0; times < 3; times++) {
      await world.run('flush database d');
      await send(world, [burst]);
    }
    await world.run('flush database d');
    await pause(CUT_MS);
  }),
  /** Rows of tomorrow fill the limit. The rows up to now take under a quarter of it, so none may go. */
  forecast: withLimit(1, async (world, table, dice) => {
    const { now } = world.reference;
    const limit = 4 * ((await weightOf(world)) + OVERHEAD_BYTES);
    if (limit > MAX_WEIGHT) return;
    await enforce(world, limit);
    await send(world, [burstOf(table, now - (now % DAY) + DAY, 1.3 * limit, dice)]);
    await world.run('flush database d');
    await pause(CUT_MS);
  }),
  copyToLimited: { weight: 1, play: copyToLimited },
} satisfies Record<string, LifeEvent>;
