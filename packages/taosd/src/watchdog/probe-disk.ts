import { open, statfs } from 'node:fs/promises';
import { filler, largestDraw, refillReserve, type DiskHealth } from '@tdnode/common';

const PROBE_BYTES = 4096;

/**
 * Measures a disk's space, refills its reserve, and writes and syncs `dnode/probe`. Rejects with the
 * disk's error. The file is empty between probes, so that each needs new space. Its folder is not
 * created, so the probe also fails if the disk has been unmounted.
 */
export async function probeDisk(disk: DiskHealth): Promise<void> {
  const { folder, reserve } = disk.shared;
  const noteFree = disk.ledger.beginReading();
  const { blocks, bavail, bsize } = await statfs(folder);
  noteFree(bavail * bsize);
  disk.setFigures({ totalBytes: blocks * bsize, freeBytes: bavail * bsize });
  if (reserve !== undefined) await refillReserve(reserve);

  // A full disk needs some room to spare, or the next write would fill it again.
  const spareBytes = disk.state === 'full' && reserve !== undefined ? largestDraw(reserve) : 0;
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
