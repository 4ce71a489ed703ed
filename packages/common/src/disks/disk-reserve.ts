/**
 * Space that is held back on a data disk, so that elections, drops and expiry still work when the
 * disk is full. It is given out piece by piece to writes that have just failed, because whatever
 * has filled the disk would take any space that stayed free.
 */
import { randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import { promisify } from 'node:util';

/** An open file without a name, so that it is neither copied with the folder nor left behind. */
export interface DiskReserve {
  readonly descriptor: number;
  /** Its size when nothing has been given out. */
  readonly bytes: number;
}

const MAX_BYTES = 8 * 1024 * 1024;
const MAX_SHARE_OF_DISK = 1 / 16;
/** Given out beyond the size of a write, for the file system's own records. */
const SLACK_BYTES = 64 * 1024;
const FILLER_BYTES = 256 * 1024;

/** Creates an empty reserve on a disk of `totalBytes`. The name `file` is used only for a moment. */
export function openReserve(file: string, totalBytes: number): DiskReserve {
  const descriptor = fs.openSync(file, 'a');
  fs.unlinkSync(file);
  return { descriptor, bytes: Math.min(MAX_BYTES, Math.floor(totalBytes * MAX_SHARE_OF_DISK)) };
}

/** The size of the largest write that the reserve serves. */
export function largestDraw(reserve: DiskReserve): number {
  return Math.floor(reserve.bytes / 4);
}

/** Frees space for a write of `bytes`. Returns false if less than `keptBytes` would be left. */
export function drawOnReserve(reserve: DiskReserve, bytes: number, keptBytes: number): boolean {
  const left = fs.fstatSync(reserve.descriptor).size - bytes - SLACK_BYTES;
  if (left < keptBytes) return false;
  fs.ftruncateSync(reserve.descriptor, left);
  return true;
}

/** Takes back what was given out. If the disk has less, takes that and rejects with its error. */
export async function refillReserve({ descriptor, bytes }: DiskReserve): Promise<void> {
  for (;;) {
    const { size } = await promisify(fs.fstat)(descriptor);
    if (size >= bytes) return;
    await promisify(fs.writev)(descriptor, filler(bytes - size));
  }
}

/** The parts of one write that takes `bytes` of space. Zeros would take none if compressed. */
export function filler(bytes: number): Buffer[] {
  const random = randomBytes(Math.min(bytes, FILLER_BYTES));
  const parts: Buffer[] = [];
  for (let left = bytes; left > 0; left -= random.length) parts.push(random.subarray(0, left));
  return parts;
}
