/**
 * Rebuilds a corrupt manifest as a last resort, when no other replica has complete files and the
 * result is known to be exact.
 */
import type { FileSystem } from '@tdnode/common';
import { isManifestRebuildable, repairStore, type KnownDelete } from '@tdnode/tsdb';
import { visitIntactRecords } from '@tdnode/wal';
import { tidsOfDelete } from '../delete-rows.ts';
import { MetaLoader } from '../meta/meta-loader.ts';

/** Returns the deletes that the meta log still has, one entry per table. */
export function deletesIn({ meta, deletes }: MetaLoader): KnownDelete[] {
  return deletes.flatMap(({ version, change }) => {
    const { from, to } = change;
    return tidsOfDelete(meta, change).map((tid) => ({ version, tid, from, to }));
  });
}

/**
 * Returns a function that rebuilds the manifest as of `logStart`, after which the WAL has every
 * version. Returns undefined if a segment may be missing, or if deleted rows could reappear because
 * a meta log checkpoint has dropped its deletes.
 */
export function planRebuild(
  fs: FileSystem,
  folder: string,
  logStart: number,
): (() => void) | undefined {
  const dir = `${folder}/tsdb`;
  const loader = new MetaLoader(`${folder}/meta`);
  visitIntactRecords(fs, `${folder}/meta`, (record) => loader.add(record));
  const hasAllDeletes = loader.checkpointBytes === 0 && loader.version >= logStart;
  if (!hasAllDeletes || !isManifestRebuildable(fs, dir)) return undefined;
  const known = { logFirstVersion: logStart + 1, deletes: () => deletesIn(loader) };
  return () => void repairStore(fs, dir, { ...known, hasPeers: true, acceptsLoss: false });
}
