/** A database as it was at some time, read from a backup and the archived WAL after it. */
import {
  reachOf,
  type Chain,
  type DatabaseBackup,
  type Gap,
  type Repository,
  type StoredFile,
  type WalChunk,
} from '@tdnode/backup-store';
import { ErrorCode, TaosError, invalidOperation } from '@tdnode/common';
import { RecordType, decodeChanges, type VgroupMarks } from '@tdnode/contracts';
import {
  BatchReader,
  MNODE_VGID,
  applyRecord,
  decodeBatch,
  scratchStateInSlices,
  type DbState,
  type SdbState,
} from '@tdnode/mnode';
import { recordsIn, type CopiedRecord } from '@tdnode/wal';
import { isAbout } from './catalog-log.ts';

/** Epoch ms, or the end of the archive. If undefined, the time of the backup. */
export type Until = number | 'latest' | undefined;

/** The records of one vgroup up to a version. */
interface LogPart {
  readonly vgId: number;
  readonly to: number;
}

/**
 * Where the rows of a vgroup come from: a snapshot, and the WAL of the vgroups that it was split
 * from, then its own.
 */
export interface VgroupSource {
  readonly files: readonly StoredFile[];
  readonly version: number;
  readonly parts: readonly LogPart[];
}

/** Formats a time for messages. */
export function timeText(ms: number): string {
  return new Date(ms).toISOString();
}

/** The error for a time that the target cannot restore. */
export function outOfReach(db: string, why: string): TaosError {
  return invalidOperation(
    'restore time out of range',
    `${db} cannot be restored to that time: ${why}`,
  );
}

function requireNoGap({ db }: DatabaseBackup, gaps: readonly Gap[], vgId: number): void {
  const gap = gaps.find((one) => one.vgId === vgId);
  if (gap === undefined) return;
  const reach =
    gap.after === -Infinity
      ? ''
      : `; ${db} can be restored until ${gap.after} (${timeText(gap.after)})`;
  throw new TaosError(ErrorCode.COM_FILE_CORRUPTED, undefined, { detail: gap.message + reach });
}

/** The last time that a backup and its archive reach in any vgroup. */
function latestOf({ end, lastIndex }: Chain): number {
  return lastIndex === undefined ? end : Math.max(end, reachOf(lastIndex).time - 1);
}

/** Whether the archive has what was written while the backup's snapshots were taken. */
function coversSnapshots({ takenAt }: DatabaseBackup, { lastIndex, gaps }: Chain): boolean {
  return (lastIndex?.through ?? 0) > takenAt && !gaps.some(({ after }) => after === takenAt);
}

/** The time up to which the archive is replayed, or undefined if the snapshots alone are restored. */
function replayEndOf(backup: DatabaseBackup, chain: Chain, until: Until): number | undefined {
  if (until === 'latest') return chain.lastIndex && reachOf(chain.lastIndex).time - 1;
  if (until === undefined) return undefined;
  return until > backup.takenAt || coversSnapshots(backup, chain) ? until : undefined;
}

/** The chunks of the steps that may have records up to a time. */
async function chunksUntil(
  repository: Repository,
  { indexKeys, lastIndex }: Chain,
  until: Until,
): Promise<WalChunk[]> {
  const chunks: WalChunk[] = [];
  for (const key of indexKeys) {
    const index = await repository.index(key);
    chunks.push(...index.chunks);
    // After the clock was set back, later steps have earlier times again.
    const isTimeSure = index.seq >= (lastIndex?.setBackSeq ?? 0);
    if (typeof until === 'number' && index.through > until && isTimeSure) break;
  }
  return chunks;
}

/** A database's catalog at one point in time, with access to its rows. */
export class RestorePoint {
  readonly backup: DatabaseBackup;
  readonly chain: Chain;
  readonly until: Until;
  /**
   * Records written up to this time are included, except in a vgroup with an `earlyEndOf`. For
   * 'latest', so are all other archived records, whatever times their clocks gave them.
   */
  readonly time: number;
  readonly db: DbState;
  readonly #repository: Repository;
  readonly #chunks: readonly WalChunk[];
  readonly #gaps: readonly Gap[];
  /** The vgroups that the backup has, or that were added after it. */
  readonly #known: Set<number>;
  /** Includes vgroups that no longer exist at that time. */
  readonly #marks = new Map<number, VgroupMarks>();

  /** Reads the catalog and the indexes. Throws if the archive does not reach the time, or if an object is damaged. */
  static async read(
    repository: Repository,
    { backup, chain }: { readonly backup: DatabaseBackup; readonly chain: Chain },
    until: Until,
  ): Promise<RestorePoint> {
    const latest = latestOf(chain);
    if (typeof until === 'number' && latest < until) {
      const what =
        backup.wal === undefined
          ? 'has no WAL archive (backupWal 0), and holds the state of'
          : 'and its WAL archive reach';
      throw outOfReach(backup.db, `backup ${backup.id} ${what} ${timeText(latest)}`);
    }
    const wanted = typeof until === 'number' ? until : backup.takenAt;
    // A damaged last index moves the end back, and 'latest' must not hide that.
    const gaps = chain.gaps.filter(({ after }) => after < wanted || until === 'latest');
    requireNoGap(backup, gaps, MNODE_VGID);
    const replayedTo = replayEndOf(backup, chain, until);
    const chunks = replayedTo === undefined ? [] : await chunksUntil(repository, chain, until);
    const time = replayedTo ?? backup.beganAt ?? wanted;
    const state = await scratchStateInSlices(decodeBatch(await repository.readAll(backup.catalog)));
    const point = new RestorePoint(
      repository,
      backup,
      { chain, until, time, chunks, gaps },
      state.dbs.get(backup.db)!,
    );
    await point.#replayCatalog(state);
    return point;
  }

  private constructor(
    repository: Repository,
    backup: DatabaseBackup,
    {
      chain,
      until,
      time,
      chunks,
      gaps,
    }: {
      readonly chain: Chain;
      readonly until: Until;
      readonly time: number;
      readonly chunks: readonly WalChunk[];
      readonly gaps: readonly Gap[];
    },
    db: DbState,
  ) {
    this.#repository = repository;
    this.backup = backup;
    this.chain = chain;
    this.until = until;
    this.time = time;
    this.#chunks = chunks;
    this.#gaps = gaps;
    this.db = db;
    this.#known = new Set(db.vgroups.map(({ vgId }) => vgId));
  }

  async #replayCatalog(state: SdbState): Promise<void> {
    const batches = new BatchReader();
    let applied = this.backup.catalogVersion;
    for (const chunk of this.#chunks) {
      if (chunk.vgId !== MNODE_VGID || chunk.to <= applied) continue;
      for (const { version, time, payload } of recordsIn(
        await this.#repository.readAll(chunk),
        chunk.key,
      )) {
        if (version <= applied) continue;
        applied = version;
        for (const record of batches.read(payload).filter((one) => isAbout(one, this.db.name))) {
          if (record.kind === 'addVgroup') this.#known.add(record.vgId);
          if (record.kind === 'setMarks') this.#marks.set(record.vgId, record.marks);
          const isWanted = this.until === 'latest' || time <= this.time;
          if (isWanted && record.kind !== 'trimChanges') applyRecord(state, record);
          // A vgroup whose clock was behind may have rows with later columns; their ids must not be used again.
          const schema = record.kind === 'putSchema' && this.db.schemaByUid.get(record.uid);
          if (schema)
            Object.assign(schema, { nextColId: record.nextColId, nextTagId: record.nextTagId });
        }
      }
    }
  }

  /** The time at which a vgroup's archive ends, if that is before the restore point. */
  earlyEndOf(vgId: number): number | undefined {
    const { backup, chain, time } = this;
    const archived = chain.lastIndex?.reach?.behind[vgId] ?? Infinity;
    const end = Math.max(archived - 1, backup.beganAt ?? backup.takenAt);
    const isEarly = this.until === 'latest' ? archived !== Infinity : end < time;
    return isEarly ? end : undefined;
  }

  /**
   * A vgroup without a snapshot began after the backup: empty, or by a split. Throws unless the
   * target has every version from there to the restore point.
   */
  sourceOf(vgId: number, to = Infinity): VgroupSource {
    requireNoGap(this.backup, this.#gaps, vgId);
    const end = this.earlyEndOf(vgId);
    // A time asks for exactly that state, and 'latest' for as much as there is.
    if (end !== undefined && to === Infinity && this.until !== 'latest')
      throw outOfReach(
        this.backup.db,
        `the archive of vgroup ${vgId} reaches only ${timeText(end)}; use until ${this.chain.end}, or until 'latest' for all that each vgroup has`,
      );
    const { parent = 0, parentVersion = 0 } = this.#marks.get(vgId) ?? {};
    const snapshot = this.backup.vgroups.find((vgroup) => vgroup.vgId === vgId);
    const inherited =
      snapshot !== undefined || parent === 0 ? undefined : this.sourceOf(parent, parentVersion);
    const { files, version } = snapshot ?? inherited ?? { files: [], version: 0 };
    // After a split, the new vgroup uses one version to drop the other tables.
    const start = inherited === undefined ? version : parentVersion + 1;
    let last = start;
    for (const chunk of this.#chunks.filter((one) => one.vgId === vgId)) {
      if (chunk.from > last + 1 && last < to) throw this.#gap(vgId, last + 1);
      last = Math.max(last, chunk.to);
    }
    // A backup of release 0.2.0 leaves out a vgroup whose tables are all dropped.
    if (start > to || (last === 0 && !this.#known.has(vgId)))
      throw outOfReach(
        this.backup.db,
        `backup ${this.backup.id} lacks a vgroup whose tables were dropped then; use an earlier or later one`,
      );
    if (to !== Infinity && last < to) throw this.#gap(vgId, last + 1);
    return { files, version, parts: [...(inherited?.parts ?? []), { vgId, to }] };
  }

  /** Returns an upper bound on the bytes that a source needs. */
  sizeOf({ files, parts }: VgroupSource): number {
    const chunks = this.#chunks.filter(({ vgId }) => parts.some((part) => part.vgId === vgId));
    return [...files, ...chunks].reduce((sum, { size }) => sum + size, 0);
  }

  /** Whether snapshots have rows of tables that a split has since moved to another vgroup. */
  get hasSplitRemains(): boolean {
    return this.db.vgroups.some(({ vgId, marks }) => {
      const isLaterSplit =
        marks.parent !== 0 && !this.backup.vgroups.some((one) => one.vgId === vgId);
      return marks.hasMovedTables || isLaterSplit;
    });
  }

  /** Streams a snapshot file in pieces. */
  async *read({ objects }: StoredFile): AsyncGenerator<Uint8Array> {
    for (const object of objects) yield* this.#repository.read(object);
  }

  /** The WAL records after a source's snapshot, in runs. */
  async *records({ version, parts }: VgroupSource): AsyncGenerator<Uint8Array> {
    let last = version;
    for (const { vgId, to } of parts) {
      for (const chunk of this.#chunks) {
        if (chunk.vgId !== vgId || chunk.to <= last || last >= to) continue;
        const bytes = await this.#repository.readAll(chunk);
        for (const record of recordsIn(bytes, chunk.key)) {
          const isBeyond = to === Infinity ? this.#isBeyond(record) : record.version > to;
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
      last++; // the version in which the new vgroup dropped the other tables
    }
  }

  /**
   * Whether a vgroup's replay ends before a record. A step of the archive copies the catalog first, so
   * the last one may have caught a later change of columns in a vgroup. The rows from there on
   * would not fit the catalog. All of them were written after that step had begun.
   */
  #isBeyond({ type, time, payload }: CopiedRecord): boolean {
    if (this.until !== 'latest') return time > this.time;
    if (type !== RecordType.change) return false;
    return decodeChanges(payload).some((change) => {
      if (change.kind !== 'putSchema') return false;
      const restored = this.db.schemaByUid.get(change.uid);
      return restored !== undefined && change.schema.version > restored.schema.version;
    });
  }

  #gap(vgId: number, version: number): TaosError {
    const advice = this.earlyEndOf(vgId) === undefined ? '' : `; use until ${this.chain.end}`;
    return outOfReach(
      this.backup.db,
      `the archive lacks version ${version} of vgroup ${vgId}${advice}`,
    );
  }
}
