/** Continuous queries as the mnode tells them to who runs them, and what it hears back for `show streams`. */
import { crc32 } from 'node:zlib';
import type { SqlDialect } from '@tdnode/common';

/** One continuous query. */
export interface StreamDefinition {
  /** `vgId:uid` of the table that it writes, what `kill stream` takes. */
  readonly id: string;
  /** Of the table that it writes. */
  readonly uid: number;
  readonly db: string;
  readonly table: string;
  readonly user: string;
  /** What bare names in `sql` belong to. */
  readonly sessionDb: string | undefined;
  readonly timezone: string;
  readonly dialect: SqlDialect;
  /** ms since 1970; the `now` of `sql`. */
  readonly created: number;
  /** The select. */
  readonly sql: string;
  /** Omitted: it was made by `create table … as select`. */
  readonly options?: StreamOptions;
}

/** What `create stream` adds to a continuous query. */
export interface StreamOptions {
  readonly name: string;
  /** False: of the windows before its creation, only those are computed that receive rows later. */
  readonly fillsHistory: boolean;
  /** How long a window waits for late rows; omitted: as taos.cfg says. */
  readonly watermarkMs?: number;
}

/** How far a continuous query is. */
export interface StreamProgress {
  /** When it ran last, ms since 1970. */
  readonly ranAt: number;
  /** How long that took, us. */
  readonly elapsedUs: number;
  /** How often it ran since it is this dnode that runs it. */
  readonly cycles: number;
  /** How long its oldest pending window has been due, ms; 0 if none is. */
  readonly lagMs: number;
  /** Whether `error` still applies. */
  readonly isFailing: boolean;
  /** Its last error on this dnode; empty if there was none. */
  readonly error: string;
  /** When that occurred last, ms since 1970. */
  readonly errorAt: number;
}

/** Longer errors are cut. */
export const STREAM_ERROR_CHARACTERS = 512;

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

/** What a dnode reports of the continuous queries that it runs. */
export interface StreamsReport {
  /** `streamsHash` of what it was told to run. */
  readonly hash: number;
  readonly runs: readonly StreamRun[];
}

/** How far one is. */
export interface StreamRun extends StreamProgress {
  readonly uid: number;
}

/** A number that differs when the queries do: the mnode tells a dnode what has changed, and nothing else. */
export function streamsHash(streams: readonly StreamDefinition[]): number {
  return crc32(streams.map(({ uid, created }) => `${uid}:${created}`).join(';'));
}
