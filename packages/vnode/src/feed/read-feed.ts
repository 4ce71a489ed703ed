/**
 * Serves one read of the change feed from the final records of the WAL. An offset in the feed is a
 * WAL version. See docs/protocol/feed.md.
 */
import { encode } from '@tdnode/codec';
import { ErrorCode, TaosError, readSubmit, type SubmitGroup } from '@tdnode/common';
import {
  OLDEST_OFFSET,
  feedFrame,
  type FeedHead,
  type FeedRequest,
  type FeedSelection,
  type TimeSpan,
} from '@tdnode/contracts';
import { wholeRowsFragment, type RunFragment } from '@tdnode/query';
import { WrittenRows } from '@tdnode/tsdb';
import { verifiedRecordsIn } from '@tdnode/wal';
import type { Meta } from '../meta/meta.ts';
import { RecordType } from '../record-type.ts';
import type { Vnode } from '../vnode.ts';
import { FeedScan } from './feed-scan.ts';
import { joinSpans } from './time-spans.ts';
import type { ReadChunk } from './written-times.ts';

/**
 * Size of a chunk: the bytes of WAL that are read at a time, unless one record is longer. A
 * response with rows covers one chunk.
 */
const CHUNK_BYTES = 1024 * 1024;
/** Maximum number of chunks that a `times` response covers. */
const TIME_CHUNKS = 64;

type Frames = Generator<Uint8Array | undefined>;
type Bounds = Pick<FeedHead, 'kind' | 'first' | 'begin' | 'end'>;

/** Yields the frames of the response, and undefined where other work may run. */
export function* readFeed(vnode: Vnode, request: FeedRequest, runFragment: RunFragment): Frames {
  const { selection } = request;
  const { log, meta } = vnode;
  const end = Math.min(vnode.replica.finalVersion, vnode.appliedVersion) + 1;
  const begin = Math.max(log.first, selection.kind === 'times' ? 0 : purgedEnd(meta, request));
  const bounds = { kind: 'head', first: log.first, begin, end: Math.max(begin, end) } as const;
  const from = request.from === OLDEST_OFFSET ? begin : request.from;
  const isOffsetAvailable = from >= begin && from <= vnode.replica.lastVersion + 1;
  log.lease(isOffsetAvailable ? from : end);
  if (selection.kind === 'bounds') {
    yield encode(feedFrame, { ...bounds, status: 'ok', next: bounds.end });
  } else if (!isOffsetAvailable || isOutdated(meta, selection)) {
    yield encode(feedFrame, {
      ...bounds,
      status: isOffsetAvailable ? 'outdated' : 'missing',
      next: from,
    });
  } else if (selection.kind === 'times') {
    yield* readTimes(vnode, bounds, from, selection.schemaUid);
  } else {
    const { groups, next } = readChunk(vnode, from);
    yield encode(feedFrame, { ...bounds, status: 'ok', next });
    yield* rowsOf(meta, groups, selection, runFragment);
    // If moved tables were purged during the read, their rows have been skipped. Fail, so that the
    // client retries and gets the status `missing`.
    if (purgedEnd(meta, request) > from) throw new TaosError(ErrorCode.VND_NOT_SYNCED);
  }
}

/**
 * Returns the offset after the last split whose moved tables this vnode has purged, or 0. Earlier
 * rows cannot be served, since they need those tables' names and tags.
 */
function purgedEnd({ marks }: Meta, { splits }: FeedRequest): number {
  const purged = splits.filter(({ vgId }) => vgId <= marks.purgedSplit);
  return Math.max(0, ...purged.map(({ offset }) => offset + 1));
}

function isOutdated(meta: Meta, selection: FeedSelection): boolean {
  if (selection.kind !== 'rows') return false;
  const { uid, schemaUid, schemaVersion } = selection;
  if (meta.marks.hidden.has(uid) || meta.marks.hidden.has(schemaUid)) return true;
  return (meta.schema(schemaUid)?.schema.version ?? 0) > schemaVersion;
}

function readChunk(vnode: Vnode, from: number, end = Infinity): ReturnType<ReadChunk> {
  const groups: SubmitGroup[] = [];
  const copy = vnode.log.copy(from, CHUNK_BYTES);
  if (copy === undefined) return { groups, next: from };
  for (const { version, type, payload } of verifiedRecordsIn(copy.bytes)) {
    if (version >= end) break;
    if (type === RecordType.submit) for (const group of readSubmit(payload)) groups.push(group);
  }
  return { groups, next: Math.min(end, copy.last + 1) };
}

function* rowsOf(
  meta: Meta,
  groups: readonly SubmitGroup[],
  selection: Extract<FeedSelection, { kind: 'rows' | 'database' }>,
  runFragment: RunFragment,
): Frames {
  const bySchema = new Map<number, WrittenRows>();
  for (const group of groups) {
    const { schemaUid } = group;
    if (selection.kind === 'rows' && schemaUid !== selection.schemaUid) continue;
    if (!bySchema.has(schemaUid)) bySchema.set(schemaUid, new WrittenRows());
    bySchema.get(schemaUid)!.add(group);
  }
  for (const [uid, rows] of bySchema) {
    const known = meta.marks.hidden.has(uid) ? undefined : meta.schema(uid);
    if (known === undefined) continue;
    const scan = new FeedScan(meta, { ...known }, rows);
    const { name, schema } = known;
    if (selection.kind === 'rows') {
      yield* runFragment(selection.fragment, scan);
      continue;
    }
    const columns = schema.columns.map((one) => ({
      name: one.name,
      type: one.type,
      bytes: one.bytes,
    }));
    yield encode(feedFrame, { kind: 'schema', name, columns });
    yield* runFragment(wholeRowsFragment(uid, schema), scan);
  }
}

function* readTimes(vnode: Vnode, bounds: Bounds, from: number, schemaUid: number): Frames {
  const { precision } = vnode.options;
  const read: ReadChunk = (offset, end) => readChunk(vnode, offset, end);
  let spans: TimeSpan[] = [];
  let next = from;
  for (let chunks = 0; chunks < TIME_CHUNKS && next < bounds.end; chunks++) {
    const times = vnode.writtenTimes.from(next, read, precision);
    spans = joinSpans([...spans, ...(times.spans.get(schemaUid) ?? [])], precision);
    ({ next } = times);
    yield undefined;
  }
  const keptFrom = Math.max(Number.MIN_SAFE_INTEGER, vnode.retention.keptFrom(schemaUid));
  yield encode(feedFrame, { ...bounds, status: 'ok', next, spans, keptFrom });
}
