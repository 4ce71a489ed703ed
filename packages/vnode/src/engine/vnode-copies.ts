/**
 * Finds vnodes on several disks. A vnode has two copies if its disk was absent while it was rebuilt on another, or if an operator
 * copied its folder. A rebuilt replica has a later replica id, which identifies the current copy.
 */
import { CorruptionError, isLaterLife, lifeOf, type FileSystem, type VgId } from '@tdnode/common';
import { replicaIdIn } from '@tdnode/sync';
import { vnodeFolder, vnodeIds } from './vnode-folder.ts';

/** The folders of one vnode. */
export interface VnodeCopies {
  readonly vgId: VgId;
  readonly folders: readonly string[];
  /** Undefined: none of several is known to be the newest. */
  readonly current: string | undefined;
}

/** The vnodes in `dataDirs`, ascending. Changes nothing. */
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

/** False if either replica id is missing or corrupt. */
export function isNewerCopy(fs: FileSystem, folder: string, other: string): boolean {
  const [id, otherId] = [replicaIdIn(fs, folder), replicaIdIn(fs, other)];
  return id !== undefined && otherId !== undefined && isLaterLife(lifeOf(id), lifeOf(otherId));
}

/** The error for copies of which none is the newest. */
export function ambiguousCopies([first, ...others]: readonly string[]): CorruptionError {
  const what = `the same vnode is also in ${others.join(' and ')}, and no copy is known to be newer; stop taosd and move all but one out of dataDir`;
  // A folder has no offset to name.
  return Object.assign(new CorruptionError(first!, 0, what), { message: `${first}: ${what}` });
}
