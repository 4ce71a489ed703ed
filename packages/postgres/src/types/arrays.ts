/** One-dimensional arrays, in PostgreSQL's text and binary formats. */
import { postgresTypes, type PostgresType } from '@tdnode/common';
import { PostgresError, SqlState } from '../wire/errors.ts';
import { MessageBody } from '../wire/message-body.ts';
import { putInt32 } from './integers.ts';

/** An item can take two bytes in a message, and fifty times that in memory. */
const MAX_ITEMS = 100_000;

/** Returns the items of an array such as `{a,"b c",NULL}`. */
export function textArrayItems(text: string): (string | null)[] {
  const malformed = (): PostgresError =>
    new PostgresError(SqlState.invalidTextRepresentation, `malformed array literal: "${text}"`);
  let at = 0;
  const skipSpaces = (): string | undefined => {
    while (isSpace(text.charCodeAt(at))) at++;
    return text[at];
  };
  const readItem = (): string | null => {
    if (skipSpaces() === '{') throw severalDimensions();
    const start = at;
    const isQuoted = text[at] === '"';
    let end = isQuoted ? ++at : at;
    for (let c = text[at]; c !== undefined && c !== '"'; c = text[at]) {
      if (!isQuoted && (c === ',' || c === '{' || c === '}')) break;
      const isKept = isQuoted || !isSpace(text.charCodeAt(at));
      at += c === '\\' ? 2 : 1;
      if (isKept) end = at;
    }
    if (end === start) throw malformed();
    const item = text.slice(isQuoted ? start + 1 : start, end);
    if (isQuoted) at++;
    return !isQuoted && /^null$/i.test(item) ? null : item.replaceAll(/\\(.)/gs, '$1');
  };

  if (skipSpaces() !== '{') throw malformed();
  at++;
  const items: (string | null)[] = [];
  while (skipSpaces() !== '}') {
    if (items.length > 0 && text[at++] !== ',') throw malformed();
    checkCount(items.push(readItem()));
  }
  at++;
  if (skipSpaces() !== undefined) throw malformed();
  return items;
}

/** Returns the items of a binary array of that type. */
export function binaryArrayItems(bytes: Buffer, type: PostgresType): (Buffer | null)[] {
  const body = new MessageBody(bytes);
  const dimensions = body.int32();
  body.int32(); // whether there are NULLs
  const oid = body.int32();
  if (dimensions > 1) throw severalDimensions();
  const count = dimensions === 1 ? body.int32() : dimensions;
  if (dimensions === 1) body.int32(); // the first index
  if (oid !== type.oid || count < 0)
    throw new PostgresError(
      SqlState.invalidBinaryRepresentation,
      `expected an array of ${type.sqlName}, found ${count} items of the type with oid ${oid}`,
    );
  checkCount(count);
  const items: (Buffer | null)[] = [];
  while (items.length < count) items.push(body.value());
  body.end();
  return items;
}

/** Converts a `text[]` from text to binary at `at`, and returns the end. */
export function putBinaryArray(out: Buffer, at: number, text: string): number {
  const items = textArrayItems(text);
  at = putInt32(out, at, Math.min(items.length, 1));
  at = putInt32(out, at, items.includes(null) ? 1 : 0);
  at = putInt32(out, at, postgresTypes.text.oid);
  if (items.length > 0) at = putInt32(out, putInt32(out, at, items.length), 1);
  for (const item of items) {
    if (item === null) at = putInt32(out, at, -1);
    else {
      const length = out.write(item, at + 4);
      at = putInt32(out, at, length) + length;
    }
  }
  return at;
}

function isSpace(code: number): boolean {
  return code === 32 || (code >= 9 && code <= 13);
}

function checkCount(count: number): void {
  if (count > MAX_ITEMS)
    throw new PostgresError(
      SqlState.programLimitExceeded,
      `an array may have at most ${MAX_ITEMS} items`,
    );
}

function severalDimensions(): PostgresError {
  return new PostgresError(SqlState.featureNotSupported, 'an array may have only one dimension');
}
