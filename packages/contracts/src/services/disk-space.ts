/** What a dnode reports of its disks' accounts. See docs/internals/disk-space.md. */
import { advisory, count, f64, list, oneOf, optional, struct, type TypeOf } from '@tdnode/codec';

/** A vnode reports at most this many holdings of a kind. If it has more, it merges neighbours. */
export const HOLDINGS_PER_KIND = 256;
const HOLDING_KINDS = ['undo', 'dropped', 'retainedWal'] as const;
const MAX_CLOSED_VNODES = 65_536;

/** Something that a shortage may give up. `key` is a change's id, a dropped table's uid, or the time of a WAL file's last record. */
const holding = struct({ kind: oneOf(...HOLDING_KINDS), key: f64, bytes: count });
export type Holding = TypeOf<typeof holding>;

/** The bytes of an open vnode's large files, by purpose. */
const ofVnodes = {
  live: count,
  wal: count,
  retainedWal: count,
  undo: count,
  dropped: count,
  expired: count,
  moved: count,
  garbage: count,
  replaced: count,
};

/** The purposes that each vnode reports. */
export const VNODE_PURPOSES = Object.keys(ofVnodes) as readonly (keyof typeof ofVnodes)[];

/** One vnode's part in its disk's account. */
export const vnodeSpace = struct({
  /** See `DiskAccount.number`. */
  disk: count,
  ...ofVnodes,
  /** All that a new replica receives. */
  copyBytes: count,
  /** The space for which a compaction waits, and for which an incoming snapshot does; 0 if none waits. */
  compactionNeeds: count,
  snapshotNeeds: count,
  /** Sent only in a shortage, once the figures are current. */
  holdings: optional(list(holding, HOLDING_KINDS.length * HOLDINGS_PER_KIND)),
  /** What counts towards its database's `max_size`. */
  sizeBytes: advisory(40, count),
});
export type VnodeSpace = TypeOf<typeof vnodeSpace>;

const diskUse = struct({
  ...ofVnodes,
  inProgress: count,
  metadata: count,
  temporary: count,
  setAside: count,
  reserve: count,
});
/** All bytes of a dnode on one disk, by purpose. */
export type DiskUse = TypeOf<typeof diskUse>;

/** The name of each purpose in `show`, metrics and the console. */
export const PURPOSE_NAMES: Readonly<Record<keyof DiskUse, string>> = {
  live: 'live',
  metadata: 'metadata',
  wal: 'wal',
  retainedWal: 'retained_wal',
  undo: 'undo',
  dropped: 'dropped',
  expired: 'expired',
  moved: 'moved',
  garbage: 'garbage',
  replaced: 'replaced',
  inProgress: 'in_progress',
  temporary: 'temporary',
  setAside: 'set_aside',
  reserve: 'reserve',
};

/** All purposes, in the order in which they are shown. */
export const PURPOSES = Object.keys(PURPOSE_NAMES) as readonly (keyof DiskUse)[];

/** The account of one file system. */
export const accountReport = struct({
  use: diskUse,
  /** The bytes to free before the disk is no longer short; 0 if it is not. */
  shortfall: count,
  /** The space that a copy must leave free. */
  copyFloor: count,
  /** The vnodes in vnode_bak/, which are part of `use.dropped`. */
  closed: list(struct({ vgId: count, bytes: count }), MAX_CLOSED_VNODES),
  /** What `minimalDataDirGB` asks of this disk. */
  minimalFreeBytes: advisory(40, count),
});
export type AccountReport = TypeOf<typeof accountReport>;

/** The mnode's decision for a disk that is short, or just was; see `DiskAccount.horizon`. */
export const diskHorizon = struct({ disk: count, time: f64 });
export type DiskHorizon = TypeOf<typeof diskHorizon>;
