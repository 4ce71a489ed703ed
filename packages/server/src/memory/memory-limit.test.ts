/** The memory limit and its caps, from taos.cfg and the size of the host. */
import { defaultConfig } from '@tdnode/common';
import { expect, test } from 'vitest';
import { capsOf, queryMemoryBytes, reducedSettings } from './memory-limit.ts';

const MIB = 1024 ** 2;
const host = (mebibytes: number) => ({
  memoryLimitBytes: (wanted = Infinity) => Math.min(wanted, mebibytes * MIB),
});

test.each([
  [-1, 0, 8192, 256],
  [-1, 0, 512, 64],
  [-1, 512, 8192, 64],
  [300, 0, 512, 150],
  [400, 0, 512, 192],
  [0, 0, 512, 0],
])(
  'queryBufferSize %i and memoryLimit %i with %i MiB give one query %i MiB',
  (queryBufferSize, memoryLimit, size, budget) => {
    const config = defaultConfig({ queryBufferSize, memoryLimit });
    expect(queryMemoryBytes(config, host(size))).toBe(budget * MIB);
  },
);

test('settings that exceed the available memory are reduced, with a warning', () => {
  const warnings = (memoryLimit: number, queryBufferSize: number) => {
    const config = defaultConfig({ memoryLimit, queryBufferSize });
    return reducedSettings(config, capsOf(config, host(1024)));
  };
  expect(warnings(0, -1)).toEqual([]);
  expect(warnings(1024, 768)).toEqual([]);
  expect(warnings(2048, 1000)).toEqual([
    expect.stringContaining('memoryLimit 2048 is reduced to 1024 MB'),
    expect.stringContaining('queryBufferSize 1000 is reduced to 768 MB'),
  ]);
});

test('a memoryLimit too small for a server is refused, but a small cgroup is not', () => {
  expect(() => capsOf(defaultConfig({ memoryLimit: 8 }), host(1024))).toThrow(
    'memoryLimit 8 must be 0 or at least 256',
  );
  expect(capsOf(defaultConfig(), host(200)).total).toBe(200 * MIB);
});
