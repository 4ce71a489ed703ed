/**
 * `=`, `in` and `like` on all strings of a vector at once. One search finds the rows that contain
 * the pattern's longest literal. If that does not decide the result, only those rows are then
 * compared or matched in full.
 */
import { countWork, f64Vector, likeLiteralOf, matchesLike } from '@tdnode/common';
import type { StrVector, Vector } from '@tdnode/common';
import { MAX_LITERAL_BYTES, areAscii, markLiteral, wordsOf } from '@tdnode/kernels';
import type { Anchor, Literal, RowBits } from '@tdnode/kernels';
import { isNull } from '../functions/cells.ts';
import type { Evaluation } from './scalar-function.ts';

/** A pattern, with the options of `matchesLike`. */
export interface LikePattern {
  readonly pattern: Uint8Array;
  readonly characters: boolean;
  readonly isExact?: boolean | undefined;
}

/** The bytes that a search reads in one unit of work. */
const BYTES_PER_UNIT = 16;

/** Marks the rows that equal `wanted` or, if `negated`, that differ from it. NULL does neither. */
export function markEqual(
  strings: StrVector,
  wanted: Uint8Array,
  negated: boolean,
  rows: RowBits,
): void {
  const { bits, from, to } = rows;
  search(strings, { bytes: wanted, anchor: 'whole', ignoresCase: false }, rows);
  if (wanted.length > MAX_LITERAL_BYTES)
    confirm(strings, rows, (start) => hasBytesAt(strings.bytes, start, wanted));
  if (negated) for (let i = from >> 5; i < wordsOf(to); i++) bits[i] = ~bits[i]!;
  unmarkNulls(strings, rows);
}

/** Marks the rows that equal any of the items. NULL does not. */
export function markAmong(strings: StrVector, items: readonly Uint8Array[], rows: RowBits): void {
  const { bits, from, to } = rows;
  countWork(items.length * (to - from));
  const found = { bits: new Int32Array(wordsOf(to)), from, to };
  bits.fill(0, from >> 5, wordsOf(to));
  for (const item of items) {
    markEqual(strings, item, false, found);
    for (let i = from >> 5; i < wordsOf(to); i++) bits[i]! |= found.bits[i]!;
  }
}

/** Marks the rows that match the pattern. NULL does not. */
export function markLike(strings: StrVector, like: LikePattern, rows: RowBits): void {
  const { pattern, characters, isExact = false } = like;
  const { bytes, isAtStart, isAtEnd, isOnly } = likeLiteralOf(pattern);
  search(strings, { bytes, anchor: anchorOf(isAtStart, isAtEnd), ignoresCase: !isExact }, rows);
  unmarkNulls(strings, rows);
  // A `%` that skips whole characters can miss a literal that follows invalid UTF-8.
  const mayBeMissed = (): boolean => characters && !isAtStart && !areAscii(strings, rows);
  if (isOnly && bytes.length <= MAX_LITERAL_BYTES && !mayBeMissed()) return;
  confirm(strings, rows, (from, to) =>
    matchesLike(pattern, { bytes: strings.bytes, from, to }, characters, isExact),
  );
}

/** The result of a predicate on strings as a vector: 1 for the rows that `mark` marks, NULL for NULL, and otherwise `unmarked`. */
export function truthsOf(
  vector: Vector,
  { from, to, temporaries }: Evaluation,
  mark: (strings: StrVector, rows: RowBits) => void,
  unmarked = 0,
): Vector {
  const data = temporaries.take(to);
  if (vector.kind !== 'str') return f64Vector(data.fill(NaN, from, to));
  const bits = new Int32Array(wordsOf(to));
  mark(vector, { bits, from, to });
  for (let row = from; row < to; row++) data[row] = (bits[row >> 5]! >>> row) & 1;
  if (unmarked !== 0)
    for (let row = from; row < to; row++) if (data[row] === 0) data[row] = unmarked;
  if (vector.nulls !== undefined)
    for (let row = from; row < to; row++) if (isNull(vector, row)) data[row] = NaN;
  return f64Vector(data);
}

function anchorOf(isAtStart: boolean, isAtEnd: boolean): Anchor {
  if (isAtStart) return isAtEnd ? 'whole' : 'start';
  return isAtEnd ? 'end' : 'anywhere';
}

function search(strings: StrVector, literal: Literal, rows: RowBits): void {
  const { offsets } = strings;
  // An anchored search costs no more per row than any other test, and the caller counts that work.
  if (literal.anchor === 'anywhere')
    countWork(Math.ceil((offsets[rows.to]! - offsets[rows.from]!) / BYTES_PER_UNIT));
  markLiteral(strings, literal, rows);
}

/** Unmarks the marked rows whose string, the bytes `[start, end)`, does not pass. */
function confirm(
  { offsets }: StrVector,
  { bits, from, to }: RowBits,
  passes: (start: number, end: number) => boolean,
): void {
  for (let i = from >> 5; i < wordsOf(to); i++) {
    for (let word = bits[i]!; word !== 0; word &= word - 1) {
      const bit = word & -word;
      const row = 32 * i + 31 - Math.clz32(bit);
      if (row >= from && row < to && !passes(offsets[row]!, offsets[row + 1]!)) bits[i]! ^= bit;
    }
  }
}

function hasBytesAt(text: Uint8Array, start: number, wanted: Uint8Array): boolean {
  for (let i = 0; i < wanted.length; i++) if (text[start + i] !== wanted[i]) return false;
  return true;
}

/** Unmarks the rows that are NULL. */
export function unmarkNulls({ nulls }: StrVector, { bits, from, to }: RowBits): void {
  if (nulls === undefined) return;
  for (let at = from >> 3; at < (to + 7) >> 3; at++)
    bits[at >> 2]! &= ~(nulls[at]! << (8 * (at & 3)));
}
