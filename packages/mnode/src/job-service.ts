/**
 * The interface that package `jobs` implements for the mnode leader: backups, restores, splits and
 * balancing by load.
 */
import type { AdminResult, Session } from '@tdnode/contracts';
import type { AlterDatabase, JobStatement } from '@tdnode/sql';
import type { VgroupPlace } from './cluster/view.ts';
import type { Context } from './context.ts';

/** The age of a database's backups, for metrics and risks. */
export interface BackupAge {
  readonly db: string;
  /** Seconds since its newest backup was taken. */
  readonly backupSeconds: number;
  /** Seconds since the latest time to which the database can be restored. */
  readonly restoreSeconds: number;
}

/** `unread`: the mnode leader has not listed the target yet, or cannot. */
export type BackupTargetState = 'unset' | 'unread' | 'read';

/** The jobs of one leadership term. */
export interface JobService {
  /** The first version of the mnode's WAL that an archive needs. */
  readonly catalogFrom: number;
  /** Starts a job and returns its row without waiting for it. */
  start(statement: JobStatement, session: Session): AdminResult;
  /** `alter database … vgroups n`, which may start a job; its options are changed in the statement's `context`. */
  alterVgroups(context: Context, statement: AlterDatabase, session: Session): Promise<AdminResult>;
  show(id: string | undefined, session: Session): AdminResult;
  kill(id: number, session: Session): AdminResult;
  showBackups(session: Session): Promise<AdminResult>;
  backupAges(): readonly BackupAge[];
  /** A database without a `BackupAge` is known to have no backup only while this returns `read`. */
  backupTarget(): BackupTargetState;
  /** See `Context.archiveNow`. */
  archiveNow(db: string, kind: 'forced' | 'last'): Promise<void>;
  /** Throws, naming the job, if one is waiting or running on any of these databases. */
  requireIdle(databases: readonly string[]): void;
  /** Continues a database's WAL archive, if it has one, under its new name. Never rejects, and waits only briefly. */
  databaseRenamed(name: string, newName: string): Promise<void>;
  /** Whether a job is waiting or running on a database. */
  worksOn(db: string): boolean;
  /** See `Context.jobsNeed`. */
  needs(place: VgroupPlace): boolean;
  /**
   * Abandons the unfinished splits that have no running job, such as those of an earlier leader.
   */
  abandonSplits(): Promise<void>;
  /** Starts the backups and splits that are due. To be called about once a second. */
  tick(): void;
}

/**
 * Creates the job service of a leadership term. `signal` aborts when the term ends, which cancels
 * all its jobs.
 */
export type OpenJobs = (context: Context, signal: AbortSignal) => JobService;
