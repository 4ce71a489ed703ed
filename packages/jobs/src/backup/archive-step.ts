/**
 * Archives the WAL of each database that has a backup, in steps. A step copies the new final
 * records of all its vgroups and the mnode's records about it, then writes an index. Replicas
 * retain unarchived records up to a limit. If records are gone nevertheless, the archive ends, and
 * a new backup starts another.
 */
import type { DatabaseBackup, Repository, WalChunk, WalIndex } from '@tdnode/backup';
import { ErrorCode, TaosError, errorMessageOf, type VgId } from '@tdnode/common';
import type { LogCopy } from '@tdnode/contracts';
import {
  MNODE_VGID,
  replicasLeaderFirst,
  decodeBatch,
  type Context,
  type DbState,
  type VgroupState,
} from '@tdnode/mnode';
import { FIRST_INTERNAL_TYPE, recordBytes, recordsIn } from '@tdnode/wal';
import { forEachLimited } from '../jobs.ts';
import { endsDatabase, isAbout } from './catalog-log.ts';

/** Maximum bytes per vgroup and step. An archive that is behind takes more steps. */
const STEP_BYTES = 256 * 1024 * 1024;
const CATALOG_READ_BYTES = 4 * 1024 * 1024;
/** How often an index is written even without new records. */
const IDLE_INDEX_MS = 60_000;
const VGROUPS_AT_ONCE = 4;

/** The open end of a database's archive. */
export interface Archive {
  readonly id: string;
  /** Sequence number of the next step. */
  seq: number;
  /** The last archived version, by vgroup. */
  positions: Map<number, number>;
  through: number;
}

/**
 * Thrown when records that the archive needs no longer exist, or the database has been replaced.
 */
export class ArchiveEnded extends Error {}

/**
 * Loads the archive that continues a backup from the target, or returns undefined if there is none.
 */
export async function resumeArchive(
  repository: Repository,
  backup: DatabaseBackup,
): Promise<Archive | undefined> {
  if (backup.wal === undefined) return undefined;
  const last = await repository.lastIndex(backup);
  const id = backup.wal.archive;
  if (last === undefined) return { ...newArchive(backup), id, seq: backup.wal.seq };
  const positions = new Map(Object.entries(last.positions).map(([vgId, at]) => [Number(vgId), at]));
  return { id, seq: last.seq + 1, positions, through: last.through };
}

/** Creates an archive that begins where a backup's snapshots end. */
export function newArchive(
  backup: Pick<DatabaseBackup, 'id' | 'takenAt' | 'catalogVersion'> & {
    readonly vgroups: readonly { readonly vgId: number; readonly version: number }[];
  },
): Archive {
  const positions = new Map(backup.vgroups.map(({ vgId, version }) => [vgId, version]));
  positions.set(MNODE_VGID, backup.catalogVersion);
  return { id: backup.id, seq: 0, positions, through: backup.takenAt };
}

/** One step of one archive. */
export class ArchiveStep {
  readonly #context: Context;
  readonly #repository: Repository;
  readonly #db: DbState;
  readonly #archive: Archive;
  readonly #send: (bytes: number) => Promise<void>;
  readonly #chunks: WalChunk[] = [];
  readonly #positions: Map<number, number>;
  #isComplete = true;
  #failure: unknown;

  /** `send` waits for the rate limit. */
  constructor(
    context: Context,
    repository: Repository,
    { db, archive }: { readonly db: DbState; readonly archive: Archive },
    send: (bytes: number) => Promise<void>,
  ) {
    this.#context = context;
    this.#repository = repository;
    this.#db = db;
    this.#archive = archive;
    this.#send = send;
    this.#positions = new Map(archive.positions);
  }

  /**
   * Returns whether the archive has caught up. An unreadable vgroup does not block the others, but
   * its error is thrown afterwards. Throws ArchiveEnded. Unless `isForced`, an idle database gets
   * an index only every `IDLE_INDEX_MS`.
   */
  async run(isForced: boolean): Promise<boolean> {
    const { sdb, clock } = this.#context;
    const archive = this.#archive;
    const now = Math.floor(clock.now());
    const vgroups = this.#db.vgroups.filter(({ hasBegun }) => hasBegun);
    const catalogEnd = sdb.version;
    await sdb.settled();
    await this.#copyCatalog(catalogEnd);
    await forEachLimited(vgroups, VGROUPS_AT_ONCE, (vgroup) => this.#copyVgroup(vgroup));
    const isDue = isForced || now - archive.through >= IDLE_INDEX_MS;
    if (this.#chunks.length > 0 || (isDue && this.#isComplete)) {
      const index: WalIndex = {
        seq: archive.seq,
        through: this.#isComplete ? Math.max(now, archive.through) : archive.through,
        chunks: this.#chunks,
        positions: Object.fromEntries(this.#positions),
      };
      await this.#repository.putIndex(this.#db.name, archive.id, sdb.replica.term, index);
      archive.seq++;
      archive.through = index.through;
    }
    archive.positions = this.#positions;
    if (this.#failure !== undefined) throw this.#failure;
    return this.#isComplete;
  }

  async #copyCatalog(end: number): Promise<void> {
    const { name } = this.#db;
    for (let from = this.#positions.get(MNODE_VGID)! + 1; from <= end;) {
      const copy = this.#context.sdb.replica.copyFinal(from, CATALOG_READ_BYTES);
      if (copy === undefined) throw new ArchiveEnded('the mnode no longer has its records');
      this.#isComplete &&= copy.last >= from;
      if (copy.last < from) return;
      const own: Uint8Array[] = [];
      for (const { type, payload, offset } of recordsIn(copy.bytes, "the mnode's WAL")) {
        const records = type < FIRST_INTERNAL_TYPE ? decodeBatch(payload) : [];
        if (records.some((record) => endsDatabase(record, name)))
          throw new ArchiveEnded('the database was dropped');
        if (records.some((record) => isAbout(record, name)))
          own.push(copy.bytes.subarray(offset, offset + recordBytes(payload.length)));
      }
      await this.#store(MNODE_VGID, from, copy.last, Buffer.concat(own));
      from = copy.last + 1;
    }
  }

  async #copyVgroup(vgroup: VgroupState): Promise<void> {
    const { vgId, marks } = vgroup;
    const first = marks.parent === 0 ? 0 : marks.parentVersion + 1;
    let from = (this.#positions.get(vgId) ?? first) + 1;
    for (let end: number | undefined, bytes = 0; end === undefined || from <= end;) {
      const copy = bytes < STEP_BYTES ? await this.#readLeader(vgroup, from) : undefined;
      end ??= copy?.end;
      if (copy === undefined || (copy.last < from && from <= copy.end)) {
        this.#isComplete = false;
        return;
      }
      await this.#store(vgId, from, copy.last, copy.bytes);
      bytes += copy.bytes.length;
      if (copy.last < from) return;
      from = copy.last + 1;
    }
  }

  /** Returns undefined, and sets `#failure`, if no leader responds. */
  async #readLeader(vgroup: VgroupState, from: number): Promise<LogCopy | undefined> {
    const { cluster, images } = this.#context;
    const { vgId } = vgroup;
    const replicas = replicasLeaderFirst(cluster, vgroup);
    let problem = 'it has no leader';
    let lacking = 0;
    for (const id of replicas.filter((one) => cluster.liveness.isOnline(one))) {
      try {
        const copy = await images(id).readLog({ vgId: vgId as VgId, from });
        if (copy === undefined) lacking++;
        else if (copy.isLeader || copy.last >= from) return this.#counted(copy);
      } catch (error) {
        problem = errorMessageOf(error);
      }
    }
    if (lacking * 2 > replicas.length)
      throw new ArchiveEnded(
        `vgroup ${vgId} lacks its WAL from version ${from} on, as after a restore or a long outage of the target`,
      );
    this.#failure ??= new TaosError(ErrorCode.MND_VGROUP_NOT_READY, undefined, {
      detail: `vgroup ${vgId} cannot be read: ${problem}`,
    });
    return undefined;
  }

  /** A follower's records are valid, but only the leader can confirm that there are no more. */
  #counted(copy: LogCopy): LogCopy {
    this.#isComplete &&= copy.isLeader;
    return copy;
  }

  async #store(vgId: number, from: number, to: number, bytes: Uint8Array): Promise<void> {
    if (bytes.length > 0) {
      const step = this.#repository.stepPrefix(this.#db.name, this.#archive.id, this.#archive.seq);
      await this.#send(bytes.length);
      const object = await this.#repository.putBytes(`${step}-${vgId}-${from}-${to}.wal`, bytes);
      this.#chunks.push({ ...object, vgId, from, to });
    }
    this.#positions.set(vgId, to);
  }
}
