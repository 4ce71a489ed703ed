/** Collects a vnode's part in its disk's account from the owners of its files. */
import { HOLDINGS_PER_KIND, type Holding, type VnodeSpace } from '@tdnode/contracts';
import type { DbOptions, DiskAccount } from '@tdnode/common';
import type { Replica } from '@tdnode/sync';
import type { Store } from '@tdnode/tsdb';
import type { RetainedLog } from './feed/retained-log.ts';
import type { MetaStore } from './meta/meta-store.ts';
import type { SegmentSpace } from './segment-space.ts';
import type { UndoLog } from './undo/undo-log.ts';

/**
 * The WAL counts towards the vnode's share of `max_size` only up to these fractions of that share.
 * It grows larger only while a flush, a backup or a follower is behind, and such a delay must not
 * cause old rows to be removed.
 */
const COUNTED_SHARES = { wal: 1 / 20, retainedWal: 1 / 10 };

interface Owners {
  readonly options: DbOptions;
  readonly account: DiskAccount;
  readonly store: Store;
  readonly segmentSpace: SegmentSpace;
  readonly metaStore: MetaStore;
  readonly log: RetainedLog;
  readonly undo: UndoLog;
  readonly replica: Replica;
}

/** Returns a vnode's bytes by purpose, without reading a file. */
export function spaceOf(vnode: Owners, stats: ReturnType<Store['stats']>): VnodeSpace {
  const { account, store, log, segmentSpace: segments } = vnode;
  const undo = vnode.undo.usage();
  const allWal = log.sizeBytes;
  const flushed = log.flushedPieces(store.flushedVersion);
  const retainedWal = flushed.reduce((sum, { bytes }) => sum + bytes, 0);
  const space = {
    disk: account.number,
    live: segments.liveBytes,
    wal: allWal - retainedWal,
    retainedWal,
    undo: undo.bytes,
    dropped: segments.droppedBytes,
    expired: segments.expiredBytes,
    moved: segments.movedBytes,
    garbage: segments.garbageBytes,
    replaced: segments.replacedBytes + undo.replacedBytes,
    copyBytes: stats.fileBytes + vnode.metaStore.sizeBytes + undo.snapshotBytes + allWal,
    compactionNeeds: Math.ceil(stats.compactionWaitsForBytes),
    snapshotNeeds: vnode.replica.snapshotNeedsBytes,
    sizeBytes: countedBytesOf(vnode, segments.liveBytes + segments.expiredBytes),
  };
  if (account.lastShortfall === 0 || !segments.isMeasured) return space;

  const { hidden } = vnode.metaStore.meta.marks;
  const changes = [...undo.byChange].sort(([a], [b]) => a - b);
  const drops = Array.from(hidden, (uid): Sized => [uid, segments.droppedByUid.get(uid) ?? 0]);
  const files = flushed.map(({ lastTime, bytes }): Sized => [lastTime, bytes]);
  const holdings = [
    ...holdingsOf('undo', changes),
    ...holdingsOf('dropped', drops),
    ...holdingsOf('retainedWal', files),
  ];
  return { ...space, holdings };
}

/** What counts towards `max_size`, given the bytes of the live and expired rows in files. */
export function countedBytesOf(vnode: Owners, rowBytes: number): number {
  const { options, store, log, metaStore } = vnode;
  const { sizeShare = Infinity } = options;
  const flushed = log.flushedPieces(store.flushedVersion);
  const retainedWal = flushed.reduce((sum, { bytes }) => sum + bytes, 0);
  const countedWal =
    Math.min(log.sizeBytes - retainedWal, sizeShare * COUNTED_SHARES.wal) +
    Math.min(retainedWal, sizeShare * COUNTED_SHARES.retainedWal);
  return Math.round(rowBytes + metaStore.sizeBytes + countedWal);
}

type Sized = readonly [key: number, bytes: number];

/**
 * Turns `all`, which is sorted oldest first, into at most `HOLDINGS_PER_KIND` holdings by merging
 * neighbours. A merged holding has the key of its newest item, because all its bytes are free only
 * once that item is given up.
 */
export function holdingsOf(kind: Holding['kind'], all: readonly Sized[]): Holding[] {
  const sized = all.filter(([, bytes]) => bytes > 0);
  const step = Math.ceil(sized.length / HOLDINGS_PER_KIND);
  const holdings: Holding[] = [];
  for (let from = 0; from < sized.length; from += step) {
    const group = sized.slice(from, from + step);
    const bytes = group.reduce((sum, [, size]) => sum + size, 0);
    holdings.push({ kind, key: group.at(-1)![0], bytes: Math.round(bytes) });
  }
  return holdings;
}
