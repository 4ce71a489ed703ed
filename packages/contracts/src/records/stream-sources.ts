/** What the mnode stores about the source of a continuous query. Times are as the source stores them. */
import {
  bool,
  count,
  f64,
  list,
  optional,
  since,
  string,
  struct,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { tagValue } from '../values.ts';

/** The `table` of a loss that concerns the whole source. */
export const WHOLE_SOURCE = '';
/** The `dropId` of a loss that no undrop ends. */
export const NOT_DROPPED = 0;

/** Tag values of one child table. */
export const tagsById = list(struct({ colId: count, value: tagValue }));
export type TagsById = TypeOf<typeof tagsById>;

/** Rows in `[from, to]` that were deleted or dropped, and that stored results may include. */
export const sourceLoss = struct({
  /** A child table's name at that time, or `WHOLE_SOURCE`. */
  table: string,
  from: f64,
  to: f64,
  /** When they were lost. A window that ends later never included them. */
  at: f64,
  /** The id under which their table or database can be undropped, or `NOT_DROPPED`. */
  dropId: f64,
  /** If set, the loss ends when the range has this many rows again. */
  rows: optional(f64),
  /** If set, the loss ends when this change is undone. */
  undoId: since(39, f64),
  /** Encloses the uids of their child tables, if those are known. */
  uids: since(39, struct({ from: f64, to: f64 })),
  /** The tags that have decided their partition, if those are known. */
  tags: since(39, tagsById),
});
export type SourceLoss = TypeOf<typeof sourceLoss>;

/**
 * Whether a delete corrects wrong rows rather than discarding old ones: it names a single time, or
 * is marked as a retraction. Stored results are updated after a correction. Any other delete is a
 * loss, and leaves them as they are.
 */
export function isCorrection(deleted: {
  readonly from: number;
  readonly to: number;
  readonly isRetraction?: boolean;
}): boolean {
  return deleted.isRetraction === true || deleted.from === deleted.to;
}

/** The shape of a `StreamSource`. */
export const streamSource = struct({
  /**
   * The hold: expiry removes no row from this window start on. It is omitted until the query has
   * run, and all rows are held until then.
   */
  heldFrom: optional(f64),
  /** Oldest first. A rollup has none, because it follows deletes. */
  losses: list(sourceLoss),
  /** The ranges of `recalculate` that are still to be computed. */
  recalculations: list(
    struct({
      id: f64,
      from: f64,
      to: f64,
      /**
       * Set if the end of a loss has caused it. Unlike `recalculate`, it has not removed its range
       * from the other losses.
       */
      isAutomatic: since(39, bool),
      /**
       * The former names of tables that were undropped under new ones. The results under such a
       * name, which another table may have continued, must stop counting their rows.
       */
      formerNames: since(39, list(string)),
      /** The child tables that are back, each from its first to its last row when it was dropped. */
      returned: since(40, list(struct({ table: string, from: f64, to: f64 }))),
    }),
  ),
  /** Encloses the starts of the windows that have skipped a change because of a loss. */
  skipped: since(39, struct({ from: f64, to: f64 })),
  /** Rows that a new tag value has taken out of a partition, whose results may still include them. */
  moves: since(39, list(sourceLoss)),
});
export type StreamSource = TypeOf<typeof streamSource>;

/** The source of a new continuous query. */
export const NEW_STREAM_SOURCE: StreamSource = { losses: [], recalculations: [] };

/** The database and the uid of a query's result table. */
export const streamKey = { db: string, uid: f64 };

/** The `child` of a source table whose results are gone. */
export const NO_RESULTS = '';
/** Maximum entries of `resultOwners` in one record or response. */
export const RESULT_OWNERS_MAX = 4096;

/**
 * The result table of each source table. If several source tables have written to the same one in
 * turn, the last owns it.
 */
export const resultOwners = list(struct({ uid: f64, child: string }));
export type ResultOwner = TypeOf<typeof resultOwners>[number];

const options = { since: 37 };

/** The variants of `sdbRecord` about a query's source. */
export const streamSourceRecords = {
  setStreamSource: variant(109, { ...streamKey, source: streamSource }, options),
  addSourceLosses: variant(110, { ...streamKey, losses: list(sourceLoss) }, options),
  addSourceMoves: variant(170, { ...streamKey, moves: list(sourceLoss) }, { since: 39 }),
  putResultOwners: variant(171, { ...streamKey, owners: resultOwners }, { since: 39 }),
};
