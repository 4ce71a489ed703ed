/** Records about vgroups: their members, splits, and the queue of changes that each has yet to confirm. */
import {
  bool,
  bytes,
  f64,
  list,
  mapped,
  since,
  string,
  struct,
  u32,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { dnodeOf, incarnationOf, replicaIdOf } from '@tdnode/common';
import { changePayload } from '../changes.ts';
import { u32Array, uids } from '../values.ts';

/**
 * A planned change of a vgroup's members. Its progress follows from the vgroup's own WAL and the
 * status reports.
 */
export interface Move {
  /** The dnode that gains a replica, or 0. */
  readonly target: number;
  /** The dnode that loses its replica, or 0. */
  readonly source: number;
  /** The incarnation of the target's replica; 0 without a target. */
  readonly life: number;
}

const move = mapped(
  'move',
  struct({ replicaId: u32, source: u32 }),
  (value: Move | undefined) => ({
    replicaId: value === undefined ? 0 : replicaIdOf(value.life, value.target),
    source: value?.source ?? 0,
  }),
  ({ replicaId, source }) =>
    replicaId === 0 && source === 0
      ? undefined
      : { target: dnodeOf(replicaId), source, life: incarnationOf(replicaId) },
);

/**
 * A vgroup's split and balancing state. A split is identified by the id of its new vgroup; 0 means
 * none.
 */
const marks = struct({
  /** The unfinished split that has stopped writes to some tables. */
  openSplit: u32,
  /** The last finished split. */
  lastSplit: u32,
  /** Its vnodes still hold tables that splits have moved. */
  hasMovedTables: bool,
  /** Its files may still have data that was purged. */
  needsCompaction: bool,
  /**
   * The vgroup that it was split from, or 0. After a split or a restore, its own WAL begins at
   * `parentVersion` + 2.
   */
  parent: u32,
  parentVersion: f64,
  /**
   * Below level 38, `balance database` sets it to `nextDnodeId`. Any value but 0 has the
   * effect of `markSpread`.
   */
  pinnedAt: u32,
  /** The lost vgroup that it was restored in place of. */
  replaces: since(37, u32),
  /** When the grace period of a split's moved tables began, by the mnode leader's wall clock. */
  grace: since(39, struct({ split: u32, startedAt: f64 })),
});
export type VgroupMarks = TypeOf<typeof marks>;

const vgroup = { db: string, vgId: u32 };

/** The vgroup variants of `sdbRecord`. */
export const vgroupRecords = {
  addVgroup: variant(8, { ...vgroup, replicas: list(u32) }),
  /** The members of a vgroup, as its own WAL has them from `membersVersion` on. */
  setReplicas: variant(17, { ...vgroup, membersVersion: f64, replicas: list(u32) }),
  /** Undefined clears the planned move. */
  setMove: variant(18, { ...vgroup, move }),
  /** Abandons a vgroup that has no replica left, with its tables. */
  dropVgroup: variant(22, vgroup),
  /**
   * The last incarnation that was assigned in a vgroup (vgroup 1: to an mnode). Only in
   * checkpoints; moves imply it.
   */
  setLife: variant(23, { vgId: u32, life: u32 }),
  /** Records that the initial replicas of a vgroup hold data and must never be recreated. */
  beginVgroup: variant(25, vgroup),
  /** Written by release 0.1.0 before `told`: the encoded records that a vgroup had not received. */
  owe: variant(26, { ...vgroup, records: list(bytes) }),
  /** Replaces the queue; its first payload has the number after `trimmed`. */
  setChanges: variant(30, { ...vgroup, trimmed: f64, payloads: list(changePayload) }),
  /** A majority of the vgroup has synced its changes up to this number. */
  trimChanges: variant(31, { ...vgroup, trimmed: f64 }),
  moveTables: variant(41, { db: string, from: u32, to: u32, uids }),
  setMarks: variant(42, { ...vgroup, marks }),
  /**
   * Replaces the vgroup's tag set: the hashes of the tag values that were read from its vnode, or
   * that its tables were created with. The set is valid for a vnode that has applied the queued
   * changes up to `coversFrom`. A set without `coversFrom` is not used.
   */
  setTagValues: variant(
    150,
    { vgId: u32, isInherited: bool, hashes: u32Array, coversFrom: since(40, f64) },
    { since: 39 },
  ),
  /** The vgroup may have any tag value, until its values have been read again. */
  forgetTagValues: variant(155, { vgId: u32 }, { since: 40 }),
  /** Adds the hashes of tag values that its tables are about to get. */
  assignTagValues: variant(151, { vgId: u32, hashes: u32Array }, { since: 39 }),
  /** Appends a payload to the queue. */
  queueChange: variant(43, { ...vgroup, payload: changePayload }),
};
