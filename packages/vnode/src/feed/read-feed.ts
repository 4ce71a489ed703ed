/**
 * Serves one read of the change feed from the final records of the WAL. An offset in the feed is a
 * WAL version. See docs/internals/protocols/feed.md.
 */
import { encode } from '@tdnode/codec';
import {
  ErrorCode,
  TaosError,
  isStateTableName,
  type SubmitGroup,
  type SubmitMode,
} from '@tdnode/common';
import {
  OLDEST_OFFSET,
  feedFrame,
  type FeedHead,
  type FeedHistory,
  type FeedRequest,
  type FeedSelection,
  type FeedEvent,
} from '@tdnode/contracts';
import type { RunFragment } from '@tdnode/query';
import { WrittenRows } from '@tdnode/tsdb';
import type { Meta } from '../meta/meta.ts';
import type { Vnode } from '../vnode.ts';
import { eventsOf, nameOf, unreadableOf } from './events.ts';
import { FeedScan } from './feed-scan.ts';
import { loadChunk, loadProof } from './load-records.ts';
import { readChunk } from './read-chunk.ts';
import { readTimes } from './read-times.ts';
import { planSkips, type RowSelection } from './skipped-rows.ts';
import { WholeRows } from './whole-rows.ts';

type Frames = Generator<Uint8Array | undefined>;

/** A read whose `from` is an actual offset. */
interface Read extends FeedRequest {
  readonly vnode: Vnode;
  readonly bounds: Pick<FeedHead, 'first' | 'begin' | 'end'>;
  readonly runFragment: RunFragment;
}

/** Yields the frames of the response, and undefined where other work may run. */
export function* readFeed(vnode: Vnode, request: FeedRequest, runFragment: RunFragment): Frames {
  yield* loadFirstRecords(vnode, request);
  const { selection, history } = request;
  const { log, meta, replica, proofs } = vnode;
  const end = Math.min(replica.finalVersion, vnode.appliedVersion) + 1;
  const begin = beginOf(vnode, request);
  const bounds = { first: log.first, begin, end: Math.max(begin, end) };
  const from = request.from === OLDEST_OFFSET ? begin : request.from;
  const read: Read = { ...request, from, vnode, bounds, runFragment };
  const isAhead = from > replica.lastVersion + 1;
  log.lease(from >= begin && !isAhead ? from : end);
  if (selection.kind === 'bounds') {
    yield advance(read, { next: from >= begin && from <= bounds.end ? from : bounds.end });
  } else if (isAhead || (history !== undefined && proofs.contradicts(from, history))) {
    yield refusal(read, { status: 'missing', cause: { kind: 'abandoned' } });
  } else if (from < begin) {
    yield refusal(read, { status: 'missing' });
  } else if (isOutdated(meta, selection)) {
    yield refusal(read, { status: 'outdated' });
  } else if (selection.kind === 'times') {
    const { schemaUid } = selection;
    vnode.recentChanges.watch(schemaUid); // the reader may be a rollup
    const times = yield* readTimes(vnode, { ...read, end: bounds.end, schemaUid });
    yield* loadProof(vnode, times.next);
    yield advance(read, times);
  } else {
    yield* readRows(read, selection);
  }
}

/**
 * Waits until the first records of a read are cached. It must precede all checks, because it
 * yields, and the vnode must not change between the checks and the read.
 */
function* loadFirstRecords(vnode: Vnode, request: FeedRequest): Frames {
  const { kind } = request.selection;
  const from = request.from === OLDEST_OFFSET ? beginOf(vnode, request) : request.from;
  yield* loadProof(vnode, from);
  if (kind === 'rows' || kind === 'database') yield* loadChunk(vnode, from);
}

/** The first offset that can be served. */
function beginOf({ log, meta }: Vnode, request: FeedRequest): number {
  return Math.max(log.first, request.selection.kind === 'times' ? 0 : purgedEnd(meta, request));
}

/** Encodes the header of a response that leads to `next`. */
function advance(
  { vnode, bounds, from, history: given }: Read,
  members: Pick<
    FeedHead,
    'next' | 'spans' | 'keptFrom' | 'removedBefore' | 'hasSizeLimit' | 'events'
  >,
  skipped: FeedHistory['skipped'] = [],
): Uint8Array {
  const { next } = members;
  const history = (next === from ? given : undefined) ?? { ...vnode.proofs.at(next), skipped };
  return encode(feedFrame, { kind: 'head', ...bounds, status: 'ok', ...members, history });
}

function refusal({ bounds, from }: Read, members: Pick<FeedHead, 'status' | 'cause'>): Uint8Array {
  return encode(feedFrame, { kind: 'head', ...bounds, ...members, next: from });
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

/** Yields the skipped rows of undropped tables, and then the rows of one chunk. */
function* readRows(read: Read, selection: RowSelection): Frames {
  const { vnode, from, history, withEvents = false, exceptFrom } = read;
  const { meta, log } = vnode;
  // A pipe compares an undropped table, and so gets the rows that a merge has left in it.
  const exceptCopies = read.withIds === true;
  const chunk = readChunk(vnode, from, { hasChangesFirst: withEvents, exceptFrom, exceptCopies });
  const events = withEvents ? { events: eventsOf(meta, chunk, read).filter(isOfUserTable) } : {};
  if (read.withIds === true) {
    const unreadable = unreadableOf(meta, chunk, read.supertable);
    yield advance(read, { next: chunk.next, events: [...(events.events ?? []), ...unreadable] });
    yield* rowsOf(read, selection, chunk.groups, () => true);
    return requireMovedTables(read);
  }
  const { replays, excluded, skipped } = planSkips(meta, {
    selection,
    skipped: history?.skipped ?? [],
    chunk,
    isLast: chunk.next > vnode.appliedVersion,
  });
  const [oldest] = replays;
  if (oldest !== undefined && oldest.from < log.first) {
    const name = nameOf(meta, [...oldest.uids][0]!);
    const cause = { kind: 'undropped', name, offset: oldest.from } as const;
    yield refusal(read, { status: 'missing', cause });
    return;
  }
  yield advance(read, { next: chunk.next, ...events }, skipped);
  const isVisible: TableTest = (uid, schemaUid) => !excluded.has(uid) && !excluded.has(schemaUid);
  for (const { from: start, uids } of replays) {
    const isDue: TableTest = (uid, schemaUid) =>
      (uids.has(uid) || uids.has(schemaUid)) && isVisible(uid, schemaUid);
    for (let offset = start; offset < from;) {
      log.lease(start);
      yield* loadChunk(vnode, offset);
      const { groups, next } = readChunk(vnode, offset, { end: from, exceptFrom });
      // The records were removed meanwhile. The client retries, and gets the status `missing`.
      if (next === offset) throw new TaosError(ErrorCode.VND_NOT_SYNCED);
      yield* rowsOf(read, selection, groups, isDue);
      yield undefined;
      offset = next;
    }
  }
  yield* rowsOf(read, selection, chunk.groups, isVisible);
  requireMovedTables(read);
}

/**
 * If moved tables were purged during the read, their rows have been skipped. Fails then, so that the
 * client retries and gets the status `missing`.
 */
function requireMovedTables(read: Read): void {
  if (purgedEnd(read.vnode.meta, read) > read.from) throw new TaosError(ErrorCode.VND_NOT_SYNCED);
}

function isOfUserTable(event: FeedEvent): boolean {
  return !('name' in event) || !isStateTableName(event.name);
}

type TableTest = (uid: number, schemaUid: number) => boolean;

/** Only a reader of a database's events is told the modes of rows, and gets the erased ones. */
function* rowsOf(
  read: Read,
  selection: RowSelection,
  groups: readonly SubmitGroup[],
  isWanted: TableTest,
): Frames {
  if (selection.kind === 'rows' || read.withEvents !== true) {
    const written = groups.filter(({ mode }) => mode !== 'erase');
    return yield* rowsInMode(read, selection, { mode: 'insert', groups: written }, isWanted);
  }
  for (let from = 0, to = 0; from < groups.length; from = to) {
    const { mode } = groups[from]!;
    while (groups[to]?.mode === mode) to++;
    yield* rowsInMode(read, selection, { mode, groups: groups.slice(from, to) }, isWanted);
  }
}

function* rowsInMode(
  { vnode: { meta }, runFragment, supertable, withIds = false }: Read,
  selection: RowSelection,
  { mode, groups }: { readonly mode: SubmitMode; readonly groups: readonly SubmitGroup[] },
  isWanted: TableTest,
): Frames {
  const bySchema = new Map<number, WrittenRows>();
  for (const group of groups) {
    const { schemaUid } = group;
    if (selection.kind === 'rows' && schemaUid !== selection.schemaUid) continue;
    if (!group.uids.some((uid) => isWanted(uid, schemaUid))) continue;
    if (!bySchema.has(schemaUid)) bySchema.set(schemaUid, new WrittenRows());
    bySchema.get(schemaUid)!.add(group);
  }
  let whole: WholeRows | undefined;
  for (const [schemaUid, rows] of bySchema) {
    const known = meta.schema(schemaUid);
    if (known === undefined || known.name !== (supertable ?? known.name)) continue;
    const isWantedTable = (uid: number): boolean => isWanted(uid, schemaUid);
    if (selection.kind === 'rows') {
      yield* runFragment(selection.fragment, new FeedScan(meta, { ...known }, rows, isWantedTable));
    } else {
      whole ??= new WholeRows(meta, mode, withIds);
      yield* whole.frames(known, rows, isWantedTable);
    }
  }
}
