/** Notices the reads that miss the system's cache, at almost no cost to those that do not. */
import type { FileHandle } from '../fs/file-system.ts';
import type { LoadQueue } from './load-queue.ts';
import { currentPrefetcher } from './prefetcher.ts';

/** A read from the cache takes less than this: a system call, and a copy into untouched memory. */
const CACHED_READ_MS = 0.05;
const CACHED_BYTES_PER_MS = 1 << 20;

/** A file that is being read. */
export interface ObservedFile {
  readonly path: string;
  readonly handle: FileHandle;
  readonly loads: LoadQueue;
}

let wasLastReadSlow = false;

/** Like `FileHandle.read`. A miss is reported to the running work's prefetcher, which may throw ColdRestart. */
export function observedRead(file: ObservedFile, into: Uint8Array, position: number): number {
  const { path, handle, loads } = file;
  const prefetcher = currentPrefetcher();
  const watch = prefetcher?.watchRead() ?? 'timed';
  if (watch === 'unwatched') return handle.read(into, position);

  let began = loads.clock.monotonic();
  if (watch === 'checked' && loads.isWary(began)) {
    const length = Math.min(into.length, handle.size() - position);
    if (loads.isCached({ path, position, length }) === false) prefetcher?.noteMiss(0, 0);
    began = loads.clock.monotonic();
  }

  const bytes = handle.read(into, position);
  const tookMs = loads.clock.monotonic() - began;
  const isSlow = tookMs > CACHED_READ_MS + bytes / CACHED_BYTES_PER_MS;
  // A cached read is slow too if the thread loses its core, but rarely twice in a row.
  const hasMissed = isSlow && (loads.cache.hasUsedDisk() || wasLastReadSlow);
  wasLastReadSlow = isSlow;
  if (hasMissed) {
    loads.countBlockingRead(path, bytes, tookMs);
    prefetcher?.noteMiss(bytes, tookMs);
  }
  return bytes;
}
