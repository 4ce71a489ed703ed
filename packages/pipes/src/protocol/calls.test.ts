/** What clusters of different releases must agree on, and the decoding of any bytes. */
import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { decode, encode } from '@tdnode/codec';
import { SqlType, TaosError, f64Vector, seededRandom, vectorValue } from '@tdnode/common';
import { stringVector } from '@tdnode/query';
import { expect, test } from 'vitest';
import { hashOfRows } from '../local/digest.ts';
import { filterBlock, writesOf } from './blocks.ts';
import { CALLS_LEVEL, requestShape, targetCalls, type Block } from './calls.ts';

const ODD = [
  NaN,
  -0,
  0,
  Infinity,
  -Infinity,
  5e-324,
  0.1 + 0.2,
  2 ** 51 - 2,
  2 - 2 ** 51,
  2 ** 53,
  1e300,
];
const WIDE = [0n, -1n, -(2n ** 63n), 2n ** 63n - 1n, 2n ** 32n, 2n ** 32n - 1n];
const { request } = targetCalls.write;

function blockOf(seed: number, rows: number): Block {
  const random = seededRandom(seed);
  const below = (limit: number) => Math.floor(random.next() * limit);
  const each = <T>(value: (row: number) => T) =>
    Array.from({ length: rows }, (_, row) => value(row));
  const numbers = (value: (row: number) => number) => f64Vector(Float64Array.from(each(value)));
  const scale = Number(`1e${below(9)}`);
  const decimal = () => (below(8) === 0 ? ODD[below(ODD.length)] : (below(2000) - 1000) / scale);
  const wide = (unsigned: boolean) => ({
    kind: 'i64',
    data: BigInt64Array.from(each(() => WIDE[below(6)])),
    unsigned,
    nullCount: -1,
  });
  const columns = [
    [SqlType.TIMESTAMP, numbers((row) => 1.7e15 + row * 1000)],
    [SqlType.DOUBLE, numbers(decimal)],
    [SqlType.FLOAT, numbers(() => Math.fround(decimal()))],
    [SqlType.DOUBLE, numbers(() => random.next() - 0.5)],
    [SqlType.INT, numbers(() => NaN)],
    [SqlType.BIGINT, wide(false)],
    [SqlType.UBIGINT, wide(true)],
    [
      SqlType.BINARY,
      stringVector(
        each(() => (below(4) === 0 ? undefined : new Uint8Array(below(3) ** 8).fill(below(256)))),
        rows,
      ),
    ],
  ];
  const first = below(rows);
  return {
    layout: {
      name: 'm',
      isSupertable: true,
      columns: columns.map(([type], i) => ({ name: `c${i}`, type, bytes: 8 })),
      tags: [],
    },
    tables: [
      { name: 'a', rows: first },
      { name: 'b', rows: rows - first },
    ],
    batch: { rows, columns: columns.map(([, vector]) => vector) },
  };
}

const rowsOf = ({ tables, batch }: Block) =>
  tables
    .flatMap(({ name, rows }) => Array.from({ length: rows }, () => name))
    .map((name, row) => [
      name,
      ...batch.columns
        .map((vector) => vectorValue(vector, row))
        .map((value) => (value instanceof Uint8Array ? value.join() : value)),
    ]);

const encoded = (blocks: Block[]) => encode(request, blocks, CALLS_LEVEL);
const decoded = (bytes: Uint8Array) => decode(request, bytes, CALLS_LEVEL);

const sha = (content: string | Uint8Array) =>
  createHash('sha256').update(content).digest('hex').slice(0, 16);

test('rows arrive exactly and in order, however they are cut into writes', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const blocks = [blockOf(seed, seed * 3), blockOf(seed + 100, 1)];
    const writes = [...writesOf(blocks, seed * seed * 10)];
    expect(writes.flatMap((write) => decoded(encoded(write))).flatMap(rowsOf)).toEqual(
      blocks.flatMap(rowsOf),
    );
    expect(writes.every((write) => write.length === 1)).toBe(true);
    expect(rowsOf(filterBlock(blocks[0], ({ name }) => name === 'b'))).toEqual(
      rowsOf(blocks[0]).filter(([name]) => name === 'b'),
    );
  }
});

test.each([[[7, 8]], [[2 ** 53 - 1, 1]], [[undefined, 2 ** 52]], [[undefined, undefined]]])(
  'a block carries the uids %j',
  (uids) => {
    const block = blockOf(1, 20);
    const tables = block.tables.map((table, i) => ({ ...table, uid: uids[i] }));
    const bytes = encoded([{ ...block, tables }]);
    const [arrived] = decoded(bytes);
    expect(arrived.tables).toEqual(tables);
    expect(rowsOf(arrived)).toEqual(rowsOf(block));
  },
);

test('consecutive uids add under a bit per table to a compressed write', () => {
  const tables = Array.from({ length: 5000 }, (_, i) => ({ name: `d${i}`, uid: 1e6 + i, rows: 1 }));
  const block = blockOf(1, tables.length);
  const sizeWith = (own: Block['tables']) => gzipSync(encoded([{ ...block, tables: own }])).length;
  const withoutUids = tables.map(({ name, rows }) => ({ name, rows }));
  expect(sizeWith(tables) - sizeWith(withoutUids)).toBeLessThan(tables.length / 8);
});

test('damaged bytes are refused, or decode to no more values than they have bytes', () => {
  const bytes = encoded([blockOf(1, 20)]);
  for (let at = 0; at < bytes.length; at++) {
    expect(() => decoded(bytes.subarray(0, at))).toThrow(TaosError);
    for (const length of [1, 6]) {
      let values = 0;
      try {
        for (const { batch } of decoded(bytes.slice().fill(255, at, at + length)))
          values += batch.rows * batch.columns.length;
      } catch (error) {
        if (!(error instanceof TaosError)) throw error;
      }
      expect(values).toBeLessThanOrEqual(bytes.length);
    }
  }
});

test('the messages, columns and hashes of version 2 do not change', () => {
  const calls = Object.values(targetCalls).map(
    (call) =>
      `${call.name} ${requestShape(call.request).describe(CALLS_LEVEL)} ${call.response.describe(CALLS_LEVEL)}`,
  );
  const block = blockOf(1, 100);
  const bytes = encoded([block]);
  expect([sha(calls.join()), sha(bytes), hashOfRows(block.batch)]).toMatchInlineSnapshot(`
    [
      "09fe1c72f5940fcf",
      "6a1c58f113c12c76",
      17747768491288681655n,
    ]
  `);
});
