/** Cores and memory under fake cgroup files, on a fake host with 32 cores and 64 GiB. */
import { tmpdir } from 'node:os';
import { expect, test } from 'vitest';
import { Cgroup, readKernelFile } from './cgroup.ts';
import { Resources, type Host } from './resources.ts';

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;
const core = { model: '', speed: 0, times: { user: 1, nice: 2, sys: 3, irq: 4, idle: 90 } };
const host: Host = {
  availableParallelism: () => 32,
  cpus: () => Array.from({ length: 32 }, () => core),
  totalmem: () => 64 * GIB,
  freemem: () => 48 * GIB,
};
const wholeHost = { totalBytes: 64 * GIB, availableBytes: 48 * GIB };

type Files = Record<string, string | number>;

function resources(files: Files): Resources {
  return new Resources(
    host,
    new Cgroup((file) => (file in files ? `${files[file]}\n` : undefined)),
  );
}

function v2(group: string, files: Files): Files {
  return {
    '/proc/self/cgroup': `0::${group}`,
    '/proc/self/mountinfo':
      '22 1 8:1 / / rw - ext4 /dev/sda1 rw\n30 22 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw,nsdelegate',
    ...files,
  };
}

/** A hybrid system: version 2 is mounted too, without controllers. */
function v1(group: string, root: string, files: Files): Files {
  return {
    '/proc/self/cgroup': `5:cpuset:/other\n4:memory:${group}\n3:cpu,cpuacct:${group}\n0::/`,
    '/proc/self/mountinfo': [
      '30 22 0:26 / /cg/unified rw - cgroup2 cgroup2 rw',
      '31 22 0:27 / /cg/cpuset rw - cgroup cgroup rw,cpuset',
      `32 22 0:28 ${root} /cg/cpu rw master:9 - cgroup cgroup rw,cpu,cpuacct`,
      `33 22 0:29 ${root} /cg/my\\040memory rw - cgroup cgroup rw,memory`,
    ].join('\n'),
    ...files,
  };
}

test.each<[string, Files]>([
  ['no cgroups', {}],
  [
    'version 2 without limits',
    v2('/a', { '/cg/a/cpu.max': 'max 100000', '/cg/a/memory.max': 'max' }),
  ],
  [
    'version 1 without limits',
    v1('/', '/', {
      '/cg/cpu/cpu.cfs_quota_us': -1,
      '/cg/cpu/cpu.cfs_period_us': 100000,
      '/cg/my memory/memory.limit_in_bytes': '9223372036854771712',
    }),
  ],
  ['malformed files', v2('/', { '/cg/cpu.max': '', '/cg/memory.max': 'much' })],
  ['a group outside the namespace', v2('/../b', { '/cg/cpu.max': '100000 100000' })],
  ['a mount of another subtree', v1('/ab', '/a', { '/cg/my memory/memory.limit_in_bytes': GIB })],
])('%s: the whole host', (_, files) => {
  const limited = resources(files);
  expect([limited.cores(), limited.memoryLimitBytes(), limited.memory()]).toEqual([
    32,
    48 * GIB,
    wholeHost,
  ]);
});

test.each([
  ['400000 100000', 4],
  ['125000 50000', 2],
  ['10000 100000', 1],
  ['6400000 100000', 32],
])('cpu.max %s gives %i cores', (quota, cores) => {
  expect(resources(v2('/', { '/cg/cpu.max': quota })).cores()).toBe(cores);
});

test('version 2: the lowest limit of the nested groups applies, and siblings use up a parent', () => {
  const limited = resources(
    v2('/pods/pod:1/db', {
      '/cg/pods/cpu.max': '300000 100000',
      '/cg/pods/pod:1/db/cpu.max': '800000 100000',
      '/cg/pods/memory.max': 8 * GIB,
      '/cg/pods/memory.current': 7.5 * GIB,
      '/cg/pods/pod:1/memory.max': 2 * GIB,
      '/cg/pods/pod:1/memory.current': GIB,
      '/cg/pods/pod:1/db/memory.max': 'max',
    }),
  );
  expect([limited.cores(), limited.memory()]).toEqual([
    3,
    { totalBytes: 2 * GIB, availableBytes: GIB / 2 },
  ]);
});

test.each([
  ['on the host', '/', '/docker/c1'],
  ['in a container that mounts its own group', '/docker/c1', ''],
])('version 1 %s; inactive page cache is available', (_, root, folder) => {
  const limited = resources(
    v1('/docker/c1/inner', root, {
      [`/cg/cpu${folder}/cpu.cfs_quota_us`]: 200000,
      [`/cg/cpu${folder}/cpu.cfs_period_us`]: 100000,
      [`/cg/my memory${folder}/memory.limit_in_bytes`]: GIB,
      [`/cg/my memory${folder}/memory.usage_in_bytes`]: 1000 * MIB,
      [`/cg/my memory${folder}/memory.stat`]: `inactive_file 1\ntotal_inactive_file ${700 * MIB}`,
    }),
  );
  expect([limited.cores(), limited.memory()]).toEqual([
    2,
    { totalBytes: GIB, availableBytes: 724 * MIB },
  ]);
});

test('the memory limit is the requested one, capped by the cgroup and the host', () => {
  const limited = resources(v2('/', { '/cg/memory.max': 2 * GIB }));
  const limits = [undefined, GIB, 3 * GIB].map((wanted) => limited.memoryLimitBytes(wanted));
  expect(limits).toEqual([1.75 * GIB, GIB, 2 * GIB]);
  expect(resources({}).memoryLimitBytes(100 * GIB)).toBe(64 * GIB);
});

test.each([
  ['max', GIB, 0.875 * GIB],
  [GIB, 'max', 0.875 * GIB],
  [16 * GIB, 8 * GIB, 7.75 * GIB],
])('the default limit leaves room below memory.max %s and memory.high %s', (max, high, bytes) => {
  const limited = resources(v2('/', { '/cg/memory.max': max, '/cg/memory.high': high }));
  expect(limited.memoryLimitBytes()).toBe(bytes);
});

test('a memory limit alone caps the cores', () => {
  expect(resources(v2('/', { '/cg/memory.max': 512 * MIB })).cores()).toBe(4);
});

test('a process that exhausts its quota on an idle host is fully loaded', () => {
  const before = { hostBusyMs: 0, hostTotalMs: 0, processMs: 0 };
  const now = { hostBusyMs: 2000, hostTotalMs: 32_000, processMs: 2000 };
  expect(resources(v2('/', { '/cg/cpu.max': '200000 100000' })).cpuLoad(before, now)).toBe(1);
  expect(resources({}).cpuLoad(before, now)).toBe(1 / 16);
  expect(resources({}).cpuLoad(now, now)).toBe(0);
  expect(resources({}).cpuTimes()).toMatchObject({ hostBusyMs: 320, hostTotalMs: 3200 });
});

test('an absent file is no limit; any other read error is thrown', () => {
  expect(readKernelFile(`${tmpdir()}/no-such-folder/cpu.max`)).toBeUndefined();
  expect(() => readKernelFile(tmpdir())).toThrow('EISDIR');
});
