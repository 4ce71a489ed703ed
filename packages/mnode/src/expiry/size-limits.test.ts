/** What may happen between the steps of a round, and during a grace period. The vnodes are fakes. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { Age } from '../shortage/kept-items.ts';
import { Shortages } from '../shortage/shortages.ts';
import { SampleCatalog } from '../testing/sample-catalog.ts';
import { EXHAUSTED } from './size-limits.ts';

const MIB = 1024 ** 2;
const GRACE_SECONDS = 300;
/** Each of the two vgroups has 100 bins of 1 MiB. */
const SIZE_BYTES = 100 * MIB;
const OLDEST = {
  sizeBytes: SIZE_BYTES,
  rowBytes: SIZE_BYTES,
  bins: Array.from({ length: 100 }, (_, lastMs) => ({
    lastMs,
    removableBytes: MIB,
    stateBytes: 0,
  })),
};

async function open(graceSeconds) {
  const catalog = await SampleCatalog.open('', graceSeconds * 1000);
  const { harness } = catalog;
  const { loads, vnodes } = harness.cluster;
  for (const vgId of [2, 3]) loads.set(vgId, { space: { sizeBytes: SIZE_BYTES } });
  await harness.run(2);
  const ask = vi.spyOn(vnodes, 'oldestRows').mockResolvedValue(OLDEST);
  const remove = vi.spyOn(vnodes, 'removeExpired');
  const cuts = () => [...new Set(remove.mock.calls.flatMap(([{ sizeCutMs }]) => sizeCutMs ?? []))];
  return { catalog, harness, ask, cuts };
}

test.each([
  ['nothing', 'show databases', [53]],
  ['a higher limit', 'alter database d max_size 1GB', []],
  ['the end of the limit', 'alter database d max_size 0', []],
])('%s comes while the vgroups measure', async (_name, statement, wanted) => {
  const { catalog, harness, ask, cuts } = await open(0);
  const measured = Promise.withResolvers();
  ask.mockReturnValue(measured.promise);
  await catalog.run('alter database d max_size 100MB');
  await harness.run(2);
  expect(ask).toHaveBeenCalledTimes(2);
  await catalog.run(statement);
  measured.resolve(OLDEST);
  await harness.run(2);
  expect(cuts()).toEqual(wanted);
});

test('a higher limit comes while the cut is being stored', async () => {
  const { catalog, harness, ask, cuts } = await open(0);
  const measured = Promise.withResolvers();
  ask.mockReturnValue(measured.promise);
  await catalog.run('alter database d max_size 100MB');
  await harness.run(2);
  measured.resolve(OLDEST);
  await catalog.run('alter database d max_size 1GB');
  await harness.run(2);
  expect(cuts()).toEqual([]);
});

test('the status tells of a cut that the vnodes keep refusing', async () => {
  const { catalog, harness } = await open(0);
  await catalog.run('alter database d max_size 100MB');
  await harness.run(10);
  expect(await catalog.column('show sizes', 'note')).toContain(EXHAUSTED);
});

test.each([
  ['a new mnode leader', ({ harness }) => harness.restartMnode()],
  ['a lower limit', ({ catalog }) => catalog.run('alter database d max_size 90MB')],
])('%s begins the grace period again', async (_name, interrupt) => {
  const site = await open(GRACE_SECONDS);
  const { catalog, harness, cuts } = site;
  await catalog.run('alter database d max_size 100MB');
  await harness.run(GRACE_SECONDS - 20);
  await interrupt(site);
  await harness.run(GRACE_SECONDS - 20);
  expect(cuts()).toEqual([]);
  await harness.run(40);
  expect(cuts()).not.toEqual([]);
});

test('a wall clock that jumps ahead does not end the grace period', async () => {
  const { catalog, harness, cuts } = await open(GRACE_SECONDS);
  await catalog.run('alter database d max_size 100MB');
  const now = harness.clock.now.bind(harness.clock);
  vi.spyOn(harness.clock, 'now').mockImplementation(() => now() + 3_600_000);
  await harness.run(GRACE_SECONDS - 20);
  expect(cuts()).toEqual([]);
  await harness.run(40);
  expect(cuts()).not.toEqual([]);
});

test('a grace period begins while the vgroups measure, and the limit is the same', async () => {
  const { catalog, harness, ask, cuts } = await open(GRACE_SECONDS);
  const measured = Promise.withResolvers();
  ask.mockReturnValue(measured.promise);
  await catalog.run('alter database d max_size 100MB');
  await harness.run(GRACE_SECONDS + 20);
  expect(ask).toHaveBeenCalledTimes(2);
  await catalog.run('alter database d max_size 90MB', 'alter database d max_size 100MB');
  measured.resolve(OLDEST);
  await harness.run(2);
  expect(cuts()).toEqual([]);
});

test('no cut is chosen while a vgroup cannot measure its size', async () => {
  const { catalog, harness, ask, cuts } = await open(0);
  ask.mockImplementation(async ({ vgId }) => (vgId === 2 ? OLDEST : undefined));
  await catalog.run('alter database d max_size 50MB');
  await harness.run(10);
  expect(ask).toHaveBeenCalled();
  expect(cuts()).toEqual([]);
});

test('a limit gets a grace period if a vgroup has not reported its size', async () => {
  const { catalog, harness, cuts } = await open(GRACE_SECONDS);
  const { loads } = harness.cluster;
  loads.delete(3);
  await harness.run(2);
  await catalog.run('alter database d max_size 150MB');
  loads.set(3, { space: { sizeBytes: SIZE_BYTES } });
  await harness.run(GRACE_SECONDS - 20);
  expect(cuts()).toEqual([]);
  await harness.run(40);
  expect(cuts()).not.toEqual([]);
});

test('a shortage ends the grace period only if giving up spare files is not enough', async () => {
  const { catalog, harness, cuts } = await open(GRACE_SECONDS);
  const horizon = vi.spyOn(Shortages.prototype, 'ofVgroup').mockReturnValue(Age.moved);
  onTestFinished(() => horizon.mockRestore());
  await catalog.run('alter database d max_size 100MB');
  await harness.run(10);
  expect(cuts()).toEqual([]);
  horizon.mockReturnValue(Age.expired);
  await harness.run(10);
  expect(cuts()).not.toEqual([]);
});
