/** A database as it was at some time, read from a backup and the archived WAL after it. */
import type { DatabaseBackup, Repository, StoredFile, WalChunk } from '@tdnode/backup';
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import type { VgroupMarks } from '@tdnode/contracts';
import { MNODE_VGID, applyRecord, decodeBatch, scratchState, type DbState } from '@tdnode/mnode';
import { recordsIn } from '@tdnode/wal';
import { isAbout } from './catalog-log.ts';

/** Which state of a database to restore. */
export interface PointInTime {
  /** If undefined, the newest backup that fits `until`. */
  readonly backupId: string | undefined;
  /** Epoch ms, or the end of the archive. If undefined, the time of the backup. */
  readonly until: number | 'latest' | undefined;
}

/** The records of one vgroup up to a version. */
interface LogPart {
  readonly vgId: number;
  readonly to: number;
}

/** Where the rows of a vgroup come from: a snapshot, and the WAL of the vgroups that it was split from, then its own. */
export interface VgroupSource {
  readonly files: readonly StoredFile[];
  readonly version: number;
  readonly parts: readonly LogPart[];
}

/** Formats a time for messages. */
export function timeText(ms: number): string {
  return new Date(ms).toISOString();
}

/** Chooses the backup to restore from. Throws if none fits. */
export async function chooseBackup(
  repository: Repository,
  db: string,
  { backupId, until }: PointInTime,
): Promise<DatabaseBackup> {
  const damaged: unknown[] = [];
  const all = await repository.databaseBackups(db, (error) => damaged.push(error));
  const named = all.filter(({ id }) => backupId === undefined || id === backupId);
  // Without an id, the damaged backup may be the intended one.
  if (damaged.length > 0 && (backupId === undefined || named.length === 0)) throw damaged[0];
  if (named.length === 0)
    throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
      detail: `the target has no backup ${backupId === undefined ? '' : `${backupId} `}of database ${db}; see show backups`,
    });
  // Restoring a table triggers a backup for the archive, which must not become the source of the
  // next table's restore.
  const requested =
    until === undefined ? named.findLast((one) => one.isForArchive !== true) : undefined;
  const chosen =
    requested ?? named.findLast(({ takenAt }) => typeof until !== 'number' || takenAt <= until);
  if (chosen !== undefined) return chosen;
  throw outOfReach(db, `its earliest backup was taken at ${timeText(named[0]!.takenAt)}`);
}

function outOfReach(db: string, why: string): TaosError {
  return invalidOperation(
    'restore time out of range',
    `${db} cannot be restored to that time: ${why}`,
  );
}

/** A database's catalog at one point in time, with access to its rows. */
export class RestorePoint {
  readonly backup: DatabaseBackup;
  /** Records written up to this time are included. */
  readonly time: number;
  readonly db: DbState;
  readonly #repository: Repository;
  readonly #chunks: readonly WalChunk[];
  /** Includes vgroups that no longer exist at that time. */
  readonly #marks = new Map<number, VgroupMarks>();

  /** Reads the catalog and the indexes. Throws if the archive does not reach the time, or if an object is damaged. */
  static async read(
    repository: Repository,
    backup: DatabaseBackup,
    until: PointInTime['until'],
  ): Promise<RestorePoint> {
    const chunks: WalChunk[] = [];
    let last = backup.takenAt;
    if (until !== undefined && until !== backup.takenAt) {
      for await (const index of repository.indexes(backup)) {
        chunks.push(...index.chunks);
        last = Math.max(last, index.through - 1);
        if (until !== 'latest' && last >= until) break;
      }
    }
    if (typeof until === 'number' && last < until) {
      const what =
        backup.wal === undefined
          ? 'has no WAL archive (backupWal 0), and holds the state of'
          : 'and its WAL archive reach';
      throw outOfReach(backup.db, `backup ${backup.id} ${what} ${timeText(last)}`);
    }
    const time = typeof until === 'number' ? until : last;
    const state = scratchState(decodeBatch(await repository.readAll(backup.catalog)));
    const used = time > backup.takenAt ? chunks : [];
    const point = new RestorePoint(
      repository,
      backup,
      { time, chunks: used },
      state.dbs.get(backup.db)!,
    );
    await point.#replayCatalog(state);
    return point;
  }

  private constructor(
    repository: Repository,
    backup: DatabaseBackup,
    { time, chunks }: { readonly time: number; readonly chunks: readonly WalChunk[] },
    db: DbState,
  ) {
    this.#repository = repository;
    this.backup = backup;
    this.time = time;
    this.#chunks = chunks;
    this.db = db;
  }

  async #replayCatalog(state: ReturnType<typeof scratchState>): Promise<void> {
    let applied = this.backup.catalogVersion;
    for (const chunk of this.#chunks) {
      if (chunk.vgId !== MNODE_VGID || chunk.to <= applied) continue;
      for (const { version, time, payload } of recordsIn(
        await this.#repository.readAll(chunk),
        chunk.key,
      )) {
        if (version <= applied) continue;
        applied = version;
        for (const record of decodeBatch(payload).filter((one) => isAbout(one, this.db.name))) {
          if (record.kind === 'setMarks') this.#marks.set(record.vgId, record.marks);
          if (time <= this.time && record.kind !== 'trimChanges') applyRecord(state, record);
          // A vgroup whose clock was behind may have rows with later columns; their ids must not be used again.
          const schema = record.kind === 'putSchema' && this.db.schemaByUid.get(record.uid);
          if (schema)
            Object.assign(schema, { nextColId: record.nextColId, nextTagId: record.nextTagId });
        }
      }
    }
  }

  /** A vgroup without a snapshot began after the backup: empty, or by a split. */
  sourceOf(vgId: number, to = Infinity): VgroupSource {
    const part = { vgId, to };
    const snapshot = this.backup.vgroups.find((vgroup) => vgroup.vgId === vgId);
    if (snapshot !== undefined) return { ...snapshot, parts: [part] };
    const { parent = 0, parentVersion = 0 } = this.#marks.get(vgId) ?? {};
    if (parent === 0) return { files: [], version: 0, parts: [part] };
    const inherited = this.sourceOf(parent, parentVersion);
    return { ...inherited, parts: [...inherited.parts, part] };
  }

  /** Returns an upper bound on the bytes that a source needs. */
  sizeOf({ files, parts }: VgroupSource): number {
    const chunks = this.#chunks.filter(({ vgId }) => parts.some((part) => part.vgId === vgId));
    return [...files, ...chunks].reduce((sum, { size }) => sum + size, 0);
  }

  /** Streams a snapshot file in pieces. */
  async *read({ objects }: StoredFile): AsyncGenerator<Uint8Array> {
    for (const object of objects) yield* this.#repository.read(object);
  }

  /** The WAL records after a source's snapshot, in runs. Throws at a gap. */
  async *records({ version, parts }: VgroupSource): AsyncGenerator<Uint8Array> {
    let last = version;
    for (const { vgId, to } of parts) {
      for (const chunk of this.#chunks) {
        if (chunk.vgId !== vgId || chunk.to <= last || last >= to) continue;
        if (chunk.from > last + 1) throw this.#gap(vgId, last + 1);
        const bytes = await this.#repository.readAll(chunk);
        for (const record of recordsIn(bytes, chunk.key)) {
          const isBeyond = to === Infinity ? record.time > this.time : record.version > to;
          if (!isBeyond) continue;
          yield bytes.subarray(0, record.offset);
          if (to === Infinity) return;
          last = to;
          break;
        }
        if (last >= to) break;
        yield bytes;
        last = chunk.to;
      }
      if (to !== Infinity && last < to) throw this.#gap(vgId, last + 1);
      last++; // the version in which the new vgroup dropped the other tables
    }
  }

  #gap(vgId: number, version: number): TaosError {
    return outOfReach(this.backup.db, `the archive lacks version ${version} of vgroup ${vgId}`);
  }
}
