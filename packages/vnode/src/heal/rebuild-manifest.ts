/** The last resort of a replica with a corrupt manifest when no other has complete files: it rebuilds the manifest, if that is exact. */
import type { FileSystem } from '@tdnode/common';
import { isManifestRebuildable, repairStore, type KnownDelete } from '@tdnode/tsdb';
import { visitSound } from '@tdnode/wal';
import { tidsOfDelete } from '../delete-rows.ts';
import { MetaLoader } from '../meta/meta-loader.ts';

/** The deletes that the meta log still has, by table. */
export function deletesIn({ meta, deletes }: MetaLoader): KnownDelete[] {
  return deletes.flatMap(({ version, change }) => {
    const { from, to } = change;
    return tidsOfDelete(meta, change).map((tid) => ({ version, tid, from, to }));
  });
}

/**
 * The work that rebuilds the manifest as of `logStart`, after which the WAL has every version. Undefined: a segment may be missing, or
 * deleted rows could return, because a checkpoint of the meta log has dropped its deletes.
 */
export function planRebuild(
  fs: FileSystem,
  folder: string,
  logStart: number,
): (() => void) | undefined {
  const dir = `${folder}/tsdb`;
  const loader = new MetaLoader(`${folder}/meta`);
  visitSound(fs, `${folder}/meta`, (record) => loader.add(record));
  const hasAllDeletes = loader.checkpointBytes === 0 && loader.version >= logStart;
  if (!hasAllDeletes || !isManifestRebuildable(fs, dir)) return undefined;
  const known = { logFirstVersion: logStart + 1, deletes: () => deletesIn(loader) };
  return () => void repairStore(fs, dir, { ...known, hasPeers: true, acceptsLoss: false });
}
