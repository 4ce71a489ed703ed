/** PostgreSQL's string functions that TDnode lacks, or defines differently. */
import { createHash } from 'node:crypto';
import { countWork, SqlType } from '@tdnode/common';
import { valueOf } from '../../functions/cells.ts';
import { measureRows, Operand, writeRows } from '../operands.ts';
import type { ScalarFunction } from '../scalar-function.ts';
import { writeField } from '../substrings.ts';
import { afterCharacters, characters, isContinuation, separatedType } from '../texts.ts';
import { decoded, rangeFailure, strict, stringRows, tooLong, total } from './row-functions.ts';

const MAX_CODE_POINT = 0x10ffff;

/** Positions before the first character count towards the length. */
const substr: ScalarFunction = {
  ...strict('pg substr', (args, rows) =>
    writeRows(args, rows, (builder, { bytes, start, end, row }, { integer: first }, count) => {
      const length = args.length > 2 ? count.integer : Infinity;
      if (length < 0) return rows.fail(row, rangeFailure(`a substring has the length ${length}`));
      const from = afterCharacters(bytes, start, end, first - 1);
      const taken = length + Math.min(0, first - 1);
      builder.append(bytes, from, afterCharacters(bytes, from, end, taken));
    }),
  ),
  neverFails: ([, , count]) => count === undefined || Number(count.value) >= 0,
};

const splitPart: ScalarFunction = {
  ...strict('pg split_part', (args, rows) =>
    writeRows(args, rows, (builder, text, delimiter, n) => {
      if (n.integer === 0) rows.fail(text.row, rangeFailure('split_part has no field 0'));
      else writeField(builder, text, delimiter, n);
    }),
  ),
  neverFails: ([, , n]) => Math.abs(Number(n!.value)) > 0,
};

/** The start of the character that ends at byte `end`. */
function characterBefore({ bytes, start }: Operand, end: number): number {
  let at = end - 1;
  while (at > start && isContinuation(bytes[at]!)) at--;
  return at;
}

/** The byte of `set` at which the character `bytes[from, to)` first occurs, or -1. */
function findCharacter(set: Operand, bytes: Uint8Array, from: number, to: number): number {
  countWork(set.length);
  for (let at = set.start; at + to - from <= set.end; at++) {
    let same = 0;
    while (from + same < to && set.bytes[at + same] === bytes[from + same]) same++;
    if (from + same === to) return at;
  }
  return -1;
}

const ltrim = total('pg ltrim', (args, rows) =>
  writeRows(args, rows, (builder, { bytes, start, end }, set) => {
    while (start < end) {
      const next = afterCharacters(bytes, start, end, 1);
      if (findCharacter(set, bytes, start, next) < 0) break;
      start = next;
    }
    builder.append(bytes, start, end);
  }),
);

const rtrim = total('pg rtrim', (args, rows) =>
  writeRows(args, rows, (builder, text, set) => {
    let { end } = text;
    while (end > text.start) {
      const last = characterBefore(text, end);
      if (findCharacter(set, text.bytes, last, end) < 0) break;
      end = last;
    }
    builder.append(text.bytes, text.start, end);
  }),
);

const translate = total('pg translate', (args, rows) =>
  writeRows(args, rows, (builder, { bytes, start, end }, old, fresh) => {
    for (let at = start, next = at; at < end; at = next) {
      next = afterCharacters(bytes, at, end, 1);
      const found = findCharacter(old, bytes, at, next);
      if (found < 0) builder.append(bytes, at, next);
      else {
        const position = characters(old.bytes, old.start, found);
        const from = afterCharacters(fresh.bytes, fresh.start, fresh.end, position);
        builder.append(fresh.bytes, from, afterCharacters(fresh.bytes, from, fresh.end, 1));
      }
    }
  }),
);

const reverse = total('pg reverse', (args, rows) =>
  writeRows(args, rows, (builder, text) => {
    for (let end = text.end, at = end; end > text.start; end = at) {
      at = characterBefore(text, end);
      builder.append(text.bytes, at, end);
    }
  }),
);

function pad(name: 'lpad' | 'rpad'): ScalarFunction {
  return strict(`pg ${name}`, (args, rows) =>
    writeRows(args, rows, (builder, { bytes, start, end, row }, { integer: width }, fill) => {
      const missing = width - characters(bytes, start, end);
      const period = characters(fill.bytes, fill.start, fill.end);
      if (missing <= 0 || period === 0)
        return builder.append(bytes, start, afterCharacters(bytes, start, end, width));
      const repeats = Math.floor(missing / period);
      const restEnd = afterCharacters(fill.bytes, fill.start, fill.end, missing % period);
      const size = end - start + repeats * fill.length + restEnd - fill.start;
      if (size > rows.bytes) return rows.fail(row, tooLong(name, rows));
      if (name === 'rpad') builder.append(bytes, start, end);
      for (let i = 0; i < repeats; i++) builder.append(fill.bytes, fill.start, fill.end);
      builder.append(fill.bytes, fill.start, restEnd);
      if (name === 'lpad') builder.append(bytes, start, end);
    }),
  );
}

/** Skips the texts that are NULL. */
const concatWs: ScalarFunction = {
  ...total('pg concat_ws', ([first, ...others], rows) => {
    const texts = others.map((arg) => new Operand(arg, rows));
    return writeRows([first!], rows, (builder, separator) => {
      let count = 0;
      for (const text of texts) {
        if (!text.load(separator.row)) continue;
        if (count++ > 0) builder.append(separator.bytes, separator.start, separator.end);
        builder.append(text.bytes, text.start, text.end);
      }
    });
  }),
  arity: [2, Infinity],
  strictIn: 'first',
  result: separatedType,
};

const chr = strict('pg chr', (args, rows) =>
  stringRows(args, rows, ({ integer: code, row }) => {
    const isSurrogate = code >= 0xd800 && code <= 0xdfff;
    if (code > 0 && code <= MAX_CODE_POINT && !isSurrogate) return String.fromCodePoint(code);
    rows.fail(row, rangeFailure(`no character has the code ${code}`));
    return null;
  }),
);

const toHex = total('pg to_hex', (args, rows) => {
  const { type, vector } = args[0]!;
  const bits = type === SqlType.INT ? 32 : 64;
  return stringRows(args, rows, ({ row }) =>
    BigInt.asUintN(bits, BigInt(valueOf(vector, row) as number | bigint)).toString(16),
  );
});

/** The words that PostgreSQL 15 does not take as a name in every place. */
const KEYWORDS = `all analyse analyze and any array as asc asymmetric authorization between
  bigint binary bit boolean both case cast char character check coalesce collate collation
  column concurrently constraint create cross current_catalog current_date current_role
  current_schema current_time current_timestamp current_user dec decimal default deferrable desc
  distinct do else end except exists extract false fetch float for foreign freeze from full
  grant greatest group grouping having ilike in initially inner inout int integer intersect
  interval into is isnull join lateral leading least left like limit localtime localtimestamp
  national natural nchar none normalize not notnull null nullif numeric offset on only or order
  out outer overlaps overlay placing position precision primary real references returning right
  row select session_user setof similar smallint some substring symmetric table tablesample then
  time timestamp to trailing treat trim true union unique user using values varchar variadic
  verbose when where window with xmlattributes xmlconcat xmlelement xmlexists xmlforest
  xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable`;
let keywords: ReadonlySet<string> | undefined;

function quotedName(name: string): string {
  keywords ??= new Set(KEYWORDS.split(/\s+/u));
  const isBare = /^[a-z_][a-z0-9_]*$/u.test(name) && !keywords.has(name);
  return isBare ? name : `"${name.replaceAll('"', '""')}"`;
}

function quotedLiteral(text: string): string {
  return `${text.includes('\\') ? 'E' : ''}'${text.replaceAll(/['\\]/gu, '$&$&')}'`;
}

function capitalized(text: string): string {
  return text.toLowerCase().replaceAll(/(?<![\p{L}\p{N}])\p{L}/gu, (first) => first.toUpperCase());
}

function firstCode(text: Operand): number {
  const byte = text.length === 0 ? 0 : text.bytes[text.start]!;
  return byte < 0x80 ? byte : decoded(text).codePointAt(0)!;
}

function ofText(name: string, compute: (text: Operand) => string): ScalarFunction {
  return total(name, (args, rows) => stringRows(args, rows, compute));
}

function bufferOf({ bytes, start, length }: Operand): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, length);
}

export const postgresStrings: readonly ScalarFunction[] = [
  substr,
  splitPart,
  ltrim,
  rtrim,
  translate,
  reverse,
  pad('lpad'),
  pad('rpad'),
  concatWs,
  chr,
  toHex,
  total('pg octet_length', (args, rows) => measureRows(args, rows, ({ length }) => length)),
  total('pg ascii', (args, rows) => measureRows(args, rows, firstCode)),
  ofText('pg initcap', (text) => capitalized(decoded(text))),
  ofText('pg quote_ident', (text) => quotedName(decoded(text))),
  ofText('pg quote_literal', (text) => quotedLiteral(decoded(text))),
  ofText('pg md5', (text) => createHash('md5').update(bufferOf(text)).digest('hex')),
  ofText('pg hex', (text) => bufferOf(text).toString('hex')),
];
