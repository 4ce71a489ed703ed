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
  type ObjectOf,
  type TypeOf,
} from '@tdnode/codec';
import { name, sqlDialect } from '../values.ts';

const MAX_STREAMS = 65_536;

/** Longer errors are cut. */
export const STREAM_ERROR_CHARACTERS = 512;

/** What `create stream` adds to a continuous query. */
const options = struct({
  name,
  /** False: of the windows before its creation, only those are computed that receive rows later. */
  fillsHistory: bool,
  /** How long a window waits for late rows; omitted: as taos.cfg says. */
  watermarkMs: optional(f64),
});
export type StreamOptions = TypeOf<typeof options>;

const definition = struct({
  /** `vgId:uid` of the table that it writes, as `kill stream` takes it. */
  id: text(64),
  /** Of the table that it writes. */
  uid: f64,
  db: name,
  table: name,
  user: name,
  /** The database of bare names in `sql`. */
  sessionDb: maybe(name),
  timezone: name,
  dialect: sqlDialect,
  /** Ms since 1970; the `now` of `sql`. */
  created: f64,
  /** The select. */
  sql: text(16_384),
  /** Omitted: it was made by `create table … as select`. */
  options: optional(options),
});
export type StreamDefinition = TypeOf<typeof definition>;

/** The continuous queries of one dnode. */
export const streamDefinitions = list(definition, MAX_STREAMS);

const progress = {
  /** When it ran last, ms since 1970. */
  ranAt: f64,
  /** How long that took. */
  elapsedUs: f64,
  /** How often it has run on this dnode. */
  cycles: f64,
  /** How long its oldest pending window has been due; 0 if none is. */
  lagMs: f64,
  /** Whether `error` still applies. */
  isFailing: bool,
  /** Its last error on this dnode; empty if there was none. */
  error: text(STREAM_ERROR_CHARACTERS * 3),
  /** When that occurred last, ms since 1970. */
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
export type StreamRun = TypeOf<typeof run>;

/** What a dnode reports of the continuous queries that it runs. */
export const streamsReport = struct({
  /** `streamsHash` of those that it was assigned. */
  hash: f64,
  runs: list(run, MAX_STREAMS),
});
export type StreamsReport = TypeOf<typeof streamsReport>;

/** A checksum of a dnode's queries, so that the mnode sends them only when they have changed. */
export function streamsHash(streams: readonly StreamDefinition[]): number {
  return crc32(streams.map(({ uid, created }) => `${uid}:${created}`).join(';'));
}
