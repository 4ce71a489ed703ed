/**
 * Offline check and repair of the mnode's files. See docs/operate/recovery.md.
 *
 * After a repair that lost records, no id is issued that a vnode already uses.
 */
import {
  CorruptionError,
  setAside,
  silentLogger,
  systemClock,
  type FileFinding,
  type FileSystem,
  type RepairReport,
  type VgId,
} from '@tdnode/common';
import type { VnodeConfig } from '@tdnode/contracts';
import { stateFileCorruption, bootstrapReplica, saveCutTail } from '@tdnode/sync';
import {
  Log,
  FIRST_INTERNAL_TYPE,
  createEmptyLog,
  checkLog,
  firstLogVersion,
  logFindings,
  repairLog,
  versionsText,
  visitIntactRecords,
} from '@tdnode/wal';
import { applyRecord } from './apply.ts';
import { BatchReader } from './batch.ts';
import { CheckpointFile } from './checkpoint-file.ts';
import { checkpointImage, readCheckpoint, type Checkpoint } from './checkpoint.ts';
import { loneCluster, type LoneCluster } from './lone-cluster.ts';
import { lostLog } from './sdb.ts';
import { mnodeReplicaId, type SdbState } from './state.ts';

/**
 * Checks the mnode folder `dir` and returns one finding per file, or none if this host has no
 * mnode.
 */
export function checkMnode(fs: FileSystem, dir: string): FileFinding[] {
  if (!fs.exists(dir)) return [];
  const path = `${dir}/checkpoint`;
  const checkpoint = checkpointOf(fs, dir);
  const findings: FileFinding[] = [];
  const state = stateFileCorruption(fs, dir);
  if (state !== undefined) findings.push(findingOf('replica', state, 'the mnode membership'));
  if (checkpoint instanceof CorruptionError)
    findings.push(findingOf('checkpoint', checkpoint, 'all metadata'));
  else if (fs.exists(path))
    findings.push({
      part: 'checkpoint',
      file: path,
      bytes: checkpoint.bytes,
      state: 'ok',
      offset: 0,
      what: '',
      affected: '',
    });
  const wal = `${dir}/wal`;
  if (!fs.exists(wal)) return findings;
  const version =
    checkpoint instanceof CorruptionError
      ? (firstLogVersion(fs, wal) ?? 1) - 1
      : checkpoint.version;
  const gone = lostLog(fs, dir, version);
  if (gone !== undefined)
    return [...findings, findingOf('log', gone, `changes after version ${version}`)];
  return [...findings, ...logFindings(checkLog(fs, wal, version), 'log')];
}

/** The highest ids that the vnodes on this host use. */
export interface UsedIds {
  readonly uid: number;
  readonly vgId: number;
}

/**
 * Repairs `dir`, or does nothing if it is undamaged. `usedIds` is called only if records were lost.
 */
export function repairMnode(fs: FileSystem, dir: string, usedIds: () => UsedIds): RepairReport {
  const report = {
    aside: [] as string[],
    lost: [] as string[],
    done: [] as string[],
    failed: [] as string[],
  };
  if (!fs.exists(`${dir}/wal`)) return report;
  const state = stateFileCorruption(fs, dir);
  if (state !== undefined) {
    report.failed.push(
      `${state.message}: start taosd if another dnode has an mnode, which resynchronizes this one; otherwise restore ${dir} from a backup`,
    );
    return report;
  }
  const wal = `${dir}/wal`;
  let checkpoint = checkpointOf(fs, dir);
  if (checkpoint instanceof CorruptionError) {
    if (firstLogVersion(fs, wal) !== 1) {
      report.failed.push(
        `${checkpoint.message}; the WAL does not reach back to version 1: restore ${dir} from a backup`,
      );
      return report;
    }
    report.aside.push(setAside(fs, `${dir}/checkpoint`));
    fs.syncFolder(dir);
    report.done.push(`${dir}: metadata rebuilt from the WAL, which begins with version 1`);
    checkpoint = readCheckpoint(fs, dir);
  }
  repairWal(fs, dir, checkpoint.version, report);
  try {
    if (report.lost.length > 0) skipUsedIds(fs, dir, usedIds());
    requireReadable(fs, dir);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    report.failed.push(error.message);
  }
  return report;
}

function repairWal(
  fs: FileSystem,
  dir: string,
  version: number,
  report: { readonly aside: string[]; readonly lost: string[]; readonly done: string[] },
): void {
  const wal = `${dir}/wal`;
  if (lostLog(fs, dir, version) !== undefined) {
    saveCutTail(fs, dir);
    createEmptyLog(fs, wal, version);
    report.lost.push(`${wal}: every change after version ${version}, if there were any`);
    return;
  }
  const repaired = repairLog(fs, wal, version, () => saveCutTail(fs, dir));
  if (repaired === undefined) return;
  report.aside.push(...repaired.aside);
  const { lost } = repaired;
  if (lost === undefined)
    report.done.push(`${wal}: removed damaged versions that were already in the checkpoint`);
  else {
    const range = versionsText(lost.firstVersion, lost.lastVersion);
    report.lost.push(
      `${wal}: changes in ${range}: databases, tables and users created in that range are lost`,
    );
  }
}

/**
 * Writes a checkpoint whose next ids are above those in use, and resets the replica to a group of
 * one at that version. Throws CorruptionError if the metadata lists other mnodes, which have the
 * lost records.
 */
function skipUsedIds(fs: FileSystem, dir: string, used: UsedIds): void {
  const { state, version } = readState(fs, dir);
  state.nextUid = Math.max(state.nextUid, used.uid + 1);
  state.nextVgId = Math.max(state.nextVgId, used.vgId + 1);
  const image = checkpointImage(state, version);
  const [mnode, ...others] = state.mnodes.values();
  if (others.length > 0)
    throw new CorruptionError(dir, 0, 'other mnodes have the lost data: move this folder away');
  const owner = mnode === undefined ? 1 : mnodeReplicaId(mnode);
  const config = { voters: [owner], learners: [], arbitrator: false };
  bootstrapReplica(fs, dir, { owner, config, filesVersion: version });
  new CheckpointFile(fs, dir, image).finish();
}

/** Throws CorruptionError unless the checkpoint and the WAL are fully readable. */
function requireReadable(fs: FileSystem, dir: string): void {
  const { state, version } = readCheckpoint(fs, dir);
  const options = { clock: systemClock, logger: silentLogger, flushedVersion: version };
  const log = Log.open(fs, `${dir}/wal`, { ...options, beforeCut: () => saveCutTail(fs, dir) });
  const batches = new BatchReader();
  try {
    log.read(version + 1, ({ type, payload }) => {
      if (type < FIRST_INTERNAL_TYPE)
        for (const record of batches.read(payload)) applyRecord(state, record);
    });
  } finally {
    log.close();
  }
}

/** Returns the configuration of every vnode, as far as the metadata is readable. Read-only. */
export function readVnodeConfigs(fs: FileSystem, dir: string): VnodeConfig[] {
  if (!fs.exists(dir) || checkpointOf(fs, dir) instanceof CorruptionError) return [];
  const { state } = readState(fs, dir);
  return [...state.dbs.values()].flatMap((db) =>
    db.vgroups.map(({ vgId, replicas }) => ({
      vgId: vgId as VgId,
      db: db.name,
      options: db.options,
      replicas: replicas.map((dnodeId) => ({
        dnodeId,
        endPoint: state.dnodes.get(dnodeId)?.endPoint ?? '',
      })),
    })),
  );
}

/** Like `loneCluster`, for a closed mnode. Returns undefined if damage may hide some metadata. */
export function readLoneCluster(fs: FileSystem, dir: string): LoneCluster | undefined {
  if (checkMnode(fs, dir).some(({ state }) => state === 'damaged')) return undefined;
  const { state } = readState(fs, dir);
  return state.clusterId === '' ? undefined : loneCluster(state);
}

/** Reads the checkpoint and applies the intact records after it. Throws CorruptionError. */
function readState(
  fs: FileSystem,
  dir: string,
): { readonly state: SdbState; readonly version: number } {
  const { state, version: from } = readCheckpoint(fs, dir);
  const batches = new BatchReader();
  let version = from;
  if (fs.exists(`${dir}/wal`)) {
    visitIntactRecords(fs, `${dir}/wal`, (record) => {
      if (record.version !== version + 1) return;
      version = record.version;
      if (record.type >= FIRST_INTERNAL_TYPE) return;
      for (const one of batches.read(record.payload)) applyRecord(state, one);
    });
  }
  return { state, version };
}

function checkpointOf(fs: FileSystem, dir: string): Checkpoint | CorruptionError {
  try {
    return readCheckpoint(fs, dir);
  } catch (error) {
    if (error instanceof CorruptionError) return error;
    throw error;
  }
}

function findingOf(
  part: string,
  { file, offset, what }: CorruptionError,
  affected: string,
): FileFinding {
  return { part, file, bytes: 0, state: 'damaged', offset, what, affected };
}
