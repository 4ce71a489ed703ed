import { freeBuffers, type FileSystem } from '@tdnode/common';
import { SEGMENT_HEADER_BYTES } from './format.ts';
import type { SegmentIndex } from './segment-index.ts';

/**
 * The size of one write. A copy-on-write file system needs space even to overwrite, and on a full
 * disk only small writes get it from the reserve.
 */
const WRITE_BYTES = 256 * 1024;

/** A segment whose scan has just verified it. */
export interface VerifiedSegment {
  readonly path: string;
  readonly index: SegmentIndex;
  /** Its header and its intact records. */
  readonly bytes: Uint8Array<ArrayBuffer>;
}

/**
 * Makes a log durable during its recovery, by writing all that is not known to be synced again and
 * then syncing it.
 *
 * A sync alone is not enough. If an earlier sync has failed, its bytes are still readable but never
 * reach the disk, and no process can tell. New records would state that they are synced, and so
 * turn the hole into corruption at the next reboot.
 *
 * The same bytes go to the same place. That takes no space, and a crash at any point loses nothing.
 * They come from the scan, because a second read could find them evicted from the system's cache.
 */
export class UnsyncedSegments {
  readonly #fs: FileSystem;
  readonly #onRecords: ((records: Uint8Array<ArrayBuffer>) => void) | undefined;
  /** Oldest first. Only the newest one or two segments of a log stay here. */
  readonly #segments: VerifiedSegment[] = [];

  /** `onRecords` gets the records of each segment in turn, once their buffer is not needed here. */
  constructor(fs: FileSystem, onRecords?: (records: Uint8Array<ArrayBuffer>) => void) {
    this.#fs = fs;
    this.#onRecords = onRecords;
  }

  /** Adds the next segment, and releases those that `knownSynced` covers. */
  add(segment: VerifiedSegment, knownSynced: number): void {
    const segments = this.#segments;
    segments.push(segment);
    while (segments[0] !== undefined && firstUnsyncedByte(segments[0], knownSynced) === undefined)
      this.#release(segments.shift()!);
  }

  /** Writes and syncs all that lies above `knownSynced`, and releases the segments. */
  rewrite(knownSynced: number): void {
    for (const segment of this.#segments.splice(0)) {
      const from = firstUnsyncedByte(segment, knownSynced);
      if (from !== undefined) this.#rewriteFrom(segment, from);
      this.#release(segment);
    }
  }

  #rewriteFrom({ path, bytes }: VerifiedSegment, from: number): void {
    using handle = this.#fs.open(path, 'write');
    for (let at = from; at < bytes.length; at += WRITE_BYTES)
      handle.write(bytes.subarray(at, at + WRITE_BYTES), at);
    // Nothing depends on an empty segment until its first record is synced.
    if (bytes.length > SEGMENT_HEADER_BYTES) handle.sync();
  }

  #release({ bytes }: VerifiedSegment): void {
    if (this.#onRecords === undefined) freeBuffers([new Uint8Array(bytes.buffer)]);
    else this.#onRecords(bytes.subarray(SEGMENT_HEADER_BYTES));
  }
}

/** Undefined if the whole segment is synced. The sync of any record has covered the header too. */
function firstUnsyncedByte({ index }: VerifiedSegment, knownSynced: number): number | undefined {
  if (knownSynced < index.firstVersion) return 0;
  return knownSynced < index.lastVersion ? index.endOf(knownSynced) : undefined;
}
