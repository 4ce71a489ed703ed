import {
  CorruptionError,
  copyAside,
  dnodeOf,
  setAside,
  silentLogger,
  systemClock,
  type FileSystem,
  type RepairReport,
} from '@tdnode/common';
import { RecordType, type VnodeConfig } from '@tdnode/contracts';
import { votersAndStandby, inspectReplica, replicas, saveCutTail } from '@tdnode/sync';
import { repairStore, storeSummary } from '@tdnode/tsdb';
import {
  createEmptyLog,
  firstLogVersion,
  repairLog,
  versionsText,
  visitIntactRecords,
} from '@tdnode/wal';
import { CONFIG, readConfig, writeConfigFile } from '../engine/vnode-folder.ts';
import { PARTS, rebuiltMark, removeRebuiltMark } from '../heal/open-files.ts';
import { deletesIn } from '../heal/rebuild-manifest.ts';
import { MetaStore, versionBeforeMetaLog } from '../meta/meta-store.ts';
import { replicationWithoutTransport } from '../replication/open-replica.ts';
import { VNODE_FOLDERS, Vnode } from '../vnode.ts';
import { RowRangeFormatter, checkVnode, readMeta, storeLossText } from './check.ts';
import { lostLogError } from './lost-files.ts';
import { replayLog } from './replay-log.ts';

/** The input of `repairVnode`. */
export interface VnodeToRepair {
  readonly fs: FileSystem;
  readonly folder: string;
  readonly vgId: number;
  /** The mnode's configuration of this vnode, used if its own cannot be read. */
  readonly mnodeConfig: VnodeConfig | undefined;
}

/** A mutable `RepairReport`. */
class Report implements RepairReport {
  readonly aside: string[] = [];
  readonly lost: string[] = [];
  readonly done: string[] = [];
  readonly failed: string[] = [];
}

/** The membership of a vnode that never had other replicas. The id is arbitrary. */
const ALONE = { voters: [1], learners: [], arbitrator: false };

const quiet = { clock: systemClock, logger: silentLogger };

/**
 * Repairs a damaged vnode so that it opens (docs/operate/recovery.md). An undamaged vnode is not
 * modified.
 *
 * The order matters: the configuration; the store, whose version decides how much of the WAL is
 * needed; the metadata, using the still unrepaired WAL; and the WAL. Finally the vnode is opened
 * once as a check.
 */
export function repairVnode(vnode: VnodeToRepair): RepairReport {
  const { fs, folder } = vnode;
  const report = new Report();
  for (const name of VNODE_FOLDERS) fs.makeFolder(`${folder}/${name}`);
  const config = repairConfig(vnode, report);
  if (config === undefined) return report;
  try {
    const members = inspectReplica(fs, folder)?.config ?? ALONE;
    const hasPeers = votersAndStandby(members).length > 1;
    if (hasPeers) markIfRebuilt(vnode, report);
    else for (const part of PARTS) removeRebuiltMark(fs, folder, part);
    repairStoreFiles(vnode, { config, hasPeers }, report);
    const { flushedVersion, tidEnd } = storeSummary(fs, `${folder}/tsdb`);
    repairMeta(vnode, { flushedVersion, tidEnd }, report);
    if (report.failed.length > 0) return report;
    repairWal(vnode, flushedVersion, report);
    const { loader } = readMeta(fs, folder);
    const unapplied = replayLog(fs, `${folder}/wal`, loader, flushedVersion);
    if (unapplied !== undefined) report.failed.push(`${unapplied.file}: ${unapplied.what}`);
    // A replica with peers is opened only by its dnode.
    if (unapplied !== undefined || replicas(members).length > 1) return report;
    Vnode.open(
      { fs, ...quiet, replication: replicationWithoutTransport(dnodeOf(members.voters[0]!)) },
      folder,
      config,
    ).close();
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    report.failed.push(error.message);
  }
  return report;
}

function repairConfig(
  { fs, folder, vgId, mnodeConfig }: VnodeToRepair,
  report: Report,
): VnodeConfig | undefined {
  const config = readConfig(fs, folder, vgId);
  if (!(config instanceof CorruptionError)) return config;
  if (mnodeConfig === undefined) {
    report.failed.push(`${config.message}, and the mnode does not know vgroup ${vgId}`);
    return undefined;
  }
  if (fs.exists(`${folder}/${CONFIG}`)) report.aside.push(copyAside(fs, `${folder}/${CONFIG}`));
  writeConfigFile(fs, folder, mnodeConfig);
  report.done.push(`${folder}/${CONFIG} rewritten from the mnode's metadata`);
  return mnodeConfig;
}

/**
 * If the metadata or the manifest has to be rebuilt, it may differ from the other replicas'. Leaves
 * a marker file in its folder, which makes the vnode fetch their files when it opens.
 */
function markIfRebuilt({ fs, folder, vgId }: VnodeToRepair, report: Report): void {
  const rebuilt = checkVnode(fs, folder, vgId).filter(
    ({ part, state }) => (part === 'meta' || part === 'manifest') && state === 'damaged',
  );
  if (rebuilt.length === 0) return;
  for (const part of new Set(rebuilt.map((one) => (one.part === 'meta' ? 'meta' : 'tsdb')))) {
    fs.open(rebuiltMark(folder, part), 'create').close();
    fs.syncFolder(`${folder}/${part}`);
  }
  report.done.push(`${folder}: serves the rebuilt files only if no other replica has usable ones`);
}

function repairStoreFiles(
  { fs, folder }: VnodeToRepair,
  { config, hasPeers }: { readonly config: VnodeConfig; readonly hasPeers: boolean },
  report: Report,
): void {
  const repaired = repairStore(fs, `${folder}/tsdb`, {
    logFirstVersion: firstLogVersion(fs, `${folder}/wal`),
    deletes: () => deletesIn(readMeta(fs, folder).loader),
    hasPeers,
  });
  if (repaired === undefined) return;
  const names = new RowRangeFormatter(readMeta(fs, folder).loader.meta, config.options.precision);
  report.aside.push(...repaired.aside);
  for (const damage of repaired.lost)
    report.lost.push(`${damage.file}: ${storeLossText(damage, names)} (${damage.what})`);
  if (hasPeers && repaired.lost.length > 0)
    report.done.push(`${folder}: the lost rows are fetched from other replicas after the start`);
  if (repaired.isManifestNew)
    report.done.push(`${folder}/tsdb/manifest rebuilt from the segment files`);
  else report.done.push(`${folder}/tsdb: readable data copied to new segment files`);
}

/** Brings the metadata up to the store's version, as far as the changes can be recovered. */
function repairMeta(
  { fs, folder }: VnodeToRepair,
  store: { readonly flushedVersion: number; readonly tidEnd: number },
  report: Report,
): void {
  const path = `${folder}/meta`;
  const repaired = repairLog(fs, path, versionBeforeMetaLog(fs, path));
  if (repaired !== undefined) {
    report.aside.push(...repaired.aside);
    report.done.push(`${path}: kept the complete records before the damage`);
  }
  if (readMeta(fs, folder).error !== undefined) {
    for (const name of fs.list(path))
      if (name.endsWith('.log')) report.aside.push(setAside(fs, `${path}/${name}`));
    fs.syncFolder(path);
  }
  const metaStore = MetaStore.open(fs, path, quiet);
  try {
    const known = metaStore.version;
    if (known >= store.flushedVersion) return;
    const logFirst = firstLogVersion(fs, `${folder}/wal`) ?? Infinity;
    const reached =
      logFirst <= known + 1 ? replayChanges(fs, folder, metaStore, store.flushedVersion) : known;
    if (reached >= store.flushedVersion) {
      metaStore.save(store.flushedVersion);
      report.done.push(`${path}: changes after version ${known} recovered from the WAL`);
      return;
    }
    if (metaStore.meta.tables.size === 0 && store.tidEnd > 1) {
      report.failed.push(
        `${path}: all table definitions are lost, and the WAL begins at ${logFirst}: restore the vnode from a backup, or drop the database`,
      );
      return;
    }
    // Recovery takes damage in the last record for a torn tail, and saves it as a `.cut` file. Set
    // those files aside, because the checkpoint of `rebase` would remove them.
    for (const name of fs.list(path))
      if (name.endsWith('.cut')) report.aside.push(setAside(fs, `${path}/${name}`));
    fs.syncFolder(path);
    metaStore.rebase(store.flushedVersion, store.tidEnd);
    const range = versionsText(reached + 1, store.flushedVersion);
    report.lost.push(
      `${path}: changes in ${range}: tables created in that range return "Invalid table ID" until they are dropped and recreated; tags set in that range keep their old values`,
    );
  } finally {
    metaStore.close();
  }
}

/**
 * Applies the changes in the vnode's WAL up to `upTo`. Returns the last version that could be read.
 */
function replayChanges(fs: FileSystem, folder: string, metaStore: MetaStore, upTo: number): number {
  let reached = metaStore.version;
  visitIntactRecords(fs, `${folder}/wal`, ({ version, type, payload }) => {
    if (version > upTo) return;
    reached = Math.max(reached, version);
    if (type === RecordType.change) metaStore.apply(version, payload);
  });
  return reached;
}

function repairWal({ fs, folder }: VnodeToRepair, flushedVersion: number, report: Report): void {
  const path = `${folder}/wal`;
  if (lostLogError(fs, folder, flushedVersion) !== undefined) {
    saveCutTail(fs, folder);
    createEmptyLog(fs, path, flushedVersion);
    report.lost.push(`${path}: every version after ${flushedVersion}, if there were any`);
    return;
  }
  const repaired = repairLog(fs, path, flushedVersion, () => saveCutTail(fs, folder));
  if (repaired === undefined) return;
  report.aside.push(...repaired.aside);
  const { lost } = repaired;
  if (lost === undefined)
    report.done.push(`${path}: removed damaged versions that were already flushed`);
  else report.lost.push(`${path}: ${versionsText(lost.firstVersion, lost.lastVersion)}`);
}
