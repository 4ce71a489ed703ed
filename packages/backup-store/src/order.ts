/** The order in which backups were taken. Clocks may be wrong, so each cluster also numbers its own. */
import type { Taken } from './manifest.ts';

/** Above 0 if `a` is the later of two backups of one cluster. Those without a serial precede the others. */
export function compareBackups(a: Taken, b: Taken): number {
  return (a.serial ?? 0) - (b.serial ?? 0) || a.takenAt - b.takenAt;
}

/** Sorts backups, oldest first. Only their times can order those of different clusters. */
export function inOrder<T extends Taken>(backups: readonly T[]): T[] {
  const byCluster = Map.groupBy(backups.toSorted(compareBackups), ({ clusterId }) => clusterId);
  const byTime = backups.toSorted((a, b) => a.takenAt - b.takenAt);
  return byTime.map(({ clusterId }) => byCluster.get(clusterId)!.shift()!);
}
