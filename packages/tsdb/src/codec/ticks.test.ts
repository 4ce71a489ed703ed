/** Nanosecond times come back exactly, and uneven ones take little space. */
import { SqlType, f64Vector, storedNanoseconds } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { AlignedBytes } from './aligned-bytes.ts';
import { decodeColumn } from './column-decoder.ts';
import { ColumnEncoder } from './column-encoder.ts';
import { Encoding } from './column-format.ts';
import { ColumnScratch } from './column-scratch.ts';
import { RunReader, hasRunReader } from './run-reader.ts';

const START = 1_700_000_000_123_456_789n;
const type = SqlType.DOUBLE;

function encoded(ticks: readonly bigint[], runs?: Uint16Array) {
  const times = Float64Array.from(ticks, storedNanoseconds);
  const out = new AlignedBytes(64);
  new ColumnEncoder().encode(out, f64Vector(times, 0), {
    type,
    rows: ticks.length,
    comp: 2,
    runs,
    mayUseTicks: true,
  });
  const read = (skipped: number, wanted: number): string => {
    const vector = decodeColumn(
      out,
      0,
      { type, rows: ticks.length, nullCount: 0, runs, skipped, wanted },
      new ColumnScratch(),
    );
    return vector.kind === 'f64' ? vector.data.subarray(skipped, wanted).join() : '';
  };
  return { times, out, read };
}

function jittered(rows: number, start: bigint, step: bigint, unit: bigint): bigint[] {
  return Array.from(
    { length: rows },
    (_, i) => start + BigInt(i) * step + BigInt(Math.floor(Math.abs(Math.sin(i * i)) * 8)) * unit,
  );
}

test('any part of any times is read back exactly', async () => {
  const starts = fc.constantFrom(
    START,
    0n,
    1n,
    2n ** 32n - 5n,
    -START,
    -1000n,
    2n ** 61n - 10n ** 9n,
  );
  const units = fc.constantFrom(1n, 7n, 10n, 1000n, 10n ** 6n, 10n ** 9n);
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 600 }),
      starts,
      units,
      fc.constantFrom(8n, 1000n, 86_400n),
      fc.nat(),
      (rows, start, unit, steps, cut) => {
        const { times, read } = encoded(jittered(rows, start, steps * unit, unit));
        const from = cut % rows;
        expect(read(0, rows)).toBe(times.join());
        expect(read(from, rows)).toBe(times.subarray(from).join());
        expect(read(0, from + 1)).toBe(times.subarray(0, from + 1).join());
      },
    ),
    { seed: 3, numRuns: 400 },
  );
});

test('times 15 s apart with 7 ms of jitter take less than a byte each', () => {
  const { out } = encoded(jittered(4096, START, 15_000_000_000n, 1_000_000n));
  expect(out.bytes[0]).toBe(Encoding.TICKS);
  expect(out.size / 4096).toBeLessThan(0.7);
});

test('one table of a shared block is read by itself', () => {
  const runs = new Uint16Array(20).fill(50);
  const ticks = [...runs.keys()].flatMap((run) =>
    jittered(50, START + BigInt(run % 7) * 10n ** 9n, 15_000_000_000n, 1_000_000n),
  );
  const { times, out, read } = encoded(ticks, runs);
  expect(read(0, 1000)).toBe(times.join());
  expect(hasRunReader(out, 0, 1000)).toBe(true);
  const part = new Float64Array(45);
  new RunReader(out, 0, { isFloat: false, rows: 1000, runs: 20 }).read(
    { run: 3, runBegin: 150, from: 160, to: 200 },
    part,
    5,
  );
  expect(part.join()).toBe([0, 0, 0, 0, 0, ...times.subarray(160, 200)].join());
});
