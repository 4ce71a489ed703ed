/**
 * The change feed of one vgroup, read with a fragment of its own kind. The response is a head, then batches of rows; in a feed of a whole
 * database, a schema precedes the batches that it describes. An offset is a WAL version. Page: docs/protocol/feed.md.
 */
import type { ResultColumn } from './mnode-service.ts';

/** What is wanted of the records. */
export type FeedSelection =
  /** Nothing but the head, once all that is logged now is final. */
  | { readonly kind: 'bounds' }
  /** The times of the rows of one supertable or normal table. */
  | { readonly kind: 'times'; readonly schemaUid: number }
  /** A rows fragment over the table or supertable `uid`, planned under this version of its schema. */
  | {
      readonly kind: 'rows';
      readonly uid: number;
      readonly schemaUid: number;
      readonly schemaVersion: number;
      readonly fragment: object;
    }
  /** All columns of all tables, and the table's name as a last column. */
  | { readonly kind: 'database' };

/** A vgroup that was split from the one that is read, and the last offset of that one whose rows it began with. */
export interface FeedSplit {
  readonly vgId: number;
  readonly offset: number;
}

/** The fragment. */
export interface FeedRequest {
  readonly kind: 'feed';
  readonly selection: FeedSelection;
  /** The first offset wanted; `OLDEST_OFFSET`: wherever the feed begins now. */
  readonly from: number;
  /** How long to wait for rows when there are none. */
  readonly waitMs: number;
  readonly splits: readonly FeedSplit[];
}

/** No record has this offset. */
export const OLDEST_OFFSET = 0;

/** Stored times, both ends included. */
export interface TimeSpan {
  readonly from: number;
  readonly to: number;
}

/** The first frame of a response. */
export interface FeedHead {
  readonly kind: 'head';
  /** `missing`: this replica lacks the offset. `outdated`: the table was altered or dropped since the fragment was planned. */
  readonly status: 'ok' | 'missing' | 'outdated';
  /** The offsets in `[begin, end)` can be read. */
  readonly begin: number;
  readonly end: number;
  /** Where this replica's WAL begins; `begin` is later if it has forgotten tables that a split moved. */
  readonly first: number;
  /** The offset after the records of this response. */
  readonly next: number;
  /** For `times`: all rows lie within these. */
  readonly spans?: readonly TimeSpan[];
  /** For `times`: older rows may have been removed by `keep`. */
  readonly keptFrom?: number;
}

/** The supertable or normal table of the batches that follow. */
export interface FeedSchema {
  readonly kind: 'schema';
  readonly name: string;
  readonly columns: readonly ResultColumn[];
}

/** How long a vnode keeps flushed WAL for readers of its feed. */
export interface FeedKeep {
  readonly ms: number;
  readonly bytes: number;
}

/** A batch begins with its number of rows, which is never this. */
const MARK = Uint8Array.of(255, 255, 255, 255);

/** Whether a fragment reads the feed. */
export function isFeedRequest(fragment: object): fragment is FeedRequest {
  return 'kind' in fragment && fragment.kind === 'feed';
}

/** A frame that is not a batch. */
export function encodeFeedFrame(frame: FeedHead | FeedSchema): Uint8Array {
  const json = new TextEncoder().encode(JSON.stringify(frame));
  const bytes = new Uint8Array(MARK.length + json.length);
  bytes.set(MARK);
  bytes.set(json, MARK.length);
  return bytes;
}

/** Undefined: the frame is a batch. */
export function decodeFeedFrame(bytes: Uint8Array): FeedHead | FeedSchema | undefined {
  if (!MARK.every((byte, i) => bytes[i] === byte)) return undefined;
  return JSON.parse(new TextDecoder().decode(bytes.subarray(MARK.length))) as FeedHead | FeedSchema;
}
