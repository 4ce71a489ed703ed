/**
 * Rebuilds a corrupt manifest as a last resort, when no other replica has complete files and the
 * result is known to be exact.
 */
import type { FileSystem } from '@tdnode/common';
import { isManifestRebuildable, repairStore, type KnownDelete } from '@tdnode/tsdb';
import { visitIntactRecords } from '@tdnode/wal';
import { tidsOfDelete } from '../delete-rows.ts';
import { MetaLoader } from '../meta/meta-loader.ts';

/**
 * Returns the deletes of rows that the meta log (the table metadata's own log, in `meta/`) still
 * has, one entry per delete and table.
 */
export function deletesIn({ meta, deletes }: MetaLoader): KnownDelete[] {
  return deletes.flatMap(({ version, change }) => {
    const { from, to } = change;
    return tidsOfDelete(meta, change).map((tid) => ({ version, tid, from, to }));
  });
}

/**
 * Returns a function that rebuilds the manifest as of version `logStart`; the WAL must have every
 * later version. Returns undefined if a segment may be missing, or if deleted rows could reappear
 * because the meta log lacks some deletes: it has a checkpoint, which keeps none, it ends before
 * `logStart`, or rows were corrected.
 */
export function planRebuild(
  fs: FileSystem,
  folder: string,
  logStart: number,
): (() => void) | undefined {
  const dir = `${folder}/tsdb`;
  const loader = new MetaLoader(`${folder}/meta`);
  visitIntactRecords(fs, `${folder}/meta`, (record) => loader.add(record));
  const hasAllDeletes =
    loader.checkpointBytes === 0 && loader.version >= logStart && !loader.meta.hasCorrections;
  if (!hasAllDeletes || !isManifestRebuildable(fs, dir)) return undefined;
  const known = { logFirstVersion: logStart + 1, deletes: () => deletesIn(loader) };
  return () => void repairStore(fs, dir, { ...known, hasPeers: true, acceptsLoss: false });
}
