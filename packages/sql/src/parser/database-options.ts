/** The options of `create database` and `alter database`. The mnode checks their values. */
import { findDbOption, syntaxError, type DbOption } from '@tdnode/common';
import type { Literal, Option } from '../ast/name.ts';
import { FIRST_KEYWORD, TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLiteral } from './name.ts';
import { atDuration, parseDays, parseKeep } from './option-durations.ts';
import { parseSize } from './option-size.ts';
import { parseCount, parseLimit, parseTdengine3Option } from './tdengine3-options.ts';

/** The statement that the options belong to. A topic of TDengine 2.1 is a database with partitions. */
interface Owner {
  readonly isAlter: boolean;
  readonly isTopic: boolean;
}

type Setting = Pick<Option, 'name' | 'values'>;

/** option* — in any order, with repeats kept. */
export function parseDatabaseOptions(cursor: Cursor, owner: Owner): Option[] {
  const options: Option[] = [];
  for (;;) {
    const { start } = cursor;
    const setting = parseSetting(cursor, owner);
    if (setting === undefined) return options;
    if (setting === 'ignored') continue;
    options.push({ kind: 'option', ...setting, start, end: cursor.previousEnd });
  }
}

/** Returns undefined if no option is next. */
function parseSetting(
  cursor: Cursor,
  { isAlter, isTopic }: Owner,
): Setting | 'ignored' | undefined {
  if (cursor.kind !== TokenKind.ID && cursor.kind < FIRST_KEYWORD) return undefined;
  const name = cursor.text().toLowerCase();
  if (isTopic && name === 'partitions') {
    cursor.next();
    return { name, values: [parseInteger(cursor)] };
  }
  const option = findDbOption(name);
  if (option === undefined) return parseTdengine3Option(cursor, name);
  const { isAlterable } = option;
  const mayAlter = isAlterable === 'in dialect 3' ? cursor.dialect !== 2 : isAlterable;
  if (isAlter && !mayAlter)
    throw syntaxError(`${name} cannot be changed after a database is created`, cursor.start);
  cursor.next();
  return { name, values: parseValues(cursor, option) };
}

function parseValues(cursor: Cursor, { name, syntax }: DbOption): Literal[] {
  switch (syntax) {
    case 'integer':
      return [parseInteger(cursor)];
    case 'count':
      return [parseCount(cursor, name)];
    case 'days':
      return [atDuration(cursor) ? parseDays(cursor) : parseInteger(cursor)];
    case 'keep':
      return cursor.list(parseKeep);
    case 'period limit':
      return [parseLimit(cursor, { isPeriod: true })];
    case 'size limit':
      return [parseLimit(cursor, { isPeriod: false })];
    case 'size':
      return [parseSize(cursor, name)];
    case 'precision':
      return [cursor.kind === TokenKind.STRING ? parseLiteral(cursor) : cursor.fail('a string')];
  }
}

function parseInteger(cursor: Cursor): Literal {
  return cursor.kind === TokenKind.INTEGER ? parseLiteral(cursor) : cursor.fail('an integer');
}
