/** Continuous queries as the mnode assigns them to dnodes, and the progress that these report for `show streams`. */
import { crc32 } from 'node:zlib';
import {
  bool,
  f64,
  list,
  maybe,
  optional,
  struct,
  text,
  since,
  type ObjectOf,
  type TypeOf,
} from '@tdnode/codec';
import { COLUMNS_MAX, TAGS_MAX } from '@tdnode/common';
import { name, sqlDialect } from '../values.ts';

const MAX_STREAMS = 65_536;

/** Maximum length of a reported error message. Longer ones are truncated. */
export const STREAM_ERROR_CHARACTERS = 512;

/** The `user` of a continuous query that may never run again. No user has this name. */
export const NO_STREAM_OWNER = '';

/** The `trigger` of `create stream`, and how its results map to its table. */
export const streamForm = {
  /**
   * How long the result of an open window may be outdated. If omitted, open windows have no result.
   */
  maxDelayMs: since(38, f64),
  /** The columns that take the results, in their order. */
  columns: since(38, list(name, COLUMNS_MAX)),
  /** The tags that take the partition keys of these names. */
  tags: since(38, list(name, TAGS_MAX)),
  /** The expression that names a partition's child table. */
  subtable: since(38, text(16_384)),
};

/** What `create stream` adds to a continuous query. */
const options = struct({
  name,
  /** If false, windows before its creation are computed only if they receive rows later. */
  fillsHistory: bool,
  /** How long a window waits for late rows. If omitted, the taos.cfg setting applies. */
  watermarkMs: optional(f64),
  ...streamForm,
});
export type StreamOptions = TypeOf<typeof options>;

/** What a rollup adds to a continuous query, whose target is then its state supertable. */
const rollup = struct({
  name,
  /** For a recursive rollup, the uid of its base's state supertable. */
  baseUid: optional(f64),
  /** The retention in force. */
  keepDays: f64,
  /** The stored time before which the source lacks rows whose states were restored from a dump. */
  sourceFrom: optional(f64),
});

const definition = struct({
  /** `vgId:uid` of its target table, as `kill stream` takes it. */
  id: text(64),
  /** The uid of its target table. */
  uid: f64,
  db: name,
  table: name,
  user: name,
  /** The database of unqualified names in `sql`. */
  sessionDb: maybe(name),
  timezone: name,
  dialect: sqlDialect,
  /** Ms since 1970; the `now` of `sql`. */
  created: f64,
  /** The select. */
  sql: text(16_384),
  /** Omitted if it was created by `create table … as select`. */
  options: optional(options),
  rollup: since(37, rollup),
});
export type StreamDefinition = TypeOf<typeof definition>;

/** The continuous queries of one dnode. */
export const streamDefinitions = list(definition, MAX_STREAMS);

const progress = {
  /** When it last ran, ms since 1970. */
  ranAt: f64,
  /** The duration of that run. */
  elapsedUs: f64,
  /** How often it has run on this dnode. */
  cycles: f64,
  /** How long its oldest pending window has been due; 0 if none is. */
  lagMs: f64,
  /** Whether `error` still applies. */
  isFailing: bool,
  /** Its last error on this dnode; empty if there was none. */
  error: text(STREAM_ERROR_CHARACTERS * 3),
  /** When that error last occurred, ms since 1970. */
  errorAt: f64,
};
export type StreamProgress = ObjectOf<typeof progress>;

/** The progress of a query that has not run yet. */
export const NO_STREAM_PROGRESS: StreamProgress = {
  ranAt: 0,
  elapsedUs: 0,
  cycles: 0,
  lagMs: 0,
  isFailing: false,
  error: '',
  errorAt: 0,
};

const run = struct({ uid: f64, ...progress });

/** What a dnode reports of the continuous queries that it runs. */
export const streamsReport = struct({
  /** `streamsHash` of the queries assigned to it. */
  hash: f64,
  runs: list(run, MAX_STREAMS),
});

/** A checksum of a dnode's queries, so that the mnode sends them only when they have changed. */
export function streamsHash(streams: readonly StreamDefinition[]): number {
  return crc32(streams.map(hashedText).join(';'));
}

/** A rollup's `keep` can be altered, and an undrop can change its names. */
function hashedText({ uid, created, user, rollup, db, table, sql }: StreamDefinition): string {
  const common = `${uid}:${created}:${user}`;
  return rollup === undefined ? common : [common, rollup.keepDays, db, table, sql].join(':');
}
