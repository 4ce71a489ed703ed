/**
 * Pure computation of a dnode's load score, as `show scores` prints it. The unit is vnodes per
 * core; lower is better.
 */
import type { DiskReport, HostLoad } from '@tdnode/contracts';

/** The inputs of a score. */
export interface ScoredDnode {
  readonly id: number;
  /** 0 if not known yet, which counts as one core. */
  readonly cores: number;
  readonly hasMnode: boolean;
  readonly load: HostLoad;
  readonly disks?: readonly DiskReport[];
  /** Its `minimalDataDirGB`, if it reports that. */
  readonly reserveBytes?: number | undefined;
  /** Vnode count once the running moves have finished. */
  readonly vnodes: number;
}

export interface Score {
  readonly system: number;
  /** Always 0, as in TDengine 2.1.2. */
  readonly custom: number;
  readonly module: number;
  readonly vnode: number;
  readonly total: number;
}

const IDLE = 0;
const BUSY = 10;
const FULL = 50;

/** Computes the columns of `show scores`. */
export function scoreOf(dnode: ScoredDnode, mnodeEqualVnodeNum: number): Score {
  const { cpu, memory, disk, bandwidth } = dnode.load;
  const system = grade(cpu) + grade(memory) + grade(disk) + grade(bandwidth, 30, 80);
  const cores = Math.max(1, dnode.cores);
  const module = dnode.hasMnode ? mnodeEqualVnodeNum / cores : 0;
  const vnode = dnode.vnodes / cores;
  return { system, custom: 0, module, vnode, total: system + module + vnode };
}

/**
 * Returns the slowly changing part of the score, which drives placement and moves. CPU, memory and
 * bandwidth fluctuate with the workload, including the moves themselves, so using them would make
 * vnodes oscillate. Disks have their own rules, in space.ts.
 */
export function placementScore(dnode: ScoredDnode, mnodeEqualVnodeNum: number): number {
  const { module, vnode } = scoreOf(dnode, mnodeEqualVnodeNum);
  return module + vnode;
}

/** Returns false if a dnode reports its disks, and none of them is `ok`. */
export function hasWritableDisk({ disks = [] }: Pick<ScoredDnode, 'disks'>): boolean {
  return disks.length === 0 || disks.some(({ state }) => state === 'ok');
}

/** Returns whether none of a dnode's disks has `minimalDataDirGB` free. */
export function isShortOfSpace({ load }: Pick<ScoredDnode, 'load'>): boolean {
  return load.disk >= 100;
}

/** Returns what `minimalDataDirGB` asks of one of a dnode's disks; 0 before its first report. */
export function minimalFreeBytesOf(
  { reserveBytes = 0 }: Pick<ScoredDnode, 'reserveBytes'>,
  { account }: Pick<DiskReport, 'account'>,
): number {
  return account?.minimalFreeBytes ?? reserveBytes;
}

/** Returns whether a dnode's disks can take another vnode. */
export function hasDiskSpace(dnode: Pick<ScoredDnode, 'load' | 'disks'>): boolean {
  return hasWritableDisk(dnode) && !isShortOfSpace(dnode);
}

/** Converts a resource's utilization to score points. */
function grade(percent: number, busyFrom = 80, fullFrom = 90): number {
  if (percent < busyFrom) return IDLE;
  return percent < fullFrom ? BUSY : FULL;
}
