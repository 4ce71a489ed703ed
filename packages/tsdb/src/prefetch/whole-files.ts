import { isSystemError, type FileSystem, type WantedRange } from '@tdnode/common';
import { backgroundPrefetcher } from './background-steps.ts';
import { HeldRanges } from './held-ranges.ts';

/**
 * Calls `read`, which reads some files whole and in one step. In background work, it first waits
 * until the files are in the system's cache, and afterwards evicts the bytes that it has loaded.
 */
export function* withLoadedFiles(
  fs: FileSystem,
  listPaths: () => readonly string[],
  read: () => void,
): Generator<undefined, void> {
  const prefetcher = backgroundPrefetcher();
  const held = new HeldRanges(prefetcher);
  try {
    if (prefetcher !== undefined) yield* held.load(rangesOf(fs, listPaths));
    read();
  } finally {
    held.close();
  }
}

function rangesOf(fs: FileSystem, listPaths: () => readonly string[]): WantedRange[] {
  try {
    return listPaths().map((path) => ({ path, position: 0, length: sizeOf(fs, path) }));
  } catch (error) {
    // Load nothing. `read` will meet the same error, and handles it.
    if (isSystemError(error)) return [];
    throw error;
  }
}

function sizeOf(fs: FileSystem, path: string): number {
  using handle = fs.open(path, 'read');
  return handle.size();
}
