/** One read of a vgroup's change feed. An offset is a WAL version. See docs/internals/protocols/feed.md. */
import {
  advisory,
  bool,
  count,
  f64,
  leaf,
  list,
  oneOf,
  optional,
  string,
  struct,
  union,
  variant,
  type Member,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import { fragment, timeRange } from '../fragment/fragment.ts';
import { resultColumns } from '../values.ts';
import { feedEvent } from './feed-events.ts';
import { feedHistory } from './feed-position.ts';

/** Requests the oldest available record. No record has this offset. */
export const OLDEST_OFFSET = 0;

/** What to return from the records. */
const selection = union({
  /**
   * Only the header frame, once all records logged so far are final. Its `next` is the requested
   * offset, or the end if that is not retained.
   */
  bounds: variant(0, {}),
  /** The times of the written, erased, undropped and restored rows of one supertable or normal table. */
  times: variant(1, { schemaUid: f64 }),
  /** A rows fragment over the table or supertable `uid`, planned under this version of its schema. */
  rows: variant(2, { uid: f64, schemaUid: f64, schemaVersion: count, fragment }),
  /** All columns of all tables, and the table's name as a last column. */
  database: variant(3, {}),
});
export type FeedSelection = TypeOf<typeof selection>;

/** A vgroup that was split from the one being read, and the last offset whose rows it inherited. */
const split = struct({ vgId: count, offset: f64 });
export type FeedSplit = TypeOf<typeof split>;

/** The fields of a request. */
export const feedRead = {
  selection,
  /** The first offset to read, or `OLDEST_OFFSET`. */
  from: f64,
  /** How long to wait for rows when there are none. */
  waitMs: f64,
  splits: list(split),
  /** What the response that led to `from` has issued. */
  history: advisory(36, feedHistory),
  /** The offset of the vgroup's first record, if a restore made the vgroup. */
  restoredAt: advisory(36, f64),
  /** Whether the header lists the events; for `times`, the deletes and undrops. */
  withEvents: advisory(36, bool),
  /** For `database`: leaves out the records that a pipe has copied from the database with this id. */
  exceptFrom: advisory(36, f64),
  /** For `database`: only the rows of the supertable with this name. */
  supertable: advisory(36, string),
  /** For `database`: the last column has each table's uid as text, and dropped tables are not skipped. */
  withIds: advisory(37, bool),
  /** For `times`: a new value of one of these tags is a retraction of all rows of its table. */
  keyTagIds: advisory(39, list(count)),
};

export type TimeSpan = TypeOf<typeof timeRange>;

/** Why a read is `missing`, if not because its own offset is too old. */
const missingCause = union({
  /** The position is from a history of the vgroup that no longer exists. */
  abandoned: variant(0, {}),
  /** A table whose rows the reader has skipped from `offset` on is back, and those records are not retained. */
  undropped: variant(1, { name: string, offset: f64 }),
});

const frameContent = union({
  /** The first frame of a response. */
  head: variant(0, {
    /**
     * `missing`: this replica lacks the offset. `outdated`: the table was altered or dropped since
     * the fragment was planned.
     */
    status: oneOf('ok', 'missing', 'outdated'),
    /** The offsets in `[begin, end)` can be read. */
    begin: f64,
    end: f64,
    /**
     * Where this replica's WAL begins. `begin` is later if tables that a split moved have been
     * purged.
     */
    first: f64,
    /** The offset after the records of this response. */
    next: f64,
    /** For `times`: all rows lie within these. */
    spans: optional(list(timeRange)),
    /** For `times`: older rows have expired. */
    keptFrom: optional(f64),
    /** For `times`: `keep` has removed no row from this time on. If omitted, `keptFrom` applies. */
    removedBefore: advisory(37, f64),
    /** For `times`: the database has `max_size`, which also removes rows after `keptFrom`. */
    hasSizeLimit: advisory(40, bool),
    /** To be sent with a read from `next`. */
    history: advisory(36, feedHistory),
    cause: advisory(36, missingCause),
    /**
     * For `withEvents`, those of the response's records, in order; they all precede the rows of
     * those records. For `times`, always the retractions, among them one for each table's erased rows.
     */
    events: advisory(36, list(feedEvent)),
  }),
  /** The supertable or normal table of the batches that follow. */
  schema: variant(1, {
    name: string,
    columns: resultColumns,
    /** For `withEvents`: what the rows do to stored ones, unless they are plain inserts. */
    mode: advisory(37, oneOf('replace', 'erase')),
    /** For `withIds`: the ids of the schema, its columns and its tables, and the names of those. */
    ids: advisory(
      37,
      struct({ uid: f64, colIds: list(count), tables: list(f64), names: list(string) }),
    ),
  }),
});
type FrameContent = TypeOf<typeof frameContent>;
export type FeedHead = Member<FrameContent, 'head'>;
export type FeedSchema = Member<FrameContent, 'schema'>;

/**
 * Distinguishes these frames from batches, which begin with a row count that is never this value.
 */
const MARK = 0xffff_ffff;

/**
 * A frame that is not a batch: a marker, then JSON. A batch is read as undefined. Its bytes are the
 * same at every level, because a reader ignores the members that it does not know.
 */
export const feedFrame: Shape<FrameContent | undefined> = {
  ...leaf<FrameContent | undefined>(
    '',
    (writer, frame) => {
      writer.u32(MARK);
      writer.bytes(Buffer.from(JSON.stringify(frame)));
    },
    (reader) => {
      const isMarked = reader.u32() === MARK;
      const rest = reader.bytes(reader.remaining);
      return isMarked ? (JSON.parse(new TextDecoder().decode(rest)) as FrameContent) : undefined;
    },
  ),
  describe: (level) => `marked json(${frameContent.describe(level)})`,
};
