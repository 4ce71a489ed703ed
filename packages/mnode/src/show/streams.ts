/**
 * `show streams` with the columns of TDengine 2.1.2, and `show cluster streams` with each query's
 * lag, last error, dialect and options.
 */
import { MS_PER_DAY, timeArithmetic } from '@tdnode/common';
import {
  NO_STREAM_PROGRESS,
  STREAM_ERROR_CHARACTERS,
  keepDaysOf,
  type AdminResult,
  type Session,
  type StreamDefinition,
  type StreamOptions,
  type StreamProgress,
} from '@tdnode/contracts';
import { printTableName, printTrigger } from '@tdnode/sql';
import { streamDefinitions } from '../cluster/stream-assignment.ts';
import { requireSuperRight, stateOf, type Context } from '../context.ts';
import { ownKeepOf } from '../sdb/db-state.ts';
import { heldFromOf, heldSchemas, sourceReaders } from '../sdb/stream-sources.ts';
import { storedSource } from '../streams/source-service.ts';
import { bigint, int, rowsResult, text, time } from './rows.ts';

const columns = [
  text('streamId', 20),
  text('user', 24),
  text('dest table', 193),
  text('ip:port', 22),
  time('created time'),
  time('exec time'),
  bigint('time(us)'),
  text('sql', 512),
  int('cycles'),
];

const holdColumn = time('holds_expiry_from');

const clusterColumns = [
  text('stream_id', 20),
  text('table_name', 193),
  text('end_point', 134),
  text('status', 7),
  bigint('lag_ms'),
  time('last_error_time'),
  text('last_error', STREAM_ERROR_CHARACTERS),
  int('dialect'),
  text('stream_name', 193),
  text('options', 96),
  holdColumn,
  int('recalculations'),
];

/**
 * One row per continuous query. `ip:port` is the dnode that runs it; the counters are 0 if it has
 * never run. Dialect 2 has exactly TDengine's columns.
 */
export function showStreams(context: Context, session: Session): AdminResult {
  const showsHold = session.dialect !== 2;
  const rows = listStreams(context, session).map((stream) => {
    const { id, user, table, endPoint, created, ranAt, elapsedUs, sql, cycles } = stream;
    const row = [id, user, table, endPoint, created, ranAt, elapsedUs, sql, cycles];
    return showsHold ? [...row, stream.heldFromMs] : row;
  });
  return rowsResult(showsHold ? [...columns, holdColumn] : columns, rows);
}

/**
 * One row per continuous query. A query is `waiting` until its first run on the dnode to which it
 * is assigned. Without an error, `last_error_time` is NULL.
 */
export function showClusterStreams(context: Context, session: Session): AdminResult {
  const rows = listStreams(context, session).map((stream) => {
    const { id, table, endPoint, isFailing, cycles, lagMs, error, errorAt, dialect } = stream;
    const healthy = cycles === 0 ? 'waiting' : 'running';
    const status = isFailing ? 'failing' : healthy;
    const failedAt = error === '' ? NaN : errorAt;
    return [
      id,
      table,
      endPoint,
      status,
      lagMs,
      failedAt,
      error,
      dialect,
      stream.options?.name ?? '',
      stream.options === undefined ? '' : optionsText(stream.options),
      stream.heldFromMs,
      stream.recalculations,
    ];
  });
  return rowsResult(clusterColumns, rows);
}

/** Prints the options in `create stream` syntax. */
function optionsText({ fillsHistory, watermarkMs, maxDelayMs }: StreamOptions): string {
  const watermark = watermarkMs === undefined ? '' : ` watermark ${watermarkMs}a`;
  const trigger = maxDelayMs === undefined ? '' : ` ${printTrigger(maxDelayMs)}`;
  return `fill_history ${Number(fillsHistory)}${watermark}${trigger}`;
}

/** `table` includes the database. */
interface ListedStream extends StreamDefinition, StreamProgress {
  readonly endPoint: string;
  /** NaN unless it holds back expiry. */
  readonly heldFromMs: number;
  readonly recalculations: number;
}

/** By query, the start of a hold on times that are due for removal, in ms since 1970. */
function overdueHolds(context: Context): Map<number, number> {
  const holds = new Map<number, number>();
  const state = stateOf(context);
  for (const reader of sourceReaders(state)) {
    const { stream, db } = reader;
    const from = heldFromOf(stream);
    if (from === undefined) continue;
    const { precision } = db.options;
    const days = heldSchemas(reader).map((one) => keepDaysOf(db.options, ownKeepOf(one)));
    const keepMs = Math.min(...days) * MS_PER_DAY;
    const fromMs = timeArithmetic(precision).toMs(Math.max(0, from));
    if (fromMs < context.clock.now() - keepMs - context.config.dropGraceMs)
      holds.set(stream.uid, fromMs);
  }
  return holds;
}

function listStreams(context: Context, session: Session): ListedStream[] {
  requireSuperRight(context, session);
  const { streamRuns, dnode, cluster } = context;
  const state = stateOf(context);
  const holds = overdueHolds(context);
  return streamDefinitions(state).map((definition) => {
    const { uid, db, table } = definition;
    const { dnodeId, progress } = cluster.streams.locate(uid, streamRuns);
    return {
      ...definition,
      ...(progress ?? NO_STREAM_PROGRESS),
      table: printTableName({ db, name: table }),
      endPoint: state.dnodes.get(dnodeId)?.endPoint ?? dnode.endPoint,
      heldFromMs: holds.get(uid) ?? NaN,
      recalculations: storedSource(context, db, uid).recalculations.length,
    };
  });
}
