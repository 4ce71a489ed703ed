/** Errors as a PostgreSQL client sees them: each has a five-character SQLSTATE. */
import { ErrorCode, TaosError, type TaosErrorOptions } from '@tdnode/common';

/** The codes in use, by PostgreSQL's condition names. */
export const SqlState = {
  warning: '01000',
  connectionFailure: '08006',
  protocolViolation: '08P01',
  featureNotSupported: '0A000',
  cardinalityViolation: '21000',
  dataException: '22000',
  stringDataRightTruncation: '22001',
  numericValueOutOfRange: '22003',
  invalidDatetimeFormat: '22007',
  datetimeFieldOverflow: '22008',
  divisionByZero: '22012',
  characterNotInRepertoire: '22021',
  invalidParameterValue: '22023',
  invalidTextRepresentation: '22P02',
  invalidBinaryRepresentation: '22P03',
  badCopyFileFormat: '22P04',
  notNullViolation: '23502',
  uniqueViolation: '23505',
  activeSqlTransaction: '25001',
  readOnlySqlTransaction: '25006',
  noActiveSqlTransaction: '25P01',
  inFailedSqlTransaction: '25P02',
  idleInTransactionSessionTimeout: '25P03',
  invalidSqlStatementName: '26000',
  invalidAuthorizationSpecification: '28000',
  invalidPassword: '28P01',
  invalidCursorName: '34000',
  invalidSavepointSpecification: '3B001',
  invalidCatalogName: '3D000',
  syntaxErrorOrAccessRuleViolation: '42000',
  insufficientPrivilege: '42501',
  syntaxError: '42601',
  nameTooLong: '42622',
  duplicateColumn: '42701',
  undefinedColumn: '42703',
  undefinedObject: '42704',
  duplicateObject: '42710',
  undefinedFunction: '42883',
  undefinedTable: '42P01',
  undefinedParameter: '42P02',
  duplicateCursor: '42P03',
  duplicateDatabase: '42P04',
  duplicatePreparedStatement: '42P05',
  duplicateTable: '42P07',
  invalidColumnReference: '42P10',
  insufficientResources: '53000',
  diskFull: '53100',
  outOfMemory: '53200',
  tooManyConnections: '53300',
  programLimitExceeded: '54000',
  objectNotInPrerequisiteState: '55000',
  cantChangeRuntimeParam: '55P02',
  queryCanceled: '57014',
  adminShutdown: '57P01',
  idleSessionTimeout: '57P05',
  systemError: '58000',
  internalError: 'XX000',
  dataCorrupted: 'XX001',
} as const;
export type SqlState = (typeof SqlState)[keyof typeof SqlState];

/** An error with its own SQLSTATE. That of another TaosError follows from its code. */
export class PostgresError extends TaosError {
  readonly sqlState: SqlState;

  constructor(sqlState: SqlState, message: string, options?: TaosErrorOptions) {
    super(ErrorCode.TSC_INVALID_OPERATION, message, options);
    this.sqlState = sqlState;
  }
}

/** The columns of a result are not those that the client was told. */
export class StaleShapeError extends PostgresError {
  /** By this name, drivers know that they may prepare and run the statement again. */
  readonly routine: string | undefined;

  constructor(hasWritten: boolean) {
    super(SqlState.featureNotSupported, 'cached plan must not change result type', {
      detail: `The columns differ from the statement's description. ${hasWritten ? 'It has been carried out.' : 'Prepare it again.'}`,
    });
    this.routine = hasWritten ? undefined : 'RevalidateCachedQuery';
  }
}

/** The error for a message that is malformed or out of place. */
export function protocolViolation(message: string): PostgresError {
  return new PostgresError(SqlState.protocolViolation, message);
}

const symbols: { readonly [S in keyof typeof SqlState]?: readonly (keyof typeof ErrorCode)[] } = {
  featureNotSupported: ['COM_OPS_NOT_SUPPORT'],
  dataException: ['TSC_INVALID_VALUE', 'TDB_IVLD_TAG_VAL'],
  datetimeFieldOverflow: ['TDB_TIMESTAMP_OUT_OF_RANGE', 'TSC_INVALID_TIME_STAMP'],
  invalidParameterValue: [
    'MND_INVALID_DB_OPTION',
    'MND_INVALID_DB_OPTION_DAYS',
    'MND_INVALID_DB_OPTION_KEEP',
    'MND_INVALID_USER_FORMAT',
    'MND_INVALID_PASS_FORMAT',
  ],
  invalidPassword: ['RPC_AUTH_FAILURE'],
  invalidCatalogName: ['MND_INVALID_DB', 'MND_DB_NOT_SELECTED', 'TSC_DB_NOT_SELECTED'],
  syntaxErrorOrAccessRuleViolation: ['TSC_INVALID_OPERATION'],
  insufficientPrivilege: ['MND_NO_RIGHTS', 'TSC_NO_WRITE_AUTH', 'VND_NO_WRITE_AUTH'],
  syntaxError: ['TSC_SQL_SYNTAX_ERROR'],
  nameTooLong: ['TSC_INVALID_DB_LENGTH', 'TSC_INVALID_TABLE_ID_LENGTH', 'MND_COL_NAME_TOO_LONG'],
  duplicateColumn: ['MND_TAG_ALREAY_EXIST', 'MND_FIELD_ALREAY_EXIST'],
  undefinedColumn: ['MND_TAG_NOT_EXIST', 'MND_FIELD_NOT_EXIST'],
  undefinedObject: [
    'MND_INVALID_USER',
    'MND_INVALID_TOPIC',
    'MND_DNODE_NOT_EXIST',
    'MND_VGROUP_NOT_EXIST',
    'MND_INVALID_QUERY_ID',
    'MND_INVALID_STREAM_ID',
    'MND_INVALID_CONN_ID',
  ],
  duplicateObject: ['MND_USER_ALREADY_EXIST', 'MND_TOPIC_ALREADY_EXIST', 'MND_DNODE_ALREADY_EXIST'],
  undefinedTable: ['MND_INVALID_TABLE_NAME', 'TSC_INVALID_TABLE_NAME', 'MND_INVALID_STABLE_NAME'],
  duplicateDatabase: ['MND_DB_ALREADY_EXIST'],
  duplicateTable: ['MND_TABLE_ALREADY_EXIST', 'TDB_TABLE_ALREADY_EXIST'],
  insufficientResources: ['MND_NO_ENOUGH_DNODES', 'VND_IS_FULL', 'VND_IS_FLOWCTRL', 'RPC_TOO_SLOW'],
  diskFull: ['TSC_NO_DISKSPACE', 'VND_NO_DISKSPACE', 'TDB_NO_DISKSPACE', 'QRY_NO_DISKSPACE'],
  outOfMemory: [
    'QRY_NOT_ENOUGH_BUFFER',
    'QRY_OUT_OF_MEMORY',
    'TSC_OUT_OF_MEMORY',
    'VND_OUT_OF_MEMORY',
  ],
  tooManyConnections: ['MND_TOO_MANY_SHELL_CONNS', 'RPC_MAX_SESSIONS'],
  programLimitExceeded: [
    'TSC_EXCEED_SQL_LIMIT',
    'MND_TOO_MANY_TAGS',
    'MND_TOO_MANY_COLUMNS',
    'MND_TOO_MANY_TIMESERIES',
    'QRY_TOO_MANY_TIMEWINDOW',
  ],
  queryCanceled: ['TSC_QUERY_CANCELLED'],
  // Not class 08 or 57P, for which pools discard a connection that still works.
  systemError: [
    'RPC_NETWORK_UNAVAIL',
    'RPC_NOT_READY',
    'APP_NOT_READY',
    'MND_NOT_READY',
    'VND_NOT_SYNCED',
    'SYN_CONFIRM_EXPIRED',
  ],
  internalError: ['TSC_APP_ERROR', 'MND_APP_ERROR', 'VND_APP_ERROR', 'QRY_APP_ERROR'],
  dataCorrupted: ['COM_FILE_CORRUPTED', 'TDB_FILE_CORRUPTED'],
};

const byCode = new Map<number, SqlState>(
  Object.entries(symbols).flatMap(([name, list]) =>
    list.map((symbol) => [ErrorCode[symbol], SqlState[name as keyof typeof SqlState]] as const),
  ),
);

/** Invalid statements share one code, and their messages end in a reason. */
const BY_REASON: ReadonlyMap<string, SqlState> = new Map([
  ['division by zero', SqlState.divisionByZero],
  ['illegal column name', SqlState.undefinedColumn],
  ['integer out of range', SqlState.numericValueOutOfRange],
  ['invalid column name', SqlState.undefinedColumn],
  ['invalid input syntax', SqlState.invalidTextRepresentation],
  ['invalid timestamp', SqlState.invalidDatetimeFormat],
  ['timestamp out of range', SqlState.datetimeFieldOverflow],
  ['value out of range', SqlState.numericValueOutOfRange],
]);

function sqlStateOf({ code, message, detail = '' }: TaosError): SqlState {
  if (/^there is no (?:function|operator) /.test(detail)) return SqlState.undefinedFunction;
  return (
    BY_REASON.get(message.split(': ').at(-1)!) ??
    byCode.get(code) ??
    SqlState.objectNotInPrerequisiteState
  );
}

/** The fields of an ErrorResponse or a NoticeResponse. */
export interface ErrorFields {
  readonly sqlState: SqlState;
  readonly message: string;
  readonly detail?: string | undefined;
  readonly routine?: string | undefined;
  /** In characters, from 1. */
  readonly position?: number | undefined;
}

/**
 * Describes an error for the client. Many clients show only the message, so it is the most specific
 * text. Anything but a TaosError is a bug, which the caller logs.
 */
export function errorFields(error: unknown): ErrorFields {
  if (error instanceof PostgresError) {
    const { sqlState, message, detail } = error;
    return {
      sqlState,
      message,
      detail,
      routine: error instanceof StaleShapeError ? error.routine : undefined,
    };
  }
  if (!(error instanceof TaosError))
    return { sqlState: SqlState.internalError, message: "internal error: see the server's log" };
  return {
    sqlState: sqlStateOf(error),
    // The binder names a column in TDnode's quotes, which PostgreSQL's syntax lacks.
    message: error.detail?.replace(/(?<= that is written )`([^`]*)`$/u, '"$1"') ?? error.message,
    detail: `TDnode error 0x${error.code.toString(16).padStart(4, '0')}: ${error.message}`,
  };
}
