import { lstat, readdir } from 'node:fs/promises';

/** What a survey of disk usage needs to know about a file or folder. */
export interface FileFacts {
  readonly isFolder: boolean;
  readonly bytes: number;
  /** The same for all hard links to a file. `links` is their number. */
  readonly inode: unknown;
  readonly links: number;
}

/** Lists files without blocking the thread. Both calls reject with ENOENT. */
export interface FileLister {
  list(folder: string): Promise<readonly string[]>;
  stat(path: string): Promise<FileFacts>;
}

/** Lists real files. It follows no symbolic link, whose target may be on another disk. */
export const nodeFileLister: FileLister = {
  list: (folder) => readdir(folder),
  stat: async (path) => {
    const stats = await lstat(path);
    return {
      isFolder: stats.isDirectory(),
      bytes: stats.size,
      inode: stats.ino,
      links: stats.nlink,
    };
  },
};
