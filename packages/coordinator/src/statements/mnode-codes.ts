/**
 * TDengine 3's codes for the mnode's refusals. An error reaches the coordinator with only its code
 * and text of 2.1, so its cause follows from that text's reason and from the statement.
 */
import { ErrorCode, ErrorCode3, TaosError, reasonOf, type Code3 } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import type { Statement } from '@tdnode/sql';

const BY_REASON: ReadonlyMap<string | undefined, Code3> = new Map<string, Code3>([
  ['duplicated column names', ErrorCode3.PAR_DUPLICATED_COLUMN],
  ['first column must be timestamp', ErrorCode3.PAR_INVALID_FIRST_COLUMN],
  ['invalid column name', ErrorCode3.PAR_INVALID_COLUMN],
  ['tag value too long', ErrorCode3.PAR_VALUE_TOO_LONG],
  ['tags number not matched', ErrorCode3.PAR_TAGS_NOT_MATCHED],
]);

/** By the action of `alter table`, and the reason. */
const BY_ACTION: ReadonlyMap<string, Code3> = new Map<string, Code3>([
  ['addColumn: duplicated column names', ErrorCode3.MND_COLUMN_ALREADY_EXIST],
  ['addTag: duplicated column names', ErrorCode3.MND_TAG_ALREADY_EXIST],
  ['dropTag: invalid column name', ErrorCode3.MND_TAG_NOT_EXIST],
]);

/** Rethrows the error with which the mnode has refused a statement. */
export function rethrowWithCode3(error: unknown, statement: Statement, session: Session): never {
  throw error instanceof TaosError ? error.withCode3(code3Of(error, statement, session)) : error;
}

function code3Of(error: TaosError, statement: Statement, { db }: Session): Code3 | undefined {
  const lacksDb = statement.kind === 'show' && (statement.db ?? db) === undefined;
  if (lacksDb && error.code === ErrorCode.MND_DB_NOT_SELECTED)
    return ErrorCode3.PAR_DB_NOT_SPECIFIED;
  if (statement.kind === 'createStable' && error.code === ErrorCode.MND_TABLE_ALREADY_EXIST)
    return ErrorCode3.MND_STB_ALREADY_EXIST;
  const reason = reasonOf(error);
  const action = statement.kind === 'alterTable' ? statement.action.kind : '';
  return BY_ACTION.get(`${action}: ${reason}`) ?? BY_REASON.get(reason) ?? error.code3;
}
