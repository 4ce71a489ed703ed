/**
 * TDengine 3's options of `create database`, which the examples of its connectors use. Those with a
 * 2.1 equivalent are converted to its name and unit; those that tune TDengine 3's own storage are
 * accepted and ignored.
 */
import { syntaxError } from '@tdnode/common';
import type { Literal } from '../ast/name.ts';
import { durationOfText, millisecondsOf } from '../lexer/duration.ts';
import { FIRST_KEYWORD, TokenKind } from '../lexer/token-kind.ts';
import type { Cursor } from './cursor.ts';
import { parseLiteral } from './name.ts';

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

/** Converts minutes, hours or days to days, which may have a fraction. A bare number is days. */
function days(text: string): number | undefined {
  const [, amount, unit] = /^(\d+)([mhd]?)$/iu.exec(text) ?? [];
  if (amount === undefined) return undefined;
  const perDay = { m: 1440, h: 24 }[unit!.toLowerCase()] ?? 1;
  return Number(amount) / perDay;
}

const convertedOptions: Readonly<Record<string, Tdengine3Option>> = {
  duration: { name: 'days', valueOf: days },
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
  'vgroups',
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
  const value = option.valueOf(cursor.text().replaceAll(/^['"]|['"]$/gu, ''));
  if (value === undefined) return cursor.fail(`a value of ${word}`);
  return { name: option.name, value: takeRoundedUp(cursor, value) };
}

/** `keep 3650d`, `keep 3650`: days. */
export function parseDays(cursor: Cursor): Literal {
  if (cursor.kind !== TokenKind.DURATION) return parseLiteral(cursor);
  const value = days(cursor.text());
  if (value === undefined) return cursor.fail('a number of days');
  // `6m` is usually meant as months, and as one day it would delete nearly all rows.
  if (value > 0 && value < 1)
    throw syntaxError(
      `keep ${cursor.text()} is less than a day (m is minutes, not months); write a number of days`,
      cursor.start,
    );
  return takeRoundedUp(cursor, value);
}

/** Consumes the current token, and returns an integer literal with its span. */
function takeRoundedUp(cursor: Cursor, value: number): Literal {
  const { start, end } = cursor;
  cursor.next();
  return { kind: 'literal', form: 'integer', text: String(Math.ceil(value)), start, end };
}

/** Any value is accepted. 0 means that the database sets no limit of its own. */
function parseRetention(cursor: Cursor, word: string): Literal {
  const { start } = cursor;
  const isDuration = cursor.kind === TokenKind.DURATION && word === 'wal_retention_period';
  const text = cursor.text().replaceAll(/^['"]|['"]$/gu, '');
  const ms = isDuration
    ? millisecondsOf(durationOfText(text) ?? { amount: 0, unit: 's' })
    : undefined;
  const value = ms === undefined ? (parseInteger(text) ?? 0) : Math.ceil(ms / 1000);
  cursor.list(skipValue);
  const written = String(Math.min(value, Number.MAX_SAFE_INTEGER));
  return { kind: 'literal', form: 'integer', text: written, start, end: cursor.previousEnd };
}

function skipValue(cursor: Cursor): void {
  if (cursor.kind === TokenKind.DURATION) cursor.next();
  else parseLiteral(cursor);
}
