/**
 * Reads the counters and gauges of this process and its host. Those of the network and of storage
 * I/O need proc(5), and are 0 without it. `sample.ts` turns two readings into rates.
 */
import {
  combinedSpace,
  readKernelFile,
  residentBytes,
  systemResources,
  type DiskStatus,
} from '@tdnode/common';

/** One reading, in bytes and clock ticks. */
export interface HostCounters {
  /** Ticks of this process, user and system. */
  readonly processTicks: number;
  /** Ticks of all CPUs; `busyTicks` excludes idle and iowait. */
  readonly totalTicks: number;
  readonly busyTicks: number;
  readonly cores: number;
  readonly processMemoryBytes: number;
  readonly memoryTotalBytes: number;
  readonly memoryAvailableBytes: number;
  readonly diskTotalBytes: number;
  readonly diskFreeBytes: number;
  /** Received plus sent, on all interfaces except loopback. */
  readonly networkBytes: number;
  /** Storage I/O of this process. */
  readonly readBytes: number;
  readonly writtenBytes: number;
}

/** Reads all counters. The reads are synchronous, because a hung disk can exhaust the thread pool. */
export function readHostCounters(disks: readonly DiskStatus[]): HostCounters {
  const network = readKernelFile('/proc/net/dev') ?? '';
  const io = readKernelFile('/proc/self/io') ?? '';
  const disk = combinedSpace(disks);
  const memory = systemResources().memory();
  return {
    ...readTicks(),
    cores: systemResources().cores(),
    processMemoryBytes: residentBytes() ?? 0,
    memoryTotalBytes: memory.totalBytes,
    memoryAvailableBytes: memory.availableBytes,
    diskTotalBytes: disk.totalBytes,
    diskFreeBytes: disk.freeBytes,
    networkBytes: parseNetworkBytes(network),
    readBytes: field(io, 'read_bytes'),
    writtenBytes: field(io, 'write_bytes'),
  };
}

/** Prefers /proc, because the runtime's figures leave out iowait, soft interrupts and stolen time. */
function readTicks(): Pick<HostCounters, 'processTicks' | 'totalTicks' | 'busyTicks'> {
  const stat = readKernelFile('/proc/stat');
  const processStat = readKernelFile('/proc/self/stat');
  if (stat !== undefined && processStat !== undefined)
    return { ...parseCpuTicks(stat), processTicks: parseProcessTicks(processStat) };
  // Only ratios of ticks are used, so their length does not matter.
  const { processMs, hostTotalMs, hostBusyMs } = systemResources().cpuTimes();
  return { processTicks: processMs, totalTicks: hostTotalMs, busyTicks: hostBusyMs };
}

/** Returns the number after `name:` at the start of a line, or 0 if there is none. */
export function field(text: string, name: string): number {
  // Backtracking: `name` is a constant word, and the kernel writes the text.
  const match = new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(text);
  return match === null ? 0 : Number(match[1]);
}

/** Parses the first line of /proc/stat: user nice system idle iowait irq softirq steal … */
export function parseCpuTicks(stat: string): { totalTicks: number; busyTicks: number } {
  const IDLE = 3;
  const IOWAIT = 4;
  const GUEST = 8; // guest time is included in user and nice
  const ticks = stat
    .slice(0, stat.indexOf('\n'))
    .trim()
    .split(/\s+/)
    .slice(1, GUEST + 1)
    .map(Number);
  const totalTicks = ticks.reduce((sum, n) => sum + n, 0);
  return { totalTicks, busyTicks: totalTicks - (ticks[IDLE] ?? 0) - (ticks[IOWAIT] ?? 0) };
}

/**
 * Sums fields 14 and 15 of /proc/self/stat. The name in field 2 may contain spaces and parentheses.
 */
export function parseProcessTicks(stat: string): number {
  const UTIME = 11; // index after the name
  const words = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return Number(words[UTIME]) + Number(words[UTIME + 1]);
}

/** Sums the received (1st) and sent (9th) bytes of each interface except loopback. */
export function parseNetworkBytes(text: string): number {
  const SENT = 8;
  let bytes = 0;
  for (const line of text.split('\n')) {
    const colon = line.indexOf(':');
    if (colon < 0 || line.slice(0, colon).trim() === 'lo') continue;
    const words = line
      .slice(colon + 1)
      .trim()
      .split(/\s+/);
    bytes += Number(words[0]) + Number(words[SENT]);
  }
  return bytes;
}
