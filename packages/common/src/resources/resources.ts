/**
 * The CPU and memory that this process may use: the host's, reduced by cgroup limits. Other code
 * gets these amounts from here, never from `node:os`.
 */
import os from 'node:os';
import { isMissingFile } from '../fs/system-errors.ts';
import { Cgroup, readKernelFile } from './cgroup.ts';

/** What the operating system reports about the whole host. */
export type Host = Pick<typeof os, 'availableParallelism' | 'cpus' | 'freemem' | 'totalmem'>;

/** Memory in bytes. */
export interface Memory {
  readonly totalBytes: number;
  readonly availableBytes: number;
}

/** Cumulative CPU time in milliseconds. */
export interface CpuTimes {
  /** Summed over all cores of the host. */
  readonly hostBusyMs: number;
  readonly hostTotalMs: number;
  readonly processMs: number;
}

/**
 * The memory that each usable core requires. A core adds an engine thread, half an HTTP worker and,
 * by default, one vnode per database with up to 96 MB of memtables.
 */
const MEMORY_BYTES_PER_CORE = 128 * 1024 ** 2;

/** The share of a host's memory that a dnode takes by default. The rest is for the system and its page cache. */
const HOST_SHARE = 3 / 4;

/** What a dnode leaves of a cgroup's limit by default, for probes and a shell: a share, up to a size. */
const CGROUP_RESERVE_SHARE = 1 / 8;
const CGROUP_RESERVE_MAX_BYTES = 256 * 1024 ** 2;

/** Combines the size of a host with the limits of a control group. */
export class Resources {
  readonly #host: Host;
  readonly #cgroup: Cgroup;

  constructor(host: Host, cgroup: Cgroup) {
    this.#host = host;
    this.#cgroup = cgroup;
  }

  /**
   * The number of cores to size thread pools for, at least 1. A fractional quota is rounded down,
   * as the runtime itself does in newer versions. A memory limit caps the number too, so that the
   * threads of a large host fit into a small container.
   */
  cores(memoryBytes = this.#cgroup.memory().limitBytes): number {
    const byMemory = memoryBytes / MEMORY_BYTES_PER_CORE;
    const cores = Math.min(this.#host.availableParallelism(), this.#cgroup.cpuQuota(), byMemory);
    return Math.max(1, Math.floor(cores));
  }

  /** Returns the memory that the process may use: `wanted`, but no more than the cgroup or the host has. */
  memoryLimitBytes(wanted = this.#defaultLimitBytes()): number {
    return Math.min(wanted, this.memory().totalBytes);
  }

  #defaultLimitBytes(): number {
    const { limitBytes } = this.#cgroup.memory();
    const reserveBytes = Math.min(limitBytes * CGROUP_RESERVE_SHARE, CGROUP_RESERVE_MAX_BYTES);
    return Math.floor(Math.min(this.#host.totalmem() * HOST_SHARE, limitBytes - reserveBytes));
  }

  /** Total and currently available memory, each the lower of the host's and the control group's. */
  memory(): Memory {
    const { limitBytes, availableBytes } = this.#cgroup.memory();
    return {
      totalBytes: Math.min(this.#host.totalmem(), limitBytes),
      availableBytes: Math.min(this.#host.freemem(), availableBytes),
    };
  }

  /** A reading for `cpuLoad`. */
  cpuTimes(): CpuTimes {
    let hostBusyMs = 0;
    let hostTotalMs = 0;
    for (const { times } of this.#host.cpus()) {
      const busyMs = times.user + times.nice + times.sys + times.irq;
      hostBusyMs += busyMs;
      hostTotalMs += busyMs + times.idle;
    }
    const { user, system } = process.cpuUsage();
    return { hostBusyMs, hostTotalMs, processMs: (user + system) / 1000 };
  }

  /**
   * CPU load between two readings, 0 to 1: the busy share of the host, or the share of the cgroup's
   * CPU quota that this process used, whichever is higher.
   */
  cpuLoad(before: CpuTimes, now: CpuTimes): number {
    const totalMs = now.hostTotalMs - before.hostTotalMs;
    if (totalMs <= 0) return 0;
    const hostLoad = (now.hostBusyMs - before.hostBusyMs) / totalMs;
    const quota = this.#cgroup.cpuQuota();
    if (quota === Infinity) return hostLoad;
    const quotaMs = (totalMs / this.#host.cpus().length) * quota;
    return Math.min(1, Math.max(hostLoad, (now.processMs - before.processMs) / quotaMs));
  }
}

/** The resident memory of this process. Undefined on Linux without /proc, its only source there. */
export function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss();
  } catch (error) {
    if (isMissingFile(error)) return undefined;
    throw error;
  }
}

let own: Resources | undefined;

/** The resources of this process. */
export function systemResources(): Resources {
  own ??= new Resources(os, new Cgroup(readKernelFile));
  return own;
}
