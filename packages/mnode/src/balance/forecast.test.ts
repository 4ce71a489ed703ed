import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { balanceDnode } from '../testing/balance-dnode.ts';
import {
  balanceDatabase,
  balanceInput,
  balanceVgroup as vgroup,
  withDisk,
} from '../testing/balance-input.ts';
import type { BalanceDnode } from './eligibility.ts';
import { forecast, splitsInto } from './forecast.ts';
import type { BalanceVgroup } from './input.ts';
import { Layout } from './layout.ts';

const hosts = (count: number): BalanceDnode[] =>
  Array.from({ length: count }, (_, i) => balanceDnode(i + 1));

function forecastOf(dnodes: BalanceDnode[], vgroups: BalanceVgroup[], rule = {}) {
  const db = balanceDatabase(vgroups);
  const layout = Layout.of(balanceInput(dnodes, [db]));
  return forecast(layout, db, { least: 0, most: 4 * dnodes.length, maySplit: () => true, ...rule });
}

test('the largest vgroups are split, and no part is smaller than a table', () => {
  const splitsOf = (sizes: number[], more: number): string[] => {
    const db = balanceDatabase(sizes.map((tables, i) => vgroup(i + 2, [1], { tables })));
    const splits = splitsInto(Layout.of(balanceInput(hosts(1), [db])), db, more);
    return splits.map(({ vgId, parts }) => `1/${parts} of ${vgId}`);
  };
  expect(splitsOf([1000, 200], 2)).toEqual(['1/3 of 2', '1/2 of 2']);
  expect(splitsOf([2, 1], 6)).toEqual(['1/2 of 2']);
});

test('an even database is left alone, and moves are preferred to splits', () => {
  const even = forecastOf(hosts(2), [
    vgroup(2, [1], { tables: 110 }),
    vgroup(3, [2], { tables: 90 }),
  ]);
  expect(even).toMatchObject({ splits: [], moves: [] });
  const together = forecastOf(hosts(2), [vgroup(2, [1]), vgroup(3, [1])]);
  expect(together).toMatchObject({
    splits: [],
    moves: [{ vgId: 2, source: 1, target: 2 }],
    skew: 1,
  });
});

test('new vgroups are created where they stay', () => {
  const { splits, moves } = forecastOf(hosts(3), [
    vgroup(2, [1], { tables: 300 }),
    vgroup(3, [1], { tables: 300 }),
  ]);
  expect(splits.flatMap(({ replicas }) => replicas).sort()).toEqual([2, 2, 3, 3]);
  expect(moves).toEqual([]);
});

test('a busy vgroup is split although the tables are even', () => {
  const { splits, skew } = forecastOf(hosts(2), [
    vgroup(2, [1], { rowsPerSecond: 9000 }),
    vgroup(3, [2]),
  ]);
  expect(splits.map(({ vgId }) => vgId)).toContain(2);
  expect(skew).toBeLessThanOrEqual(1.2);
});

test('on one dnode, the vgroup with most of the load is split for the cores', () => {
  const vgroups = [1e9, 1e6, 1e6].map((bytes, i) => vgroup(i + 2, [1], { bytes }));
  expect(forecastOf(hosts(1), vgroups, { least: 2 }).splits).toMatchObject([{ vgId: 2, parts: 2 }]);
});

test('splits stay within the rule, and within the disks', () => {
  const one = [vgroup(2, [1], { bytes: 30 })];
  const countOf = (dnodes: BalanceDnode[], rule = {}): number =>
    forecastOf(dnodes, one, rule).splits.length;
  expect(countOf(hosts(1))).toBe(0);
  expect(countOf(hosts(1), { least: 2 })).toBe(1);
  expect(countOf(hosts(6), { most: 3 })).toBe(2);
  expect(countOf(hosts(6), { maySplit: () => false })).toBe(0);
  expect(countOf([balanceDnode(1, withDisk(100, 60))], { least: 2 })).toBe(0);
});

test('splits and moves keep replicas in different zones', () => {
  const dnodes = hosts(4).map((one) => ({ ...one, zone: one.id === 1 ? 'a' : 'b' }));
  const { splits, moves, skew } = forecastOf(dnodes, [vgroup(2, [1, 2]), vgroup(3, [1, 2])]);
  for (const { replicas } of splits) expect(replicas).toContain(1);
  expect(moves.map(({ source }) => source)).not.toContain(1);
  expect(skew).toBeLessThanOrEqual(1.2);
});

test('carrying out a forecast gives its skew, which is never higher than before', () => {
  const ids = [1, 2, 3, 4, 5];
  const one = fc.record({
    replicas: fc.subarray(ids, { minLength: 3, maxLength: 3 }),
    tables: fc.integer({ min: 1, max: 500 }),
  });
  fc.assert(
    fc.property(fc.array(one, { minLength: 1, maxLength: 6 }), (drawn) => {
      const model = drawn.map(({ replicas, tables }) => ({ on: new Set(replicas), tables }));
      const skewNow = (): number => {
        const loads = ids.map((id) =>
          model.reduce((sum, { on, tables }) => sum + (on.has(id) ? tables : 0), 0),
        );
        return (Math.max(...loads) * ids.length) / loads.reduce((a, b) => a + b);
      };
      const before = skewNow();
      const { splits, moves, skew } = forecastOf(
        hosts(5),
        drawn.map((spec, i) => vgroup(i + 2, spec.replicas, spec)),
      );
      for (const { vgId, parts, replicas } of splits) {
        const tables = Math.floor(model[vgId - 2]!.tables / parts);
        model[vgId - 2]!.tables -= tables;
        model.push({ on: new Set(replicas), tables });
      }
      for (const { vgId, source, target } of moves) model[vgId - 2]!.on.add(target).delete(source);
      for (const { on } of model) expect(on.size).toBe(3);
      expect(skewNow()).toBeCloseTo(skew, 6);
      expect(skew).toBeLessThanOrEqual(before + 1e-6);
    }),
  );
});
