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
  const asked = folders.map(async (folder) => {
    const [{ dev }, space] = await Promise.all([stat(folder), statfs(folder)]);
    return [dev, space] as const;
  });
  const answers = (await Promise.allSettled(asked)).filter((one) => one.status === 'fulfilled');
  if (answers.length === 0) await Promise.all(asked);
  const disks = [...new Map(answers.map(({ value }) => value)).values()];
  const free = disks.map(({ bavail, bsize }) => bavail * bsize);
  return {
    totalBytes: disks.reduce((sum, { blocks, bsize }) => sum + blocks * bsize, 0),
    freeBytes: free.reduce((sum, bytes) => sum + bytes, 0),
    mostFreeBytes: Math.max(0, ...free),
  };
}
