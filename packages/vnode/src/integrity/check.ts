/**
 * Checks all files of a vnode without opening it: configuration, replica state, WAL, meta log (the
 * table metadata in `meta/`), manifest and segments. docs/operate/recovery.md explains each finding
 * and what opening the vnode would do.
 */
import {
  CorruptionError,
  TimestampFormatter,
  ticksOfStored,
  timeZone,
  type FileFinding,
  type FileSystem,
  type Precision,
} from '@tdnode/common';
import { RecordType, decodeChanges, type Change } from '@tdnode/contracts';
import { stateFileCorruption } from '@tdnode/sync';
import { checkStore, type AffectedRows, type StoreDamage, type StoreFileCheck } from '@tdnode/tsdb';
import { checkLog, firstLogVersion, logFindings, visitIntactRecords } from '@tdnode/wal';
import { readConfig } from '../engine/vnode-folder.ts';
import { MetaLoader } from '../meta/meta-loader.ts';
import { versionBeforeMetaLog } from '../meta/meta-store.ts';
import type { Meta } from '../meta/meta.ts';
import { lostLogError, lostManifestError } from './lost-files.ts';
import { replayLog } from './replay-log.ts';

/**
 * Returns the findings for the vnode in `folder`. `onFile` is called before each file of the store
 * is read.
 */
export function checkVnode(
  fs: FileSystem,
  folder: string,
  vgId: number,
  onFile?: (file: string) => void,
): FileFinding[] {
  const config = readConfig(fs, folder, vgId);
  const findings: FileFinding[] = [
    configFinding(fs, folder, config instanceof CorruptionError ? config : undefined),
  ];
  const state = stateFileCorruption(fs, folder);
  if (state !== undefined) findings.push(findingOf('replica', state, 'the replica membership'));
  const manifestError = lostManifestError(fs, folder);
  const store = fs.exists(`${folder}/tsdb`)
    ? checkStore(fs, `${folder}/tsdb`, onFile)
    : { files: [], flushedVersion: 0 };
  const logFirst = fs.exists(`${folder}/wal`) ? firstLogVersion(fs, `${folder}/wal`) : undefined;
  const flushed =
    manifestError === undefined
      ? (store.flushedVersion ?? (logFirst ?? 1) - 1)
      : (logFirst ?? 1) - 1;
  const logError = lostLogError(fs, folder, flushed);
  if (logError !== undefined)
    findings.push(findingOf('log', logError, `every version after ${flushed}`));
  else if (logFirst !== undefined)
    findings.push(...logFindings(checkLog(fs, `${folder}/wal`, flushed), 'log'));
  const meta = readMeta(fs, folder);
  findings.push(...metaFindings(fs, folder, meta, flushed));
  if (manifestError !== undefined)
    findings.push(findingOf('manifest', manifestError, 'all rows in files'));
  const names = new RowRangeFormatter(
    meta.loader.meta,
    config instanceof CorruptionError ? 'ms' : config.options.precision,
  );
  const hasTables = !findings.some(({ part, state }) => part === 'meta' && state === 'damaged');
  for (const file of store.files) findings.push(...storeFindings(file, names));
  if (hasTables && logFirst !== undefined) {
    const unapplied = replayLog(fs, `${folder}/wal`, meta.loader, flushed);
    if (unapplied !== undefined) findings.push(unapplied);
  }
  return findings;
}

/** The readable prefix of a meta log. */
export interface MetaRead {
  readonly loader: MetaLoader;
  /** Set if a record has a valid checksum but invalid content. */
  readonly error: CorruptionError | undefined;
}

/** Reads `meta/` up to the first corruption, without modifying it. */
export function readMeta(fs: FileSystem, folder: string): MetaRead {
  const path = `${folder}/meta`;
  const loader = new MetaLoader(path);
  try {
    if (fs.exists(path)) visitIntactRecords(fs, path, (record) => loader.add(record));
    return { loader, error: undefined };
  } catch (error) {
    if (error instanceof CorruptionError) return { loader, error };
    throw error;
  }
}

/** Returns the highest table or supertable uid in a vnode's metadata and WAL, or 0. */
export function highestUid(fs: FileSystem, folder: string): number {
  const { meta } = readMeta(fs, folder).loader;
  let highest = 0;
  for (const { uid } of meta.schemas()) highest = Math.max(highest, uid);
  for (let tid = 1; tid < meta.tables.end; tid++) {
    if (meta.tables.has(tid)) highest = Math.max(highest, meta.tables.uid(tid));
  }
  if (fs.exists(`${folder}/wal`)) {
    visitIntactRecords(fs, `${folder}/wal`, ({ type, payload }) => {
      if (type === RecordType.change)
        highest = Math.max(highest, ...decodeChanges(payload).flatMap(uidsOf));
    });
  }
  return highest;
}

function uidsOf(change: Change): number[] {
  if (change.kind === 'putSchema') return [change.uid];
  return change.kind === 'createTables' ? Array.from(change.tables, ({ uid }) => uid) : [];
}

/** Describes a range of rows by table names and times, for reports. */
export class RowRangeFormatter {
  readonly #meta: Meta;
  readonly #precision: Precision;

  constructor(meta: Meta, precision: Precision) {
    this.#meta = meta;
    this.#precision = precision;
  }

  text({ tidFirst, tidLast, tsFirst, tsLast, rows }: AffectedRows): string {
    const tables =
      tidFirst === tidLast
        ? `table ${this.#name(tidFirst)}`
        : `tables ${this.#name(tidFirst)} to ${this.#name(tidLast)}`;
    const count = rows === undefined ? '' : `${rows} `;
    return `${tables}, ${count}rows from ${this.#time(tsFirst)} to ${this.#time(tsLast)}`;
  }

  #name(tid: number): string {
    return this.#meta.tables.has(tid) ? this.#meta.name(tid) : `#${tid}`;
  }

  #time(ticks: number): string {
    const bytes = new Uint8Array(64);
    const formatter = new TimestampFormatter(timeZone('UTC'), this.#precision, 'utc');
    const end = formatter.writeWide(bytes, 0, ticksOfStored(ticks));
    return new TextDecoder().decode(bytes.subarray(0, end));
  }
}

/** Describes the rows in a damaged part of the store. */
export function storeLossText({ affected }: StoreDamage, names: RowRangeFormatter): string {
  return affected === undefined ? 'unknown rows' : names.text(affected);
}

function storeFindings(
  { file, bytes, damage }: StoreFileCheck,
  names: RowRangeFormatter,
): FileFinding[] {
  const part = file.endsWith('.seg') ? 'segment' : 'manifest';
  if (damage.length === 0)
    return [{ part, file, bytes, state: 'ok', offset: 0, what: '', affected: '' }];
  return damage.map((one) => {
    const affected = part === 'manifest' ? 'all rows in files' : storeLossText(one, names);
    return { part, file, bytes, state: 'damaged', offset: one.offset, what: one.what, affected };
  });
}

function configFinding(
  fs: FileSystem,
  folder: string,
  damage: CorruptionError | undefined,
): FileFinding {
  if (damage !== undefined) return findingOf('config', damage, 'the whole vnode');
  const file = `${folder}/config.json`;
  return {
    part: 'config',
    file,
    bytes: fs.readFile(file).length,
    state: 'ok',
    offset: 0,
    what: '',
    affected: '',
  };
}

/**
 * Returns the findings for the meta log's files, plus one if the meta log ends before `flushed`,
 * the store's version.
 */
function metaFindings(
  fs: FileSystem,
  folder: string,
  meta: MetaRead,
  flushed: number,
): FileFinding[] {
  const path = `${folder}/meta`;
  if (!fs.exists(path)) return [];
  const findings = logFindings(checkLog(fs, path, versionBeforeMetaLog(fs, path)), 'meta').map(
    (finding) => {
      const affected =
        finding.state === 'damaged'
          ? `changes of tables after version ${meta.loader.version}`
          : finding.affected;
      return { ...finding, affected };
    },
  );
  if (meta.error !== undefined) findings.push(findingOf('meta', meta.error, 'tables and tags'));
  else if (meta.loader.version < flushed) {
    const what = `changes after version ${meta.loader.version} are missing`;
    findings.push(
      findingOf(
        'meta',
        new CorruptionError(path, 0, what),
        `tables created in ${meta.loader.version + 1} to ${flushed}`,
      ),
    );
  }
  return findings;
}

function findingOf(
  part: string,
  { file, offset, what }: CorruptionError,
  affected: string,
): FileFinding {
  return { part, file, bytes: 0, state: 'damaged', offset, what, affected };
}
