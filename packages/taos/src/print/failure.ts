/**
 * Error messages for failed statements. The first line is 2.1.2's, `DB error: <text> (0.000512s)`,
 * where a syntax error quotes the text at its position. On a terminal, a caret and the server's
 * detail follow.
 */
import { ErrorCode, type TaosError } from '@tdnode/common';
import { isInsertSelect, outlineOf } from '@tdnode/sql';

/** Maximum characters that 2.1.2 quotes for a grammar error and for an invalid value. */
const MAX_NEAR = 127;
const MAX_VALUE_NEAR = 63;
/** Maximum width of the excerpt above the caret. */
const MAX_EXCERPT = 72;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** Returns the text that follows `DB error: `. */
export function failureText(error: TaosError, sql: string): string {
  if (error.code === ErrorCode.TSC_SQL_SYNTAX_ERROR && error.position !== undefined) {
    return isInsert(sql) ? valueText(error, sql) : grammarText(error.position, sql);
  }
  return error.message.replace(/^invalid SQL: /, '');
}

function grammarText(position: number, sql: string): string {
  const rest = sql.slice(position).slice(0, MAX_NEAR);
  return rest === '' ? 'Incomplete SQL statement' : `syntax error near "${rest}"`;
}

function valueText({ position, detail = '' }: TaosError, sql: string): string {
  const rest = textFromByte(sql, position!);
  // Scripts may compare this line, so it omits the detail's hint to use another dialect.
  const reason = detail.split(/:|; dialect /, 1)[0]!;
  if (reason === 'string data overflow') {
    const value = /^(?:'[^']*'|"[^"]*"|[^\s,)]*)/.exec(rest)![0].slice(0, MAX_VALUE_NEAR);
    return `invalid operation: ${value} (${reason})`;
  }
  const isOrder = reason === '' || reason.startsWith('no value for ');
  const near = rest.slice(0, MAX_VALUE_NEAR);
  return `syntax error near '${near}' (${isOrder ? 'invalid data or symbol' : reason})`;
}

/**
 * Returns the text from `position` on. Inserts are parsed as bytes, so their positions are byte
 * offsets.
 */
function textFromByte(sql: string, position: number): string {
  return decoder.decode(encoder.encode(sql).subarray(position));
}

function isInsert(sql: string): boolean {
  const { verb } = outlineOf(sql);
  return verb === 'import' || (verb === 'insert' && !isInsertSelect(sql));
}

/**
 * Returns extra lines for a human reader: the error's position and the server's detail. Empty if
 * there is neither.
 */
export function failureHint(error: TaosError, sql: string): string {
  const { detail, position } = error;
  if (position === undefined) return detail === undefined ? '' : `          ${detail}\n`;
  const rest = isInsert(sql) ? textFromByte(sql, position) : sql.slice(position);
  const at = sql.length - rest.length;
  const line = sql.slice(sql.lastIndexOf('\n', at - 1) + 1).split('\n', 1)[0]!;
  const column = at - (sql.lastIndexOf('\n', at - 1) + 1);
  const from = Math.max(0, column - Math.floor(MAX_EXCERPT / 2));
  const excerpt = line.slice(from, from + MAX_EXCERPT);
  return `          ${excerpt}\n          ${' '.repeat(column - from)}^ ${detail ?? ''}\n`;
}
