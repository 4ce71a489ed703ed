/** Tests the /proc parsers on samples from real hosts, and on this host. */
import { DiskHealth } from '@tdnode/common';
import { expect, test } from 'vitest';
import {
  field,
  parseCpuTicks,
  parseNetworkBytes,
  parseProcessTicks,
  readHostCounters,
} from './host-counters.ts';

test('CPU ticks: idle and iowait are not busy, and guest time is not counted twice', () => {
  const stat = 'cpu  100 20 30 800 50 1 2 3 40 0\ncpu0 1 2 3 4\n';
  expect(parseCpuTicks(stat)).toEqual({ totalTicks: 1006, busyTicks: 156 });
});

test('process ticks: a name with spaces and parentheses does not shift the fields', () => {
  const stat = '42 (a (b) c) S 1 42 42 0 -1 4194560 1000 0 0 0 77 33 0 0 20 0 11 0 500 1 2';
  expect(parseProcessTicks(stat)).toBe(110);
});

test('network: received and sent bytes of all interfaces but loopback', () => {
  const text = [
    'Inter-|   Receive                            |  Transmit',
    ' face |bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop fifo colls carrier compressed',
    '    lo: 900 1 0 0 0 0 0 0 900 1 0 0 0 0 0 0',
    '  eth0: 100 1 0 0 0 0 0 0 20 1 0 0 0 0 0 0',
    'wlan0:3 1 0 0 0 0 0 0 4 1 0 0 0 0 0 0',
  ].join('\n');
  expect(parseNetworkBytes(text)).toBe(127);
});

test('a field is found by name, and is 0 if absent', () => {
  expect(field('VmPeak:\t 9 kB\nVmRSS:\t   512 kB\n', 'VmRSS')).toBe(512);
  expect(field('', 'read_bytes')).toBe(0);
});

test('this host reports memory and process counters, and each file system once', () => {
  const disks = [1, 1, 2].map((device) => {
    const disk = DiskHealth.create('/data', 1);
    disk.setFigures({ device, totalBytes: 100, freeBytes: 30 });
    return disk.status();
  });
  const counters = readHostCounters(disks);
  expect(counters.cores).toBeGreaterThan(0);
  expect(counters.processMemoryBytes).toBeGreaterThan(1e6);
  expect(counters.memoryTotalBytes).toBeGreaterThan(counters.memoryAvailableBytes);
  expect(counters).toMatchObject({ diskTotalBytes: 200, diskFreeBytes: 60 });
  expect(counters.totalTicks).toBeGreaterThan(counters.busyTicks);
});
