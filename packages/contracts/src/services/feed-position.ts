/** A reader's position in the change feed of a vgroup. See docs/internals/protocols/feed.md. */
import { advisory, f64, list, since, struct, tuple, u32, type TypeOf } from '@tdnode/codec';

/** The maximum number of entries in `FeedHistory.skipped`. It bounds the length of a resume token. */
export const SKIPPED_MAX = 8;

/** The uid of the entry in `FeedHistory.skipped` for all tables without an entry of their own. */
export const OTHER_TABLES = 0;

/**
 * What a reader knows of the records before its offset. A vnode issues it, and checks it when the
 * reader returns. Other code only stores it.
 */
export const feedHistory = struct({
  /** The record before the offset was written no later than this, in ms since 1970. */
  time: f64,
  /** Identifies that record; 0 if the vnode did not have it. */
  checksum: u32,
  /** The dropped tables and supertables whose rows were left out, each from an offset on. */
  skipped: list(tuple<[uid: number, offset: number]>(f64, f64), SKIPPED_MAX),
});
export type FeedHistory = TypeOf<typeof feedHistory>;

/** The next offset to read. It has no history if it comes from release 0.2.0, or precedes all records. */
export interface FeedPosition {
  readonly offset: number;
  readonly history?: FeedHistory | undefined;
}

type VgroupOffset = [vgId: number, offset: number, history?: FeedHistory | undefined];

/** A reader's positions by vgroup, in a message. */
export const feedOffsets = list(tuple<VgroupOffset>(u32, f64, advisory(36, feedHistory)));
export type FeedOffsets = TypeOf<typeof feedOffsets>;

/** Like `feedOffsets`, in an mnode record. */
export const storedFeedOffsets = list(tuple<VgroupOffset>(u32, f64, since(36, feedHistory)));

/** Returns the positions by vgId. */
export function positionsOf(offsets: FeedOffsets): Map<number, FeedPosition> {
  return new Map(offsets.map(([vgId, offset, history]) => [vgId, { offset, history }]));
}

/** The inverse of `positionsOf`. */
export function offsetsOf(positions: Iterable<readonly [number, FeedPosition]>): FeedOffsets {
  return Array.from(positions, ([vgId, { offset, history }]) =>
    history === undefined ? [vgId, offset] : [vgId, offset, history],
  );
}
