/** Finds the strings of a vector that have a literal, by a kernel for many rows and a plain loop for few. */
import { isAscii } from 'node:buffer';
import { runningInstance, type Instance } from './instance.ts';
import { wordsOf, type RowBits } from './row-bits.ts';
import { MIN_STAGED_ROWS, TEXT_BYTES } from './staging.ts';

/** Where in a string the literal must lie. With `whole`, the string has the literal's length. */
export type Anchor = 'start' | 'end' | 'whole' | 'anywhere';

/** The bytes to look for. */
export interface Literal {
  readonly bytes: Uint8Array;
  readonly anchor: Anchor;
  /** Whether an ASCII letter also fits in the other case. */
  readonly ignoresCase: boolean;
}

/** Row `i` is `bytes[offsets[i], offsets[i + 1])`. */
interface Strings {
  readonly offsets: Uint32Array;
  readonly bytes: Uint8Array;
}

/** Only so many bytes of a literal are compared: its last with the anchor `end`, and otherwise its first. */
export const MAX_LITERAL_BYTES = 32;

/**
 * If strings are longer than this on average, an anchored search takes the plain loop, which
 * compares only their ends. Copying them whole to the kernel would take longer.
 */
const MAX_ANCHORED_BYTES = 128;

/** The bit in which the two cases of an ASCII letter differ. */
const CASE_BIT = 32;
const SMALL_A = 97;
const SMALL_Z = 122;
/** Fills the unused positions of `probe`. As both mask and compared byte, it matches any byte. */
const ANY_BYTE = 255;

/**
 * The literal's bytes that are compared, followed by a mask for each. A byte of the text matches if
 * `byte | mask` equals the compared byte, so the mask `CASE_BIT` ignores a letter's case.
 */
const probe = new Uint8Array(2 * MAX_LITERAL_BYTES);

/** Marks the rows that have the literal. For a longer one than `MAX_LITERAL_BYTES`, it may also mark others. */
export function markLiteral(strings: Strings, literal: Literal, rows: RowBits): void {
  const { bits, from, to } = rows;
  const { offsets, bytes } = strings;
  fillProbe(literal);
  const areLong = offsets[to]! - offsets[from]! > (to - from) * MAX_ANCHORED_BYTES;
  const isPlain = to - from < MIN_STAGED_ROWS || (areLong && literal.anchor !== 'anywhere');
  const own = isPlain ? undefined : runningInstance();
  if (own === undefined || to >= own.staging.integers.length) {
    bits.fill(0, from >> 5, wordsOf(to));
    for (let row = from; row < to; row++)
      if (hasLiteral(bytes, offsets[row]!, offsets[row + 1]!, literal)) bits[row >> 5]! |= 1 << row;
    return;
  }
  const { staging } = own;
  const marked = staging.bits;
  marked.fill(0, from >> 5, wordsOf(to));
  staging.literal.set(probe);
  staging.integers.set(offsets.subarray(from, to + 1), from);
  for (let row = from; row < to;) {
    const end = endOfFitting(offsets, row, to);
    if (end > row) {
      staging.text.set(bytes.subarray(offsets[row], offsets[end]));
      search(own, literal, staging.text.byteOffset - offsets[row]!, row, end);
      row = end;
      continue;
    }
    // This one string is longer than the area.
    if (hasLiteral(bytes, offsets[row]!, offsets[row + 1]!, literal)) marked[row >> 5]! |= 1 << row;
    row++;
  }
  for (let i = from >> 5; i < wordsOf(to); i++) bits[i] = marked[i]!;
}

/** Whether rows `[from, to)` have only ASCII characters. */
export function areAscii(
  { bytes, offsets }: Strings,
  { from, to }: Pick<RowBits, 'from' | 'to'>,
): boolean {
  return isAscii(bytes.subarray(offsets[from], offsets[to]));
}

function comparedLength({ bytes }: Literal): number {
  return Math.min(bytes.length, MAX_LITERAL_BYTES);
}

function fillProbe(literal: Literal): void {
  const { bytes, anchor, ignoresCase } = literal;
  const length = comparedLength(literal);
  const first = anchor === 'end' ? bytes.length - length : 0;
  probe.fill(ANY_BYTE);
  for (let i = 0; i < length; i++) {
    const byte = bytes[first + i]!;
    const isLetter = (byte | CASE_BIT) >= SMALL_A && (byte | CASE_BIT) <= SMALL_Z;
    const mask = ignoresCase && isLetter ? CASE_BIT : 0;
    probe[i] = byte | mask;
    probe[MAX_LITERAL_BYTES + i] = mask;
  }
}

/** The end of the rows from `from` whose bytes fit in the area for text. */
function endOfFitting(offsets: Uint32Array, from: number, to: number): number {
  const limit = offsets[from]! + TEXT_BYTES;
  if (offsets[to]! <= limit) return to;
  let end = from;
  while (offsets[end + 1]! <= limit) end++;
  return end;
}

/** Runs the kernel on rows whose strings are at the address `text` plus their offsets. */
function search(own: Instance, literal: Literal, text: number, from: number, to: number): void {
  const { kernels, staging } = own;
  const offsets = staging.integers.byteOffset;
  const bits = staging.bits.byteOffset;
  const compared = staging.literal.byteOffset;
  const { anchor } = literal;
  const length = comparedLength(literal);
  if (anchor === 'anywhere' && length > 0) {
    kernels.markContaining(text, offsets, from, to, bits, compared, length);
    return;
  }
  const back = anchor === 'end' ? length : 0;
  const span = anchor === 'whole' ? 0 : TEXT_BYTES;
  kernels.markAnchored(text, offsets, from, to, bits, compared, back, literal.bytes.length, span);
}

function hasLiteral(text: Uint8Array, start: number, end: number, literal: Literal): boolean {
  const length = comparedLength(literal);
  switch (literal.anchor) {
    case 'start':
      return end - start >= literal.bytes.length && fitsAt(text, start, length);
    case 'end':
      return end - start >= literal.bytes.length && fitsAt(text, end - length, length);
    case 'whole':
      return end - start === literal.bytes.length && fitsAt(text, start, length);
    case 'anywhere':
      for (let at = start; at + length <= end; at++) if (fitsAt(text, at, length)) return true;
      return false;
  }
}

function fitsAt(text: Uint8Array, at: number, length: number): boolean {
  for (let i = 0; i < length; i++)
    if ((text[at + i]! | probe[MAX_LITERAL_BYTES + i]!) !== probe[i]) return false;
  return true;
}
