import { readDiskSpace, systemResources, type CpuTimes } from '@tdnode/common';
import type { HostLoad } from '@tdnode/contracts';

const PERCENT = 100;
/** CPU and memory are measured at one in this many calls: it takes up to a dozen kernel files. */
const CALLS_PER_READING = 5;

/**
 * Measures the host's load for status reports, as percentages. CPU load covers the time since the
 * previous reading. Bandwidth is always 0, because the operating system does not report the available
 * capacity.
 */
export class LoadMeter {
  readonly #dataDirs: readonly string[];
  readonly #reserveBytes: number;
  #before: CpuTimes = systemResources().cpuTimes();
  #usage = { cpu: 0, memory: 0 };
  #calls = 0;

  /**
   * The disks of `dataDirs` are reported as one disk, which counts as full if none of them has
   * `reserveBytes` free.
   */
  constructor(dataDirs: readonly string[], reserveBytes: number) {
    this.#dataDirs = dataDirs;
    this.#reserveBytes = reserveBytes;
  }

  async read(): Promise<HostLoad> {
    const disks = await readDiskSpace(this.#dataDirs);
    if (this.#calls++ % CALLS_PER_READING === 0) this.#usage = this.#readUsage();
    const used = disks.totalBytes === 0 ? 0 : PERCENT * (1 - disks.freeBytes / disks.totalBytes);
    const isShort = disks.totalBytes > 0 && disks.mostFreeBytes < this.#reserveBytes;
    return { ...this.#usage, disk: isShort ? PERCENT : used, bandwidth: 0 };
  }

  #readUsage(): Pick<HostLoad, 'cpu' | 'memory'> {
    const { totalBytes, availableBytes } = systemResources().memory();
    const before = this.#before;
    this.#before = systemResources().cpuTimes();
    return {
      cpu: PERCENT * systemResources().cpuLoad(before, this.#before),
      memory: PERCENT * (1 - availableBytes / totalBytes),
    };
  }
}
