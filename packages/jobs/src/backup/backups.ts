/** Backups on the mnode leader: on request and on schedule, with pruning and WAL archiving. */
import {
  Repository,
  backupId,
  databaseId,
  pruneBackups,
  type ClusterBackup,
  type DatabaseBackup,
  type ObjectStore,
} from '@tdnode/backup-store';
import {
  ErrorCode,
  ROOT_USER,
  RateLimit,
  TaosError,
  errorMessageOf,
  type Clock,
} from '@tdnode/common';
import { Level } from '@tdnode/contracts';
import {
  encodeBatch,
  levelInForce,
  shownDatabases,
  stateOf,
  userRecords,
  type BackupAge,
  type BackupTargetState,
  type Context,
  type VgroupPlace,
} from '@tdnode/mnode';
import { unlessKilled, type Job, type Jobs, type ListedJob } from '../jobs.ts';
import type { StepKind } from './archive-step.ts';
import { Archives } from './archives.ts';
import { takeBackup } from './take-backup.ts';

/** Delay before failed background work is retried. */
const RETRY_MS = 30_000;
/** How long a drop or a rename waits for the archive. */
export const ARCHIVE_WAIT_MS = 10_000;
/** After this wait, the clock shows a later millisecond, even if the timer fires a little early. */
const NEXT_MILLISECOND_MS = 5;

/** What the target contains for this cluster. */
interface TargetContents {
  readonly newest: Map<string, DatabaseBackup>;
  /** The ids of the databases that have a backup under any name. */
  readonly savedIds: Set<DatabaseBackup['dbId']>;
  clusterTakenAt: number;
  lastSerial: number;
  readonly archives: Archives | undefined;
}

/** The backups of one leadership term, which ends when `signal` aborts. */
export class Backups {
  readonly #context: Context;
  readonly #jobs: Jobs;
  readonly #signal: AbortSignal;
  readonly #rate: RateLimit;
  #target: Promise<ObjectStore | undefined> | undefined;
  #loading: Promise<TargetContents> | undefined;
  #known: TargetContents | undefined;
  /**
   * The last automatically started job, by database. The scheduled cluster backup has the empty
   * name.
   */
  readonly #automatic = new Map<string, { readonly job: ListedJob; readonly startedAt: number }>();
  #isTargetUnset = false;
  #isTicking = false;
  #tickAt = 0;
  #archivedAt = -Infinity;

  constructor(context: Context, jobs: Jobs, signal: AbortSignal) {
    this.#context = context;
    this.#jobs = jobs;
    this.#signal = signal;
    this.#rate = new RateLimit(context.clock, context.config.backup.bytesPerSecond);
  }

  /** The first version of the mnode's WAL that an archive needs. */
  get catalogFrom(): number {
    return this.#known === undefined ? 0 : (this.#known.archives?.catalogFrom ?? Infinity);
  }

  /** Opens the target, with calls that `signal` aborts. Throws if none is configured. */
  async repository(signal = this.#signal): Promise<Repository> {
    const store = await (this.#target ??= this.#context.config.backup.openTarget());
    if (store !== undefined) return new Repository(store, signal);
    throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
      detail: `backupTarget is not set in taos.cfg of the mnode leader, ${this.#context.dnode.endPoint}`,
    });
  }

  /** Whether `ages` is complete. */
  get targetState(): BackupTargetState {
    if (this.#isTargetUnset) return 'unset';
    return this.#known === undefined ? 'unread' : 'read';
  }

  /** Returns the backup ages of the existing databases that have a backup. */
  ages(): BackupAge[] {
    const { newest = [], archives } = this.#known ?? {};
    // A time in the future comes from a wrong clock, and must not pass for a recent one.
    const secondsSince = (time: number): number =>
      Math.abs(this.#context.clock.now() - time) / 1000;
    const { clusterId, dbs } = stateOf(this.#context);
    // A backup of a dropped database does not protect the new one that has its name.
    const isOfCurrent = (name: string, { dbId }: DatabaseBackup): boolean => {
      const db = dbs.get(name);
      // Backups of the first releases have no id.
      return db !== undefined && (dbId === undefined || dbId === databaseId(clusterId, db));
    };
    return [...newest]
      .filter(([db, backup]) => isOfCurrent(db, backup))
      .map(([db, { takenAt }]) => ({
        db,
        backupSeconds: secondsSince(takenAt),
        restoreSeconds: Math.min(secondsSince(takenAt), secondsSince(archives?.through(db) ?? 0)),
      }));
  }

  /** Whether the WAL archive has yet to read a hidden vgroup, or may have to. */
  needs(place: VgroupPlace): boolean {
    if (this.#known === undefined) return this.#context.config.backup.walIntervalMs > 0;
    return this.#known.archives?.needs(place) ?? false;
  }

  /** Why a database's archive has ended, if it has records that the database no longer has. */
  rewound(db: string): Error | undefined {
    return this.#known?.archives?.rewound(db);
  }

  /** Makes the scheduled backup due, because its last one was of a cluster that was still empty. */
  clusterRestored(): void {
    if (this.#known !== undefined) this.#known.clusterTakenAt = 0;
  }

  /** Implements `Context.archiveNow`. */
  async archiveNow(db: string, kind: StepKind): Promise<void> {
    if (this.#context.config.backup.walIntervalMs === 0 || !stateOf(this.#context).dbs.has(db))
      return;
    // An archive step covers only the milliseconds before the one in which it runs. Writes may have
    // been acknowledged in the current millisecond, so wait for the next.
    await this.#context.clock.sleep(NEXT_MILLISECOND_MS);
    // If the target cannot be listed, `tick` logs that.
    const archived = this.#load().then(({ archives }) => archives?.step(db, kind));
    await waitBriefly(this.#context.clock, archived);
  }

  /**
   * The target keeps backups by name, so the archive of the new name begins with a backup. Waiting
   * for that leaves no later time uncovered, and lets the next rename find no job.
   */
  async databaseRenamed(name: string, newName: string): Promise<void> {
    const known = this.#known;
    if (known?.archives === undefined || !known.newest.has(name)) return;
    known.archives.timeline.noteRename(name, newName);
    // If it fails, `tick` starts another.
    await waitBriefly(this.#context.clock, this.#runAutomatic(newName));
  }

  /** Lets the next automatic backup of a database start at once, even if the last one has just failed. */
  forgetFailure(db: string): void {
    if (!this.#isRunningAutomatic(db)) this.#automatic.delete(db);
  }

  async #runAutomatic(db: string): Promise<void> {
    this.forgetFailure(db);
    this.#startAutomatic(db);
    await this.#jobs.ended(this.#automatic.get(db)?.job.id ?? 0);
  }

  /**
   * Runs `backup database` or, without a name, `backup cluster`, and resolves with a summary. If
   * one database fails, the others are still backed up, but no cluster backup is recorded.
   */
  async backUp(job: Job, name: string | undefined, isForArchive = false): Promise<string> {
    const context = this.#context;
    const repository = await this.repository(job.signal);
    const known = await unlessKilled(job, this.#load());
    const { clusterId } = stateOf(context);
    const id = backupId(context.clock.now(), clusterId);
    const send = (bytes: number): Promise<void> => this.#rate.take(bytes, job.signal);
    const hasSerials = levelInForce(stateOf(context)) >= Level.backupSerials;
    const serial = hasSerials ? ++known.lastSerial : undefined;
    const order = { id, serial, job, repository, archives: known.archives, send, isForArchive };
    const taken: DatabaseBackup[] = [];
    const failures = new Map<string, unknown>();
    const names =
      name === undefined ? shownDatabases(stateOf(context)).map((db) => db.name) : [name];
    // Pruning comes first, so that a full target recovers.
    for (const db of name === undefined ? known.newest.keys() : names)
      await this.#prune(repository, db, () => true);
    for (const db of names) {
      if (name === undefined && !stateOf(context).dbs.has(db)) continue;
      let wanted: ReadonlySet<string> | undefined;
      const onPinned = (keys: ReadonlySet<string>): void => void (wanted = keys);
      try {
        taken.push(
          await takeBackup(context, { ...order, db, onPinned, previous: known.newest.get(db) }),
        );
        known.newest.set(db, taken.at(-1)!);
        known.savedIds.add(taken.at(-1)!.dbId);
      } catch (error) {
        if (job.signal.aborted) throw error;
        if (wanted !== undefined) await this.#prune(repository, db, (key) => wanted!.has(key));
        if (name !== undefined) throw error;
        failures.set(db, error);
      }
    }
    const databases = taken.map(({ db }) => db);
    if (name === undefined && failures.size === 0)
      known.clusterTakenAt = await this.#putCluster(repository, { id, serial, databases });
    for (const db of databases) await this.#prune(repository, db);
    if (failures.size > 0) throw incomplete(databases, failures);
    const sent = taken.reduce((sum, { sentBytes }) => sum + sentBytes, 0);
    return `backup ${id} of ${name ?? `${taken.length} databases and the users`}: ${sent} new bytes sent`;
  }

  async #putCluster(
    repository: Repository,
    backup: Pick<ClusterBackup, 'id' | 'serial' | 'databases'>,
  ): Promise<number> {
    const { clusterId, users: all, settings: stored } = stateOf(this.#context);
    const settings = stored?.values.map(({ name, value }) => ({ name, value }));
    const records = encodeBatch([...all.values()].flatMap(userRecords));
    await this.#context.sdb.settled();
    const users = await repository.putBytes(`clusters/${backup.id}.users`, records);
    const takenAt = Math.ceil(this.#context.clock.now());
    await this.#known?.archives?.timeline.update(true);
    await repository.putManifest({ ...backup, clusterId, takenAt, users, settings });
    return takenAt;
  }

  /** A failure does not fail the backup. `isWanted` keeps files that no backup names. */
  async #prune(
    repository: Repository,
    db: string,
    isWanted = (_key: string): boolean => false,
  ): Promise<void> {
    const { config, clock, logger } = this.#context;
    if (config.backup.keepMs === 0) return;
    const { clusterId } = stateOf(this.#context);
    const cutoff = clock.now() - config.backup.keepMs;
    try {
      const count = await pruneBackups(repository, db, { clusterId, cutoff, isWanted });
      if (count > 0) logger.info('MND', `removed ${count} backups of ${db}, older than backupKeep`);
    } catch (error) {
      logger.error('MND', `old backups of ${db} were not removed: ${errorMessageOf(error)}`);
    }
  }

  /** Starts the work that is due in the background. Call about once a second. */
  tick(): void {
    const { clock, logger } = this.#context;
    if (this.#isTicking || clock.monotonic() < this.#tickAt) return;
    this.#isTicking = true;
    void this.#work()
      .catch((error: unknown) => {
        this.#tickAt = clock.monotonic() + RETRY_MS;
        if (!this.#signal.aborted)
          logger.error('MND', `backups are delayed: ${errorMessageOf(error)}`);
      })
      .finally(() => (this.#isTicking = false));
  }

  async #work(): Promise<void> {
    const { config, clock } = this.#context;
    const { intervalMs, walIntervalMs } = config.backup;
    const store = await (this.#target ??= config.backup.openTarget());
    this.#isTargetUnset = store === undefined;
    if (store === undefined && intervalMs === 0 && walIntervalMs === 0) return;
    const { archives, clusterTakenAt, newest, savedIds } = await this.#load();
    // A clock that was far ahead for the last backup must not stop the schedule.
    if (intervalMs > 0 && Math.abs(clock.now() - clusterTakenAt) >= intervalMs)
      this.#startAutomatic(undefined);
    if (archives === undefined || clock.monotonic() < this.#archivedAt + walIntervalMs) return;
    this.#archivedAt = clock.monotonic();
    await archives.stepAll();
    // With a schedule, a new database need not wait for it. The scheduled backup takes those that exist.
    const isScheduled = intervalMs > 0 && !this.#isRunningAutomatic(undefined);
    const state = stateOf(this.#context);
    for (const db of shownDatabases(state)) {
      // A renamed database has backups, but none under this name.
      const isWanted = isScheduled || savedIds.has(databaseId(state.clusterId, db));
      if (archives.needsBackup(db) || (isWanted && !newest.has(db.name)))
        this.#startAutomatic(db.name);
    }
  }

  #isRunningAutomatic(db: string | undefined): boolean {
    const state = this.#automatic.get(db ?? '')?.job.state;
    return state === 'waiting' || state === 'running';
  }

  #startAutomatic(db: string | undefined): void {
    const startedAt = this.#context.clock.monotonic();
    const last = this.#automatic.get(db ?? '');
    // Each attempt of the schedule backs up the healthy databases again.
    const pauseMs = Math.max(
      RETRY_MS,
      db === undefined ? this.#context.config.backup.intervalMs / 10 : 0,
    );
    const isTooSoon = last?.job.state === 'failed' && startedAt - last.startedAt < pauseMs;
    if (this.#isRunningAutomatic(db) || isTooSoon || this.#signal.aborted) return;
    const job = this.#jobs.start({
      statement:
        db === undefined
          ? 'backup cluster (scheduled)'
          : `backup database ${db} (for the WAL archive)`,
      user: ROOT_USER,
      databases: db === undefined ? undefined : [db],
      run: (running) => this.backUp(running, db, db !== undefined),
    });
    this.#automatic.set(db ?? '', { job, startedAt });
  }

  #load(): Promise<TargetContents> {
    const isArchiving = this.#context.config.backup.walIntervalMs > 0;
    if (this.#known !== undefined && isArchiving !== (this.#known.archives !== undefined)) {
      // `backupWal` has changed, so this starts over like a new leader.
      this.#known = undefined;
      this.#loading = undefined;
    }
    this.#loading ??= this.#list().catch((error: unknown) => {
      this.#loading = undefined;
      throw error;
    });
    return this.#loading;
  }

  async #list(): Promise<TargetContents> {
    const context = this.#context;
    const repository = await this.repository();
    const { clusterId } = stateOf(context);
    const skip = (error: unknown): void => context.logger.warn('MND', errorMessageOf(error));
    const isOwn = (backup: { readonly clusterId: string }): boolean =>
      backup.clusterId === clusterId;
    const backups = (await repository.databaseBackups(undefined, skip)).filter(isOwn);
    const clusters = (await repository.clusterBackups(skip)).filter(isOwn);
    const newest = new Map(backups.map((backup) => [backup.db, backup]));
    const services = {
      repository,
      newest: (db: string) => newest.get(db),
      send: (bytes: number) => this.#rate.take(bytes, this.#signal),
    };
    const isArchiving = context.config.backup.walIntervalMs > 0;
    const archives = isArchiving ? new Archives(context, services) : undefined;
    const savedIds = new Set(backups.map(({ dbId }) => dbId));
    return (this.#known = {
      newest,
      savedIds,
      clusterTakenAt: clusters.at(-1)?.takenAt ?? 0,
      lastSerial: Math.max(backups.at(-1)?.serial ?? 0, clusters.at(-1)?.serial ?? 0),
      archives,
    });
  }
}

async function waitBriefly(clock: Clock, work: Promise<unknown>): Promise<void> {
  const late = new Promise<void>((resolve) => void clock.after(ARCHIVE_WAIT_MS, resolve));
  await Promise.race([Promise.allSettled([work]), late]);
}

function incomplete(saved: readonly string[], failures: ReadonlyMap<string, unknown>): TaosError {
  const [first] = failures.values();
  const reasons = Array.from(failures, ([db, error]) => `${db}: ${errorMessageOf(error)}`);
  const detail = `${saved.length} of ${saved.length + failures.size} databases were backed up, and the users were not; ${reasons.join('; ')}`;
  const code = first instanceof TaosError ? first.code : ErrorCode.MND_APP_ERROR;
  return new TaosError(code, undefined, { detail });
}
