/**
 * Copies retained WAL between the replicas of a vgroup. A replica that began with a snapshot, as
 * after a move, lacks the records before that snapshot, which the change feed and the archive may
 * still need.
 */
import { ErrorCode, TaosError, errorMessageOf, type VgId } from '@tdnode/common';
import type { LogRange, ReplicaRole, RetainedLogReport } from '@tdnode/contracts';
import { findVgroup, holdersOf, roleOf, type VgroupPlace } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { feedKeepOf } from '../sdb/feed-state.ts';

/** One step stops copying to a replica after this many bytes. */
const STEP_BYTES = 64 * 1024 * 1024;

type FillContext = Pick<Context, 'sdb' | 'config' | 'cluster' | 'images' | 'logger'>;

/** The outcome of one step. */
export interface Filled {
  /** False: there is more to copy. */
  readonly isDone: boolean;
  /**
   * The oldest version that any online replica has; Infinity if none has responded or no WAL is
   * retained.
   */
  readonly first: number;
}

/** Whether the replicas of a database keep flushed WAL. */
export function retainsLog({ config }: Pick<Context, 'config'>, db: DbState): boolean {
  return config.backup.walIntervalMs > 0 || feedKeepOf(db.feed, config.feedKeep) !== undefined;
}

/** Whether a replica lacks retained WAL that an online one has, according to their last reports. */
export function lacksRetainedLog(
  context: Pick<Context, 'config' | 'cluster'>,
  { db, vgroup }: VgroupPlace,
  dnodeId: number,
): boolean {
  const { liveness } = context.cluster;
  const logOn = (id: number): RetainedLogReport | undefined =>
    liveness.isOnline(id) ? liveness.of(id).vnodes.get(vgroup.vgId)?.retainedLog : undefined;
  const own = logOn(dnodeId);
  if (own?.isIncomplete !== true || !retainsLog(context, db)) return false;
  return holdersOf(vgroup).some((id) => (logOn(id)?.first ?? Infinity) < own.first);
}

/** Returns a replica's role as `show` prints it. A follower is in sync only with the retained WAL. */
export function shownRoleOf(
  context: Pick<Context, 'config' | 'cluster'>,
  place: VgroupPlace,
  dnodeId: number,
): ReplicaRole {
  const role = roleOf(context.cluster, place.vgroup, dnodeId);
  return role === 'slave' && lacksRetainedLog(context, place, dnodeId) ? 'syncing' : role;
}

/** Runs one copy step per vgroup at a time; concurrent callers share it. */
export class LogFiller {
  readonly #context: FillContext;
  readonly #running = new Map<number, Promise<Filled>>();

  constructor(context: FillContext) {
    this.#context = context;
  }

  /**
   * Copies up to about `STEP_BYTES` to each online replica that lacks older records, from the one
   * whose WAL reaches back furthest. Rejects if a replica cannot store the records.
   */
  fill(vgId: number): Promise<Filled> {
    if (!this.#running.has(vgId))
      this.#running.set(
        vgId,
        this.#step(vgId as VgId).finally(() => this.#running.delete(vgId)),
      );
    return this.#running.get(vgId)!;
  }

  async #step(vgId: VgId): Promise<Filled> {
    const { cluster } = this.#context;
    const place = findVgroup(stateOf(this.#context), vgId);
    if (place === undefined || !retainsLog(this.#context, place.db))
      return { isDone: true, first: Infinity };
    const ranges = new Map<number, LogRange>();
    for (const id of holdersOf(place.vgroup).filter((one) => cluster.liveness.isOnline(one))) {
      const range = await this.#rangeOf(id, vgId);
      if (range !== undefined) ranges.set(id, range);
    }
    const [source, oldest] = [...ranges].toSorted(([, a], [, b]) => a.first - b.first)[0] ?? [];
    if (source === undefined || oldest === undefined) return { isDone: true, first: Infinity };
    let isDone = true;
    for (const [target, range] of ranges) {
      if (range.first > oldest.first && !(await this.#copy(vgId, source, target, range)))
        isDone = false;
    }
    return { isDone, first: oldest.first };
  }

  /**
   * Returns the versions in a replica's WAL, or undefined if the dnode has no replica that could be
   * opened.
   */
  async #rangeOf(dnodeId: number, vgId: VgId): Promise<LogRange | undefined> {
    try {
      return await this.#context.images(dnodeId).logRange({ vgId });
    } catch (error) {
      const report = this.#context.cluster.liveness.of(dnodeId).vnodes.get(vgId);
      const isAbsent = error instanceof TaosError && error.code === ErrorCode.VND_INVALID_VGROUP_ID;
      if (isAbsent || report === undefined || report.damage !== undefined) return undefined;
      throw error;
    }
  }

  /**
   * Copies earlier records to the target. Returns false if it stopped at `STEP_BYTES` and more are
   * wanted.
   */
  async #copy(vgId: VgId, source: number, target: number, start: LogRange): Promise<boolean> {
    let range = start;
    for (let copied = 0; range.wantsEarlier;) {
      if (copied >= STEP_BYTES) return false;
      const bytes = await this.#read(vgId, source, range.first);
      if (bytes === undefined) break;
      range = await this.#context.images(target).prependLog({ vgId, bytes });
      if (bytes.length === 0) break;
      copied += bytes.length;
    }
    return true;
  }

  /**
   * Reads the records that precede `before`. Returns no bytes if they are corrupt at the source:
   * they are lost, and must neither block a move nor keep the target out of sync.
   */
  async #read(vgId: VgId, source: number, before: number): Promise<Uint8Array | undefined> {
    const { images, logger } = this.#context;
    try {
      return await images(source).readLogBefore({ vgId, before });
    } catch (error) {
      if (!(error instanceof TaosError) || error.code !== ErrorCode.TDB_FILE_CORRUPTED) throw error;
      logger.warn(
        'MND',
        `vgId:${vgId}, the WAL before version ${before} is not copied: ${errorMessageOf(error)}`,
      );
      return new Uint8Array();
    }
  }
}
