import { expect, test } from 'vitest';
import type { SegmentEntry } from '../manifest/manifest.ts';
import { fitPlan } from './fit.ts';
import { planCompactions, planRewrites } from './plan.ts';

/** Files of one partition by size in KiB, oldest first; `rowsPerBlock` of all. */
function files(sizes: readonly number[], rowsPerBlock: number, partition = 1): SegmentEntry[] {
  return sizes.map((size, i) => ({
    partition,
    seq: partition * 100 + i,
    info: {
      sizeBytes: size * 1024,
      blocks: 10,
      rows: 10 * rowsPerBlock,
      tidFirst: 1,
      tidLast: 10,
      tsFirst: 0,
      tsLast: 1,
      maxVersion: i,
      crc: 0,
    },
  }));
}

const rules = { shortRows: 512 };
const plan = (segments: SegmentEntry[]): number[] | undefined =>
  planCompactions(segments, rules)[0]?.map(({ seq }) => seq % 100);

test.each([
  ['too few files', [4, 4, 4], 10, undefined],
  ['four files of equal size', [4, 4, 4, 4], 10, [0, 1, 2, 3]],
  ['a large old file is excluded', [4000, 4, 4, 4, 4], 10, [1, 2, 3, 4]],
  [
    'a larger old file is included once enough data has accumulated',
    [20, 4, 4, 4, 4],
    10,
    [0, 1, 2, 3, 4],
  ],
  [
    'the newest file is excluded when its neighbour is large',
    [4, 4, 4, 4, 900, 4],
    10,
    [0, 1, 2, 3, 4],
  ],
  ['a large new file is merged with older small ones', [1, 1, 1, 900], 10, [0, 1, 2, 3]],
  ['a few files with full blocks are not compacted', [4, 4, 4, 4, 4], 4096, undefined],
  [
    'many files with full blocks are compacted',
    Array.from({ length: 16 }, () => 4),
    4096,
    Array.from({ length: 16 }, (_, i) => i),
  ],
  ['no merge exceeds the maximum size', [600_000, 600_000, 600_000, 600_000], 10, undefined],
])('%s', (_, sizes, rowsPerBlock, expected) => {
  expect(plan(files(sizes, rowsPerBlock))).toEqual(expected);
});

test('partitions are planned separately, the one with the most files first', () => {
  const segments = [
    ...files([4, 4, 4], 10, 1),
    ...files([4, 4, 4, 4], 10, 2),
    ...files([4, 4, 4, 4, 4], 10, 3),
  ];
  expect(planCompactions(segments, rules).map(([first]) => first!.partition)).toEqual([3, 2]);
});

test('full blocks that many tables share are merged like short ones', () => {
  const shared = files([4, 4, 4, 4], 1024).map((entry) => ({
    ...entry,
    info: { ...entry.info, tidLast: 1000 },
  }));
  expect(plan(shared)).toEqual([0, 1, 2, 3]);
});

test('a requested compaction takes the existing files, up to its limits per round', () => {
  const seqs = (segments: SegmentEntry[], below: number) =>
    planRewrites(segments, ({ seq }) => seq < below).map((plan) => plan.map(({ seq }) => seq));
  expect(seqs([...files([1], 1, 1), ...files([900, 1, 1], 1, 2)], 202)).toEqual([
    [100],
    [200, 201],
  ]);
  expect(seqs(files([1, 1], 1), 100)).toEqual([]);
  expect(seqs(files([5e6, 3e6, 3e6, 1], 1), 200)).toEqual([
    [100, 101],
    [102, 103],
  ]);
});

test('a rewrite never merges across a file that stays', () => {
  const [a, b, c, d] = files([1, 1, 1, 1], 1);
  expect(planRewrites([a!, b!, c!, d!], (file) => file !== b)).toEqual([[a], [c, d]]);
});

test.each([
  ['rewrite', [10, 10, 10], 200, [0, 1, 2]],
  ['rewrite', [10, 10, 10], 80, [0, 1]],
  ['rewrite', [30, 10, 10], 10, [1]],
  ['rewrite', [30, 0, 0], 0, [1, 2]],
  ['rewrite', [30, 10, 20], 9, { kind: 'waits', bytes: 10 * 1024 ** 2 }],
  ['merge', [10, 10, 10, 10], 160, [0, 1, 2, 3]],
  ['merge', [10, 10, 10, 10], 120, [1, 2, 3]],
  ['merge', [20, 20, 20, 20], 999, [2, 3]],
  ['merge', [30, 30, 30, 30], 1, { kind: 'declined' }],
  ['merge', [1, 1, 1, 90], 20, [0, 1, 2]],
  ['merge', [10, 10, 10, 10], 70, { kind: 'declined' }],
  ['merge', [10, 10, 10, 10], 19, { kind: 'waits', bytes: 20 * 1024 ** 2 }],
] as const)('a %s of %j MiB with room for %d gives %j', (goal, sizes, room, expected) => {
  const all = files(
    sizes.map((size) => size * 1024),
    1,
  );
  const fit = fitPlan(
    { goal, files: all },
    { bytes: room * 1024 ** 2, maxFileBytes: 50 * 1024 ** 2 },
    ({ info }) => info.sizeBytes,
  );
  expect(fit.kind === 'fits' ? fit.files.map((file) => all.indexOf(file)) : fit).toEqual(expected);
});
