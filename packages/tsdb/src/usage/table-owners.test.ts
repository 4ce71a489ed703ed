import { expect, test } from 'vitest';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { TableOwners } from './table-owners.ts';

const FIRST = 4_000_000_000;

/** The owners of the tids from `FIRST` on. */
function ownersOf(...owners: number[]): TableOwners {
  const info = { tidFirst: FIRST, tidLast: FIRST + owners.length - 1 };
  const steps = TableOwners.of([{ entry: { info } } as SegmentFile], (tid) => owners[tid - FIRST]!);
  for (let step = steps.next(); ; step = steps.next()) if (step.done === true) return step.value;
}

test('lists only the tids of the files, however many came before', () => {
  const listed = Array.from({ length: 100 }, (_, i) => Math.floor(i / 3) % 2);
  const owners = ownersOf(...listed);
  expect(listed.map((_, i) => owners.ownerOf(FIRST + i))).toEqual(listed);
  expect([2, 3, 6].map((last) => owners.isUniform(FIRST, FIRST + last))).toEqual([
    true,
    false,
    false,
  ]);
});

test('the checksum changes with an owner, but not with later tables', () => {
  const checksum = (...owners: number[]): number => ownersOf(...owners).checksum(FIRST + 3);
  expect([checksum(1, 1, 2, 2), checksum(1, 1, 2, 5)]).toEqual(Array(2).fill(checksum(1, 1, 2)));
  expect([checksum(1, 2, 2), checksum(1, 1, 3)]).not.toContain(checksum(1, 1, 2));
});
