/** Two stores get the same random writes and deletes but flush at different times; one is damaged and patched from the other. */
import { CorruptionError, SqlType, seededRandom, type Random } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { DAY, StoreModel, column, readAll, testOptions } from '../../test/store-model.ts';
import { encodeManifest } from '../manifest/format.ts';
import type { PatchRequest } from './store-healer.ts';

const BASE = 18_000 * DAY;
const DIR = '/v/tsdb';
const TIDS = [1, 2, 3];
const TIMES = 40;
const values = [column(2, SqlType.INT), column(3, SqlType.INT)];

class Replica {
  readonly disk = new MemoryFileSystem();
  readonly model: StoreModel;

  constructor(update: number) {
    this.disk.makeFolder('/v');
    const columns = [column(1, SqlType.TIMESTAMP), ...values];
    const options = { ...testOptions, update };
    this.model = new StoreModel(this.disk, new ManualClock(BASE), options, columns);
  }

  work(): void {
    this.model.store.healer.isSalvageEnabled = true;
    while (this.model.store.runSlice(Infinity) === 'more');
  }

  /** Flips a bit of a segment, and lets the scrub find it. */
  damage(random: Random): void {
    const names = this.disk.list(DIR).filter((name) => name.endsWith('.seg'));
    const name = names[Math.floor(random.next() * names.length)];
    if (name === undefined) return;
    this.disk.damage(`${DIR}/${name}`, (bytes) => {
      bytes[Math.floor(random.next() * bytes.length)]! ^= 1;
    });
    Array.from(this.model.store.healer.scrub());
    this.work();
  }

  /** Writes a patch to the other replica's disk. */
  sendPatch(request: PatchRequest, to: Replica): void {
    const { store } = this.model;
    if (store.flushedVersion < request.minVersion) store.flush();
    for (const { disk } of [this, to]) {
      disk.removeFolder('/patch');
      disk.makeFolder('/patch');
    }
    const steps = store.healer.writePatch(request.holes, '/patch');
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    for (const name of this.disk.list('/patch'))
      to.#put(name, this.disk.readFile(`/patch/${name}`));
    to.#put('manifest', encodeManifest(step.value));
  }

  #put(name: string, bytes: Uint8Array): void {
    const handle = this.disk.open(`/patch/${name}`, 'create');
    handle.write(bytes, 0);
    handle.close();
  }

  /** Checks that every table reads correctly, or fails because it has a hole. */
  check(where: string): void {
    const { model } = this;
    const all = model.spec(values, -Infinity, Infinity, false);
    for (const tid of TIDS) {
      const read = (): unknown => readAll(model.store.cursor(tid, all), values).flat();
      if (model.store.healer.hasHole(tid, all)) expect(read, where).toThrow(CorruptionError);
      else expect(read(), where).toEqual(model.expected(tid, values, -Infinity, Infinity));
    }
  }
}

function mutate(replicas: readonly Replica[], random: Random, steps: number): void {
  const below = (count: number): number => Math.floor(random.next() * count);
  const timeOf = (i: number): number => BASE + i * (DAY / 20);
  const value = (): number | null => (below(4) === 0 ? null : below(1000));
  for (let step = 0; step < steps; step++) {
    const tid = TIDS[below(TIDS.length)]!;
    const first = below(TIMES - 8);
    const rows = Array.from({ length: 1 + below(8) }, (_, i) => ({
      ts: timeOf(first + i),
      values: [value(), value()],
    }));
    const isDelete = below(12) === 0;
    const mode = (['replace', 'erase'] as const)[below(16)] ?? 'insert';
    for (const replica of replicas) {
      const { model } = replica;
      if (isDelete) model.deleteRows(tid, rows[0]!.ts, rows.at(-1)!.ts);
      else model.write({ mode, columns: values, segments: [{ tid, rows }] });
      if (below(5) === 0) model.store.flush();
      if (below(3) === 0) replica.work();
    }
  }
}

test.each([0, 1, 2])(
  'update %i: a patch restores the rows despite concurrent writes, deletes and flushes',
  (update) => {
    let patches = 0;
    for (let seed = 1; seed <= 8; seed++) {
      const random = seededRandom(seed);
      const [damaged, sound] = [new Replica(update), new Replica(update)];
      const both = [damaged, sound];
      for (let round = 0; round < 4; round++) {
        const where = `seed ${seed}, round ${round}`;
        mutate(both, random, 15);
        damaged.damage(random);
        mutate(both, random, 3);
        damaged.check(where);
        const { healer } = damaged.model.store;
        for (let request = healer.request(); request !== undefined; request = healer.request()) {
          sound.sendPatch(request, damaged);
          mutate(both, random, 3);
          if (healer.applyPatch(request, (name) => `/patch/${name}`)) patches++;
        }
        damaged.check(where);
        damaged.model.store.close();
        damaged.model.reopen();
        expect(damaged.model.store.healer.holes, where).toEqual([]);
        damaged.check(where);
      }
    }
    expect(patches).toBeGreaterThan(16);
  },
);

test('a hole disappears when its rows are deleted or expire', () => {
  for (const remove of ['delete', 'expire'] as const) {
    const replica = new Replica(0);
    const { model } = replica;
    model.write({ columns: values, segments: [{ tid: 1, rows: [{ ts: BASE, values: [1, 2] }] }] });
    model.store.flush();
    replica.disk.damage(`${DIR}/18000-1.seg`, (bytes) => bytes.subarray(0, 20));
    Array.from(model.store.healer.scrub());
    replica.work();
    expect(model.store.healer.damagedFiles).toEqual(['18000-1.seg']);
    expect(model.store.partsBefore(BASE + 2 * DAY)).toMatchObject([{ partition: 18_000 }]);
    if (remove === 'delete') model.deleteRows(1, BASE, BASE + 1);
    else model.expire(18_000);
    model.store.flush();
    model.store.close();
    model.reopen();
    expect(model.store.healer.damagedFiles).toEqual([]);
  }
});

test('a patch keeps the values of a widened column, whichever type its last block has', () => {
  const [damaged, sound] = [new Replica(0), new Replica(0)];
  // A compaction leaves such an order if late rows follow a widening.
  const writes = [
    [SqlType.DOUBLE, 0.1],
    [SqlType.INT, 7],
  ] as const;
  for (const { model } of [damaged, sound])
    for (const [i, [type, value]] of writes.entries()) {
      const columns = [column(2, type)];
      model.columns = [model.columns[0]!, ...columns];
      const rows = [0, 2, 6].map((at) => ({ ts: BASE + at + i, values: [value * at * at] }));
      model.write({ columns, segments: [{ tid: 1, rows }] });
      model.store.flush();
    }
  damaged.disk.damage(`${DIR}/18000-1.seg`, (bytes) => bytes.subarray(0, 20));
  const { healer } = damaged.model.store;
  Array.from(healer.scrub());
  damaged.work();
  const request = healer.request()!;
  sound.sendPatch(request, damaged);
  expect(healer.applyPatch(request, (name) => `/patch/${name}`)).toBe(true);
  damaged.check('after the patch');
});
