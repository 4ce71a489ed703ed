import { assert } from '@tdnode/common';
import type { MemoryFileSystem } from './fs/memory-file-system.ts';

/** Checks for leaked file handles at the end of a test. Throws with their paths. */
export function assertNothingOpen(fs: MemoryFileSystem): void {
  assert(fs.openPaths.length === 0, `open files: ${fs.openPaths.join(', ')}`);
}
