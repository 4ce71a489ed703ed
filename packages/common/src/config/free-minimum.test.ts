import { expect, test } from 'vitest';
import { freeMinimumOf, minimalFreeBytesOn } from './free-minimum.ts';
import { parseConfig } from './load.ts';

const MIB = 1024 ** 2;
const HOST = { fqdn: 'localhost', timezone: 'UTC', locale: 'C.UTF-8' };

test.each([
  ['', 'minimalDataDirGB', 200, 20],
  ['', 'minimalDataDirGB', 1000, 100],
  ['', 'minimalDataDirGB', 100_000, 2048],
  ['', 'minimalDataDirGB', 0, 2048],
  ['', 'minimalTmpDirGB', 200, 10],
  ['', 'minimalTmpDirGB', 100_000, 1024],
  ['', 'minimalLogDirGB', 200, 10],
  ['minimalDataDirGB 2', 'minimalDataDirGB', 1000, 2048],
  ['minimalDataDirGB 2', 'minimalLogDirGB', 1000, 50],
  ['minimalLogDirGB 0.5', 'minimalLogDirGB', 1000, 512],
  // A value out of range is ignored.
  ['minimalDataDirGB 0', 'minimalDataDirGB', 1000, 100],
] as const)('with "%s", %s takes of %i MiB: %i', (file, name, diskMib, expectedMib) => {
  const { config } = parseConfig(file, 'taos.cfg', HOST);
  expect(minimalFreeBytesOn(freeMinimumOf(config, name), diskMib * MIB)).toBe(expectedMib * MIB);
});
