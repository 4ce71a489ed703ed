/** One read of a vgroup's change feed. An offset is a WAL version. See docs/protocol/feed.md. */
import {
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
  type TypeOf,
} from '@tdnode/codec';
import { fragment, timeRange } from '../fragment/fragment.ts';
import { resultColumns } from '../values.ts';

/** Requests the oldest available record. No record has this offset. */
export const OLDEST_OFFSET = 0;

/** What to return from the records. */
const selection = union({
  /** Only the header frame, once all records logged so far are final. */
  bounds: variant(0, {}),
  /** The times of the rows of one supertable or normal table. */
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
};

export type TimeSpan = TypeOf<typeof timeRange>;

const frameContent = union({
  /** The first frame of a response. */
  head: variant(0, {
    /** `missing`: this replica lacks the offset. `outdated`: the table was altered or dropped since the fragment was planned. */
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
    /** For `times`: older rows may have been removed by `keep`. */
    keptFrom: optional(f64),
  }),
  /** The supertable or normal table of the batches that follow. */
  schema: variant(1, { name: string, columns: resultColumns }),
});
type FrameContent = TypeOf<typeof frameContent>;
export type FeedHead = Member<FrameContent, 'head'>;
export type FeedSchema = Member<FrameContent, 'schema'>;

/**
 * Distinguishes these frames from batches, which begin with a row count that is never this value.
 */
const MARK = 0xffff_ffff;

/** A frame that is not a batch: a marker, then JSON. A batch is read as undefined. */
export const feedFrame = leaf<FrameContent | undefined>(
  `marked json(${frameContent.describe(0)})`,
  (writer, frame) => {
    writer.u32(MARK);
    writer.bytes(Buffer.from(JSON.stringify(frame)));
  },
  (reader) => {
    const isMarked = reader.u32() === MARK;
    const rest = reader.bytes(reader.remaining);
    return isMarked ? (JSON.parse(new TextDecoder().decode(rest)) as FrameContent) : undefined;
  },
);
