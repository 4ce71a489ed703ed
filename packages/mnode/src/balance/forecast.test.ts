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

const MIB = 2 ** 20;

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
    const { splits } = splitsInto(Layout.of(balanceInput(hosts(1), [db])), db, more);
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
  expect(countOf([balanceDnode(1, withDisk(100, 70))], { least: 2 })).toBe(0);
});

/** One vgroup on a disk of 100 MiB. Undo files make a whole copy 1 MiB larger than its rows. */
function onSmallDisk(mib: number, usedMib: number) {
  const db = balanceDatabase([vgroup(2, [1], { bytes: mib * MIB, copyBytes: (mib + 1) * MIB })]);
  const dnode = balanceDnode(1, withDisk(100 * MIB, usedMib * MIB));
  return [Layout.of(balanceInput([dnode], [db])), db] as const;
}

test.each([
  [24, 25, [6, 6, 6], /^$/],
  [48, 49, [24], /room for 36 MiB/],
  [24, 70, [], /room for 12 MiB/],
  // The part would fit, but its old rows could never be freed.
  [52, 53, [], /room for 26 MiB .* and 26 MiB more to compact the old vgroup$/],
])('%i MiB for four cores, on a disk at %i, copies %j', (mib, used, copies, obstacle) => {
  const rule = { least: 4, most: 4, maySplit: () => true };
  const { splits, blocked } = forecast(...onSmallDisk(mib, used), rule);
  expect(splits.map(({ bytes }) => bytes / MIB)).toEqual(copies);
  expect(blocked?.obstacle ?? '').toMatch(obstacle);
});

test('ordered splits may fill a disk further, and fewer of them are still equal', () => {
  const intoFour = (used: number) => splitsInto(...onSmallDisk(20, used), 3);
  const obstacle = expect.stringContaining('within 90 %');
  expect(intoFour(74)).toMatchObject({ splits: { length: 3 }, obstacle: undefined });
  expect(intoFour(78)).toMatchObject({ splits: [{ parts: 2 }], obstacle });
  expect(intoFour(85)).toEqual({ splits: [], obstacle });
});

test('a dnode without room for a half gets a smaller part, also from a source that is nearly full', () => {
  const dnodes = [78, 65].map((used, i) => balanceDnode(i + 1, withDisk(100 * MIB, used * MIB)));
  const three = [...dnodes, { ...dnodes[1]!, id: 3 }];
  const { splits, blocked } = forecastOf(three, [vgroup(2, [1], { bytes: 40 * MIB })]);
  expect(splits.flatMap(({ replicas }) => replicas).sort()).toEqual([2, 3]);
  expect(blocked).toBeUndefined();
});

test('splits and moves keep replicas in different zones', () => {
  const dnodes = hosts(4).map((one) => ({ ...one, zone: one.id === 1 ? 'a' : 'b' }));
  const { splits, moves, skew } = forecastOf(dnodes, [vgroup(2, [1, 2]), vgroup(3, [1, 2])]);
  for (const { replicas } of splits) expect(replicas).toContain(1);
  expect(moves.map(({ source }) => source)).not.toContain(1);
  expect(skew).toBeLessThanOrEqual(1.2);
});

test('carrying out a forecast gives its skew, which is never higher than before', async () => {
  const ids = [1, 2, 3, 4, 5];
  const one = fc.record({
    replicas: fc.subarray(ids, { minLength: 3, maxLength: 3 }),
    tables: fc.integer({ min: 1, max: 500 }),
  });
  await fc.assert(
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
