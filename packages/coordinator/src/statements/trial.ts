/** Trials of a refused statement, from which its error gets a hint. */
import {
  LONG_STATEMENT_BYTES,
  isTooComplex,
  type SqlDialect,
  type TaosError,
} from '@tdnode/common';
import {
  ParameterTypes,
  isCreateStored,
  isInsertSelect,
  parseStatement,
  queryOfStored,
  type Bindings,
  type Statement,
  type TableName,
} from '@tdnode/sql';
import { requireTable } from '../catalog/require-table.ts';
import type { Describable } from '../select/described-select.ts';
import type { RequestContext } from '../sql-service.ts';
import { isSystemDatabase } from '../system/system-databases.ts';
import type { StatementParts } from './dispatcher.ts';
import { statementKind } from './statement-kind.ts';

/** A statement as its client has sent it. */
export interface SentStatement {
  readonly sql: Uint8Array;
  readonly context: RequestContext;
  readonly bindings?: Bindings | undefined;
}

const decoder = new TextDecoder();

/**
 * Whether a refused statement is worth trials. The client must have written it, since only its
 * author can follow a hint. It must also be short and simple, so that refusing it stays cheap.
 */
export function isOwnAndShort({ sql, context }: SentStatement, error: TaosError): boolean {
  const isGenerated = context.isTranslated === true || context.clientAddress === '';
  const isCostly = sql.length >= LONG_STATEMENT_BYTES || isTooComplex(error);
  return !isGenerated && !isCostly;
}

/** Parses and binds a statement, with the user's rights, but reads and changes no data. */
export async function tryStatement(
  dialect: SqlDialect,
  { sql, context, bindings }: SentStatement,
  { sessions, queries, writes, environment }: StatementParts,
): Promise<void> {
  const session = sessions.open(context, dialect);
  if (statementKind(sql) === 'insert' && !isInsertSelect(sql))
    return writes.checkInsert(sql, session, await environment.mnode.user(session.user));
  const text = decoder.decode(sql);
  const statement = parseStatement(text, { dialect, bindings });
  const table = existingTableOf(statement);
  if (table !== undefined && !isSystemDatabase(table.db ?? session.db ?? ''))
    await requireTable(table, session, environment.mnode);
  const query = queryOf(statement);
  if (query !== undefined)
    await queries.describe(query, new ParameterTypes([]), text, session, context);
}

/** The table that a statement without expressions shows or alters, if any. */
function existingTableOf(statement: Statement): TableName | undefined {
  const { kind } = statement;
  const isShown = kind === 'describe' || kind === 'showCreateTable' || kind === 'showTags';
  return isShown || kind === 'alterTable' ? statement.table : undefined;
}

/** The part of a statement that has expressions, if any. */
function queryOf(statement: Statement): Describable | undefined {
  const { kind } = statement;
  if (kind === 'select' || kind === 'delete' || kind === 'update' || kind === 'dropTables')
    return statement;
  if (kind === 'explain' || kind === 'insertSelect') return statement.select;
  if (kind === 'explainChange') return queryOf(statement.change);
  if (kind === 'subscribe')
    return 'select' in statement.source ? statement.source.select : undefined;
  return isCreateStored(statement) ? queryOfStored(statement) : undefined;
}
