import { ErrorCode, TaosError, silentLogger } from '@tdnode/common';
import type { Context, VgroupState } from '@tdnode/mnode';
import { expect, test } from 'vitest';
import { findAllDamage, waitForRepair, type ReplicaPlace } from './damaged-replica.ts';
import { withSnapshots } from './with-snapshots.ts';

const DAMAGE = new TaosError(ErrorCode.TDB_FILE_CORRUPTED, 'a file is damaged');
const FILE = { name: 'tsdb/1.seg', size: 1, crc: 0 };
const PLACE = { vgId: 2, dnodeId: 1 } as ReplicaPlace;
const REPAIRING = { count: 1, files: [FILE.name], isBeyondRepair: false };
const BEYOND_REPAIR = { ...REPAIRING, isBeyondRepair: true };

/** The replicas of a vgroup on the dnodes 1 and 2, under a clock whose sleeps take no real time. */
class Rig {
  now = 0;
  areAllInSync = false;
  online = [1, 2];
  readonly calls: string[] = [];
  readonly minVersions = new Set<number>();
  readonly abort = new AbortController();
  readonly job = { id: 1, signal: this.abort.signal, message: '', doneBytes: 0, totalBytes: 0 };
  damageOf = (_dnodeId: number): object | undefined => undefined;
  readError = (_dnodeId: number): Error | undefined => undefined;
  verification = (): object => ({ percent: 100 });

  get context(): Context {
    const inSync = { db: { options: { replica: 0 } }, vgroup: { replicas: [] } };
    const vgroups = { find: () => (this.areAllInSync ? inSync : undefined) };
    return {
      logger: silentLogger,
      sdb: { state: { vgroups } },
      cluster: {
        liveness: {
          isOnline: (id: number) => this.online.includes(id),
          claimantsOf: () => [],
        },
      },
      clock: {
        monotonic: () => this.now,
        sleep: async (ms: number) => void (this.now += ms),
        every: () => ({ cancel: () => {} }),
      },
      vnodes: { write: async () => ({ version: 7 }) },
      commands: (id: number) => ({ vnodeReport: async () => ({ damaged: this.damageOf(id) }) }),
      images: (id: number) => this.#images(id),
    } as unknown as Context;
  }

  /** Reads a snapshot, and returns the dnode that it came from. */
  copy(preferred?: number): Promise<number> {
    return withSnapshots(this.context, this.job, async (take) => {
      const vgroup = { vgId: 2, replicas: [1, 2] } as unknown as VgroupState;
      const snapshot = await take(vgroup, { preferred });
      for await (const piece of snapshot.read(FILE)) this.job.doneBytes += piece.length;
      return snapshot.dnodeId;
    });
  }

  #images(id: number) {
    return {
      pin: async ({ minVersion }: { minVersion: number }) => {
        if (this.damageOf(id) !== undefined) throw DAMAGE;
        this.calls.push(`pin ${id}`);
        this.minVersions.add(minVersion);
        return { pinId: 1, version: minVersion, files: [FILE] };
      },
      unpin: async () => void this.calls.push(`unpin ${id}`),
      readFile: async () => {
        const error = this.readError(id);
        if (error !== undefined) throw error;
        return new Uint8Array(1);
      },
      verify: async ({ restarts }: { restarts: boolean }) => {
        if (restarts) this.calls.push(`verify ${id}`);
        return this.verification();
      },
    };
  }
}

test.each([
  [undefined, [1, 2], 1],
  [2, [1, 2], 2],
  [2, [1], 1],
])('with %s preferred and %j online, dnode %i is copied', async (preferred, online, dnodeId) => {
  const rig = Object.assign(new Rig(), { online });
  expect(await rig.copy(preferred)).toBe(dnodeId);
  expect(rig.calls).toEqual([`pin ${dnodeId}`, `unpin ${dnodeId}`]);
  expect([...rig.minVersions]).toEqual([7]);
});

test('a replica is verified after each spoiled copy, and left out after the third', async () => {
  const rig = new Rig();
  rig.readError = (id) => (id === 1 ? DAMAGE : undefined);
  expect(await rig.copy()).toBe(2);
  const spoiled = ['pin 1', 'unpin 1', 'verify 1'];
  expect(rig.calls).toEqual([...spoiled, ...spoiled, ...spoiled, 'pin 2', 'unpin 2']);
});

test('a copy is not repeated after another error, or once the job is killed', async () => {
  const [failing, killed] = [new Rig(), new Rig()];
  failing.readError = () => new Error('no route');
  killed.readError = () => DAMAGE;
  killed.abort.abort();
  await expect(failing.copy()).rejects.toThrow('no route');
  await expect(killed.copy()).rejects.toBe(DAMAGE);
  for (const { calls } of [failing, killed]) expect(calls).toEqual(['pin 1', 'unpin 1']);
});

test('a damaged replica is copied after its repair, and another one if it has none', async () => {
  const rig = new Rig();
  rig.damageOf = () => (rig.now < 5000 ? REPAIRING : undefined);
  expect([await rig.copy(), rig.now]).toEqual([1, 5000]);
  rig.damageOf = (id) => (id === 1 ? BEYOND_REPAIR : undefined);
  expect([await rig.copy(), rig.now]).toEqual([2, 5000]);
});

test.each([
  [[1, 2], ErrorCode.TDB_FILE_CORRUPTED],
  [[1], ErrorCode.MND_VGROUP_NOT_READY],
  [[], ErrorCode.MND_VGROUP_NOT_READY],
])('damage is final only if no replica is offline: %j online', async (online, code) => {
  const rig = Object.assign(new Rig(), { online, damageOf: () => BEYOND_REPAIR });
  await expect(rig.copy()).rejects.toMatchObject({ code });
});

test.each([
  [false, 20_000],
  [true, 600_000],
])('with all in sync %s, a repair may stall for %i ms', async (areAllInSync, limitMs) => {
  const rig = Object.assign(new Rig(), { areAllInSync });
  rig.damageOf = () => ({ ...REPAIRING, count: rig.now < 15_000 ? 2 : 1 });
  await expect(waitForRepair(rig.context, rig.job, PLACE)).rejects.toMatchObject({
    detail: expect.stringContaining('its repair has stalled'),
  });
  expect(rig.now).toBe(15_000 + limitMs + 100);
});

test('a killed job stops waiting for a repair, and tries no other replica', async () => {
  const rig = new Rig();
  rig.damageOf = (id) => (id === 1 ? REPAIRING : undefined);
  rig.abort.abort(new Error('killed'));
  await expect(rig.copy()).rejects.toThrow('killed');
  expect([rig.calls, rig.now]).toEqual([[], 100]);
});

test.each([
  ['is complete', (now: number) => ({ percent: Math.floor(now / 300) }), 30_000],
  ['has stalled', () => ({ percent: 5 }), 20_100],
  ['finds damage beyond repair', () => ({ percent: 5, damaged: BEYOND_REPAIR }), 0],
])('a verification begins once, and is awaited until it %s', async (_, progressAt, endMs) => {
  const rig = new Rig();
  rig.verification = () => progressAt(rig.now);
  await findAllDamage(rig.context, rig.job, PLACE);
  expect([rig.calls, rig.now]).toEqual([['verify 1'], endMs]);
});
