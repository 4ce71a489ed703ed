/**
 * `returning`, of the values that an INSERT has sent. Nothing is read back.
 *
 *   returning ::= 'returning' ('*' | name ('as' name)?), …
 */
import type { Column } from '@tdnode/common';
import { TokenKind, parseExpression, parseName, type Cursor } from '@tdnode/sql';
import type { ResultShape } from '../statements/statement.ts';
import { unsupported } from './syntax.ts';
import { columnsOf } from './target.ts';
import type { WriteTarget } from '@tdnode/coordinator';

/** One item; without a name, `*`. */
export interface ReturnedItem {
  readonly name: string | undefined;
  readonly alias: string | undefined;
  readonly start: number;
}

/** The result's columns, and the table's column for each. */
export interface Returned extends ResultShape {
  readonly sources: readonly Column[];
}

/** Each `*` may stand for thousands. */
const MAX_COLUMNS = 8192;

/** Undefined if the clause is not next. Throws TaosError. */
export function parseReturning(cursor: Cursor, table: string): ReturnedItem[] | undefined {
  if (!cursor.optionalWord('returning')) return undefined;
  return cursor.list(() => {
    const { start } = cursor;
    if (cursor.optional(TokenKind.STAR)) return { name: undefined, alias: undefined, start };
    const value = parseExpression(cursor);
    if (value.kind !== 'column' || (value.table ?? table) !== table)
      throw unsupported(value, 'this expression in returning', `name columns of "${table}"`);
    const alias = cursor.optionalKeyword('as') ? parseName(cursor, 'an alias') : undefined;
    return { name: value.name, alias, start };
  });
}

/** `isKnown` says whether the statement determines a column's values. Throws TaosError. */
export function resolveReturning(
  items: readonly ReturnedItem[],
  target: WriteTarget,
  isKnown: (column: Column) => boolean,
): Returned {
  const sources: Column[] = [];
  const columns: Column[] = [];
  for (const item of items)
    for (const column of columnsOf(target, item.name === undefined ? undefined : [item.name])) {
      if (!isKnown(column))
        throw unsupported(
          item,
          `returning "${column.name}"`,
          'it may keep a stored value, so select it',
        );
      if (sources.push(column) > MAX_COLUMNS)
        throw unsupported(item, `returning over ${MAX_COLUMNS} columns`, 'list fewer');
      columns.push({ ...column, name: item.alias ?? column.name });
    }
  return { sources, columns, precision: target.options.precision };
}
