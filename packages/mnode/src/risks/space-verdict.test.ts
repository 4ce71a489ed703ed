import { expect, test } from 'vitest';
import { spaceVerdict } from './space-verdict.ts';

const MIB = 1024 ** 2;
const forecast = { roomBytes: 60 * MIB, bytesPerSecond: MIB, spanSeconds: 600, fullSeconds: 60 };
const DISKS = {
  filling: { dnodeId: 1, kind: 'measured', forecast, rowBytes: 100 * MIB },
  full: { dnodeId: 1, kind: 'full', rowBytes: 100 * MIB },
};

test.each([
  ['filling', 100, undefined, 'alter database `a b` max_size 130MB'],
  ['filling', 50, undefined, 'alter database `a b` max_size 65MB'],
  ['filling', 100, 500, 'alter database `a b` max_size 130MB'],
  ['filling', 100, 120, undefined],
  ['filling', 5, undefined, undefined],
  ['full', 100, undefined, 'alter database `a b` max_size 75MB'],
  ['full', 0, undefined, undefined],
])('on a %s disk, a database of %d MiB with a limit of %s', (disk, size, limit, remedy) => {
  const db = { name: 'a b', sizeBytes: size * MIB, maxSize: limit && limit * MIB };
  const verdict = spaceVerdict([DISKS[disk]], db);
  expect([verdict.remedy, verdict.needs === undefined]).toEqual([remedy, remedy !== undefined]);
});
