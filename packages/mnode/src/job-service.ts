/** What the mnode leader asks of package `jobs`, which implements it: backups, restores, splits and balancing by load. */
import type { AdminResult, Session } from '@tdnode/contracts';
import type { AlterDatabase, JobStatement } from '@tdnode/sql';
import type { Context } from './context.ts';

/** For metrics. */
export interface BackupAge {
  readonly db: string;
  /** Seconds since its newest backup was taken. */
  readonly backupSeconds: number;
  /** Seconds since the last time to which it can be restored. */
  readonly restoreSeconds: number;
}

/** Lives as long as one leadership. */
export interface JobService {
  /** The first version of the mnode's WAL that an archive needs. */
  readonly catalogFrom: number;
  /** Returns the job's row at once. */
  start(statement: JobStatement, session: Session): AdminResult;
  /** `alter database … vgroups n`, which may start a job; its other options are changed in the statement's `context`. */
  alterVgroups(context: Context, statement: AlterDatabase, session: Session): Promise<AdminResult>;
  explainBalance(db: string | undefined): AdminResult;
  show(id: string | undefined, session: Session): AdminResult;
  kill(id: number, session: Session): AdminResult;
  showBackups(session: Session): Promise<AdminResult>;
  backupAges(): readonly BackupAge[];
  /** See `Context.archiveNow`. */
  archiveNow(db: string): Promise<void>;
  /** Ends the splits that no job works on any more. */
  abandonSplits(): Promise<void>;
  /** Samples the load, and starts the backups that are due. To be called about once a second. */
  tick(): void;
}

/** `signal` ends the leadership, and all its jobs. */
export type OpenJobs = (context: Context, signal: AbortSignal) => JobService;
