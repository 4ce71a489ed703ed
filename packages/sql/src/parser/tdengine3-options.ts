/**
 * TDengine 3's options of `create database`, which the examples of its connectors use. Those with a
 * 2.1 equivalent are converted to its name and unit; those that tune TDengine 3's own storage are
 * accepted and ignored.
 */
import type { Literal } from '../ast/name.ts';
import { FIRST_KEYWORD, TokenKind } from '../lexer/token-kind.ts';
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
  vgroups: { name: 'vgroups', valueOf: parseInteger },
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

/** The limits of the change feed, in seconds and KiB. */
const retention: ReadonlySet<string> = new Set(['wal_retention_period', 'wal_retention_size']);

/** Options that TDnode ignores, since it places tables and writes files differently. */
const ignoredOptions: ReadonlySet<string> = new Set([
  'cachesize',
  'compact_interval',
  'compact_time_offset',
  'compact_time_range',
  'keep_time_offset',
  'pages',
  'pagesize',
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
 * Parses a TDengine 3 option. Returns its 2.1 name and value, 'idle' if it is ignored, or undefined
 * if there is none.
 */
export function parseTdengine3Option(
  cursor: Cursor,
): { readonly name: string; readonly value: Literal } | 'idle' | undefined {
  if (cursor.kind !== TokenKind.ID && cursor.kind < FIRST_KEYWORD) return undefined;
  const word = cursor.text().toLowerCase();
  const option = Object.hasOwn(convertedOptions, word) ? convertedOptions[word] : undefined;
  if (option === undefined && !ignoredOptions.has(word) && !retention.has(word)) return undefined;
  cursor.next();
  if (retention.has(word)) return { name: word, value: parseRetention(cursor, word) };
  if (option === undefined) {
    cursor.list(skipValue);
    return 'idle';
  }
  const value = option.valueOf(optionText(cursor));
  if (value === undefined) return cursor.fail(`a value of ${word}`);
  return { name: option.name, value: takeRoundedUp(cursor, value) };
}

/** 0 means that the database sets no limit of its own, and so does TDengine's -1. */
function parseRetention(cursor: Cursor, word: string): Literal {
  const { start } = cursor;
  const text = optionText(cursor);
  const hasUnit = word === 'wal_retention_period' && atDuration(cursor) && !text.startsWith('-');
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
