import { combinedSpace, systemResources, type CpuTimes, type DiskStatus } from '@tdnode/common';
import type { HostLoad, StatusReport } from '@tdnode/contracts';
import type { DiskAccounts } from '../space/disk-accounts.ts';

/** The parts of a status report that do not change while a dnode runs. */
interface Capacity {
  readonly memoryLimitBytes: number;
  readonly engines: number;
}

/** The parts of a status report that describe the host. */
export type HostReport = Pick<StatusReport, 'load' | 'disks' | 'capacity' | 'memoryLimitBytes'>;

const PERCENT = 100;
/** CPU and memory are measured at one in this many calls: it takes up to a dozen kernel files. */
const CALLS_PER_READING = 5;

/**
 * Measures the host's load for status reports, as percentages. CPU load covers the time since the
 * previous reading. Bandwidth is always 0, because the operating system does not report the available
 * capacity.
 */
export class LoadMeter {
  readonly #accounts: DiskAccounts;
  readonly #capacity: Capacity;
  #before: CpuTimes = systemResources().cpuTimes();
  #usage = { cpu: 0, memory: 0 };
  #calls = 0;

  /**
   * The reported load treats all disks as one, which is full if none of them has `minimalDataDirGB`
   * free.
   */
  constructor(accounts: DiskAccounts, capacity: Capacity) {
    this.#accounts = accounts;
    this.#capacity = capacity;
  }

  read(): HostReport {
    if (this.#calls++ % CALLS_PER_READING === 0) this.#usage = this.#readUsage();
    const { disks } = this.#accounts;
    const load = { ...this.#usage, disk: this.#usedPercent(disks), bandwidth: 0 };
    const { engines, memoryLimitBytes } = this.#capacity;
    const capacity = { reserveBytes: this.#accounts.leastMinimalFreeBytes, engines };
    return { load, disks, capacity, memoryLimitBytes };
  }

  /** A failed or stalled disk must not count as full: at 100, the mnode purges dropped objects. */
  #usedPercent(disks: readonly DiskStatus[]): number {
    const { totalBytes, freeBytes } = combinedSpace(disks);
    if (totalBytes === 0) return 0;
    return this.#accounts.areAllBelowMinimum ? PERCENT : PERCENT * (1 - freeBytes / totalBytes);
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
