/** The productions of `create stream`. They reserve no word. */
import type { ColumnDefinition } from '../ast/name.ts';
import type { CreateStream, StreamClauses } from '../ast/table.ts';
import { millisecondsOf } from '../lexer/duration.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import { printExpression } from '../printer/expression.ts';
import type { Cursor } from './cursor.ts';
import { parseDuration } from './duration.ts';
import { parseExpression } from './expression.ts';
import { parseChoice, unsupported } from './feed.ts';
import { parseColumnList, parseIfNotExists, parseName, parseNewTableName } from './name.ts';
import { parseSelectStatement } from './select.ts';

/**
 * createStream ::= ifNotExists name streamOption* 'into' tableName mapping (columns ('tags'
 * columns)?)? 'as' union — the mapping is TDengine's, and the definitions are those of the table
 */
export function parseCreateStream(cursor: Cursor, start: number): CreateStream {
  const ifNotExists = parseIfNotExists(cursor);
  let head: StreamClauses = { name: parseName(cursor, 'a stream name'), fillsHistory: false };
  while (!cursor.optionalKeyword('into')) head = withOption(cursor, head);
  const table = parseNewTableName(cursor);
  const { typedTags, ...mapping } = parseMapping(cursor);
  const isDefined = typedTags === undefined && cursor.kind === TokenKind.LEFT_PAREN;
  const columns = isDefined ? parseColumnList(cursor) : undefined;
  const tags = isDefined && cursor.optionalKeyword('tags') ? parseColumnList(cursor) : typedTags;
  cursor.expectKeyword('as');
  cursor.hasKeyAliases = true;
  const select = parseSelectStatement(cursor);
  if (cursor.atWord('notify'))
    throw unsupported('notify', 'subscribe to the result table, or create an alert rule on it');
  const options = { ...head, ...mapping };
  const end = cursor.previousEnd;
  return { kind: 'createStream', ifNotExists, table, columns, tags, select, options, start, end };
}

interface Mapping extends Pick<StreamClauses, 'columns' | 'tags' | 'subtable'> {
  readonly typedTags?: readonly ColumnDefinition[];
}

/** mapping ::= names? ('tags' (names | columns))? ('subtable' '(' expression ')')? */
function parseMapping(cursor: Cursor): Mapping {
  let mapping: Mapping = atNames(cursor) ? { columns: parseNames(cursor) } : {};
  if (cursor.optionalKeyword('tags')) mapping = { ...mapping, ...parseTagMapping(cursor) };
  if (!cursor.optionalWord('subtable')) return mapping;
  cursor.expect(TokenKind.LEFT_PAREN, '(');
  const subtable = printExpression(parseExpression(cursor));
  cursor.expect(TokenKind.RIGHT_PAREN, ')');
  return { ...mapping, subtable };
}

function parseTagMapping(cursor: Cursor): Mapping {
  if (atNames(cursor)) return { tags: parseNames(cursor) };
  const typedTags = parseColumnList(cursor);
  return { tags: typedTags.map(({ name }) => name), typedTags };
}

/** Whether a list follows whose first name has no type. */
function atNames(cursor: Cursor): boolean {
  if (cursor.kind !== TokenKind.LEFT_PAREN) return false;
  const lexer = cursor.forkLexer();
  lexer.advance();
  lexer.advance();
  return lexer.kind === TokenKind.COMMA || lexer.kind === TokenKind.RIGHT_PAREN;
}

/** names ::= '(' name (',' name)* ')' */
function parseNames(cursor: Cursor): string[] {
  return cursor.listInParens((at) => {
    const name = parseName(at, 'a column name');
    if (at.atWord('composite') || at.atWord('primary'))
      throw unsupported(
        `a key on ${name}`,
        'the timestamp is the only key: partition by the other',
      );
    return name;
  });
}

const OPTIONS = ['trigger', 'watermark', 'fill_history', 'ignore', 'delete_mark', 'into'] as const;

/**
 * streamOption ::= 'trigger' trigger | 'watermark' duration | 'fill_history' (0 | 1) 'async'? |
 * 'ignore' ('expired' | 'update') 0 | 'delete_mark' duration
 */
function withOption(cursor: Cursor, options: StreamClauses): StreamClauses {
  const option = parseChoice(cursor, OPTIONS);
  if (option === 'trigger') {
    const { maxDelayMs: _replaced, ...others } = options;
    return { ...others, ...parseTrigger(cursor) };
  }
  if (option === 'watermark') return { ...options, watermarkMs: parseMs(cursor, 'a watermark') };
  if (option === 'fill_history') {
    const fillsHistory = parseChoice(cursor, ['0', '1']) === '1';
    cursor.optionalWord('async');
    return { ...options, fillsHistory };
  }
  if (option === 'ignore') {
    const what = parseChoice(cursor, ['expired', 'update']);
    if (parseChoice(cursor, ['0', '1']) === '0') return options;
    throw unsupported(
      `ignore ${what} 1`,
      'late and updated rows always correct their windows, so leave the option out',
    );
  }
  // `delete_mark` limits the state that is kept of windows, and a stream keeps none.
  parseMs(cursor, 'a delete mark');
  return options;
}

const TRIGGERS = [
  'window_close',
  'at_once',
  'max_delay',
  'force_window_close',
  'continuous_window_close',
] as const;

/** trigger ::= 'window_close' | 'at_once' | 'max_delay' duration */
function parseTrigger(cursor: Cursor): Pick<StreamClauses, 'maxDelayMs'> {
  const mode = parseChoice(cursor, TRIGGERS);
  if (mode === 'window_close') return {};
  if (mode === 'at_once') return { maxDelayMs: 0 };
  if (mode === 'max_delay') return { maxDelayMs: parseMs(cursor, 'a delay') };
  throw unsupported(
    `trigger ${mode}`,
    'late rows always correct their windows within seconds: use trigger window_close, which follows the clock',
  );
}

function parseMs(cursor: Cursor, what: string): number {
  const { start } = cursor;
  const ms = millisecondsOf(parseDuration(cursor));
  if (ms !== undefined && Number.isSafeInteger(ms)) return ms;
  return cursor.failAt(start, `${what} from milliseconds to weeks`);
}
