import { stat, statfs } from 'node:fs/promises';

/** The combined size and free space of some file systems. */
export interface DiskSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
  /** The free space of the file system that has the most. */
  readonly mostFreeBytes: number;
}

/**
 * Measures the file systems that hold `folders`, counting each once. A folder that cannot be read
 * is skipped; rejects only if all fail.
 */
export async function readDiskSpace(folders: readonly string[]): Promise<DiskSpace> {
  const readings = folders.map(async (folder) => {
    const [{ dev }, space] = await Promise.all([stat(folder), statfs(folder)]);
    return [dev, space] as const;
  });
  const succeeded = (await Promise.allSettled(readings)).filter(
    (one) => one.status === 'fulfilled',
  );
  if (succeeded.length === 0) await Promise.all(readings);
  const disks = [...new Map(succeeded.map(({ value }) => value)).values()];
  const free = disks.map(({ bavail, bsize }) => bavail * bsize);
  return {
    totalBytes: disks.reduce((sum, { blocks, bsize }) => sum + blocks * bsize, 0),
    freeBytes: free.reduce((sum, bytes) => sum + bytes, 0),
    mostFreeBytes: Math.max(0, ...free),
  };
}
