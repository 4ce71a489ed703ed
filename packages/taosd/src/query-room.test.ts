/** The memory budget of one query under cgroup limits. */
import { defaultConfig } from '@tdnode/common';
import { expect, test } from 'vitest';
import { queryMemoryBytes } from './query-room.ts';

const MIB = 1024 ** 2;

test.each([
  [-1, Infinity, 256],
  [-1, 8192, 256],
  [-1, 512, 64],
  [400, 512, 200],
])(
  'queryBufferSize %i under a limit of %d MiB gives one query %i MiB',
  (queryBufferSize, limit, budget) => {
    expect(queryMemoryBytes(defaultConfig({ queryBufferSize }), limit * MIB)).toBe(budget * MIB);
  },
);
