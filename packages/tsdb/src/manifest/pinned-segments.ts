/** Segment files that stay readable until they are let go, whatever the store does meanwhile: for a copy of it. */
import { crc32 } from 'node:zlib';
import { encodeManifest } from './format.ts';
import type { FileSet } from './file-set.ts';
import { segmentName } from './manifest.ts';
import type { SegmentFile } from './segment-file.ts';

const READ_BYTES = 256 << 10;

/** One file of them. */
export interface PinnedSegment {
  /** Within the store's folder. */
  readonly name: string;
  readonly size: number;
  /** CRC-32 of the whole file. */
  readonly crc: number;
  /** As `FileHandle.read`; throws CorruptionError or what the disk throws. */
  read(into: Uint8Array, position: number): number;
}

/** See the head of this file. */
export interface PinnedSegments {
  readonly files: readonly PinnedSegment[];
  /** The manifest that names them, encoded from memory. */
  readonly manifest: Uint8Array;
  release(): void;
}

/** The files of a set that the caller owns; `release` gives it back. */
export function pinSegments(set: FileSet, release: () => void): PinnedSegments {
  const files = set.named.map((file, i) => {
    // The manifest may have learnt a checksum that the file, shared with older manifests, does not know.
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

/** Of a file whose maker did not note it, and to which the background has not come yet. */
function checksum(file: SegmentFile): number {
  const steps = runChecksum(file);
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/** The CRC-32 of a whole file; a generator that stops after each piece. */
export function* runChecksum(file: SegmentFile): Generator<void, number> {
  const buffer = new Uint8Array(READ_BYTES);
  let crc = 0;
  for (let at = 0; ;) {
    const count = file.read(buffer, at);
    if (count === 0) return crc;
    crc = crc32(buffer.subarray(0, count), crc);
    at += count;
    yield;
  }
}
