/**
 * The kernels of expressions and filters, and the areas to which their inputs are copied if those
 * lie in other memory. A copy takes a fraction of the time that a plain loop would.
 */
import { CHUNK_VALUES } from './chunk.ts';

/** For fewer rows, a plain loop is as fast as the copies and the call of a kernel. */
export const MIN_STAGED_ROWS = 64;
/** The bytes of strings that are searched at a time. */
export const TEXT_BYTES = 128 * 1024;

/** Follows each area, because kernels read whole 128-bit vectors. */
const SLACK_BYTES = 128;
const OPERAND_BYTES = 8 * CHUNK_VALUES + SLACK_BYTES;
const OPERANDS = 3;
/** A literal's bytes and masks. */
const LITERAL_BYTES = 64;

/** The size of all areas. */
export const STAGING_BYTES = OPERANDS * OPERAND_BYTES + LITERAL_BYTES + TEXT_BYTES + SLACK_BYTES;

/** The exports of the sections "Expressions" and "Filters" of `kernels.wat`. */
export interface QueryKernels {
  calculate(
    operation: number,
    a: number,
    aStep: number,
    b: number,
    bStep: number,
    out: number,
    end: number,
    limit: number,
  ): number;
  compare(
    a: number,
    aStep: number,
    b: number,
    bStep: number,
    out: number,
    end: number,
    less: number,
    equal: number,
    greater: number,
  ): void;
  connect(
    isOr: number,
    a: number,
    aStep: number,
    b: number,
    bStep: number,
    out: number,
    end: number,
  ): void;
  blend(
    condition: number,
    conditionStep: number,
    a: number,
    aStep: number,
    b: number,
    bStep: number,
    out: number,
    end: number,
  ): void;
  sumKnown(at: number, end: number, out: number): void;
  markRange(at: number, end: number, bits: number, low: number, high: number): void;
  markCodes(at: number, end: number, bits: number, wanted: number): void;
  listBits(at: number, end: number, out: number): number;
  markAnchored(
    text: number,
    offsets: number,
    row: number,
    endRow: number,
    bits: number,
    literal: number,
    back: number,
    least: number,
    span: number,
  ): void;
  markContaining(
    text: number,
    offsets: number,
    row: number,
    endRow: number,
    bits: number,
    literal: number,
    length: number,
  ): void;
}

/**
 * The staging areas. They are scratch memory: no function may rely on what an earlier one wrote.
 */
export interface Staging {
  readonly buffer: ArrayBuffer;
  /** Three areas of `CHUNK_VALUES` doubles. */
  readonly operands: readonly Float64Array[];
  /** The first operand's memory, for codes, offsets or row numbers. */
  readonly integers: Int32Array;
  /** The second operand's memory, for the bits of rows. */
  readonly bits: Int32Array;
  readonly literal: Uint8Array;
  readonly text: Uint8Array;
}

/** The areas in `STAGING_BYTES` from the address `at`. */
export function stagingAt(buffer: ArrayBuffer, at: number): Staging {
  const literal = at + OPERANDS * OPERAND_BYTES;
  return {
    buffer,
    operands: Array.from(
      { length: OPERANDS },
      (_, i) => new Float64Array(buffer, at + i * OPERAND_BYTES, CHUNK_VALUES),
    ),
    integers: new Int32Array(buffer, at, 2 * CHUNK_VALUES),
    bits: new Int32Array(buffer, at + OPERAND_BYTES, 2 * CHUNK_VALUES),
    literal: new Uint8Array(buffer, literal, LITERAL_BYTES),
    text: new Uint8Array(buffer, literal + LITERAL_BYTES, TEXT_BYTES),
  };
}

/**
 * The address of rows `[from, to)`, which are at most `CHUNK_VALUES`. If they lie in other memory,
 * they are copied to the operand area with this number.
 */
export function addressOfRows(
  staging: Staging,
  area: number,
  data: Float64Array,
  from: number,
  to: number,
): number {
  if (data.buffer === staging.buffer) return data.byteOffset + 8 * from;
  const copy = staging.operands[area]!;
  copy.set(data.subarray(from, to));
  return copy.byteOffset;
}
