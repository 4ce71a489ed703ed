/**
 * `on conflict`, where one of TDnode's rules for duplicates has exactly its effect.
 *
 *   conflict ::= 'on' 'conflict' names? 'do' ('nothing' | 'update' 'set' name '=' 'excluded.' name, …)
 */
import { syntaxError, type Column, type DuplicateRule } from '@tdnode/common';
import { TokenKind, parseExpression, parseName, type Cursor } from '@tdnode/sql';
import type { WriteTarget } from '@tdnode/coordinator';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { parseNames, unsupported } from './syntax.ts';
import { TBNAME } from './target.ts';

/** The parsed clause. */
export interface OnConflict {
  readonly rule: DuplicateRule;
  readonly key: readonly string[] | undefined;
  /** The columns of `do update`. */
  readonly assigned: readonly string[];
  readonly start: number;
}

/** Whether the clause is next, as opposed to a join condition on a column named `conflict`. */
export function atConflict(cursor: Cursor): boolean {
  if (!cursor.atWord('on') || cursor.peek().word !== 'conflict') return false;
  const lexer = cursor.forkLexer();
  lexer.advance();
  lexer.advance();
  return /^(?:\(|do|on)$/i.test(cursor.slice(lexer.start, lexer.end));
}

/** Parses the clause. Throws TaosError. */
export function parseConflict(cursor: Cursor): OnConflict {
  const { start } = cursor;
  cursor.expectWord('on');
  cursor.expectKeyword('conflict');
  if (cursor.atWord('on')) throw unsupported(cursor, 'on constraint', "list the key's columns");
  const key = parseNames(cursor);
  refuseCondition(cursor);
  cursor.expectWord('do');
  if (cursor.optionalWord('nothing')) return { rule: 'ignore', key, assigned: [], start };
  cursor.expectKeyword('update');
  if (key === undefined)
    throw syntaxError("do update needs the key's columns, as in on conflict (ts)", start);
  cursor.expectKeyword('set');
  const assigned = cursor.list(parseAssignment);
  refuseCondition(cursor);
  return { rule: 'overwrite', key, assigned, start };
}

/** Throws PostgresError unless the clause's rule has its effect on an insert of these columns. */
export function checkConflict(
  conflict: OnConflict,
  target: WriteTarget,
  inserted: readonly Column[],
): void {
  const key = keyOf(target, inserted);
  if (conflict.key !== undefined && !areSameNames(conflict.key, key))
    throw new PostgresError(
      SqlState.invalidColumnReference,
      `the key of "${target.name}" is (${key.join(', ')}), not (${conflict.key.join(', ')}): only the timestamp and the tags of a supertable tell rows apart`,
      { position: conflict.start },
    );
  if (conflict.rule === 'ignore') return;
  // Assigning a part of the key changes nothing.
  const isValue = (name: string): boolean => !key.includes(name);
  const tags = new Set(target.schema.tags);
  const overwritten = inserted.filter((column) => !tags.has(column)).map(({ name }) => name);
  const values = overwritten.filter(isValue);
  if (!areSameNames(conflict.assigned.filter(isValue), values))
    throw unsupported(
      conflict,
      `do update of (${conflict.assigned.join(', ')})`,
      `set the columns that are inserted, (${values.join(', ')})`,
    );
}

/** In a supertable, a row's child table is found by its name if that is inserted, and otherwise by its tags. */
function keyOf({ isSupertable, schema }: WriteTarget, inserted: readonly Column[]): string[] {
  const time = schema.columns[0]!.name;
  if (!isSupertable) return [time];
  const series = inserted.includes(TBNAME) ? [TBNAME] : schema.tags;
  return [time, ...series.map(({ name }) => name)];
}

/** `distinct` has no name twice. */
function areSameNames(names: readonly string[], distinct: readonly string[]): boolean {
  const given = new Set(names);
  return names.length === distinct.length && distinct.every((name) => given.has(name));
}

function parseAssignment(cursor: Cursor): string {
  const name = parseName(cursor, 'a column name');
  cursor.expect(TokenKind.EQUAL, '=');
  const value = parseExpression(cursor);
  if (value.kind === 'column' && value.table === 'excluded' && value.name === name) return name;
  throw unsupported(value, 'this value in do update', `set ${name} = excluded.${name}`);
}

function refuseCondition(cursor: Cursor): void {
  if (cursor.atKeyword('where'))
    throw unsupported(cursor, 'where in on conflict', 'follow do nothing with an update');
}
