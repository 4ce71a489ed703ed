/** How busy this host is, for reports: measured between one report and the next. */
import { statfs } from 'node:fs/promises';
import { systemResources, type CpuTimes } from '@tdnode/common';
import type { HostLoad } from '@tdnode/rpc';

const PERCENT = 100;

/** Measures since its last call. Network bandwidth is not measured: no system says how much there is. */
export class LoadMeter {
  readonly #dataDir: string;
  readonly #reserveBytes: number;
  #before: CpuTimes = systemResources().cpuTimes();

  /** A disk with less than `reserveBytes` free counts as full. */
  constructor(dataDir: string, reserveBytes: number) {
    this.#dataDir = dataDir;
    this.#reserveBytes = reserveBytes;
  }

  async read(): Promise<HostLoad> {
    const { blocks, bavail, bsize } = await statfs(this.#dataDir);
    const { totalBytes, availableBytes } = systemResources().memory();
    const memory = PERCENT * (1 - availableBytes / totalBytes);
    const used = blocks === 0 ? 0 : PERCENT * (1 - bavail / blocks);
    const isShort = blocks > 0 && bavail * bsize < this.#reserveBytes;
    return { cpu: this.#cpu(), memory, disk: isShort ? PERCENT : used, bandwidth: 0 };
  }

  #cpu(): number {
    const before = this.#before;
    this.#before = systemResources().cpuTimes();
    return PERCENT * systemResources().cpuLoad(before, this.#before);
  }
}
