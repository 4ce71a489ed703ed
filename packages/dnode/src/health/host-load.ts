import {
  combinedSpace,
  systemResources,
  type CpuTimes,
  type DiskHealth,
  type DiskStatus,
} from '@tdnode/common';
import type { HostLoad, StatusReport } from '@tdnode/contracts';

type Capacity = NonNullable<StatusReport['capacity']>;

const PERCENT = 100;
/** CPU and memory are measured at one in this many calls: it takes up to a dozen kernel files. */
const CALLS_PER_READING = 5;

/**
 * Measures the host's load for status reports, as percentages. CPU load covers the time since the
 * previous reading. Bandwidth is always 0, because the operating system does not report the available
 * capacity.
 */
export class LoadMeter {
  readonly #disks: readonly DiskHealth[];
  readonly #capacity: Capacity;
  #before: CpuTimes = systemResources().cpuTimes();
  #usage = { cpu: 0, memory: 0 };
  #calls = 0;

  /** In the load, `disks` count as one, which is full if none of them has `reserveBytes` free. */
  constructor(disks: readonly DiskHealth[], capacity: Capacity) {
    this.#disks = disks;
    this.#capacity = capacity;
  }

  read(): Pick<StatusReport, 'load' | 'disks' | 'capacity'> {
    if (this.#calls++ % CALLS_PER_READING === 0) this.#usage = this.#readUsage();
    const disks = this.#disks.map((disk) => disk.status());
    const load = { ...this.#usage, disk: this.#usedPercent(disks), bandwidth: 0 };
    return { load, disks, capacity: this.#capacity };
  }

  /** A failed or stalled disk must not count as full: at 100, the mnode purges dropped objects. */
  #usedPercent(disks: readonly DiskStatus[]): number {
    const { totalBytes, freeBytes } = combinedSpace(disks);
    if (totalBytes === 0) return 0;
    const isShort = disks.every(
      (disk) => disk.totalBytes > 0 && disk.freeBytes < this.#capacity.reserveBytes,
    );
    return isShort ? PERCENT : PERCENT * (1 - freeBytes / totalBytes);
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
