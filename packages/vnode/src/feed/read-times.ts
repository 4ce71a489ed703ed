/** Serves the selection `times`: when the rows lie that have changed in some records. */
import {
  isCorrection,
  type FeedEvent,
  type FeedHead,
  type FeedRequest,
  type TimeSpan,
} from '@tdnode/contracts';
import { rowRangeOf } from '../row-ranges.ts';
import type { Vnode } from '../vnode.ts';
import { erasuresOf, eventsOf, hasRestore, schemaUidOf } from './events.ts';
import { loadChunk } from './load-records.ts';
import { readChunk } from './read-chunk.ts';
import { joinSpans } from './time-spans.ts';
import type { ReadChunk } from './written-times.ts';

/** Maximum number of chunks that a response covers. */
const CHUNKS_MAX = 64;
/** If more tables than this have come back, their rows count as being of any time. */
const INSPECTED_TABLES_MAX = 10_000;
/** A response ends with the chunk that brings it to this many events. */
const EVENTS_MAX = 10_000;

/** The records in `[from, end)`, and the supertable or normal table whose rows count. */
export interface TimesRead extends Pick<
  FeedRequest,
  'from' | 'restoredAt' | 'withEvents' | 'keyTagIds'
> {
  readonly end: number;
  readonly schemaUid: number;
}

type Times = Required<Pick<FeedHead, 'next' | 'spans' | 'events' | 'keptFrom' | 'removedBefore'>> &
  Pick<FeedHead, 'hasSizeLimit'>;

/**
 * Returns the times of the rows that were written, erased, undropped or restored, and the events.
 * Yields where other work may run.
 */
export function* readTimes(vnode: Vnode, request: TimesRead): Generator<undefined, Times> {
  const { from, end, schemaUid, keyTagIds = [] } = request;
  const { precision } = vnode.options;
  const { meta } = vnode;
  const read: ReadChunk = (offset, limit) => {
    const chunk = readChunk(vnode, offset, { end: limit });
    const logged = eventsOf(meta, chunk).filter(
      ({ kind }) => kind === 'undropped' || kind === 'deleted' || kind === 'tagChanged',
    );
    return { ...chunk, events: [...logged, ...erasuresOf(meta, chunk)] };
  };
  const events: FeedEvent[] = [];
  const undropped = new Set<number>();
  let spans: TimeSpan[] = [];
  let next = from;
  for (let chunks = 0; chunks < CHUNKS_MAX && next < end && events.length < EVENTS_MAX; chunks++) {
    if (!vnode.writtenTimes.has(next)) yield* loadChunk(vnode, next);
    const times = vnode.writtenTimes.from(next, read, precision);
    spans = joinSpans([...spans, ...(times.spans.get(schemaUid) ?? [])], precision);
    for (const event of times.events) {
      if (event.kind === 'undropped') undropped.add(event.uid);
      if (event.kind !== 'tagChanged') events.push(...asReported(vnode, event, request));
      else if (keyTagIds.includes(event.colId)) {
        events.push(...movedRows(vnode, event, schemaUid));
        yield undefined;
      }
    }
    ({ next } = times);
    yield undefined;
  }
  const tids = returnedTables(vnode, schemaUid, undropped, hasRestore({ from, next }, request));
  spans = joinSpans([...spans, ...(yield* spansOfTables(vnode, tids))], precision);
  const keptFrom = Math.max(Number.MIN_SAFE_INTEGER, vnode.retention.keptFrom(schemaUid));
  const removedBefore = Math.max(Number.MIN_SAFE_INTEGER, vnode.retention.removedBefore(schemaUid));
  const limit = vnode.options.maxSize !== undefined && { hasSizeLimit: true };
  return { next, spans, events, keptFrom, removedBefore, ...limit };
}

/**
 * Returns the event in the form in which this reader gets it, or nothing if it does not concern the
 * reader.
 */
function asReported(
  { meta }: Vnode,
  event: FeedEvent,
  { schemaUid, withEvents }: TimesRead,
): FeedEvent[] {
  if (event.kind === 'restored') return [];
  const own = schemaUidOf(meta, event.uid);
  // A table that the vnode no longer has may be one of this schema that a split has moved.
  if (withEvents === true) return own === schemaUid || own === undefined ? [event] : [];
  if (own !== schemaUid || event.kind !== 'deleted') return [];
  // Only corrections are reported, because the mnode has recorded any other delete as a loss.
  return isCorrection(event) ? [{ ...event, isRetraction: true }] : [];
}

/**
 * A changed tag has moved a table to another partition of a continuous query. Returns the event
 * that retracts the table's rows from the old partition.
 */
function movedRows(
  vnode: Vnode,
  { offset, uid, name }: Extract<FeedEvent, { kind: 'tagChanged' }>,
  schemaUid: number,
): FeedEvent[] {
  if (schemaUidOf(vnode.meta, uid) !== schemaUid) return [];
  const range = rowRangeOf(vnode, vnode.meta.tables.find(uid));
  if (range === undefined) return [];
  return [{ kind: 'deleted', offset, uid, name, ...range, isRetraction: true }];
}

/**
 * Returns the tids of the schema's tables that were undropped or restored, or undefined if a split
 * may have removed some of them since. An undrop of the schema itself does not count, because no
 * query of it could run while it was dropped.
 */
function returnedTables(
  { meta }: Vnode,
  schemaUid: number,
  undropped: ReadonlySet<number>,
  isRestored: boolean,
): readonly number[] | undefined {
  const children = [...undropped].filter((uid) => meta.schema(uid) === undefined);
  const tids = children.map((uid) => meta.tables.find(uid));
  if (meta.marks.purgedSplit > 0 && (isRestored || tids.includes(0))) return undefined;
  if (isRestored) return [...(meta.schema(schemaUid)?.tids ?? [])];
  return tids.filter((tid) => meta.schemaOf(tid)?.uid === schemaUid);
}

/** Returns the span from the first to the last stored row of each table. */
function* spansOfTables(
  vnode: Vnode,
  tids: readonly number[] | undefined,
): Generator<undefined, TimeSpan[]> {
  if (tids === undefined || tids.length > INSPECTED_TABLES_MAX) {
    // Hidden rows count too, and they are older than any that may be written.
    return [{ from: 0, to: vnode.retention.bounds().to }];
  }
  const spans: TimeSpan[] = [];
  for (const tid of tids) {
    const range = rowRangeOf(vnode, tid);
    if (range !== undefined) spans.push(range);
    yield undefined;
  }
  return spans;
}
