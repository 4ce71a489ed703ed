import { shortageText } from '@tdnode/common';
import type { DiskReport } from '@tdnode/contracts';
import { minimalFreeBytesOf, type ScoredDnode } from '../balance/score.ts';

/** Names the limit that a dnode's short disk has reached, in words to follow "the disk". */
export function limitText(dnode: Pick<ScoredDnode, 'reserveBytes'>, disk: DiskReport): string {
  // Without inodes or quota, a full disk may still show free bytes.
  const freeBytes = disk.state === 'full' ? 0 : disk.freeBytes;
  return shortageText({ freeBytes, minimalFreeBytes: minimalFreeBytesOf(dnode, disk) });
}
