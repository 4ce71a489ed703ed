/** However a block's keys are stored, its rows get the slots that a map of keys and windows gives. */
import { SqlType, seededRandom, type TagValue } from '@tdnode/common';
import { expect, test } from 'vitest';
import { makeVector } from '../../../test/array-scan.ts';
import type { KeyVector } from '../../operators/key-table.ts';
import type { WindowCutter } from '../../operators/window-cutter.ts';
import type { ScanBlock } from '../../scan.ts';
import { Groups } from '../rows/groups.ts';
import { BlockRange } from '../scan/block-range.ts';
import { ArrangedRows } from './arranged-rows.ts';
import { BlockSlots } from './block-slots.ts';
import { Stretches } from './stretches.ts';

const KINDS: readonly [SqlType, (n: number) => TagValue][] = [
  [SqlType.BINARY, (n) => new TextEncoder().encode('k'.repeat(n % 7) + (n || ''))],
  [SqlType.INT, (n) => n - 3],
  [SqlType.BIGINT, (n) => 2 ** 53 - n],
  [SqlType.BIGINT, (n) => (n % 2 === 0 ? 2n ** 62n + BigInt(n) : n)],
  [SqlType.DOUBLE, (n) => [-0, 0, 1e-300, Infinity][n] ?? n / 2],
];

function windowsOf(step: number): WindowCutter {
  const next = (start: number): number => start + step;
  return { first: (ts) => ts - (ts % step), end: next, next, step, overlaps: false };
}

function rangeOf(times: Float64Array, stride: number, from: number): BlockRange {
  const to = times.length;
  const block = { rows: to, tsFirst: times[0], stride, ts: () => times } as ScanBlock;
  const range = new BlockRange();
  range.open(block, { from, to, count: to - from, selection: undefined, isWhole: false, units: 0 });
  return range;
}

test.each(Array.from({ length: 150 }, (_, seed) => seed))('seed %i', (seed) => {
  const random = seededRandom(seed);
  const draw = (count: number): number => Math.floor(random.next() * count);
  const pick = <T>(...choices: readonly T[]): T => choices[draw(choices.length)]!;
  const kinds = Array.from({ length: 1 + draw(4) }, () => pick(...KINDS));
  const cutter = pick(undefined, windowsOf(6), windowsOf(900));
  const groups = new Groups(kinds.length);
  const blockSlots = new BlockSlots(groups, cutter);
  const groupsByKey = new Map<string, number>();
  const slotsByKey = new Map<string, number>();
  const numberOf = (map: Map<string, number>, key: string): number =>
    map.get(key) ?? map.set(key, map.size).get(key)!;

  for (let blocks = 0; blocks < 5; blocks++) {
    const rows = 1 + draw(pick(20, 3000));
    const columns = kinds.map(([type, valueOf]) => {
      const size = pick(1, 3, 40, 2500);
      const runRows = pick(1, 1, 200);
      // Some values of a dictionary are equal, and some belong to no row.
      const values = Array.from({ length: size }, () =>
        draw(9) === 0 ? null : valueOf(draw(size)),
      );
      let code = 0;
      const codes = Int32Array.from({ length: rows }, () => {
        if (draw(runRows) === 0) code = draw(size);
        return code;
      });
      const plain = Array.from(codes, (one) => values[one]!);
      const coded: KeyVector = { kind: 'coded', values: makeVector(type, values), size, codes };
      return { plain, vector: pick(coded, makeVector(type, plain)) };
    });
    const stride = pick(0, 2);
    let time = draw(2000);
    const times = Float64Array.from({ length: rows }, () => (time += stride || draw(5)));
    const range = rangeOf(times, stride, draw(Math.min(rows, 9)));
    const expected: number[] = [];
    for (let row = range.from; row < rows; row++) {
      const key = columns.map(({ plain }) => `[${String(plain[row])}]`).join();
      const group = numberOf(groupsByKey, key);
      expected.push(numberOf(slotsByKey, `${group} ${cutter?.first(times[row]!)}`));
    }

    const runs = new Stretches();
    const vectors = columns.map(({ vector }) => vector);
    const found = blockSlots.find(vectors, range, -1, runs) ?? runs.rowSlots();
    expect([...found.slots.subarray(found.from, found.to)]).toEqual(expected);
    expect(groups.count).toBe(groupsByKey.size);

    const arranged = new ArrangedRows();
    arranged.arrange(found, range);
    const { slots, bounds, count } = arranged.stretches;
    const timesBySlot = new Map<number, number[]>(expected.map((slot) => [slot, []]));
    expected.forEach((slot, i) => timesBySlot.get(slot)!.push(times[found.from + i]!));
    const stretches = Array.from({ length: count }, (_, k) => [
      slots[k],
      [...arranged.ts.subarray(bounds[k], bounds[k + 1])],
    ]);
    expect(stretches).toEqual([...timesBySlot]);
  }
});
