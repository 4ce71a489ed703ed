/**
 * Finds vnodes on several disks. A vnode has two copies if its disk was absent while it was rebuilt
 * on another, or if an operator copied its folder. A rebuilt replica has a later incarnation in its
 * replica id, which identifies the current copy.
 */
import {
  CorruptionError,
  isLaterIncarnation,
  incarnationOf,
  type FileSystem,
  type VgId,
} from '@tdnode/common';
import { replicaIdIn } from '@tdnode/sync';
import { vnodeFolder, vnodeIds } from './vnode-folder.ts';

/** The folders of one vnode. */
export interface VnodeCopies {
  readonly vgId: VgId;
  readonly folders: readonly string[];
  /** The newest copy, or undefined if that cannot be determined. */
  readonly current: string | undefined;
}

/** Lists the vnodes in `dataDirs` by ascending vgId, without modifying anything. */
export function findVnodes(fs: FileSystem, dataDirs: readonly string[]): VnodeCopies[] {
  const vgIds = new Set(dataDirs.flatMap((dataDir) => vnodeIds({ fs, dataDir })));
  return [...vgIds]
    .sort((a, b) => a - b)
    .map((vgId) => {
      const folders = dataDirs
        .map((dataDir) => vnodeFolder({ dataDir }, vgId))
        .filter((folder) => fs.exists(folder));
      return { vgId, folders, current: newestCopy(fs, folders) };
    });
}

/** The folder whose replica was created after those of all the others, if there is one. */
export function newestCopy(fs: FileSystem, folders: readonly string[]): string | undefined {
  return folders.find((folder) =>
    folders.every((other) => other === folder || isNewerCopy(fs, folder, other)),
  );
}

/**
 * Whether the replica in `folder` has a later incarnation than the one in `other`. False if either
 * replica id is missing or corrupt.
 */
export function isNewerCopy(fs: FileSystem, folder: string, other: string): boolean {
  const [id, otherId] = [replicaIdIn(fs, folder), replicaIdIn(fs, other)];
  return (
    id !== undefined &&
    otherId !== undefined &&
    isLaterIncarnation(incarnationOf(id), incarnationOf(otherId))
  );
}

/** The error for several copies of which none is known to be the newest. */
export function ambiguousCopies([first, ...others]: readonly string[]): CorruptionError {
  const what = `the same vnode is also in ${others.join(' and ')}, and no copy is known to be newer; stop taosd and move all but one out of dataDir`;
  // A folder has no offset to name.
  return Object.assign(new CorruptionError(first!, 0, what), { message: `${first}: ${what}` });
}
