/** What the records of the change feed do to a database, and the records that would create that state. */
import {
  inflowSenderOf,
  offsetsOf,
  positionsOf,
  type FeedProgress,
  type RecordOf,
} from '@tdnode/contracts';
import { applyCopies, ownerKey, putCopiesRecords } from './copies.ts';
import type { DbState } from './db-state.ts';
import type { FeedState, ReaderState } from './feed-state.ts';

/** The records that change a database's feed. */
export type FeedRecord = RecordOf<
  | 'putTopic'
  | 'dropTopic'
  | 'putOffsets'
  | 'dropReader'
  | 'setFeedKeep'
  | 'setStreamOptions'
  | 'dropInflow'
  | 'putInflow'
  | 'putRemoval'
  | 'dropRemovals'
  | 'putPipeNotes'
  | 'putCopies'
>;

/**
 * Applies one feed record to a database. A record for a dropped topic or continuous query is
 * ignored.
 */
export function applyFeedRecord({ feed, streams }: DbState, record: FeedRecord): void {
  switch (record.kind) {
    case 'putTopic':
      return void feed.topics.set(record.topic.name, {
        definition: record.topic,
        groups: new Map(),
      });
    case 'dropTopic':
      return void feed.topics.delete(record.name);
    case 'putOffsets':
      if (record.topic === '') return putProgress(feed.streams, Number(record.reader), record);
      return putProgress(feed.topics.get(record.topic)?.groups, record.reader, record);
    case 'dropReader':
      if (record.topic === '') return void feed.streams.delete(Number(record.reader));
      return void feed.topics.get(record.topic)?.groups.delete(record.reader);
    case 'setFeedKeep':
      return void (feed.keep = record.keep);
    case 'dropInflow':
      return dropInflow(feed, record.key);
    case 'putInflow':
      return void feed.inflows.set(record.key, record.inflow);
    case 'putRemoval':
      return void feed.removals.set(record.removal.id, record.removal);
    case 'dropRemovals':
      return record.ids.forEach((id) => feed.removals.delete(id));
    case 'putPipeNotes':
      return void feed.pipeNotes.set(record.uid, record.notes);
    case 'putCopies':
      return applyCopies(feed.copies, record);
    case 'setStreamOptions': {
      const stream = streams.get(record.uid);
      if (stream !== undefined) streams.set(record.uid, { ...stream, options: record.options });
    }
  }
}

/** The pipes of one sender and prefix share their copies, which the last of them releases. */
function dropInflow({ inflows, copies }: FeedState, key: string): void {
  const ownerOf = (one: string): string => ownerKey(inflowSenderOf(one));
  const owner = ownerOf(key);
  inflows.delete(key);
  if (![...inflows.keys()].some((other) => ownerOf(other) === owner)) copies.delete(owner);
}

function putProgress<Key>(
  readers: Map<Key, ReaderState> | undefined,
  key: Key,
  { offsets, completeBefore }: FeedProgress,
): void {
  const state = readers?.get(key) ?? { positions: positionsOf([]), completeBefore };
  for (const [vgId, position] of positionsOf(offsets)) state.positions.set(vgId, position);
  state.completeBefore = completeBefore;
  readers?.set(key, state);
}

/** The records that would create a database's feed state. */
export function feedRecords(
  db: string,
  { topics, streams, keep, inflows, removals, pipeNotes, copies }: FeedState,
): FeedRecord[] {
  const progress = (topic: string, reader: string, state: ReaderState): FeedRecord => {
    const { positions, completeBefore } = state;
    return { kind: 'putOffsets', db, topic, reader, offsets: offsetsOf(positions), completeBefore };
  };
  return [
    ...(keep.ms === 0 && keep.bytes === 0 ? [] : [{ kind: 'setFeedKeep', db, keep } as const]),
    ...[...topics].flatMap(([name, { definition, groups }]) => [
      { kind: 'putTopic', db, topic: definition } as const,
      ...Array.from(groups, ([group, state]) => progress(name, group, state)),
    ]),
    ...Array.from(streams, ([uid, state]) => progress('', String(uid), state)),
    ...Array.from(inflows, ([key, inflow]) => ({ kind: 'putInflow', db, key, inflow }) as const),
    ...Array.from(removals.values(), (removal) => ({ kind: 'putRemoval', db, removal }) as const),
    ...Array.from(pipeNotes, ([uid, notes]) => ({ kind: 'putPipeNotes', db, uid, notes }) as const),
    ...[...copies.values()].flatMap(({ owner, byUid }) => [
      ...putCopiesRecords(db, owner, [...byUid.values()]),
    ]),
  ];
}
