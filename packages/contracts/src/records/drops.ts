/** Records of drops that can be undone. Those about a dropped database have an empty `db`. */
import {
  bytes,
  f64,
  list,
  oneOf,
  optional,
  since,
  string,
  struct,
  u32,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { uids } from '../values.ts';

/**
 * A dropped object that can be restored. Below feature level 36, a vgroup that holds only dropped
 * tables is one too.
 */
const dropped = struct({
  /** The uid of a table or supertable, the negated id of a vgroup, or for a database the WAL version of its drop. */
  id: f64,
  what: oneOf('database', 'stable', 'table', 'vgroup'),
  name: string,
  /** Ms since 1970. */
  droppedAt: f64,
  /** The supertable of a child table; otherwise 0. */
  stableUid: f64,
  tables: u32,
  /** The vgroups that have its rows. */
  vgIds: list(u32),
  /** The batch of records that recreates it. */
  records: bytes,
  /** The change of the `drop tables` that has dropped it. */
  undoId: since(39, f64),
});
export type Dropped = TypeOf<typeof dropped>;

/** The drop variants of `sdbRecord`. */
export const dropRecords = {
  /** Drops the table or supertable `name`, or with an empty name the database, and keeps it as `Dropped`. */
  softDrop: variant(36, { db: string, id: f64, name: string, droppedAt: f64 }),
  /** Like a `softDrop` of each child table. It closes no vgroup. */
  softDropChildren: variant(
    154,
    { db: string, names: list(string), droppedAt: f64, undoId: optional(f64) },
    { since: 39 },
  ),
  /**
   * Stages some children of a dropped supertable under their new names, ahead of its undrop under
   * another name. Clients see no change.
   */
  stageUndrop: variant(165, { db: string, id: f64, name: string }, { since: 40 }),
  /** Restores a dropped object under `name`. */
  undrop: variant(37, { db: string, id: f64, name: string }),
  /** Makes drops permanent. */
  purge: variant(38, { db: string, ids: uids }),
  /** In checkpoints and, below level 40, when a dropped database has been moved. */
  putDropped: variant(39, { db: string, dropped }),
  /** Opens the dropped database `id` under a hidden name, so that its vnodes can be moved. */
  openCarrier: variant(161, { id: f64 }, { since: 40 }),
  /** Closes it again. The dropped database keeps the new placement. */
  closeCarrier: variant(162, { id: f64 }, { since: 40 }),
  /** From now on the vgroup is hidden while it has no table, and a drop does not close it. */
  hideVgroup: variant(58, { db: string, vgId: u32 }, { since: 36 }),
};
