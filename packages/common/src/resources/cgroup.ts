/**
 * Reads the CPU quota and the memory limit of this process from its Linux control groups
 * (cgroups(7), versions 1 and 2). A limit on any ancestor applies to the process too, so each limit
 * is the lowest one between its group and the mount point.
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { systemCodeOf } from '../fs/system-errors.ts';

/** Returns the text of a kernel file, or undefined if the system does not provide it. */
export type ReadKernelFile = (file: string) => string | undefined;

/** The memory limit of a control group and what is left of it. */
export interface CgroupMemory {
  readonly limitBytes: number;
  /** Inactive page cache counts as available, because the kernel reclaims it before it kills a process. */
  readonly availableBytes: number;
}

/** The folders of a process's group and of its visible ancestors, innermost first. */
interface Hierarchy {
  readonly version: 1 | 2;
  readonly folders: readonly string[];
}

type Controller = 'cpu' | 'memory';

const MEMORY_FILES = {
  1: {
    limits: ['memory.limit_in_bytes'],
    usage: 'memory.usage_in_bytes',
    cache: 'total_inactive_file',
  },
  // Above `memory.high` the kernel throttles a process until it hardly runs.
  2: { limits: ['memory.max', 'memory.high'], usage: 'memory.current', cache: 'inactive_file' },
} as const;

/**
 * Error codes that mean a kernel file is unavailable: the system is not Linux, the controller is
 * not enabled, the group or process is gone, or a sandbox hides the file.
 */
const UNAVAILABLE: ReadonlySet<unknown> = new Set([
  'ENOENT',
  'ENOTDIR',
  'ENODEV',
  'ESRCH',
  'EACCES',
  'EPERM',
]);

/**
 * Reads a real file. Returns undefined if it is absent or access is denied, and throws any other
 * error.
 */
export function readKernelFile(file: string): string | undefined {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if (UNAVAILABLE.has(systemCodeOf(error))) return undefined;
    throw error;
  }
}

/** The limits of the groups that the process belonged to at construction. Each call reads their current values. */
export class Cgroup {
  readonly #read: ReadKernelFile;
  readonly #cpu: Hierarchy;
  readonly #memory: Hierarchy;

  constructor(read: ReadKernelFile) {
    const groups = read('/proc/self/cgroup') ?? '';
    const mounts = read('/proc/self/mountinfo') ?? '';
    this.#read = read;
    this.#cpu = findHierarchy('cpu', groups, mounts);
    this.#memory = findHierarchy('memory', groups, mounts);
  }

  /** The CPU quota in cores, possibly fractional; Infinity if there is none. */
  cpuQuota(): number {
    const { version, folders } = this.#cpu;
    const quotas = folders.map((folder) => {
      const [quota, period] =
        version === 2
          ? (this.#read(`${folder}/cpu.max`)?.split(' ') ?? [])
          : [this.#read(`${folder}/cpu.cfs_quota_us`), this.#read(`${folder}/cpu.cfs_period_us`)];
      return Number(period) > 0 ? parseLimit(quota) / Number(period) : Infinity;
    });
    return Math.min(...quotas);
  }

  /** Returns the memory limit and what is left of it. Both are Infinity if there is no limit. */
  memory(): CgroupMemory {
    const files = MEMORY_FILES[this.#memory.version];
    let limitBytes = Infinity;
    let availableBytes = Infinity;
    for (const folder of this.#memory.folders) {
      const limits = files.limits.map((name) => parseLimit(this.#read(`${folder}/${name}`)));
      const limit = Math.min(...limits);
      if (limit === Infinity) continue;
      const usage = Number(this.#read(`${folder}/${files.usage}`) ?? 0);
      const statistics = this.#read(`${folder}/memory.stat`) ?? '';
      // Backtracking: the key is a constant word, and the kernel writes the text.
      const cache = Number(new RegExp(`^${files.cache} (\\d+)$`, 'mu').exec(statistics)?.[1] ?? 0);
      limitBytes = Math.min(limitBytes, limit);
      availableBytes = Math.min(availableBytes, Math.max(0, limit - Math.max(0, usage - cache)));
    }
    return { limitBytes, availableBytes };
  }
}

/** "No limit" is `max` in version 2, and -1 or a number close to 2^63 in version 1. */
function parseLimit(text: string | undefined): number {
  const limit = Number(text);
  return limit > 0 && limit <= Number.MAX_SAFE_INTEGER ? limit : Infinity;
}

/**
 * Finds the folders of this process's group for a controller. `groups` and `mounts` are the texts
 * of /proc/self/cgroup and /proc/self/mountinfo. On a system with both cgroup versions, a
 * controller belongs to version 1 if a version 1 hierarchy lists it.
 */
function findHierarchy(controller: Controller, groups: string, mounts: string): Hierarchy {
  const entries = Array.from(groups.matchAll(/^\d+:([^:\n]*):(.*)$/gmu));
  const legacy = entries.find(([, names = '']) => names.split(',').includes(controller));
  const version = legacy === undefined ? 2 : 1;
  const group = (legacy ?? entries.find(([, names]) => names === ''))?.[2];
  if (group === undefined) return { version, folders: [] };
  // proc(5): id, parent, device, root, mount point, options, optional fields, "-", type, source, super options.
  const candidates = Array.from(
    mounts.matchAll(/^\S+ \S+ \S+ (\S+) (\S+) .* - (\S+) \S+ (\S+)$/gmu),
  )
    .filter(([, , , type, options = '']) =>
      version === 2
        ? type === 'cgroup2'
        : type === 'cgroup' && options.split(',').includes(controller),
    )
    .map(([, root = '', mountPoint = '']) =>
      foldersOf(group, unescapePath(root), unescapePath(mountPoint)),
    );
  return { version, folders: candidates.toSorted((a, b) => b.length - a.length)[0] ?? [] };
}

/**
 * Returns the folders of `group` and its ancestors under one mount, innermost first. A container
 * often mounts only the subtree `root`; a mount that does not contain the group gives no folders.
 */
function foldersOf(group: string, root: string, mountPoint: string): string[] {
  const names = group.split('/').filter((name) => name !== '');
  const rootNames = root.split('/').filter((name) => name !== '');
  const below = names.slice(rootNames.length);
  if (rootNames.some((name, i) => names[i] !== name) || below.includes('..')) return [];
  return Array.from({ length: below.length + 1 }, (_, up) =>
    path.posix.join(mountPoint, ...below.slice(0, below.length - up)),
  );
}

/** mountinfo writes spaces and backslashes as octal escapes. */
function unescapePath(text: string): string {
  return text.replaceAll(/\\([0-7]{3})/gu, (_, octal: string) =>
    String.fromCodePoint(Number.parseInt(octal, 8)),
  );
}
