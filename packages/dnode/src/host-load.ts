/** How busy this host is, for reports: measured between one report and the next. */
import { readDiskSpace, systemResources, type CpuTimes } from '@tdnode/common';
import type { HostLoad } from '@tdnode/contracts';

const PERCENT = 100;

/** Measures since its last call. Network bandwidth is not measured: no system says how much there is. */
export class LoadMeter {
  readonly #dataDirs: readonly string[];
  readonly #reserveBytes: number;
  #before: CpuTimes = systemResources().cpuTimes();

  /** The disks count as one, which is full if none has `reserveBytes` free. */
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
