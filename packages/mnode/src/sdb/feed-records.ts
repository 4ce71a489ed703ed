/** The records of topics, offsets and named streams: their bytes after the kind and the database, and their effect. Page: docs/format/mnode.md. */
import type { ByteReader, ByteWriter, SqlDialect } from '@tdnode/common';
import type { FeedKeep, FeedProgress, StreamOptions } from '@tdnode/rpc';
import type { DbState } from './db-state.ts';
import type { FeedState, ReaderState, TopicState } from './feed-state.ts';
import { readMany } from './record-fields.ts';

/** A consumer group, or with an empty topic the continuous query whose uid is `reader`. */
interface ReaderKey {
  readonly topic: string;
  readonly reader: string;
}

/** Each is about the database `db`. */
export type FeedRecord = { readonly db: string } & (
  | { readonly kind: 'putTopic'; readonly topic: TopicState['definition'] }
  | { readonly kind: 'dropTopic'; readonly name: string }
  /** Creates the reader if it is new. The offsets of other vgroups stay. */
  | ({ readonly kind: 'putOffsets' } & ReaderKey & FeedProgress)
  | ({ readonly kind: 'dropReader' } & ReaderKey)
  | { readonly kind: 'setFeedKeep'; readonly keep: FeedKeep }
  | { readonly kind: 'setStreamOptions'; readonly uid: number; readonly options: StreamOptions }
);

/** Their numbers on disk. */
export const FeedKind = {
  putTopic: 45,
  dropTopic: 46,
  putOffsets: 47,
  dropReader: 48,
  setFeedKeep: 49,
  setStreamOptions: 50,
} as const satisfies { readonly [K in FeedRecord['kind']]: number };

/** Whether a record is one of these. */
export function isFeedRecord(record: { readonly kind: string }): record is FeedRecord {
  return record.kind in FeedKind;
}

/** Appends the record's own fields. */
export function writeFeedRecord(writer: ByteWriter, record: FeedRecord): void {
  switch (record.kind) {
    case 'putTopic': {
      const { name, user, timezone, sql, uid, sourceUid, created, dialect } = record.topic;
      for (const text of [name, user, timezone, sql]) writer.string(text);
      for (const number of [uid, sourceUid, created]) writer.f64(number);
      return writer.u8(dialect);
    }
    case 'dropTopic':
      return writer.string(record.name);
    case 'putOffsets':
    case 'dropReader':
      writer.string(record.topic);
      writer.string(record.reader);
      if (record.kind === 'dropReader') return;
      writer.varint(record.offsets.length);
      for (const [vgId, offset] of record.offsets) {
        writer.u32(vgId);
        writer.f64(offset);
      }
      return writer.f64(record.completeBefore);
    case 'setFeedKeep':
      writer.f64(record.keep.ms);
      return writer.f64(record.keep.bytes);
    case 'setStreamOptions':
      writer.f64(record.uid);
      writer.string(record.options.name);
      writer.u8(Number(record.options.fillsHistory));
      return writer.f64(record.options.watermarkMs ?? -1);
  }
}

/** Undefined: the kind is none of these. */
export function readFeedRecord(
  reader: ByteReader,
  kind: number,
  db: string,
): FeedRecord | undefined {
  switch (kind) {
    case FeedKind.putTopic: {
      const [name, user, timezone, sql] = [
        reader.string(),
        reader.string(),
        reader.string(),
        reader.string(),
      ];
      const [uid, sourceUid, created] = [reader.f64(), reader.f64(), reader.f64()];
      const dialect = reader.u8() as SqlDialect;
      const topic = { name, user, timezone, sql, uid, sourceUid, created, dialect };
      return { kind: 'putTopic', db, topic };
    }
    case FeedKind.dropTopic:
      return { kind: 'dropTopic', db, name: reader.string() };
    case FeedKind.putOffsets: {
      const key = { db, topic: reader.string(), reader: reader.string() };
      const offsets = readMany(reader, () => [reader.u32(), reader.f64()] as const);
      return { kind: 'putOffsets', ...key, offsets, completeBefore: reader.f64() };
    }
    case FeedKind.dropReader:
      return { kind: 'dropReader', db, topic: reader.string(), reader: reader.string() };
    case FeedKind.setFeedKeep:
      return { kind: 'setFeedKeep', db, keep: { ms: reader.f64(), bytes: reader.f64() } };
    case FeedKind.setStreamOptions: {
      const [uid, name, fillsHistory, watermarkMs] = [
        reader.f64(),
        reader.string(),
        reader.u8() === 1,
        reader.f64(),
      ];
      const options = { name, fillsHistory, ...(watermarkMs < 0 ? {} : { watermarkMs }) };
      return { kind: 'setStreamOptions', db, uid, options };
    }
    default:
      return undefined;
  }
}

/** Changes a database by one record. One about a topic or continuous query that is gone changes nothing. */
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
    case 'setStreamOptions': {
      const stream = streams.get(record.uid);
      if (stream !== undefined) streams.set(record.uid, { ...stream, options: record.options });
    }
  }
}

function putProgress<Key>(
  readers: Map<Key, ReaderState> | undefined,
  key: Key,
  { offsets, completeBefore }: FeedProgress,
): void {
  const state = readers?.get(key) ?? { offsets: new Map<number, number>(), completeBefore };
  for (const [vgId, offset] of offsets) state.offsets.set(vgId, offset);
  state.completeBefore = completeBefore;
  readers?.set(key, state);
}

/** The records that would create a database's feed state. */
export function feedRecords(db: string, { topics, streams, keep }: FeedState): FeedRecord[] {
  const progress = (topic: string, reader: string, state: ReaderState): FeedRecord => {
    const { offsets, completeBefore } = state;
    return { kind: 'putOffsets', db, topic, reader, offsets: [...offsets], completeBefore };
  };
  return [
    ...(keep.ms === 0 && keep.bytes === 0 ? [] : [{ kind: 'setFeedKeep', db, keep } as const]),
    ...[...topics].flatMap(([name, { definition, groups }]) => [
      { kind: 'putTopic', db, topic: definition } as const,
      ...Array.from(groups, ([group, state]) => progress(name, group, state)),
    ]),
    ...Array.from(streams, ([uid, state]) => progress('', String(uid), state)),
  ];
}
