/**
 * The functions that retain values give the results of a plain computation: for any way in which
 * their rows arrive and their states are merged, and wherever they change their method.
 */
import { SqlType, decodeBatch, encodeBatch, seededRandom, vectorValue } from '@tdnode/common';
import type { CodedColumn, TagValue, Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { makeVector } from '../../test/array-scan.ts';
import { ALL_GREATEST, ALL_LEAST, withSettings, type Setting } from '../../test/tuning.ts';
import { DEDUPLICATED_PER_STEP } from '../tuning/thresholds.ts';
import type { Aggregator } from './aggregator.ts';
import type { Distinct } from './distinct.ts';
import { interpolate } from './interpolate.ts';
import { NO_DOUBLES } from './short-arrays.ts';
import { findFunction } from './table.ts';
import { keyOf, type Key } from './value-key.ts';

const { BIGINT, BINARY, DOUBLE, FLOAT, UBIGINT } = SqlType;
const ROWS = 12_000;
const SLOTS = 12;
const PERCENT = 37;

type Random = () => number;
type Shape = readonly [
  name: string,
  type: SqlType,
  valueAt: (row: number, next: Random) => TagValue,
];

const below = (next: Random, limit: number): number => Math.floor(next() * limit);
const pick = <T>(next: Random, items: readonly T[]): T => items[below(next, items.length)]!;

const LIMIT = 2n ** 53n;
const NUMBERS: readonly Shape[] = [
  ['one decimal', FLOAT, (_, next) => Math.fround(below(next, 170) / 10 - 5)],
  ['ever more decimals', DOUBLE, (row, next) => below(next, 60) / 10 ** Math.floor(row / 4000)],
  ['a drift', DOUBLE, (row, next) => Math.floor(row / 9) + below(next, 5)],
  ['rare outliers', DOUBLE, (row, next) => (row % 50 === 0 ? next() * 1e12 : below(next, 9))],
  ['zeros', DOUBLE, (_, next) => pick(next, [-0, -0, -0, 0, 0, 1, 1e-20])],
  ['infinities', DOUBLE, (_, next) => pick(next, [-Infinity, 2, 3, 1e300, Infinity])],
  ['all different', DOUBLE, (_, next) => next() - 0.5],
];
const OTHERS: readonly Shape[] = [
  [
    'integers around 2^53',
    BIGINT,
    (_, next) => pick(next, [LIMIT, -LIMIT, 0n]) + BigInt(below(next, 9) - 4),
  ],
  [
    'wide integers',
    UBIGINT,
    (_, next) => pick(next, [2n ** 64n - 2n, 2n ** 63n, 900n]) - BigInt(below(next, 900)),
  ],
  ['strings', BINARY, (_, next) => Buffer.from(String(below(next, 3000)).slice(1))],
  ['long strings', BINARY, (_, next) => Buffer.from('x'.repeat(below(next, 300)))],
];

function callOf(name: string, type: SqlType): FunctionCall {
  const parameters = name === 'percentile_disc' ? [PERCENT / 100, 0] : [PERCENT];
  const flags = { isWhole: false, tracksRow: false, carries: false };
  return { name, type, input: 0, parameters, ticksPerSecond: 1000, ...flags };
}

function create(call: FunctionCall, slots: number): Aggregator {
  const aggregator = findFunction(call.name)!.create(call);
  aggregator.grow(slots);
  return aggregator;
}

function addAll(
  aggregator: Aggregator,
  slot: number,
  type: SqlType,
  values: readonly TagValue[],
): void {
  aggregator.add(slot, makeVector(type, values), { ts: NO_DOUBLES, from: 0, to: values.length }, 0);
}

function sent(aggregator: Aggregator, rows: number): readonly Vector[] {
  return decodeBatch(encodeBatch({ rows, columns: aggregator.partial(rows) })).columns;
}

/** Its dictionary has a value that no row has, and some of them twice. */
function codedOf(type: SqlType, rows: readonly TagValue[], unused: TagValue): CodedColumn {
  const values: TagValue[] = [unused];
  const known = new Map<string, number>();
  const codes = Int32Array.from(rows, (value, row) => {
    const name = `${row % 2} ${Object.is(value, -0) ? '-0' : value === null ? 'null' : keyOf(value)}`;
    if (!known.has(name)) known.set(name, values.push(value) - 1);
    return known.get(name)!;
  });
  return { kind: 'coded', values: makeVector(type, values), size: values.length, codes };
}

/** Adds rows in one of the ways that the aggregator offers. The first row of `values` is no part of them. */
function feed(
  aggregator: Aggregator,
  type: SqlType,
  values: readonly TagValue[],
  slots: Int32Array,
  next: Random,
): void {
  const rows = { slots, from: 1, to: values.length };
  const way = below(next, 3);
  if (way === 0 && aggregator.addCoded !== undefined)
    return aggregator.addCoded(
      codedOf(type, values, type === BINARY ? Buffer.from('-') : 77_777),
      rows,
    );
  if (way === 1 && aggregator.addRows?.(makeVector(type, values), rows) === true) return;
  for (let slot = 0; slot < SLOTS; slot++) {
    const own = values.filter((_, row) => row > 0 && slots[row] === slot);
    if (own.length > 0) addAll(aggregator, slot, type, own);
  }
}

/** The result for each slot, and the values that it had, without NULL. */
function compute(
  call: FunctionCall,
  [, type, valueAt]: Shape,
): { results: TagValue[]; inputs: Key[][] } {
  const random = seededRandom(type);
  const next = (): number => random.next();
  const inputs: Key[][] = Array.from({ length: SLOTS }, () => []);
  const pieces = [create(call, SLOTS), create(call, SLOTS), create(call, SLOTS)];
  for (let first = 0; first < ROWS;) {
    const length = 2 + below(next, pick(next, [8, 1500]));
    const values = Array.from({ length }, (_, i) =>
      next() < 0.1 ? null : valueAt(first + i, next),
    );
    // Most rows go to slot 0, and none to the last.
    const slots = Int32Array.from(values, () => Math.floor(next() ** 12 * (SLOTS - 1)));
    for (const [row, value] of values.entries())
      if (row > 0 && value !== null) inputs[slots[row]!]!.push(keyOf(value));
    feed(pieces[below(next, 4) % pieces.length]!, type, values, slots, next);
    first += length;
  }
  const rows = { slots: Int32Array.from(inputs.keys()), from: 0, to: SLOTS };
  const merged = create(call, SLOTS);
  for (const piece of pieces) {
    const states = sent(piece, SLOTS);
    if (piece !== pieces[0] && merged.mergeRows?.(states, rows) === true) continue;
    for (const slot of rows.slots) merged.merge(slot, states, slot, 0);
  }
  expect(inputs.map((_, slot) => merged.hasResult(slot))).toEqual(
    inputs.map(({ length }) => length > 0),
  );
  // A merge that spills passes its states on.
  const again = create(call, SLOTS);
  const states = sent(merged, SLOTS);
  for (const slot of rows.slots) again.merge(slot, states, slot, 0);
  const result = again.result(SLOTS);
  return { results: inputs.map((_, slot) => vectorValue(result, slot)), inputs };
}

function sorted(keys: readonly Key[]): Key[] {
  if (keys.every((key) => typeof key === 'number')) return [...Float64Array.from(keys).sort()];
  return keys.toSorted((a, b) => Number(a > b) - Number(a < b));
}

const ORACLES: Readonly<Record<string, (keys: Key[], type: SqlType) => Key | null>> = {
  'count distinct': (keys) => new Set(keys).size,
  percentile(keys) {
    const values = sorted(keys) as number[];
    const place = (PERCENT / 100) * (values.length - 1);
    const rank = Math.floor(place);
    const result = interpolate(values[rank]!, values[rank + 1] ?? values[rank]!, place - rank);
    return Number.isNaN(result) ? null : result;
  },
  percentile_disc: (keys) => sorted(keys)[Math.ceil((PERCENT / 100) * keys.length) - 1] ?? null,
  mode(keys) {
    const counts = new Map<Key, number>();
    for (const key of sorted(keys)) counts.set(key, (counts.get(key) ?? 0) + 1);
    const most = Math.max(...counts.values());
    return [...counts].find(([, count]) => count === most)?.[0] ?? null;
  },
  // These two must give the result of a single range.
  hyperloglog: (keys, type) => ofOneRange('hyperloglog', type, keys),
  apercentile: (keys, type) => ofOneRange('apercentile', type, keys),
};

function ofOneRange(name: string, type: SqlType, keys: readonly Key[]): number | null {
  const aggregator = create(callOf(name, type), 1);
  const values = keys.map((key) => (typeof key === 'string' ? Buffer.from(key, 'latin1') : key));
  addAll(aggregator, 0, type, values);
  return vectorValue(aggregator.result(1), 0) as number | null;
}

const VARIANTS: readonly (readonly Setting[])[] = [[], ALL_LEAST, ALL_GREATEST];

const cases = Object.keys(ORACLES).flatMap((name) =>
  (name.endsWith('percentile') ? NUMBERS : [...NUMBERS, ...OTHERS]).map(
    (shape) => [name, shape[0], shape] as const,
  ),
);

test.each(cases)('%s of %s', async (name, _, shape) => {
  const type = shape[1];
  const call = callOf(name, type);
  for (const [i, settings] of VARIANTS.entries()) {
    const { results, inputs } = await withSettings(settings, async () => compute(call, shape));
    expect(
      results.map((value) => (value === null ? null : keyOf(value))),
      `variant ${i}`,
    ).toEqual(inputs.map((keys) => ORACLES[name]!(keys, type)));
  }
});

test.each(['median', 'count distinct'])('%s of repeated readings needs little memory', (name) => {
  const aggregator = create(callOf(name, FLOAT), 1);
  const readings = Array.from({ length: 4096 }, (_, i) => Math.fround(20 + ((i * 7) % 170) / 10));
  for (let block = 0; block < 50; block++) addAll(aggregator, 0, FLOAT, readings);
  expect(aggregator.heldBytes!()).toBeLessThan(32 * 1024);
  expect((vectorValue(sent(aggregator, 1)[0]!, 0) as Uint8Array).length).toBeLessThan(16 * 1024);
});

test('a percentile that is undefined stays so when it is sent as a result', () => {
  const call = { ...callOf('median', DOUBLE), isWhole: true };
  const [whole, merged] = [create(call, 1), create(call, 1)];
  addAll(whole, 0, DOUBLE, [-Infinity, Infinity]);
  merged.merge(0, sent(whole, 1), 0, 0);
  expect(vectorValue(merged.result(1), 0)).toBeNull();
});

test('a long string is charged for each set that has it, but not for each row', () => {
  const [slots, value] = [100, Buffer.alloc(10_000)];
  const aggregator = create(callOf('count distinct', BINARY), slots);
  addAll(
    aggregator,
    0,
    BINARY,
    Array.from({ length: slots }, () => value),
  );
  expect(aggregator.heldBytes!()).toBeLessThan(10 * value.length);
  for (let slot = 0; slot < slots; slot++) addAll(aggregator, slot, BINARY, [value]);
  expect(aggregator.heldBytes!()).toBeGreaterThan(0.9 * slots * value.length);
});

test.each([DOUBLE, BINARY])('a large set of type %i is merged in steps', (type) => {
  const [steps, call] = [3, callOf('count distinct', type)];
  const size = steps * DEDUPLICATED_PER_STEP.value;
  const piece = create(call, 1);
  const values = Array.from({ length: size }, (_, i) =>
    type === BINARY ? Buffer.from(`${i}`) : i,
  );
  addAll(piece, 0, type, values);
  const states = sent(piece, 1);
  const merged = create(call, 1) as Distinct;
  for (let i = 0; i < 3; i++) merged.merge(0, states, 0);
  expect([...merged.catchUp()].length).toBeGreaterThan(2 * steps);
  expect(vectorValue(merged.result(1), 0)).toBe(size);
});

test.each(OTHERS)('a range within a long vector of %s', (_, type, valueAt) => {
  const random = seededRandom(type);
  const values = Array.from({ length: ROWS }, (__, row) =>
    row % 7 === 0 ? null : valueAt(row, () => random.next()),
  );
  const input = makeVector(type, values);
  for (const name of ['count distinct', 'hyperloglog'])
    for (const [from, to] of [
      [5003, 5010],
      [13, ROWS - 1],
    ] as const) {
      const aggregator = create(callOf(name, type), 1);
      aggregator.add(0, input, { ts: NO_DOUBLES, from, to }, 0);
      const keys = values
        .slice(from, to)
        .flatMap((value) => (value === null ? [] : [keyOf(value)]));
      expect(vectorValue(aggregator.result(1), 0)).toBe(ORACLES[name]!(keys, type));
    }
});
