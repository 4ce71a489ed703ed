/** Reads the `create` statements that the cluster keeps in one way. */
import { countWork, invalidOperation, type SqlDialect } from '@tdnode/common';
import type { SelectStatement } from '../ast/query.ts';
import type { CreateRollup } from '../ast/rollup.ts';
import type { CreateStored } from '../ast/statement.ts';
import type { TransferKind } from '../ast/transfer.ts';
import * as build from '../build.ts';
import { isCreateStored, parseStatement } from '../parser/statement.ts';
import { printName } from '../printer/name.ts';

/** The kinds of stored statements, as `drop` names them. */
export type StoredKind = 'stream' | 'tsma' | 'topic' | 'alert' | 'view' | TransferKind;

/** Whether it is a source or a pipe. */
export function isTransferKind(kind: StoredKind): kind is TransferKind {
  return kind === 'source' || kind === 'pipe';
}

interface StoredName {
  readonly kind: StoredKind;
  readonly name: string;
}

/** Names a stored statement in a message, such as `topic north`. */
export function describeStored(stored: StoredName): string {
  if (stored.kind === 'tsma') return `rollup ${stored.name}`;
  return `${stored.kind === 'stream' ? 'continuous query' : stored.kind} ${stored.name}`;
}

/** Tells the user how to start a restored source or pipe. */
export function describePaused({ kind, name }: StoredName): string {
  return `${kind} ${name} is paused until you run: resume ${kind} ${printName(name)}`;
}

/** The text of a stored statement. */
export interface StoredText {
  readonly sql: string;
  readonly dialect: SqlDialect;
  /** The database of unqualified names. */
  readonly sessionDb: string | undefined;
}

/** The work of parsing a statement, and each of its characters. */
const STATEMENT_UNITS = 4000;
const CHARACTER_UNITS = 30;

/** Throws TaosError if the text is anything else. */
export function parseStored({ sql, dialect }: StoredText): CreateStored {
  countWork(STATEMENT_UNITS + sql.length * CHARACTER_UNITS);
  const statement = parseStatement(sql, { dialect });
  if (isCreateStored(statement)) return statement;
  throw invalidOperation('not a stored statement', sql);
}

/** A select that reads what the statement reads. Undefined for a source, and for a whole database. */
export function queryOfStored(statement: CreateStored): SelectStatement | undefined {
  if (statement.kind === 'createStream' || statement.kind === 'createView') return statement.select;
  if (statement.kind === 'createSource') return undefined;
  if (statement.kind === 'createRollup') return queryOfRollup(statement);
  const { source } = statement;
  if (source.what === 'database') return undefined;
  if (source.what === 'select') return source.select;
  const filter = 'where' in source ? source.where : undefined;
  const where = filter === undefined || 'kind' in filter ? filter : filter.condition;
  return build.selectAll(source.table, where);
}

/** A recursive rollup has none: it needs only what its base needs. */
function queryOfRollup({ functions, on }: CreateRollup): SelectStatement | undefined {
  if (functions === undefined) return undefined;
  const calls = functions.map(({ name, column }) =>
    build.call(name, column === undefined ? build.STAR : build.column(column)),
  );
  return build.select(calls, build.table(on));
}
