import type { SdbRecord } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { defaultMnodeConfig } from '../config.ts';
import { NO_MARKS } from './db-state.ts';
import { scratchDatabase } from './scratch.ts';

const db = 'd';
const hashes = Uint32Array.of(5);
const SET = { kind: 'setTagValues', vgId: 2, isInherited: false, hashes, coversFrom: 9 } as const;

/** The size of the set of each vgroup, and the change from which it holds. */
function setsAfter(...records: SdbRecord[]): unknown[] {
  const { vgroups } = scratchDatabase([
    { kind: 'putDb', name: db, created: 1, options: defaultMnodeConfig.dbDefaults },
    { kind: 'addVgroup', db, vgId: 2, replicas: [1] },
    { kind: 'addVgroup', db, vgId: 3, replicas: [1] },
    ...records,
  ]);
  return vgroups.map(
    ({ tagValues: { stored, coversFrom } }) => stored && [stored.size, coversFrom],
  );
}

test('a set of release 0.6.0 is not used', () => {
  const { coversFrom: _, ...old } = SET;
  expect(setsAfter(old)).toEqual([undefined, undefined]);
});

test('the new vgroup of a split inherits the set, and one that is restored from a backup does not', () => {
  const move: SdbRecord = { kind: 'moveTables', db, from: 2, to: 3, uids: [] };
  const marks = (own): SdbRecord => ({
    kind: 'setMarks',
    db,
    vgId: 3,
    marks: { ...NO_MARKS, ...own },
  });
  expect(setsAfter(SET, marks({ parent: 2 }), move)[1]).toEqual([1, 0]);
  expect(setsAfter(SET, marks({ replaces: 2 }), move)[1]).toBeUndefined();
});
