/**
 * A reader of rows skips those of dropped tables, and its position lists these tables. Once one of
 * them is undropped, the next response begins with the rows that were skipped. Pure.
 */
import { OTHER_TABLES, SKIPPED_MAX, type FeedHistory, type FeedSelection } from '@tdnode/contracts';
import type { Meta } from '../meta/meta.ts';
import { eventsOf, schemaUidOf } from './events.ts';
import type { Chunk } from './read-chunk.ts';

/** A selection that returns rows. */
export type RowSelection = Extract<FeedSelection, { kind: 'rows' | 'database' }>;

type Skipped = FeedHistory['skipped'];

/** The rows of these tables and supertables are due, from an offset up to the reader's. */
export interface Replay {
  readonly from: number;
  readonly uids: ReadonlySet<number>;
}

/**
 * Which rows one response has. It is decided before the first is sent, so that the position in the
 * header stays true if a table is dropped meanwhile.
 */
export interface SkipPlan {
  /** Oldest first. */
  readonly replays: readonly Replay[];
  /** The tables and supertables whose rows are left out. */
  readonly excluded: ReadonlySet<number>;
  /** For the position after the response. */
  readonly skipped: Skipped;
}

/** The input of `planSkips`. */
export interface SkipInput {
  readonly selection: RowSelection;
  /** Of the reader's position. */
  readonly skipped: Skipped;
  readonly chunk: Chunk;
  /** Whether the chunk reaches the last record that the vnode has applied. */
  readonly isLast: boolean;
}

/** Plans the response for a chunk. */
export function planSkips(meta: Meta, input: SkipInput): SkipPlan {
  const { chunk, isLast } = input;
  const { hidden } = meta.marks;
  // Rows are sent only with records, so that the offset tells which of them a reader has.
  if (chunk.next === chunk.from)
    return { replays: [], excluded: new Set(), skipped: input.skipped };
  const pending = new Map<number, number>();
  const excluded = new Set<number>();
  const due = new Map<number, Set<number>>();
  const skip = (uid: number, from: number): void => {
    pending.set(uid, Math.min(from, pending.get(uid) ?? Infinity));
    excluded.add(uid);
  };
  for (const [uid, from] of candidatesOf(meta, input)) {
    const schemaUid = schemaUidOf(meta, uid);
    if (schemaUid === undefined) continue; // purged
    if (hidden.has(uid) || hidden.has(schemaUid)) {
      skip(uid, from);
      continue;
    }
    due.set(from, (due.get(from) ?? new Set<number>()).add(uid));
    if (uid === schemaUid)
      for (const child of hidden) if (schemaUidOf(meta, child) === uid) skip(child, from);
  }
  for (const { schemaUid, uids } of hidden.size === 0 ? [] : chunk.groups) {
    if (!maySkip(input.selection, schemaUid)) continue;
    if (hidden.has(schemaUid)) skip(schemaUid, chunk.from);
    else for (const uid of uids) if (hidden.has(uid)) skip(uid, chunk.from);
  }
  const skipped = bounded(pending, input.skipped, isLast && hidden.size === 0);
  const replays = Array.from(due, ([from, uids]) => ({ from, uids }));
  return { replays: replays.toSorted((a, b) => a.from - b.from), excluded, skipped };
}

/**
 * Returns the tables that may have skipped rows: the listed ones and, if the list is incomplete,
 * those that the chunk undrops.
 */
function candidatesOf(meta: Meta, { selection, skipped, chunk }: SkipInput): Map<number, number> {
  const listed = new Map(skipped);
  const others = listed.get(OTHER_TABLES);
  if (others === undefined) return listed;
  listed.delete(OTHER_TABLES);
  for (const event of eventsOf(meta, chunk)) {
    if (event.kind !== 'undropped') continue;
    const { uid } = event;
    const schemaUid = schemaUidOf(meta, uid);
    // A reader cannot advance while its own supertable is dropped.
    const isSource = selection.kind === 'rows' && uid === selection.uid;
    if (schemaUid !== undefined && maySkip(selection, schemaUid) && !isSource && !listed.has(uid))
      listed.set(uid, others);
  }
  return listed;
}

/**
 * Merges the entries that do not fit into one for `OTHER_TABLES`. While that exists, no table is
 * added to the list, because it may have earlier rows under that entry. `isSettled` means that no
 * undrop is still to be read.
 */
function bounded(
  pending: ReadonlyMap<number, number>,
  before: Skipped,
  isSettled: boolean,
): Skipped {
  const listed = new Map(before);
  const isOpen = !listed.has(OTHER_TABLES);
  let others = isSettled ? Infinity : (listed.get(OTHER_TABLES) ?? Infinity);
  const kept = [...pending].filter(([uid]) => listed.has(uid));
  for (const [uid, from] of pending) {
    if (listed.has(uid)) continue;
    if (isOpen && kept.length < SKIPPED_MAX - 1) kept.push([uid, from]);
    else others = Math.min(others, from);
  }
  return others === Infinity ? kept : [...kept, [OTHER_TABLES, others]];
}

/** Whether a reader can pass dropped tables of this schema. That of a single table stops instead. */
function maySkip(selection: RowSelection, schemaUid: number): boolean {
  return selection.kind === 'database' || selection.uid === schemaUid;
}
