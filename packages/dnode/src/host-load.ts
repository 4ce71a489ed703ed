import { readDiskSpace, systemResources, type CpuTimes } from '@tdnode/common';
import type { HostLoad } from '@tdnode/contracts';

const PERCENT = 100;

/**
 * Measures the host's load for status reports, as percentages. CPU load covers the time since the
 * previous call. Bandwidth is always 0, because the operating system does not report the available
 * capacity.
 */
export class LoadMeter {
  readonly #dataDirs: readonly string[];
  readonly #reserveBytes: number;
  #before: CpuTimes = systemResources().cpuTimes();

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
    const { totalBytes, availableBytes } = systemResources().memory();
    const memory = PERCENT * (1 - availableBytes / totalBytes);
    const used = disks.totalBytes === 0 ? 0 : PERCENT * (1 - disks.freeBytes / disks.totalBytes);
    const isShort = disks.totalBytes > 0 && disks.mostFreeBytes < this.#reserveBytes;
    return { cpu: this.#cpu(), memory, disk: isShort ? PERCENT : used, bandwidth: 0 };
  }

  #cpu(): number {
    const before = this.#before;
    this.#before = systemResources().cpuTimes();
    return PERCENT * systemResources().cpuLoad(before, this.#before);
  }
}
