/**
 * Converts a token to the value of a column or tag, with all the forms and limits of TDengine 2.1.
 * The row loop reads plain forms itself; this is the general path, and the only one that rejects
 * values.
 *
 * In dialect 2, quoted numbers must be integers for integer types, while unquoted fractions are rounded half away
 * from zero. A quoted 'null' is NULL except for strings and timestamps.
 */
import {
  ErrorCode3,
  INVALID_HEX,
  SqlType,
  addMonthsExactly,
  cutNanosecondsOfLiteral,
  durationTicks,
  isExtreme,
  isFloatType,
  isStringType,
  isTdengineDialect,
  jsonTagOf,
  parseNanosecondsBytes,
  parseTimestampBytes,
  sqlTypes,
  MS_PER_DAY,
  startOfDayMs,
  ticksOfText,
  ticksPerSecond,
  typeName,
  varbinaryOf,
  wasLocalIso,
  type Code3,
  type Column,
  type Precision,
  type SqlDialect,
  type TagValue,
  type TimeZone,
} from '@tdnode/common';
import type { Literal } from '../ast/name.ts';
import {
  CALENDAR_DAYS,
  readDuration,
  type ReadOffset,
  type TimeOffset,
} from './duration-reader.ts';
import { LiteralBytes } from './literal-bytes.ts';
import { isClock, skipBlanks, TokenKind, TokenReader } from './token.ts';

/** What a value's meaning depends on besides its text. */
export interface ValueContext {
  readonly zone: TimeZone;
  readonly precision: Precision;
  /** The value of `now`. */
  readonly nowMs: number;
  /** For literals: the dialect whose quoted forms are accepted. Default: 2. */
  readonly dialect?: SqlDialect;
}

/** The type and width of a column or tag. */
export type ValueType = Pick<Column, 'type' | 'bytes'>;

/** A value, or the reason why it is invalid. Strings are views, valid until the next token. */
export type Converted =
  | {
      readonly value: TagValue;
      readonly reason?: undefined;
      /** What a time or its offset had beyond the precision, if anything. */
      readonly cutNanoseconds?: number;
    }
  | { readonly reason: string; readonly code3?: Code3 };

const NULL_VALUE: Converted = { value: null };
const TOO_LONG: Converted = {
  reason: 'string data overflow',
  code3: ErrorCode3.PAR_VALUE_TOO_LONG,
};

/** The least and greatest value of an integer type; undefined for the others. */
function integerRange(type: SqlType): readonly [bigint, bigint] | undefined {
  const { family, range } = sqlTypes[type];
  return family === 'signed' || family === 'unsigned' ? range : undefined;
}

/** An integer type as TDengine's messages name it: `unsigned int`. */
function wordOf(type: SqlType): string {
  return typeName(type).toLowerCase().split(' ').reverse().join(' ');
}

/** Converts the token for a column. A `+ duration` after a TIMESTAMP is left to the caller. */
export function convert(token: TokenReader, column: Column, context: ValueContext): Converted {
  const converted = convertAsWritten(token, column, context);
  if (converted.reason === undefined) return converted;
  const inner = isStringType(column.type) ? undefined : withoutQuotes(token, column.type);
  return ifValid(inner && convertAsWritten(inner, column, context)) ?? converted;
}

function ifValid(converted: Converted | undefined): Converted | undefined {
  return converted?.reason === undefined ? converted : undefined;
}

/** Refuses the extreme of an integer type (see `isExtreme`), as dialect 2 does like TDengine 2.1. */
export function withoutExtreme(converted: Converted, type: SqlType): Converted {
  const isRefused = converted.reason === undefined && isExtreme(type, converted.value);
  return isRefused ? overflowOf(type) : converted;
}

function overflowOf(type: SqlType): Converted {
  return { reason: `${wordOf(type)} data overflow` };
}

const unquotedToken = new TokenReader();

/** TDengine 3 also reads a quoted value as the same one without its quotes: `'12.5'`, `'1'`, `'now'`. */
function withoutQuotes(
  { kind, bytes, from, to, dialect }: TokenReader,
  type: SqlType,
): TokenReader | undefined {
  if (kind !== TokenKind.STRING || dialect === 2) return undefined;
  unquotedToken.dialect = dialect;
  const end = unquotedToken.read(bytes, skipBlanks(bytes, from, to), to);
  if (skipBlanks(bytes, end, to) < to || unquotedToken.kind === TokenKind.STRING) return undefined;
  // Few digits are more likely a date, as in '20240304', than a time in 1970.
  const isShort = unquotedToken.kind === TokenKind.INTEGER && to - from < MIN_QUOTED_TICKS_DIGITS;
  return isShort && type === SqlType.TIMESTAMP ? undefined : unquotedToken;
}

function isNullToken(token: TokenReader, type: SqlType): boolean {
  return (withoutQuotes(token, type) ?? token).kind === TokenKind.NULL;
}

const MIN_QUOTED_TICKS_DIGITS = 9;

function convertAsWritten(token: TokenReader, column: Column, context: ValueContext): Converted {
  const isTime = column.type === SqlType.TIMESTAMP && token.kind > TokenKind.ILLEGAL;
  if (isTime && token.kind !== TokenKind.NULL) return toTimestamp(token, context);
  const converted = convertTimeless(token, column);
  return converted.reason === undefined ? converted : (toInfinity(token, column.type) ?? converted);
}

/**
 * A quoted 'Infinity' is the only way to write one; a number that overflows its type is rejected.
 */
function toInfinity(token: TokenReader, type: SqlType): Converted | undefined {
  const mayBe = isFloatType(type) && token.kind === TokenKind.STRING && token.to - token.from <= 9;
  return mayBe && /^[+-]?Infinity$/.test(token.text())
    ? { value: Number(token.text()) }
    : undefined;
}

/**
 * Converts the token for a TIMESTAMP tag, with the offset that may follow it at `pos`. Unlike a
 * column, a tag also takes a quoted integer or `'now'`. Returns the position after the value too.
 */
export function convertTimeTag(
  token: TokenReader,
  { sql, pos, end }: { readonly sql: Uint8Array; readonly pos: number; readonly end: number },
  context: ValueContext,
): { readonly converted: Converted; readonly next: number } {
  const { kind } = token;
  if (isNullToken(token, SqlType.TIMESTAMP)) return { converted: NULL_VALUE, next: pos };
  if (kind === TokenKind.STRING && /^-?\d{1,19}$/.test(token.text()))
    token.kind = TokenKind.INTEGER;
  else if (kind === TokenKind.STRING && token.text().toLowerCase() === 'now')
    token.kind = TokenKind.NOW;
  const converted = toTimestamp(token, context);
  if (converted.reason !== undefined) return { converted, next: pos };
  const offset = takesDuration(kind, token.dialect)
    ? readDuration(sql, pos, end, token.dialect, kind === TokenKind.CURRENT_DATE)
    : undefined;
  return offset === undefined
    ? { converted, next: pos }
    : addOffsets(converted.value, offset, { sql, end, dialect: token.dialect }, context);
}

/**
 * Converts the token for any other tag: as for a column, but `true` is the number 1, and quoted
 * numbers take more forms.
 */
export function convertTag(token: TokenReader, tag: ValueType): Converted {
  const { kind } = token;
  if (tag.type === SqlType.JSON && isNullToken(token, tag.type)) return NULL_VALUE;
  if (isStringType(tag.type)) return convertTimeless(token, tag);
  if (kind === TokenKind.TRUE || kind === TokenKind.FALSE)
    return { value: kind === TokenKind.TRUE ? 1 : 0 };
  const converted = convertTimeless(token, tag);
  if (converted.reason === undefined || kind !== TokenKind.STRING) return converted;
  const inner = withoutQuotes(token, tag.type);
  return quotedTagNumber(token, tag.type) ?? ifValid(inner && convertTag(inner, tag)) ?? converted;
}

/**
 * A quoted number that a tag accepts if it converts without loss, although a column rejects it:
 * `'1e1'`, `'5.0'`, `'5 '`, `'0x10'`.
 */
function quotedTagNumber(token: TokenReader, type: SqlType): Converted | undefined {
  if (token.to - token.from > MAX_QUOTED_NUMBER) return undefined;
  const text = token.text().trimEnd();
  if (!QUOTED_NUMBER.test(text) && !/^\s*0(x[\da-f]+|b[01]+)$/i.test(text)) return undefined;
  const value = Number(text);
  if (isFloatType(type)) {
    const stored = type === SqlType.FLOAT ? Math.fround(value) : value;
    return Number.isFinite(stored) ? { value: stored } : undefined;
  }
  const range = integerRange(type);
  if (range === undefined || !Number.isSafeInteger(value)) return undefined;
  return value >= range[0] && value <= range[1] ? { value: value + 0 } : undefined;
}

const kindOfForm = {
  integer: TokenKind.INTEGER,
  float: TokenKind.FLOAT,
  string: TokenKind.STRING,
  null: TokenKind.NULL,
  time: TokenKind.ILLEGAL,
} as const;
const encoder = new TextEncoder();
const literalBytes = new LiteralBytes();
const literalToken = new TokenReader();

/** Converts a tag's literal in a parsed statement, as the same value in an insert is converted. */
export function convertTagLiteral(
  literal: Literal,
  tag: ValueType,
  context: ValueContext,
): Converted {
  const dialect = quotingDialectOf(context);
  if (tag.type !== SqlType.TIMESTAMP) return convertLiteral(literal, tag, dialect);
  const sql = encoder.encode(literal.form === 'time' ? `${literal.text} ` : '');
  const token = tokenOf(literal, dialect);
  const pos = literal.form === 'time' ? token.read(sql, 0, sql.length) : 0;
  return convertTimeTag(token, { sql, pos, end: sql.length }, context).converted;
}

/** Converts a literal as `convertTag` does. It takes only integers for a TIMESTAMP. */
export function convertLiteral(
  { form, text }: Literal,
  tag: ValueType,
  dialect: SqlDialect = 2,
): Converted {
  const plain = form === 'integer' ? plainInteger(text, tag.type) : undefined;
  if (plain !== undefined) return { value: plain };
  return convertTag(tokenOf({ form, text }, dialect), tag);
}

/** Converts a literal as the same value in `insert … values` is converted for that column. */
export function convertInserted(
  literal: Pick<Literal, 'form' | 'text'>,
  column: Column,
  context: ValueContext,
): Converted {
  return convert(tokenOf(literal, quotingDialectOf(context)), column, context);
}

function quotingDialectOf({ dialect = 2 }: ValueContext): SqlDialect {
  return isTdengineDialect(dialect) ? dialect : 2;
}

/** The literal as a token, valid until the next call. */
function tokenOf(
  { form, text }: Pick<Literal, 'form' | 'text'>,
  dialect: SqlDialect = 2,
): TokenReader {
  literalToken.dialect = dialect;
  literalBytes.put(text);
  literalToken.kind = form === 'bool' ? truthOf(text) : kindOfForm[form];
  literalToken.bytes = literalBytes.bytes;
  literalToken.from = literalBytes.from;
  literalToken.to = literalBytes.to;
  return literalToken;
}

function truthOf(text: string): TokenKind {
  return text.toLowerCase() === 'true' ? TokenKind.TRUE : TokenKind.FALSE;
}

/** Converts the token for a type whose values do not depend on a zone or a precision. */
function convertTimeless(token: TokenReader, column: ValueType): Converted {
  const { kind } = token;
  if (kind === TokenKind.ILLEGAL) return { reason: 'invalid data or symbol' };
  if (kind === TokenKind.NULL) return NULL_VALUE;
  if (column.type === SqlType.BINARY) return toBinary(token, column.bytes);
  if (column.type === SqlType.NCHAR) return toNchar(token, column.bytes);
  if (column.type === SqlType.VARBINARY) return toVarbinary(token, column.bytes);
  if (column.type === SqlType.JSON) return jsonTagOf(token.bytes.subarray(token.from, token.to));
  if (
    kind === TokenKind.STRING &&
    token.to - token.from === 4 &&
    token.text().toLowerCase() === 'null'
  ) {
    return NULL_VALUE;
  }
  switch (column.type) {
    case SqlType.BOOL:
      return toBool(token);
    case SqlType.FLOAT:
    case SqlType.DOUBLE:
      return toFloat(token, column.type);
    case SqlType.TINYINT:
    case SqlType.SMALLINT:
    case SqlType.INT:
    case SqlType.BIGINT:
    case SqlType.UTINYINT:
    case SqlType.USMALLINT:
    case SqlType.UINT:
    case SqlType.UBIGINT:
    case SqlType.TIMESTAMP:
      return toInteger(token, column.type);
  }
}

function toBinary(token: TokenReader, limit: number): Converted {
  if (token.to - token.from > limit) return TOO_LONG;
  return { value: token.bytes.subarray(token.from, token.to) };
}

function toVarbinary(token: TokenReader, limit: number): Converted {
  if (token.kind !== TokenKind.STRING)
    return { reason: "invalid varbinary data (expected a string, such as '\\x7f82')" };
  if (token.to - token.from > 2 * limit + 2) return TOO_LONG;
  const value = varbinaryOf(token.bytes.subarray(token.from, token.to));
  if (value === undefined) return { reason: INVALID_HEX };
  return value.length > limit ? TOO_LONG : { value };
}

const utf8 = new TextDecoder('utf-8', { fatal: true });

function toNchar(token: TokenReader, limit: number): Converted {
  const bytes = token.bytes.subarray(token.from, token.to);
  if (bytes.length > limit * 4) return TOO_LONG;
  let characters = 0;
  for (const byte of bytes) {
    if ((byte & 0xc0) !== 0x80) characters++;
  }
  if (characters > limit) return TOO_LONG;
  try {
    utf8.decode(bytes);
  } catch {
    return { reason: 'invalid UTF-8 in an nchar' };
  }
  return { value: bytes };
}

function toTimestamp(token: TokenReader, context: ValueContext): Converted {
  const { kind } = token;
  if (isClock(kind)) {
    const ms = kind === TokenKind.NOW ? context.nowMs : startOfDayMs(context.zone, context.nowMs);
    if (context.precision === 'ns') return { value: BigInt(Math.floor(ms)) * NANOSECONDS_PER_MS };
    return { value: Math.floor((ms * ticksPerSecond(context.precision)) / 1000) };
  }
  if (kind === TokenKind.INTEGER) {
    const exact = BigInt.asIntN(64, decimal(token.text()));
    return exact === decimal(token.text()) && exact !== -(2n ** 63n)
      ? { value: narrow(exact) }
      : { reason: 'invalid timestamp' };
  }
  if (kind !== TokenKind.STRING) return { reason: 'invalid timestamp' };
  if (context.precision === 'ns') {
    const exact = parseNanosecondsBytes(token.bytes, token, context.zone);
    return exact === undefined ? shortenedTime(token, context) : writtenTime(narrow(exact), token);
  }
  const ticks = parseTimestampBytes(token.bytes, token, context.precision, context.zone);
  return ticks === ticks ? writtenTime(ticks, token) : shortenedTime(token, context);
}

/** Outside dialect 2, an insert takes every string that a condition takes as a time. */
function shortenedTime(token: TokenReader, { precision, zone }: ValueContext): Converted {
  const ticks = token.dialect === 2 ? undefined : ticksOfText(token.text(), precision, zone);
  if (ticks === undefined) return { reason: 'invalid timestamp' };
  return { value: typeof ticks === 'bigint' ? narrow(ticks) : ticks };
}

function writtenTime(value: TagValue, token: TokenReader): Converted {
  return wasLocalIso() && token.dialect === 2 && token !== literalToken
    ? { reason: 'invalid timestamp' }
    : withCut({ value }, cutNanosecondsOfLiteral());
}

/** Adds to the nanoseconds that were cut from a time. */
export function withCut(time: Converted, nanoseconds: number | undefined): Converted {
  if (nanoseconds === undefined || nanoseconds === 0 || time.reason !== undefined) return time;
  return { value: time.value, cutNanoseconds: (time.cutNanoseconds ?? 0) + nanoseconds };
}

const NANOSECONDS_PER_MS = 1_000_000n;

/** Whether `+ duration` may follow a time of this kind. */
export function takesDuration(kind: TokenKind, dialect: SqlDialect): boolean {
  return (
    isClock(kind) || kind === TokenKind.INTEGER || (kind === TokenKind.STRING && dialect !== 2)
  );
}

/**
 * Adds the offsets that follow a time, of which `first` has been read. Dialect 2 takes only that one,
 * and no months or years. Returns the position after the last too.
 */
export function addOffsets(
  time: TagValue,
  first: ReadOffset,
  {
    sql,
    end,
    dialect,
  }: { readonly sql: Uint8Array; readonly end: number; readonly dialect: SqlDialect },
  context: ValueContext,
): { readonly converted: Converted; readonly next: number } {
  if (dialect === 2) return { converted: addDuration(time, first, context), next: first.next };
  let converted = addOffset(time, first, context);
  let last = first;
  while (converted.reason === undefined) {
    const isDate = last.reason === undefined && last.unit === CALENDAR_DAYS;
    const offset = readDuration(sql, last.next, end, dialect, isDate);
    if (offset === undefined) break;
    converted = withCut(addOffset(converted.value, offset, context), converted.cutNanoseconds);
    last = offset;
  }
  return { converted, next: last.next };
}

/** The calendar is used within this many years of 1970, and for offsets of as many. */
const CALENDAR_YEARS = 10_000;
const SECONDS_PER_YEAR = 365 * 86_400;

function addOffset(time: TagValue, offset: TimeOffset, context: ValueContext): Converted {
  if (offset.reason === undefined && offset.unit === CALENDAR_DAYS)
    return addDays(time, offset.amount, context);
  if (offset.reason !== undefined || (offset.unit !== 'n' && offset.unit !== 'y'))
    return addDuration(time, offset, context);
  const { precision, zone } = context;
  const months = offset.unit === 'y' ? offset.amount * 12 : offset.amount;
  if (Math.abs(months) > CALENDAR_YEARS * 12) return { reason: 'duration too long' };
  const years = Number(time) / ticksPerSecond(precision) / SECONDS_PER_YEAR;
  if (Math.abs(years) > CALENDAR_YEARS) return { reason: 'invalid timestamp' };
  return storableTime(
    BigInt(addMonthsExactly(BigInt(time as number | bigint), months, precision, zone)),
  );
}

/**
 * Adds calendar days to a date, which is a local midnight. Days have 23 to 25 hours, so it adds
 * `days` × 24 + 12 hours to land near noon, and returns the start of that day.
 */
function addDays(date: TagValue, days: number, { precision, zone }: ValueContext): Converted {
  const ticksPerMs = BigInt(ticksPerSecond(precision) / 1000);
  const noonMs = Number(BigInt(date as number | bigint) / ticksPerMs) + (days + 0.5) * MS_PER_DAY;
  if (Math.abs(noonMs) > CALENDAR_YEARS * SECONDS_PER_YEAR * 1000)
    return { reason: 'duration too long' };
  return storableTime(BigInt(startOfDayMs(zone, noonMs)) * ticksPerMs);
}

/** Adds a signed duration to a time. */
export function addDuration(time: TagValue, signed: TimeOffset, context: ValueContext): Converted {
  if (signed.reason !== undefined) return { reason: signed.reason };
  const ticks = durationTicks(signed.amount, signed.unit, context.precision);
  if (ticks !== ticks)
    return { reason: `'${signed.unit}' is not a valid unit for a timestamp offset in an insert` };
  if (!Number.isSafeInteger(signed.amount)) return { reason: 'duration too long' };
  const isExact = Number.isSafeInteger(ticks);
  if (isExact && typeof time === 'number' && Number.isSafeInteger(time + ticks))
    return withCut({ value: time + ticks }, cutOfOffset(signed.amount, signed.unit, context));
  // From 105 days on, a double cannot hold every number of nanoseconds.
  const offset = isExact
    ? BigInt(ticks)
    : BigInt(signed.amount) * BigInt(durationTicks(1, signed.unit, context.precision));
  return storableTime(BigInt(time as number | bigint) + offset);
}

/** The nanoseconds of an offset that make no whole tick, as in `now + 100u`. */
function cutOfOffset(amount: number, unit: string, { precision }: ValueContext): number {
  const length = durationTicks(1, unit, 'ns');
  const tick = 1e9 / ticksPerSecond(precision);
  return unit === '' || length >= tick ? 0 : (amount % (tick / length)) * length;
}

function storableTime(exact: bigint): Converted {
  return BigInt.asIntN(64, exact) === exact
    ? { value: narrow(exact) }
    : { reason: 'invalid timestamp' };
}

function toBool(token: TokenReader): Converted {
  const refused = { reason: 'invalid bool data' };
  switch (token.kind) {
    case TokenKind.TRUE:
      return { value: 1 };
    case TokenKind.FALSE:
      return { value: 0 };
    case TokenKind.INTEGER:
    case TokenKind.FLOAT:
    case TokenKind.HEX:
      return { value: Number(token.text()) === 0 ? 0 : 1 };
    case TokenKind.STRING: {
      const word = token.to - token.from <= 5 ? token.text().toLowerCase() : '';
      if (word === 'true') return { value: 1 };
      return word === 'false' ? { value: 0 } : refused;
    }
    default:
      return refused;
  }
}

function toFloat(token: TokenReader, type: SqlType): Converted {
  // Round first: 3.40282347e+38 is the largest FLOAT, written with fewer digits. Tags are rounded
  // like columns.
  const value = type === SqlType.FLOAT ? Math.fround(floatOf(token)) : floatOf(token);
  if (!Number.isFinite(value)) {
    return { reason: type === SqlType.FLOAT ? 'illegal float data' : 'illegal double data' };
  }
  return { value };
}

/** The number in the token, or NaN. */
function floatOf(token: TokenReader): number {
  switch (token.kind) {
    case TokenKind.INTEGER:
    case TokenKind.FLOAT:
    case TokenKind.HEX:
      return Number(token.text());
    case TokenKind.STRING: {
      if (token.to - token.from > MAX_QUOTED_NUMBER) return NaN;
      const text = token.text();
      return QUOTED_NUMBER.test(text) ? Number(text) : NaN;
    }
    default:
      return NaN;
  }
}

/** The longest quoted number that is parsed. */
const MAX_QUOTED_NUMBER = 512;
const QUOTED_NUMBER = /^\s*[+-]?(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?$/;
/**
 * The longest integer that is parsed. A longer one is out of range, unless it has leading zeros.
 */
const MAX_INTEGER_DIGITS = 512;

function toInteger(token: TokenReader, type: SqlType): Converted {
  const exact = integerOf(token);
  if (exact === undefined) return { reason: `invalid ${wordOf(type)} data` };
  const [min, max] = sqlTypes[type].range!;
  if (exact < min || exact > max) return overflowOf(type);
  return { value: narrow(exact) };
}

/** Integers of up to this many characters are exact in a double. */
const EXACT_LENGTH = 15;

/**
 * The fast path for short non-negative integer literals. Undefined if the general path is needed.
 */
function plainInteger(text: string, type: SqlType): number | undefined {
  const max = integerRange(type)?.[1];
  if (max === undefined || text.length > EXACT_LENGTH) return undefined;
  const value = Number(text) + 0; // normalize -0
  return value >= 0 && value <= Number(max) ? value : undefined;
}

/** The integer in the token, or undefined. */
function integerOf(token: TokenReader): bigint | undefined {
  if (token.to - token.from > MAX_INTEGER_DIGITS) return undefined;
  const text = token.text();
  switch (token.kind) {
    case TokenKind.INTEGER:
      return decimal(text);
    case TokenKind.HEX:
      return BigInt(text);
    case TokenKind.STRING:
      return /^\s*[+-]?\d+$/.test(text) ? decimal(text.trim()) : undefined;
    case TokenKind.FLOAT: {
      const value = Number(text);
      const truncated = Math.trunc(value);
      const rounded = Math.abs(value - truncated) >= 0.5 ? truncated + Math.sign(value) : truncated;
      return Number.isFinite(rounded) ? BigInt(rounded) : undefined;
    }
    default:
      return undefined;
  }
}

/** BigInt() does not take a plus sign. */
function decimal(text: string): bigint {
  return BigInt(text.startsWith('+') ? text.slice(1) : text);
}

/** Converts to a number if that is exact. */
function narrow(exact: bigint): number | bigint {
  const value = Number(exact);
  return Number.isSafeInteger(value) ? value : exact;
}
