/** A vnode's state as it appears in its statistics and in its dnode's status reports. */
import {
  advisory,
  bool,
  count,
  f64,
  list,
  oneOf,
  optional,
  struct,
  text,
  type TypeOf,
} from '@tdnode/codec';
import { MAX_REPLICAS } from '../limits.ts';
import { name } from '../values.ts';
import { vnodeSpace } from './disk-space.ts';

/** A replica's role, as `show vgroups` and `show mnodes` print it. */
const role = oneOf('master', 'slave', 'syncing', 'unsynced', 'offline');
export type ReplicaRole = TypeOf<typeof role>;

/** The members of a vgroup as its own WAL has them: replica ids, ascending. */
const members = struct({
  /** The version of the WAL record that set them, or 0 for the initial members. */
  version: count,
  voters: list(count, MAX_REPLICAS),
  learners: list(count, MAX_REPLICAS),
});
export type VgroupMembers = TypeOf<typeof members>;

/** The damage of a replica that is still a working member of its vgroup. */
export const damageReport = struct({
  /** The first few files, relative to the replica's folder. */
  files: list(text(256), 16),
  count,
  /** Whether no other replica can restore them. */
  isBeyondRepair: bool,
});
export type DamageReport = TypeOf<typeof damageReport>;

const replication = struct({
  role,
  term: count,
  /** The last version in its WAL. */
  lastVersion: count,
  /** The Raft commit index. */
  commit: count,
  /** The leader's dnode, or -1 if unknown. */
  master: f64,
  replicaId: count,
  members,
});
export type VnodeReplicationStats = TypeOf<typeof replication>;

/** How far back the WAL of a replica with peers reaches. */
const retainedLog = struct({
  first: count,
  /** Whether its readers may need earlier records, as after a snapshot. */
  isIncomplete: bool,
});
export type RetainedLogReport = TypeOf<typeof retainedLog>;

/** What the balancer needs besides the size of the files. */
const usage = struct({
  /** Rows that it has applied since it was opened, including those that replace others. */
  writtenRows: count,
  /** What it has not flushed yet. */
  memoryRows: count,
  memoryBytes: count,
});

/**
 * The memory that a replica's tables take (table-memory.ts), once it has applied the mnode's
 * changes up to the number `lastChange`.
 */
const tableMemory = struct({ bytes: count, lastChange: count });

/** The statistics of one replica. */
export const vnodeStats = struct({
  db: text(255),
  tables: count,
  /** Rows in memory and in files; one that is in both counts twice. */
  rows: count,
  version: count,
  memoryBytes: count,
  fileBytes: count,
  /** Sequence number of the last applied change from the mnode. */
  lastChange: count,
  /** Number of records in its WAL. */
  logRecords: count,
  /** Flushes since it was opened. */
  commits: count,
  /** How long the last flush took; omitted before the first. */
  lastCommitMs: optional(f64),
  replication,
  /** Omitted if no damage is known. */
  damaged: optional(damageReport),
  /**
   * How often data was restored from another replica since the vnode was opened. Omitted if never.
   */
  repairs: optional(count),
  /** Bytes of segment files that wait to be compacted. */
  compactionBacklog: advisory(36, count),
  retainedLog: advisory(36, retainedLog),
  /** Rows that it discarded as the leader since it was opened, and those that it did not look up. */
  duplicates: advisory(37, struct({ discarded: count, unchecked: count })),
  usage: advisory(38, usage),
  space: advisory(39, vnodeSpace),
  /** Whether it has applied a `guardTags`. */
  guardsTags: advisory(40, bool),
  tableMemory: advisory(40, tableMemory),
});
export type VnodeStats = TypeOf<typeof vnodeStats>;

/** One vnode, or the mnode as vgroup 1, in a status report. */
export const vnodeReport = struct({
  vgId: count,
  replicaId: count,
  role,
  term: count,
  /** The last version in its WAL. */
  version: count,
  tables: count,
  rows: count,
  points: count,
  /** Bytes on disk. */
  storage: count,
  /** `optionsHash` of its configuration, if known. */
  optionsHash: optional(f64),
  /** Sequence number of the last applied change from the mnode. Only leaders report it. */
  lastChange: optional(count),
  /** Only leaders report them. */
  members: optional(members),
  /** Why the replica is lost although its folder exists: its files are damaged, or belong to another dnode. */
  damage: optional(text(2048)),
  /** Damage that the replica repairs by itself, if it can. */
  damaged: optional(damageReport),
  retainedLog: advisory(36, retainedLog),
  /** Whether its engine does not respond. The figures are then the last known ones. */
  isSilent: advisory(37, bool),
  /** The database in its configuration, which is outdated if it has missed a rename. */
  db: advisory(37, name),
  /** Only leaders report it. */
  usage: advisory(38, usage),
  space: advisory(39, vnodeSpace),
  /** Whether it has applied a `guardTags`. Reported with `lastChange`. */
  guardsTags: advisory(40, bool),
  tableMemory: advisory(40, tableMemory),
});
export type VnodeReport = TypeOf<typeof vnodeReport>;
