/** The error codes of TDengine 3.3.6 that differ from those of 2.1, and the conversion to them. */
import { ErrorCode } from './codes.ts';
import { TaosError } from './taos-error.ts';

/** A code of TDengine 3, and its text. */
export type Code3 = readonly [code: number, text: string];

/** Named as in TDengine's `taoserror.h`, without `TSDB_CODE_`. */
export const ErrorCode3 = {
  MND_AUTH_FAILURE: [0x0357, 'Authentication failure'],
  MND_STB_ALREADY_EXIST: [0x0360, 'STable already exists'],
  MND_TAG_ALREADY_EXIST: [0x0369, 'Tag already exists'],
  MND_TAG_NOT_EXIST: [0x036a, 'Tag does not exist'],
  MND_COLUMN_ALREADY_EXIST: [0x036b, 'Column already exists'],
  MND_DB_NOT_EXIST: [0x0388, 'Database not exist'],
  MND_TOPIC_ALREADY_EXIST: [0x03e0, 'Topic already exists'],
  MND_TOPIC_NOT_EXIST: [0x03e1, 'Topic not exist'],
  MND_STREAM_NOT_EXIST: [0x03f1, 'Stream not exist'],
  TDB_TABLE_ALREADY_EXIST: [0x0603, 'Table already exists'],
  PAR_SYNTAX_ERROR: [0x2600, 'syntax error'],
  PAR_INCOMPLETE_SQL: [0x2601, 'Incomplete SQL statement'],
  PAR_INVALID_COLUMN: [0x2602, 'Invalid column name'],
  PAR_TABLE_NOT_EXIST: [0x2603, 'Table does not exist'],
  PAR_AMBIGUOUS_COLUMN: [0x2604, 'Column ambiguously defined'],
  PAR_TAGS_NOT_MATCHED: [0x260d, 'Tags number not matched'],
  PAR_DB_NOT_SPECIFIED: [0x2616, 'Database not specified'],
  PAR_DUPLICATED_COLUMN: [0x263c, 'Duplicated column names'],
  PAR_INVALID_COLUMNS_NUM: [0x263f, 'Illegal number of columns'],
  PAR_INVALID_FIRST_COLUMN: [0x2641, 'First column must be timestamp'],
  PAR_PERMISSION_DENIED: [0x2644, 'Permission denied or target object not exist'],
  PAR_VALUE_TOO_LONG: [0x2653, 'Value too long for column/tag'],
} as const satisfies Record<string, Code3>;

/** For errors whose cause has no code of its own; see `TaosError.code3`. */
const BY_CODE_2: ReadonlyMap<number, Code3> = new Map<number, Code3>([
  [ErrorCode.RPC_AUTH_FAILURE, ErrorCode3.MND_AUTH_FAILURE],
  [ErrorCode.TSC_NO_WRITE_AUTH, ErrorCode3.PAR_PERMISSION_DENIED],
  [ErrorCode.TSC_DB_NOT_SELECTED, ErrorCode3.PAR_DB_NOT_SPECIFIED],
  [ErrorCode.TSC_INVALID_TABLE_NAME, ErrorCode3.PAR_TABLE_NOT_EXIST],
  [ErrorCode.MND_INVALID_STREAM_ID, ErrorCode3.MND_STREAM_NOT_EXIST],
  [ErrorCode.MND_TABLE_ALREADY_EXIST, ErrorCode3.TDB_TABLE_ALREADY_EXIST],
  [ErrorCode.MND_INVALID_TABLE_NAME, ErrorCode3.PAR_TABLE_NOT_EXIST],
  [ErrorCode.MND_DB_NOT_SELECTED, ErrorCode3.MND_DB_NOT_EXIST],
  [ErrorCode.MND_INVALID_DB, ErrorCode3.MND_DB_NOT_EXIST],
  [ErrorCode.MND_INVALID_TOPIC, ErrorCode3.MND_TOPIC_NOT_EXIST],
  [ErrorCode.MND_TOPIC_ALREADY_EXIST, ErrorCode3.MND_TOPIC_ALREADY_EXIST],
]);

/** The error with TDengine 3's code and text, or the error itself if it has no other. */
export function withTdengine3Code(error: TaosError): TaosError {
  const code3 = error.code3 ?? BY_CODE_2.get(error.code);
  if (code3 === undefined) return error;
  const [code, text] = code3;
  return new TaosError(code, text, { detail: error.detail ?? error.message, cause: error });
}
