import { open, unlink, writeFile } from 'node:fs/promises';
import {
  filler,
  largestDraw,
  readVolumeSpace,
  refillReserve,
  type DiskHealth,
} from '@tdnode/common';

const PROBE_BYTES = 4096;
/** The files that a full disk must have inodes for. A flush creates several. */
const SPARE_FILES = 16;

/**
 * Measures a disk's space, refills its reserve, creates a file, and writes and syncs `dnode/probe`.
 * Rejects with the disk's error. That file is empty between probes, so that each needs new space. Its
 * folder is not created, so the probe also fails if the disk has been unmounted.
 */
export async function probeDisk(disk: DiskHealth): Promise<void> {
  const { folder, reserve } = disk.shared;
  const noteFree = disk.ledger.beginReading();
  const space = await readVolumeSpace(folder);
  noteFree(space.freeBytes);
  disk.setFigures(space);
  if (reserve !== undefined) await refillReserve(reserve);

  // A full disk needs some room to spare, or the next write would fill it again.
  const isFull = disk.state === 'full';
  await probeInodes(folder, isFull ? SPARE_FILES : 1);
  const spareBytes = isFull && reserve !== undefined ? largestDraw(reserve) : 0;
  const bytes = PROBE_BYTES + spareBytes;
  const file = await open(`${folder}/dnode/probe`, 'w');
  try {
    // After a short write, the next one reports the error.
    for (let at = 0; at < bytes;) at += (await file.writev(filler(bytes - at), at)).bytesWritten;
    const began = performance.now();
    await file.datasync();
    disk.setFigures({ probeMs: performance.now() - began });
  } finally {
    await file.truncate(0).finally(() => file.close());
  }
}

/** Creates empty files and removes them. The free inodes in `statfs` leave out quotas, and some file systems invent them. */
async function probeInodes(folder: string, count: number): Promise<void> {
  const created: string[] = [];
  try {
    while (created.length < count) {
      const file = `${folder}/dnode/probe-${created.length}`;
      await writeFile(file, '');
      created.push(file);
    }
  } finally {
    for (const file of created) await unlink(file);
  }
}
