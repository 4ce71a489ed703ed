/**
 * Takes generated columns of every type through the encoder, each of its readers and the block
 * statistics. A column has a pattern that suits some encoding, overwritten by runs of edge values.
 */
import {
  storedNanoseconds,
  NULL_BIGINT,
  SqlType,
  seededRandom,
  storedSecond,
  vectorValue,
} from '@tdnode/common';
import type { CodedColumn, Vector } from '@tdnode/common';
import { expect, test } from 'vitest';
import { stringVector } from '../../test/string-vector.ts';
import { appendRecord, readStats } from '../segment/block-records.ts';
import { AlignedBytes } from './aligned-bytes.ts';
import { readCodedNumbers } from './coded-numbers.ts';
import { decodeColumn, decodeDictionary, type ColumnShape } from './column-decoder.ts';
import { ColumnEncoder } from './column-encoder.ts';
import { COLUMN_HEADER, Encoding, FLAG_INT64 } from './column-format.ts';
import { testColumn } from './column-range.ts';
import { ColumnScratch } from './column-scratch.ts';
import { sumColumn } from './column-sums.ts';
import { isDeflated } from './deflate.ts';
import { newMeasure } from './measure.ts';
import { RunReader, hasRunReader } from './run-reader.ts';

const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Math.max(6000, Number(process.env['TDNODE_CASES'] ?? 0));

interface Block {
  readonly source: AlignedBytes;
  readonly shape: ColumnShape;
}

interface NumberType {
  readonly type: SqlType;
  readonly isInteger: boolean;
  /** The nearest value of the type. */
  readonly fit: (value: number) => number;
}

function integer(type: SqlType, low: number, high: number): NumberType {
  // Adding 0 turns -0 into 0.
  const fit = (value: number): number => Math.min(high, Math.max(low, Math.round(value))) + 0;
  return { type, isInteger: true, fit };
}

const INTEGERS = [
  integer(SqlType.BOOL, 0, 1),
  integer(SqlType.TINYINT, -127, 127),
  integer(SqlType.SMALLINT, -32767, 32767),
  integer(SqlType.INT, 1 - 2 ** 31, 2 ** 31 - 1),
  integer(SqlType.BIGINT, -(2 ** 53), 2 ** 53),
  integer(SqlType.TIMESTAMP, -(2 ** 53), 2 ** 53),
  integer(SqlType.UTINYINT, 0, 254),
  integer(SqlType.USMALLINT, 0, 65534),
  integer(SqlType.UINT, 0, 2 ** 32 - 2),
  integer(SqlType.UBIGINT, 0, 2 ** 53),
];
const FLOATS: readonly NumberType[] = [
  { type: SqlType.FLOAT, isInteger: false, fit: Math.fround },
  { type: SqlType.DOUBLE, isInteger: false, fit: (value) => value },
];

const POWERS = [24, 31, 32, 41, 51, 52, 53].flatMap((bits) => [2 ** bits - 1, 2 ** bits]);
const FLOAT_LIMITS = [2 ** -149, 2 ** 128 - 2 ** 104, Number.MIN_VALUE, Number.MAX_VALUE];
const FINITE_EDGES = [1, 0.1, 470.5, storedSecond(1_700_000_000, 25), ...POWERS, ...FLOAT_LIMITS];
/** NaN is NULL. In an integer type, the infinities become its limits. */
const SPECIAL_EDGES = [0, Infinity, NaN];
const INT64_EDGES = [0n, -1n, -2n, 2n ** 53n + 1n, 2n ** 63n - 1n, NULL_BIGINT, NULL_BIGINT + 1n];
/** Each character is one byte. */
const STRING_EDGES = [null, '', '\0', '\0\0', '\u00ff', 'a', 'a\0', 'x'.repeat(300)];

const encoder = new ColumnEncoder();
const scratch = new ColumnScratch();
/** For each reader, the encodings that it has read. */
const met = new Map<string, Set<string>>();
let random = seededRandom(0);

const below = (limit: number): number => Math.floor(random.next() * limit);
const pick = <T>(values: readonly T[]): T => values[below(values.length)]!;
const edgeNumber = (): number => pick([1, -1]) * pick(pick([FINITE_EDGES, SPECIAL_EDGES]));
const sumOf = (values: readonly number[]): number => values.reduce((sum, one) => sum + one, 0);

/** The row counts of a block's tables. */
function someRuns(): number[] {
  const lengths = [1, 2, 3, 33, 127, 128, 129, 1 + below(400)];
  if (below(100) === 0) return [4096];
  return Array.from({ length: pick([1, 1, 2, 4]) }, () => pick(lengths));
}

/** Lines, curves and noise, with a jump between tables. */
function pattern(runs: readonly number[], isInteger: boolean): number[] {
  const sizes = [0, 0, 1, 100, 2 ** 20, 2 ** below(54)];
  const origin = pick([0, 0, edgeNumber()]);
  const slope = pick(sizes) * pick([1, -1]);
  const bend = pick([0, 0, 0, 1]);
  const noise = pick(sizes);
  const jump = pick(sizes);
  const divisor = isInteger ? 1 : pick([1, 10, 1000, 10 ** below(16), Math.PI]);
  return runs.flatMap((length) => {
    const first = origin + below(jump);
    return Array.from(
      { length },
      (_, i) => (first + i * (slope + i * bend) + below(noise)) / divisor,
    );
  });
}

function withEdgeRuns<T>(values: T[], edge: () => T): T[] {
  const rows = values.length;
  for (let count = pick([0, 1, 1, 2, 4]); count > 0; count--) {
    const from = pick([0, 1, rows - 1, below(rows)]);
    values.fill(edge(), from, from + pick([1, 1, 2, below(rows), rows]));
  }
  return values;
}

function encode(
  vector: Vector,
  type: SqlType,
  lengths: readonly number[],
  mayUseTicks = false,
): Block {
  const rows = sumOf(lengths);
  const runs = lengths.length > 1 ? Uint16Array.from(lengths) : undefined;
  const source = new AlignedBytes(64);
  encoder.encode(source, vector, {
    type,
    rows,
    runs,
    mayUseTicks,
    mayUseSorted: pick([false, true]),
    comp: pick([0, 1, 1, 2, 2] as const),
  });
  return { source, shape: { type, rows, runs, nullCount: encoder.measured.nullCount } };
}

/** Compares with `Object.is`, which tells -0 from 0, and notes what the reader has met. */
function expectRead(
  reader: string,
  { source }: Block,
  actual: ArrayLike<unknown>,
  expected: readonly unknown[],
): void {
  const [encoding] = Object.entries(Encoding).find(([, id]) => id === source.bytes[0])!;
  met.set(reader, (met.get(reader) ?? new Set<string>()).add(encoding));
  const at = expected.findIndex((value, i) => !Object.is(actual[i], value));
  if (at >= 0) expect(actual[at], `${reader} of ${encoding}, at ${at}`).toBe(expected[at]);
}

function checkDecoded(block: Block, values: readonly unknown[]): void {
  const { source, shape } = block;
  const skipped = below(shape.rows);
  const part = { skipped, wanted: skipped + 1 + below(shape.rows - skipped) };
  const plainName = (source.bytes[1]! & FLAG_INT64) === 0 ? 'decoder' : 'int64';
  // The part comes first, so that it cannot find its values in the scratch memory.
  for (const range of [part, { skipped: 0, wanted: shape.rows }]) {
    const vector = decodeColumn(source, 0, { ...shape, ...range }, scratch);
    const expected = values.slice(range.skipped, range.wanted);
    const actual = expected.map((_, i) => valueAt(vector, range.skipped + i));
    expectRead(isDeflated(source, 0) ? 'deflated' : plainName, block, actual, expected);
  }
}

function valueAt(vector: Vector, row: number): unknown {
  if (vector.kind !== 'str') return vector.data[row];
  const bytes = vectorValue(vector, row) as Uint8Array | null;
  return bytes && Buffer.from(bytes).toString('latin1');
}

function checkRunReader(block: Block, values: readonly number[]): void {
  const { type, rows, runs = Uint16Array.of(rows) } = block.shape;
  if (!hasRunReader(block.source, 0, rows)) return;
  const isFloat = type === SqlType.FLOAT;
  const reader = new RunReader(block.source, 0, { isFloat, rows, runs: runs.length });
  let runBegin = 0;
  for (const [run, length] of runs.entries()) {
    const to = runBegin + length;
    for (const from of [runBegin, runBegin + below(length)]) {
      const out = new Float64Array(1 + length);
      reader.read({ run, runBegin, from, to }, out, 1);
      expectRead('runs', block, out, [0, ...values.slice(from, to)]);
    }
    runBegin = to;
  }
}

function checkRange(block: Block, values: readonly number[]): void {
  const low = pick([pick(values), edgeNumber(), -Infinity]);
  const high = pick([pick(values), edgeNumber(), Infinity]);
  const bits = new Int32Array(128).fill(-1);
  if (!testColumn(block.source, 0, block.shape, { low, high }, bits)) return;
  const actual = values.map((_, row) => ((bits[row >> 5]! >>> (row & 31)) & 1) === 1);
  const expected = values.map((value) => value >= low && value <= high);
  expectRead('range', block, actual, expected);
}

function checkCodedNumbers(block: Block, values: readonly number[]): void {
  const { type, rows, nullCount } = block.shape;
  if (nullCount === rows) return;
  const { min, max } = encoder.measured;
  const coded = readCodedNumbers(block.source, 0, { type, rows, min, max }, scratch);
  if (coded !== undefined) checkCoded(block, coded, values);
}

/** The codes must outlast a plain decode into the same scratch. */
function checkCoded(block: Block, coded: CodedColumn, values: readonly unknown[]): void {
  checkDecoded(block, values);
  const codes = [...coded.codes.subarray(0, values.length)];
  expect(codes.filter((code) => code < 0 || code >= coded.size)).toEqual([]);
  const actual = codes.map((code) => valueAt(coded.values, code));
  expectRead('coded', block, actual, values);
}

function checkStatistics(block: Block, values: readonly number[], isInteger: boolean): void {
  const { type, rows } = block.shape;
  const record = new AlignedBytes(64);
  appendRecord(record, { type, rows, offset: 0, hasStats: true, measured: encoder.measured });
  const { words, doubles } = record;
  const stats = newMeasure();
  const views = { words, doubles, floats: new Float32Array(words.buffer) };
  const hasStats = readStats(views, 0, type, stats);
  const present = values.filter((value) => !Number.isNaN(value));
  expectRead('statistics', block, [stats.nullCount], [rows - present.length]);
  if (!hasStats || present.length === 0) return;
  const min = present.reduce((least, value) => (value < least ? value : least));
  const max = present.reduce((most, value) => (value > most ? value : most));
  expectRead('statistics', block, [stats.min, stats.max, stats.sum], [min, max, sumOf(present)]);
  if (isInteger) {
    const exact = present.reduce((sum, value) => sum + BigInt(value), 0n);
    expectRead('statistics', block, [BigInt(stats.sum)], [exact]);
  }
  if (present.length < rows) return;
  expectRead('statistics', block, [stats.first, stats.last], [values[0], values.at(-1)]);
  const cut = below(rows);
  const ranges = { bounds: Int32Array.of(0, cut, rows), count: 2, offset: 0 };
  const sums = new Float64Array(2);
  if (sumColumn(block.source, 0, block.shape, ranges, sums))
    expectRead('sums', block, sums, [sumOf(values.slice(0, cut)), sumOf(values.slice(cut))]);
}

/** Replicas exchange files, and releases up to 0.4.0 apply the formula to row 0 too. */
function checkOlderReader(block: Block, values: readonly number[]): void {
  if (block.source.bytes[0] !== Encoding.LINEAR) return;
  const [first, step] = block.source.doubles.subarray(COLUMN_HEADER >> 3);
  const actual = values.map((_, i) => (step === 0 ? first : first! + i * step!));
  expectRead('older', block, actual, values);
}

function checkNumbers(runs: readonly number[]): void {
  const { type, isInteger, fit } = pick(pick([INTEGERS, FLOATS]));
  const values = withEdgeRuns(pattern(runs, isInteger), edgeNumber).map(fit);
  const block = encode({ kind: 'f64', data: Float64Array.from(values), nullCount: -1 }, type, runs);
  checkDecoded(block, values);
  checkRunReader(block, values);
  checkRange(block, values);
  checkCodedNumbers(block, values);
  checkStatistics(block, values, isInteger);
  checkOlderReader(block, values);
}

function checkTimes(runs: readonly number[]): void {
  const unit = pick([1n, 1_000_000n]);
  const steps = pattern(runs, true).map((step) => BigInt(Math.round(step) % 1e9 || 0));
  const values = steps.map((step) => storedNanoseconds(1_700_000_000_000_000_123n + step * unit));
  const block = encode(
    { kind: 'f64', data: Float64Array.from(values), nullCount: 0 },
    SqlType.DOUBLE,
    runs,
    true,
  );
  checkDecoded(block, values);
  checkRunReader(block, values);
  expectRead('statistics', block, [block.shape.nullCount], [0]);
}

function checkInt64(runs: readonly number[]): void {
  const origin = pick(INT64_EDGES);
  const step = pick([1n, 3n ** 39n]);
  const line = Array.from({ length: sumOf(runs) }, (_, i) => origin + BigInt(i % 50) * step);
  const data = BigInt64Array.from(withEdgeRuns(line, () => pick(INT64_EDGES)));
  const values = [...data];
  const unsigned = pick([false, true]);
  const type = unsigned ? SqlType.UBIGINT : SqlType.BIGINT;
  const block = encode({ kind: 'i64', data, unsigned, nullCount: -1 }, type, runs);
  checkDecoded(block, values);
  const nulls = values.filter((value) => value === (unsigned ? -1n : NULL_BIGINT));
  expectRead('statistics', block, [block.shape.nullCount], [nulls.length]);
}

function checkStrings(runs: readonly number[]): void {
  const distinct = pick([1, 3, 256, 1e9]);
  const unit = pick(['', ' of the second floor in the main building']);
  const names = Array.from({ length: sumOf(runs) }, () => `meter ${below(distinct)}${unit}`);
  const values = withEdgeRuns<string | null>(names, () => pick(STRING_EDGES));
  const type = pick([SqlType.BINARY, SqlType.NCHAR, SqlType.VARBINARY]);
  const block = encode(stringVector(values), type, runs);
  checkDecoded(block, values);
  const nulls = values.filter((value) => value === null);
  expectRead('statistics', block, [block.shape.nullCount], [nulls.length]);
  const coded = decodeDictionary(block.source, 0, values.length, scratch);
  if (coded !== undefined) checkCoded(block, coded, values);
}

test('every reader of every encoding returns what was written, bit for bit', () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + CASES; seed++) {
    random = seededRandom(seed);
    const check = below(6) === 0 ? pick([checkInt64, checkStrings, checkTimes]) : checkNumbers;
    expect(() => check(someRuns()), `TDNODE_SEED=${seed}`).not.toThrow();
  }
  expect(Object.fromEntries(met)).toEqual({
    decoder: new Set(Object.keys(Encoding)),
    statistics: new Set(Object.keys(Encoding)),
    int64: new Set(['PLAIN', 'XOR']),
    deflated: new Set(['PLAIN', 'XOR', 'STRINGS', 'DICTIONARY', 'SORTED']),
    runs: new Set(['LINEAR', 'PACKED', 'SCALED', 'RUNS', 'SCALED_RUNS', 'TICKS']),
    range: new Set(['PACKED', 'SCALED']),
    sums: new Set(['LINEAR', 'PACKED']),
    coded: new Set(['LINEAR', 'PACKED', 'SCALED', 'DICTIONARY', 'SORTED']),
    older: new Set(['LINEAR']),
  });
});

test.each([
  [470.5, Infinity, Infinity],
  [470.5, -Infinity, -Infinity],
  [-0, 1, 2],
])('%d, %d, %d are read from the LINEAR column that 0.4.0 wrote', (...values) => {
  const source = new AlignedBytes(64);
  source.bytes[0] = Encoding.LINEAR;
  source.doubles.set([values[0], values[1] - values[0]], COLUMN_HEADER >> 3);
  const block = { source, shape: { type: SqlType.DOUBLE, rows: values.length, nullCount: 0 } };
  checkDecoded(block, values);
  checkRunReader(block, values);
});
