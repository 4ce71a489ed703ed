import { silentLogger } from '@tdnode/common';
import { expect, test } from 'vitest';
import { httpThreadCount } from './thread-count.ts';

test.each([
  [{ httpWorkers: 0, http: 1 }, 2, 1],
  [{ httpWorkers: 0, http: 1 }, 4, 2],
  [{ httpWorkers: 0, http: 1 }, 64, 8],
  [{ httpWorkers: 3, http: 1 }, 2, 3],
  [{ httpWorkers: 3, http: 0 }, 8, 1],
])('%o on %i cores: %i', (config, cores, expected) => {
  expect(httpThreadCount(config, cores, silentLogger)).toBe(expected);
});
