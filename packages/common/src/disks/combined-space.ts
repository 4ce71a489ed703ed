import type { DiskFigures } from './disk-health.ts';

/** Sums the size and the free space of disks, counting each file system once. */
export function combinedSpace(
  disks: readonly DiskFigures[],
): Pick<DiskFigures, 'totalBytes' | 'freeBytes'> {
  const distinct = [...new Map(disks.map((disk) => [disk.device, disk])).values()];
  return {
    totalBytes: distinct.reduce((sum, disk) => sum + disk.totalBytes, 0),
    freeBytes: distinct.reduce((sum, disk) => sum + disk.freeBytes, 0),
  };
}

/** A disk of which this share is used gets new vnodes only if no other can take them. */
export const CROWDED_DISK_SHARE = 0.8;
