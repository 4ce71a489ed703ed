/** A fragment sends its states early only for as long as its groups do not come again. */
import { SqlType, decodeBatch } from '@tdnode/common';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { thresholdAt, withSettings } from '../../../test/tuning.ts';
import { NOW, column, environmentOf, scanOf, text, type World } from '../../../test/world.ts';
import { planSelect, runFragment, targetsOfPlan } from '../../index.ts';

const ROWS = 40_000;
const PIECE_SLOTS = 500;

/** The rows of each batch that the fragment sends, if the table goes through this many keys in a cycle. */
async function sentStates(keys: number): Promise<number[]> {
  const rows = Array.from({ length: ROWS }, (_, i) => ({
    ts: NOW + i,
    values: [text(`k${i % keys}`)],
  }));
  const world: World = {
    columns: [column('ts', SqlType.TIMESTAMP, 1), column('s', SqlType.BINARY, 2)],
    tags: [column('g', SqlType.INT, 3)],
    tables: [{ name: 't', tags: [0], vgId: 2, rows }],
    options: { blockRows: 100, hasStats: true, hasNewestRow: true },
  };
  const select = parseStatement('select count(*) from st group by s', { dialect: 2 });
  const [target] = targetsOfPlan(planSelect(select as SelectStatement, environmentOf(world)));
  const batches = await withSettings([thresholdAt('MAX_SPARSE_SLOTS', PIECE_SLOTS)], async () => [
    ...runFragment(target!.fragment, scanOf(world, 2)),
  ]);
  return batches.flatMap((bytes) => (bytes === undefined ? [] : [decodeBatch(bytes).rows]));
}

test('groups that never recur are sent in small pieces', async () => {
  expect(new Set(await sentStates(ROWS))).toEqual(new Set([PIECE_SLOTS]));
});

test('groups that recur are combined after their second piece', async () => {
  const keys = 4 * PIECE_SLOTS;
  const states = (await sentStates(keys)).reduce((sum, rows) => sum + rows);
  expect(states).toBe(2 * keys + PIECE_SLOTS);
});
