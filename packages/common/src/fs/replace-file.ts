import type { FileSystem } from './file-system.ts';

/**
 * Replaces a small file atomically: after a crash it has either the old or the new contents, and
 * the new ones are durable once this returns. Disk errors are thrown; those before the rename leave
 * the old contents. `permissions` is as in `FileSystem.open`.
 */
export function replaceFile(
  fs: FileSystem,
  path: string,
  bytes: Uint8Array,
  permissions?: number,
): void {
  const handle = fs.open(`${path}.new`, 'create', permissions);
  try {
    handle.write(bytes, 0);
    handle.sync();
  } finally {
    handle.close();
  }
  fs.rename(`${path}.new`, path);
  fs.syncFolder(path.slice(0, path.lastIndexOf('/')));
}
