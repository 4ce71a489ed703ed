/** Classifies write errors: whether nothing was stored, and whether a retry can help. */
import { ErrorCode, TaosError } from '@tdnode/common';

const STALE: ReadonlySet<number> = new Set([
  ErrorCode.TDB_INVALID_TABLE_ID,
  ErrorCode.TDB_IVD_TB_SCHEMA_VERSION,
  // A split is moving the table.
  ErrorCode.TDB_TABLE_RECONFIGURE,
  // The vgroup is gone, or the mnode has just changed its leader.
  ErrorCode.VND_INVALID_VGROUP_ID,
]);

/** Whether a write was prepared from an outdated catalog, and may succeed once that has been read again. */
export function isStale({ code }: TaosError): boolean {
  return STALE.has(code);
}

/** The error for a write in which two series have one table, so that one of them is outdated. */
export function tagsChanged(): TaosError {
  return new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, {
    detail: 'the tags of a table changed during the write; try again',
  });
}

/** Whether a vgroup that returns this error has certainly stored nothing. */
export function isUnstored(error: TaosError): boolean {
  return isStale(error) || error.code === ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE;
}

const PERMANENT: ReadonlySet<number> = new Set([
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
  ErrorCode.TSC_EXCEED_SQL_LIMIT,
  ErrorCode.MND_INVALID_DB,
  ErrorCode.MND_INVALID_TABLE_NAME,
  ErrorCode.MND_INVALID_TABLE_ID,
  ErrorCode.MND_INVALID_TABLE_TYPE,
  ErrorCode.MND_INVALID_CREATE_TABLE_MSG,
  ErrorCode.MND_TOO_MANY_TAGS,
  ErrorCode.MND_TOO_MANY_COLUMNS,
  ErrorCode.MND_TOO_MANY_TIMESERIES,
  ErrorCode.MND_TOO_MANY_DATABASES,
  ErrorCode.MND_COL_NAME_TOO_LONG,
  ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE,
  ErrorCode.COM_OPS_NOT_SUPPORT,
  ErrorCode.HTTP_PARSE_CHUNK_FAILED,
]);

/**
 * Whether the request itself is at fault, so that it will fail again. Errors that are not listed
 * count as temporary. So does MND_INVALID_DB_OPTION: a write does not choose the options of the
 * database that it creates, and a new cluster may not have the dnodes for its default `replica` yet.
 */
export function isPermanent({ code }: TaosError): boolean {
  return PERMANENT.has(code);
}

/** Resolves with the TaosError of a step, or undefined if it succeeds. Other errors pass through. */
export function failureOf(step: Promise<unknown>): Promise<TaosError | undefined> {
  return step.then(noFailure, asTaosError);
}

function noFailure(): undefined {
  return undefined;
}

function asTaosError(error: unknown): TaosError {
  if (error instanceof TaosError) return error;
  throw error;
}
