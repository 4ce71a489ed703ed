/** Reads the `create` statements of continuous queries, topics and alert rules in one way. */
import { invalidOperation, type SqlDialect } from '@tdnode/common';
import type { SelectStatement } from '../ast/query.ts';
import type { CreateStored } from '../ast/statement.ts';
import { isCreateStored, parseStatement } from '../parser/statement.ts';

/** The kinds of stored statements, as `drop` names them. */
export type StoredKind = 'stream' | 'topic' | 'alert';

/** Names a stored statement in a message, such as `topic north`. */
export function describeStored(stored: {
  readonly kind: StoredKind;
  readonly name: string;
}): string {
  return `${stored.kind === 'stream' ? 'continuous query' : stored.kind} ${stored.name}`;
}

/** The text of a stored statement. */
export interface StoredText {
  readonly sql: string;
  readonly dialect: SqlDialect;
  /** The database of unqualified names. */
  readonly sessionDb: string | undefined;
}

/** Throws TaosError if the text is anything else. */
export function parseStored({ sql, dialect }: StoredText): CreateStored {
  const statement = parseStatement(sql, { dialect });
  if (isCreateStored(statement)) return statement;
  throw invalidOperation('not a stored statement', sql);
}

/** A select that reads what the statement reads. Undefined for the topic of a whole database. */
export function queryOfStored(statement: CreateStored): SelectStatement | undefined {
  if (statement.kind === 'createStream') return statement.select;
  const { source } = statement;
  if (source.what === 'database') return undefined;
  if (source.what === 'select') return source.select;
  const select = parseStatement('select * from t') as SelectStatement;
  const from = [{ ...source.table, kind: 'table', alias: undefined } as const];
  const where = source.what === 'stable' ? source.where : source.where?.condition;
  return { ...select, branches: [{ ...select.branches[0]!, from, where }] };
}
