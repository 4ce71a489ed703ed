import { ErrorCode3, syntaxError, type Column } from '@tdnode/common';
import { CLOSE, COMMA } from '../lexer/ascii.ts';
import { operationAt } from './skip.ts';
import { NameToken, decodeName } from './name-token.ts';
import { skipBlanks } from './token.ts';

/**
 * Reads the list of columns or tags `(name, name)` at `pos`, and returns their indexes in
 * `columns`. Throws TaosError for unknown and duplicate names.
 */
export function readColumnList(
  columns: readonly Column[],
  sql: Uint8Array,
  pos: number,
  end: number,
): number[] {
  const found: number[] = [];
  const token = new NameToken();
  let at = skipBlanks(sql, pos + 1, end);
  while (at < end && sql[at] !== CLOSE) {
    const next = token.read(sql, at, end);
    if (next < 0) throw syntaxError('expected the name of a column', at);
    const name = decodeName(token);
    const index = columns.findIndex((column) => column.name === name);
    if (index < 0)
      throw operationAt(sql, at, 'invalid column/tag name').withCode3(
        ErrorCode3.PAR_INVALID_COLUMN,
      );
    if (found.includes(index)) throw operationAt(sql, at, 'duplicated column name');
    found.push(index);
    at = skipBlanks(sql, next, end);
    if (at < end && sql[at] === COMMA) at = skipBlanks(sql, at + 1, end);
    else if (sql[at] !== CLOSE)
      throw syntaxError('expected a comma between the names of columns', at);
  }
  if (found.length === 0) throw syntaxError('the list of columns is empty', pos);
  return found;
}
