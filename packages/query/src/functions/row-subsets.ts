/**
 * `unique`, `tail` and `sample`: functions that return a subset of the rows, each with its time.
 */
import type { TagValue } from '@tdnode/common';
import { rowListFunction, type RowRule } from './row-list.ts';
import { keyOf } from './value-key.ts';

const COMPANIONS_NOTE = 'Only tags and `tbname` may accompany it.';

const FIRST_OF_EACH: Omit<RowRule, 'takesNull'> = {
  maxRows: Infinity,
  skipped: 0,
  rank: (time) => time,
  isDistinct: true,
};

export const unique = rowListFunction({
  name: 'unique',
  order: 'time',
  seesNull: true,
  parameters: [],
  doc: {
    usage: 'unique(column)',
    description: `Each distinct value with the timestamp of its first occurrence; in dialect 3 also NULL. ${COMPANIONS_NOTE}`,
    example: 'select unique(s) from t1',
  },
  rule: () => ({ ...FIRST_OF_EACH, takesNull: false }),
});

/** `unique` in a dialect in which NULL is one of the values. */
export const uniqueWithNull = rowListFunction({
  name: 'unique with null',
  order: 'time',
  seesNull: true,
  parameters: [],
  doc: unique.doc,
  rule: () => ({ ...FIRST_OF_EACH, takesNull: true }),
});

export const tail = rowListFunction({
  name: 'tail',
  order: 'time',
  seesNull: true,
  parameters: ['entries', 'skipped'],
  optional: 1,
  doc: {
    usage: 'tail(column, k), tail(column, k, skipped)',
    description: `The last k values including NULL, 1 ≤ k ≤ 100, after skipping the newest rows if asked. Dialect 3 returns the newest first. ${COMPANIONS_NOTE}`,
    example: 'select tail(a, 2, 1) from t1',
  },
  rule: ([count = 1, skipped = 0]) => ({
    maxRows: count + skipped,
    skipped,
    rank: (time) => -time,
    isDistinct: false,
    takesNull: true,
  }),
});

export const sample = rowListFunction({
  name: 'sample',
  order: 'given',
  seesNull: false,
  parameters: ['rows'],
  doc: {
    usage: 'sample(column, k)',
    description: `A uniform, deterministic sample of k values, 1 ≤ k ≤ 1000. ${COMPANIONS_NOTE}`,
    example: 'select sample(a, 2) from t1',
  },
  rule: ([count = 1]) => ({
    maxRows: count,
    skipped: 0,
    rank: sampleRank,
    isDistinct: false,
    takesNull: false,
  }),
});

/** `sample` with a row of NULL for a group or window that has only NULLs. */
export const sampleOrNull = rowListFunction({
  name: 'sample or null',
  order: 'given',
  seesNull: true,
  parameters: ['rows'],
  doc: sample.doc,
  rule: ([count = 1]) => ({
    maxRows: count,
    skipped: 0,
    rank: (time, value) => (value === null ? Infinity : sampleRank(time, value)),
    isDistinct: false,
    takesNull: true,
    isNullLastResort: true,
  }),
});

const scratch = new DataView(new ArrayBuffer(8));

/**
 * A pseudo-random rank that depends only on the row, so that samples of parts merge into a sample
 * of the whole.
 */
function sampleRank(time: number, value: TagValue): number {
  scratch.setFloat64(0, time);
  let hash = Math.imul(scratch.getInt32(0) ^ 0x9e3779b9, 0x85ebca6b) ^ scratch.getInt32(4);
  const text = value === null ? '' : String(keyOf(value));
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return (hash ^ (hash >>> 16)) >>> 0;
}
