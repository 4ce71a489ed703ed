import { NOT_DROPPED, WHOLE_SOURCE, type SourceLoss } from '@tdnode/contracts';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { withLosses } from './source-losses.ts';

function loss(table: string, from: number, to: number, dropId = NOT_DROPPED): SourceLoss {
  return { table, from, to, at: to, dropId };
}

test('a delete replaces the losses that it includes, and a drop does not', () => {
  const earlier = [loss('a', 0, 5), loss('b', 0, 5)];
  expect(withLosses(earlier, [loss('a', 0, 6)])).toEqual([loss('b', 0, 5), loss('a', 0, 6)]);
  expect(withLosses(earlier, [loss(WHOLE_SOURCE, 0, 6)])).toHaveLength(1);
  expect(withLosses(earlier, [loss('a', 0, 6, 77)])).toHaveLength(3);
});

test('the oldest of too many losses become one that encloses them', () => {
  const many = Array.from({ length: 1002 }, (_, i) => loss(`t${i}`, i, i + 1, i + 1));
  expect(withLosses([], many)).toEqual([loss(WHOLE_SOURCE, 0, 3), ...many.slice(3)]);
});

const covers = (outer: SourceLoss, inner: SourceLoss): boolean =>
  (outer.table === WHOLE_SOURCE || outer.table === inner.table) &&
  (outer.uids === undefined ||
    (inner.uids !== undefined &&
      outer.uids.from <= inner.uids.from &&
      outer.uids.to >= inner.uids.to)) &&
  outer.from <= inner.from &&
  outer.to >= inner.to;

const anyDelete = fc.record({
  table: fc.integer({ min: -1, max: 5 }),
  from: fc.nat(6),
  length: fc.nat(6),
  isNamed: fc.boolean(),
  canBeUndone: fc.boolean(),
});

test('after any deletes, the list covers them all, and only the last ten may repeat earlier ones', async () => {
  await fc.assert(
    fc.property(fc.array(anyDelete, { minLength: 30, maxLength: 60 }), (deletes) => {
      const all = deletes.map(({ table, from, length, isNamed, canBeUndone }, at) => ({
        ...loss(table >= 0 && isNamed ? `t${table}` : WHOLE_SOURCE, from, from + length),
        at,
        ...(table >= 0 && { uids: { from: table, to: table } }),
        ...(canBeUndone && { undoId: at + 1 }),
      }));
      const list = all.reduce<SourceLoss[]>((earlier, one) => withLosses(earlier, [one]), []);
      expect(all.filter((one) => !list.some((kept) => covers(kept, one)))).toEqual([]);
      const recent = list.filter(({ undoId }) => undoId !== undefined).slice(-10);
      const repeating = list.filter(
        (one, at) => !recent.includes(one) && list.slice(0, at).some((old) => covers(one, old)),
      );
      expect(repeating).toEqual([]);
    }),
  );
});
