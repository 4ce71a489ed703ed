/**
 * Preserves files that a repair changes, as `<file>.damaged-<n>` with the first unused n. Only the
 * operator removes such files (docs/operate/recovery.md).
 */
import type { FileSystem } from './file-system.ts';

const COPY_BYTES = 1 << 20;

/** Renames a file out of the way; returns its new name. The caller syncs the folder. */
export function setAside(fs: FileSystem, path: string): string {
  const aside = unusedAsideName(fs, path);
  fs.rename(path, aside);
  return aside;
}

/**
 * Copies a file from byte `from` on to a `.damaged-<n>` file, and returns that name. The caller
 * syncs the folder.
 */
export function copyAside(fs: FileSystem, path: string, from = 0): string {
  const aside = unusedAsideName(fs, path);
  copyFile(fs, path, aside, from);
  return aside;
}

/**
 * Copies a file from byte `from` onwards to the new file `to`, and syncs the copy. The caller syncs
 * the folder.
 */
export function copyFile(fs: FileSystem, path: string, to: string, from = 0): void {
  using source = fs.open(path, 'read');
  using target = fs.open(to, 'create');
  const chunk = new Uint8Array(COPY_BYTES);
  for (let at = from; ;) {
    const count = source.read(chunk, at);
    if (count === 0) break;
    target.write(chunk.subarray(0, count), at - from);
    at += count;
  }
  target.sync();
}

function unusedAsideName(fs: FileSystem, path: string): string {
  for (let n = 1; ; n++) {
    const name = `${path}.damaged-${n}`;
    if (!fs.exists(name)) return name;
  }
}
