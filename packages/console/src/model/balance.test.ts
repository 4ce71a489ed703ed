/** No load or step of `explain balance` is lost, for rows with every kind of step. */
import { expect, test } from 'vitest';
import { balanceOf } from './balance.ts';

const load = { dnodes: '1,2', tables: 8, bytes: 900, rows_per_second: 70, skew: 1.5 };

test('rows become loads and steps', () => {
  const { vgroups, dnodes, steps } = balanceOf([
    {
      ...load,
      kind: 'vgroup',
      id: 2,
      plan: 'split into 3, new on dnode 2+3, dnode 1+3; move from dnode 1 to 4',
    },
    { ...load, kind: 'vgroup', id: 3, plan: 'merge' },
    { ...load, kind: 'dnode', id: 1, plan: '' },
  ]);
  expect(vgroups[0]).toEqual({
    id: 2,
    dnodes: '1, 2',
    tables: 8,
    bytes: 900,
    rowsPerSecond: 70,
    skew: 1.5,
  });
  expect(dnodes.map(({ id }) => id)).toEqual([1]);
  expect(steps).toEqual([
    { vgId: 2, kind: 'split', parts: 3, dnodes: 'dnode 2+3, dnode 1+3' },
    { vgId: 2, kind: 'move', from: '1', to: '4' },
    { vgId: 3, kind: 'other', text: 'merge' },
  ]);
});
