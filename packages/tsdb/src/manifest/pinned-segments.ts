/** Pins segment files so that a store can be copied while it keeps running. */
import { crc32 } from 'node:zlib';
import { SequentialPrefetch } from '@tdnode/common';
import { backgroundPrefetcher } from '../prefetch/background-steps.ts';
import { encodeManifest } from './format.ts';
import type { FileSet } from './file-set.ts';
import { segmentName } from './manifest.ts';
import type { SegmentFile } from './segment-file.ts';

const READ_BYTES = 256 << 10;

/** One pinned segment file. */
export interface PinnedSegment {
  /** Relative to the store's folder. */
  readonly name: string;
  readonly size: number;
  /** CRC-32 of the whole file. */
  readonly crc: number;
  /** Like `FileHandle.read`. Throws CorruptionError or an I/O error. */
  read(into: Uint8Array, position: number): number;
}

/** Segment files that stay readable until `release`, even if the store compacts or expires them. */
export interface PinnedSegments {
  readonly files: readonly PinnedSegment[];
  /** The encoded manifest that lists them. */
  readonly manifest: Uint8Array;
  release(): void;
}

/** Exposes a file set that the caller has retained. `release` must drop that reference. */
export function pinSegments(set: FileSet, release: () => void): PinnedSegments {
  const files = set.allFiles.map((file, i) => {
    // Use the manifest's entry: it may have a checksum that was added after `file.entry` was read.
    const { partition, seq, info } = set.manifest.segments[i]!;
    return {
      name: segmentName(partition, seq),
      size: info.sizeBytes,
      crc: info.crc === 0 ? checksum(file) : info.crc,
      read: (into: Uint8Array, position: number) => file.read(into, position),
    };
  });
  return { files, manifest: encodeManifest(set.manifest), release };
}

/** The files of a set whose checksums are known. */
export function knownSegments({ manifest }: FileSet): Omit<PinnedSegment, 'read'>[] {
  return manifest.segments.flatMap(({ partition, seq, info: { sizeBytes, crc } }) =>
    crc === 0 ? [] : [{ name: segmentName(partition, seq), size: sizeBytes, crc }],
  );
}

/** Computes a checksum that the writer did not record and the background job has not yet added. */
function checksum(file: SegmentFile): number {
  const steps = runChecksum(file);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/** Computes the CRC-32 of a whole file, yielding after each chunk and to wait for the disk. */
export function* runChecksum(file: SegmentFile): Generator<void, number> {
  const buffer = new Uint8Array(READ_BYTES);
  const prefetcher = backgroundPrefetcher();
  const whole = { path: file.path, position: 0, length: file.entry.info.sizeBytes };
  using prefetch = prefetcher && new SequentialPrefetch(prefetcher, whole);
  let crc = 0;
  for (let at = 0; ;) {
    if (prefetch?.reach(at + READ_BYTES) === false) yield;
    const count = file.read(buffer, at);
    if (count === 0) return crc;
    crc = crc32(buffer.subarray(0, count), crc);
    at += count;
    prefetch?.pass(at);
    yield;
  }
}
