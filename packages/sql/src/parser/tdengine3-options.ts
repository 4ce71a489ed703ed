/**
 * TDengine 3's options of `create database`, which the examples of its connectors use. Those with a
 * 2.1 equivalent are converted to its name and unit; those that tune TDengine 3's own storage are
 * accepted and ignored.
 */
import type { Literal, Option } from '../ast/name.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLiteral } from './name.ts';
import { atDuration, durationIn, optionText, takeRoundedUp } from './option-durations.ts';

/** The 2.1 equivalent of an option. */
interface Tdengine3Option {
  readonly name: string;
  /** Converts the value to 2.1's unit; undefined if it is invalid. */
  readonly valueOf: (text: string) => number | undefined;
}

const CACHE_BLOCK_MB = 16;
const MIN_BLOCKS = 3;
const cacheModels = ['none', 'last_row', 'last_value', 'both'];

function parseInteger(text: string): number | undefined {
  return /^\d+$/u.test(text) ? Number(text) : undefined;
}

const convertedOptions: Readonly<Record<string, Tdengine3Option>> = {
  duration: { name: 'days', valueOf: (text) => durationIn('days', text) },
  buffer: {
    name: 'blocks',
    valueOf: (text) => {
      const megabytes = parseInteger(text);
      return megabytes && Math.max(MIN_BLOCKS, Math.round(megabytes / CACHE_BLOCK_MB));
    },
  },
  wal_level: { name: 'wal', valueOf: parseInteger },
  wal_fsync_period: { name: 'fsync', valueOf: parseInteger },
  cachemodel: {
    name: 'cachelast',
    valueOf: (text) => {
      const model = cacheModels.indexOf(text.toLowerCase());
      return model < 0 ? undefined : model;
    },
  },
};

/** Options that TDnode ignores, since it places tables and writes files differently. */
const ignoredOptions: ReadonlySet<string> = new Set([
  'cachesize',
  'compact_interval',
  'compact_time_offset',
  'compact_time_range',
  'keep_time_offset',
  'pages',
  'pagesize',
  's3_chunkpages',
  's3_chunksize',
  's3_compact',
  's3_keeplocal',
  'single_stable',
  'strict',
  'stt_trigger',
  'table_prefix',
  'table_suffix',
  'tsdb_pagesize',
  'wal_roll_period',
  'wal_segment_size',
]);

/**
 * Parses the option whose name `word` is next, and returns its 2.1 name and value. Returns undefined
 * if TDengine 3 has none of that name.
 */
export function parseTdengine3Option(
  cursor: Cursor,
  word: string,
): Pick<Option, 'name' | 'values'> | 'ignored' | undefined {
  if (ignoredOptions.has(word)) {
    cursor.next();
    cursor.list(skipValue);
    return 'ignored';
  }
  if (word === 'encrypt_algorithm') {
    cursor.next();
    if (optionText(cursor).toLowerCase() !== 'none')
      cursor.fail("'none' (files are not encrypted)");
    cursor.next();
    return 'ignored';
  }
  if (!Object.hasOwn(convertedOptions, word)) return undefined;
  const { name, valueOf } = convertedOptions[word]!;
  cursor.next();
  const value = valueOf(optionText(cursor)) ?? cursor.fail(`a value of ${word}`);
  return { name, values: [takeRoundedUp(cursor, value)] };
}

/** The value of the option `word`: an integer, which may be quoted. */
export function parseCount(cursor: Cursor, word: string): Literal {
  const value = parseInteger(optionText(cursor)) ?? cursor.fail(`a value of ${word}`);
  return takeRoundedUp(cursor, value);
}

/** A limit of the change feed. 0 means that the database sets none, and so does TDengine's -1. */
export function parseLimit(cursor: Cursor, { isPeriod }: { readonly isPeriod: boolean }): Literal {
  const { start } = cursor;
  const text = optionText(cursor);
  const hasUnit = isPeriod && atDuration(cursor) && !text.startsWith('-');
  const value = hasUnit ? durationIn('s', text) : (parseInteger(text) ?? 0);
  if (value === undefined) return cursor.fail('a number of seconds, or of m, h, d, w or y');
  cursor.list(skipValue);
  const written = String(Math.min(Math.ceil(value), Number.MAX_SAFE_INTEGER));
  return { kind: 'literal', form: 'integer', text: written, start, end: cursor.previousEnd };
}

function skipValue(cursor: Cursor): void {
  if (cursor.kind === TokenKind.DURATION) cursor.next();
  else parseLiteral(cursor);
}
