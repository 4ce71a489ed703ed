/** Prepared statements other than INSERT: each `?` is replaced by its bound value as a literal. */
import { invalidOperation } from '@tdnode/common';
import type { Literal, TableName } from '../ast/name.ts';
import { isIdentifier } from '../lexer/identifier.ts';
import { dequoteName } from '../lexer/quoted.ts';
import { Lexer } from '../lexer/lexer.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { printLiteral } from '../printer/name.ts';

/** The positions of a statement's `?` placeholders, excluding those in quotes and comments. */
export function placeholdersOf(sql: string): number[] {
  const lexer = new Lexer(sql);
  const positions: number[] = [];
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance())
    if (lexer.kind === TokenKind.ILLEGAL && sql[lexer.start] === '?') positions.push(lexer.start);
  return positions;
}

/** Replaces each `?` by a literal. Throws TaosError 512 if the number of values differs. */
export function fillPlaceholders(
  sql: string,
  values: readonly Pick<Literal, 'form' | 'text'>[],
): string {
  const positions = placeholdersOf(sql);
  if (positions.length !== values.length)
    throw invalidOperation(
      'invalid parameters',
      `the statement has ${positions.length} placeholders, but ${values.length} values are bound`,
    );
  let filled = '';
  let from = 0;
  positions.forEach((position, i) => {
    // After a minus, the sign of a negative number would begin a comment.
    const gap = sql[position - 1] === '-' ? ' ' : '';
    filled += sql.slice(from, position) + gap + printLiteral(values[i]!);
    from = position + 1;
  });
  return filled + sql.slice(from);
}

/**
 * Parses a table name that a client binds: `t` or `db.t`, with either part optionally in
 * backquotes. Identifiers are lower-cased as in a statement; anything else is taken literally.
 */
export function boundTableName(text: string): Pick<TableName, 'db' | 'name'> {
  const [, db, name] = /^(?:((?:`[^`]*`)+|\w+)\.)?((?:`[^`]*`)+|\w+)$/u.exec(text) ?? [];
  if (name === undefined || name === '``' || db === '``') return { db: undefined, name: text };
  return { db: db === undefined ? undefined : normalizeName(db), name: normalizeName(name) };
}

function normalizeName(name: string): string {
  if (name.startsWith('`')) return dequoteName(name);
  return isIdentifier(name) ? name.toLowerCase() : name;
}
