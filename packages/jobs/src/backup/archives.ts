/** The WAL archives of all databases, as managed by one mnode leader. */
import { isDamage, type DatabaseBackup, type Repository } from '@tdnode/backup-store';
import { errorMessageOf } from '@tdnode/common';
import {
  LogHolds,
  MNODE_VGID,
  lastChangeOf,
  stateOf,
  type Context,
  type DbState,
  type VgroupPlace,
  type VgroupState,
} from '@tdnode/mnode';
import {
  ArchiveEnded,
  ArchiveStep,
  LogRewound,
  requireSameCatalog,
  resumeArchive,
  type Archive,
  type StepKind,
} from './archive-step.ts';
import { TimelineWriter } from './timeline.ts';

/** The state of one database's archive. */
interface Entry {
  /** Undefined until it has been looked up in the target; null if there is none or it has ended. */
  archive: Archive | null | undefined;
  /** Set if the archive has ended because it has records that the database no longer has. */
  rewound?: LogRewound | undefined;
  /** A backup is about to begin an archive, so replicas must keep their WAL. */
  isStarting: boolean;
  /** The last queued step, which serializes them. Never rejects. */
  last: Promise<unknown>;
  /** The last error that was logged. */
  problem: string;
}

/** The dependencies of `Archives`, besides the context. */
export interface ArchiveServices {
  readonly repository: Repository;
  /** This cluster's newest backup of a database. */
  readonly newest: (db: string) => DatabaseBackup | undefined;
  /** Waits for the rate limit. */
  readonly send: (bytes: number) => Promise<void>;
}

/** Runs the archive of every database that has a backup. */
export class Archives {
  readonly timeline: TimelineWriter;
  readonly #context: Context;
  readonly #services: ArchiveServices;
  readonly #holds: LogHolds;
  readonly #entries = new Map<string, Entry>();

  constructor(context: Context, services: ArchiveServices) {
    this.#context = context;
    this.#services = services;
    this.#holds = new LogHolds(context, 'archive');
    this.timeline = new TimelineWriter(context, services.repository);
  }

  /** The first version of the mnode's WAL that some archive needs: its last archived one, as proof. */
  get catalogFrom(): number {
    const needed = Array.from(this.#entries.values(), ({ archive }) =>
      archive === null ? Infinity : (archive?.positions.get(MNODE_VGID) ?? 1),
    );
    return needed.reduce((first, from) => Math.min(first, from), Infinity);
  }

  /** Returns the time up to which a database is archived, or undefined if it has no archive. */
  through(db: string): number | undefined {
    return this.#entries.get(db)?.archive?.through;
  }

  /** Whether a hidden vgroup may have records that its database's archive lacks. */
  needs({ db, vgroup }: VgroupPlace): boolean {
    if (!vgroup.hasBegun) return false;
    const archive = this.#entries.get(db.name)?.archive;
    if (archive === undefined) return this.#services.newest(db.name) !== undefined;
    return archive !== null && archive.drained.get(vgroup.vgId) !== lastChangeOf(vgroup);
  }

  /** The error with which a database's archive has ended, if its log was rewound. */
  rewound(db: string): LogRewound | undefined {
    return this.#entries.get(db)?.rewound;
  }

  /**
   * Whether a database has a backup, but no archive that continues it. A backup of release 0.2.0 is
   * also replaced if it may have left out a vgroup whose tables were dropped.
   */
  needsBackup({ name, vgroups }: DbState): boolean {
    const entry = this.#entries.get(name);
    const backup = this.#services.newest(name);
    if (entry === undefined || backup === undefined || entry.isStarting) return false;
    const isLacking = ({ vgId }: VgroupState): boolean =>
      !backup.vgroups.some((one) => one.vgId === vgId);
    return entry.archive === null || (backup.dbId === undefined && vgroups.some(isLacking));
  }

  /** Takes a step for each database. Errors are logged. */
  async stepAll(): Promise<void> {
    const { dbs } = stateOf(this.#context);
    for (const name of this.#entries.keys()) if (!dbs.has(name)) this.#entries.delete(name);
    for (const name of dbs.keys()) await this.step(name, 'regular');
    // Without a database, no step has recorded the last drop.
    if (dbs.size === 0 && this.timeline.isInUse) await this.timeline.update();
  }

  /** Archives what a database has logged so far. Errors are logged. */
  step(db: string, kind: StepKind): Promise<void> {
    return this.#serialized(db, async (entry) => {
      try {
        await this.#catchUp(db, entry, kind);
        entry.problem = '';
      } catch (error) {
        const problem = errorMessageOf(error);
        if (problem !== entry.problem && !this.#services.repository.signal.aborted)
          this.#context.logger.error('MND', `the WAL of ${db} is not archived: ${problem}`);
        entry.problem = problem;
      }
      await this.#hold(db, entry);
    });
  }

  /**
   * Called before a backup takes its snapshots. Returns the position at which the current archive
   * continues the backup, or undefined if the backup must start a new archive. The backup must
   * always call `started` afterwards, with the new archive or undefined.
   */
  prepare(db: string, signal: AbortSignal): Promise<DatabaseBackup['wal']> {
    return this.#serialized(db, async (entry) => {
      signal.throwIfAborted();
      entry.isStarting = true;
      await this.#catchUp(db, entry, 'regular');
      await this.#hold(db, entry);
      const { archive } = entry;
      return archive ? { archive: archive.id, seq: archive.seq } : undefined;
    });
  }

  /** Called when a backup of the database is complete. */
  completed(db: string): void {
    this.#entry(db).rewound = undefined;
  }

  /** Completes `prepare`. Null means that the backup that began the archive has failed. */
  started(db: string, archive: Archive | null | undefined): void {
    const entry = this.#entry(db);
    entry.isStarting = false;
    if (archive !== undefined) entry.archive = archive;
  }

  async #catchUp(name: string, entry: Entry, kind: StepKind): Promise<void> {
    const context = this.#context;
    const { repository, newest, send } = this.#services;
    try {
      if (entry.archive === undefined) {
        const backup = newest(name);
        entry.archive = (backup && (await resumeArchive(repository, backup))) ?? null;
        if (entry.archive) requireSameCatalog(context, entry.archive);
      }
      // Before the step, so that the timeline is right for every time that an archive reaches.
      if (entry.archive || entry.isStarting || this.timeline.isInUse) await this.timeline.update();
      for (let isDone = false; !isDone;) {
        const [db, { archive }] = [stateOf(context).dbs.get(name), entry];
        if (db === undefined || !archive) return;
        isDone = await new ArchiveStep(context, repository, { db, archive }, send).run(kind);
        await this.#hold(name, entry);
      }
    } catch (error) {
      if (!(error instanceof ArchiveEnded || isDamage(error))) throw error;
      entry.archive = null;
      if (error instanceof LogRewound) entry.rewound = error;
      context.logger.warn(
        'MND',
        `the WAL archive of ${name} has ended, and continues after a new backup: ${errorMessageOf(error)}`,
      );
    }
  }

  async #hold(name: string, entry: Entry): Promise<void> {
    const db = stateOf(this.#context).dbs.get(name);
    if (db === undefined || entry.archive === undefined) return;
    await this.#holds.update(db, (vgId) => {
      if (entry.archive) return (entry.archive.positions.get(vgId) ?? -1) + 1;
      return entry.isStarting ? 0 : Infinity;
    });
  }

  #entry(db: string): Entry {
    return this.#entries.getOrInsertComputed(db, () => ({
      archive: undefined,
      isStarting: false,
      last: Promise.resolve(),
      problem: '',
    }));
  }

  #serialized<T>(db: string, work: (entry: Entry) => Promise<T>): Promise<T> {
    const entry = this.#entry(db);
    const result = entry.last.then(() => work(entry));
    entry.last = Promise.allSettled([result]);
    return result;
  }
}
