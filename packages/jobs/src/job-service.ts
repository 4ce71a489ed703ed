/** The statements that start, list and kill jobs, and the automatic backups and splits. */
import { ErrorCode, ROOT_USER, TaosError, invalidOperation, withWarnings } from '@tdnode/common';
import type { AdminResult, Session, StoredJob } from '@tdnode/contracts';
import {
  alterDatabase,
  bigint,
  dbByName,
  done,
  int,
  notReady,
  requireSuperRight,
  requireUser,
  rowsResult,
  shownVgroups,
  stateOf,
  text,
  time,
  userTableCount,
  type BackupAge,
  type BackupTargetState,
  type Context,
  type JobService,
  type VgroupPlace,
} from '@tdnode/mnode';
import { parseStatement, printStatement, type AlterDatabase, type JobStatement } from '@tdnode/sql';
import { Backups } from './backup/backups.ts';
import { showBackups, verifyBackups } from './backup/inspect.ts';
import { restoreJob } from './backup/restore.ts';
import { Jobs, type ListedJob, type NewJob } from './jobs.ts';
import { recordEnd, recordStart, requireAttemptLeft, type JobOrigin } from './stored-jobs.ts';
import { balanceDatabase, splitAutomatically, splitUntil } from './vgroups/rebalance.ts';
import { abandonSplits, requireSplittable, splitVgroup } from './vgroups/split.ts';

const JOB_COLUMNS = [
  bigint('job_id'),
  text('statement', 512),
  text('user', 24),
  time('created_time'),
  text('state', 7),
  bigint('done_bytes'),
  bigint('total_bytes'),
  int('code'),
  text('message', 4096),
];

/** Creates the job service of one leadership term, which ends when `signal` aborts. */
export function openJobs(context: Context, signal: AbortSignal): JobService {
  return new LeaderJobs(context, signal);
}

class LeaderJobs implements JobService {
  readonly #context: Context;
  readonly #jobs: Jobs;
  readonly #backups: Backups;
  readonly #signal: AbortSignal;
  #hasResumed = false;

  constructor(context: Context, signal: AbortSignal) {
    this.#context = context;
    this.#signal = signal;
    this.#jobs = new Jobs(context.clock, context.logger);
    this.#backups = new Backups(context, this.#jobs, signal);
    signal.addEventListener('abort', () => this.#jobs.abandon());
  }

  get catalogFrom(): number {
    return this.#backups.catalogFrom;
  }

  start(statement: JobStatement, session: Session): AdminResult {
    requireSuperRight(this.#context, session);
    const job = this.#jobOf(statement, session);
    if (!isStored(statement)) return this.#start(statement, session, job);
    this.#requireReady();
    const { user, db = '', timezone } = session;
    const origin = { statement: printStatement(statement), user, db, timezone, attempts: 0 };
    return jobsResult([this.#startStored(origin, job)]);
  }

  async alterVgroups(
    context: Context,
    statement: AlterDatabase,
    session: Session,
  ): Promise<AdminResult> {
    const { name, vgroups: count = 0 } = statement;
    const db = dbByName(context, name);
    const splits = shownVgroups(db).length < Math.min(count, userTableCount(db));
    if (splits) this.#requireReady();
    const altered = await alterDatabase(context, statement, session);
    if (!splits) return altered;
    const run: NewJob['run'] = (job) => splitUntil(this.#context, job, { name, count });
    const started = this.#start(statement, session, { databases: [name], run });
    return withWarnings(started, [altered.warning]);
  }

  /** A superuser sees all jobs, others their own. */
  show(id: string | undefined, { user }: Session): AdminResult {
    const isSuper = requireUser(this.#context, user).privilege === 'super';
    const own = this.#jobs.list();
    const earlier = [...stateOf(this.#context).jobs.values()].filter(
      (job) => !own.some((one) => one.id === job.id),
    );
    const jobs = [...earlier.map(rowOfStored), ...own].filter(
      (job) => isSuper || job.user === user,
    );
    return jobsResult(jobs.filter((job) => id === undefined || job.id === Number(id)));
  }

  kill(id: number, session: Session): AdminResult {
    requireSuperRight(this.#context, session);
    if (!this.#context.cluster.isAwaitingReports) this.#resume();
    if (this.#jobs.kill(id)) return done;
    throw new TaosError(ErrorCode.MND_INVALID_QUERY_ID, undefined, {
      detail: `no job ${id} is waiting or running; see show jobs`,
    });
  }

  async showBackups(session: Session): Promise<AdminResult> {
    requireSuperRight(this.#context, session);
    return showBackups(await this.#backups.repository());
  }

  backupAges(): readonly BackupAge[] {
    return this.#backups.ages();
  }

  backupTarget(): BackupTargetState {
    return this.#backups.targetState;
  }

  archiveNow(db: string, kind: 'forced' | 'last'): Promise<void> {
    return this.#backups.archiveNow(db, kind);
  }

  requireIdle(databases: readonly string[]): void {
    // An earlier leader's jobs are listed only once they are resumed.
    this.#requireReady();
    for (const db of databases) {
      const job = this.#jobs.firstOn(db);
      if (job !== undefined)
        throw invalidOperation(
          'database is in use by a job',
          `job ${job.id} works on ${db}; wait until show jobs lists it as done, or run: kill job ${job.id}`,
        );
    }
  }

  databaseRenamed(name: string, newName: string): Promise<void> {
    return this.#backups.databaseRenamed(name, newName);
  }

  worksOn(db: string): boolean {
    return this.#jobs.firstOn(db) !== undefined;
  }

  needs(place: VgroupPlace): boolean {
    return this.worksOn(place.db.name) || this.#backups.needs(place);
  }

  abandonSplits(): Promise<void> {
    return abandonSplits(this.#context);
  }

  tick(): void {
    this.#resume();
    this.#backups.tick();
    this.#startDueSplit();
  }

  /** Splits load the disks and the mnode leader, so only one database is split at a time. */
  #startDueSplit(): void {
    const context = this.#context;
    const { splits } = context.cluster.planner;
    const databases = [...stateOf(context).dbs.values()];
    if (databases.some((db) => splits.isRunning(db))) return;
    const due = databases.find((db) => splits.isDue(db) && !this.worksOn(db.name));
    if (due === undefined || this.#jobs.isFull) return;
    const { name } = due;
    this.#jobs.start({
      statement: `automatic split of ${name}`,
      user: ROOT_USER,
      databases: [name],
      run: (job) => splitAutomatically(context, job, name),
    });
  }

  /** Starts the jobs that an earlier leader left unfinished, before any new one. */
  #resume(): void {
    if (this.#hasResumed) return;
    this.#hasResumed = true;
    for (const stored of stateOf(this.#context).jobs.values()) {
      if (stored.state !== 'running') continue;
      const { id, statement, user, db, timezone } = stored;
      const session = { user, db: db || undefined, timezone, dialect: 2 } as const;
      let job: Pick<NewJob, 'databases' | 'run'>;
      try {
        requireAttemptLeft(stored);
        requireSuperRight(this.#context, session);
        job = this.#jobOf(
          parseStatement(statement, { dialect: session.dialect }) as JobStatement,
          session,
        );
      } catch (error) {
        job = { databases: [], run: () => Promise.reject(error) };
      }
      this.#startStored(stored, { ...job, id });
    }
  }

  #startStored(origin: JobOrigin, job: Pick<NewJob, 'id' | 'databases' | 'run'>): ListedJob {
    const context = this.#context;
    const { statement, user } = origin;
    const onEnd = (ended: ListedJob): Promise<void> => recordEnd(context, this.#signal, ended);
    const started = this.#jobs.start({ ...job, statement, user, onEnd });
    recordStart(context, started.id, origin);
    return started;
  }

  #jobOf(statement: JobStatement, session: Session): Pick<NewJob, 'databases' | 'run'> {
    const context = this.#context;
    const backups = this.#backups;
    switch (statement.kind) {
      case 'backup': {
        const { db } = statement;
        const databases = db === undefined ? undefined : [dbByName(context, db).name];
        return { databases, run: (job) => backups.backUp(job, db) };
      }
      case 'verifyBackup':
        return {
          databases: undefined, // so that nothing is pruned meanwhile
          run: async (job) =>
            verifyBackups(await backups.repository(job.signal), job, statement.backupId),
        };
      case 'restore':
        return restoreJob(context, backups, statement, session);
      case 'splitVgroup': {
        const { vgId } = statement;
        const { db } = requireSplittable(context, vgId);
        const run: NewJob['run'] = (job) =>
          context.cluster.planner.splits.during(db, () =>
            splitVgroup(context, job, { vgId, parts: 2 }),
          );
        return { databases: [db.name], run };
      }
      case 'balanceDatabase': {
        const { name } = dbByName(context, statement.name);
        return {
          databases: [name],
          run: (job) => balanceDatabase(context, job, name),
        };
      }
    }
  }

  #start(
    statement: JobStatement | AlterDatabase,
    { user }: Session,
    job: Pick<NewJob, 'databases' | 'run'>,
  ): AdminResult {
    this.#requireReady();
    return jobsResult([this.#jobs.start({ ...job, user, statement: printStatement(statement) })]);
  }

  /** Placement needs to know which dnodes are online. */
  #requireReady(): void {
    if (this.#context.cluster.isAwaitingReports)
      throw notReady('the new mnode master has not received status from all dnodes yet');
    this.#resume();
  }
}

function isStored({ kind }: JobStatement): boolean {
  return kind === 'backup' || kind === 'verifyBackup' || kind === 'restore';
}

type JobRow = Omit<ListedJob, 'signal'>;

/** A job of an earlier leader. If it is unfinished, it waits for the dnodes' reports. */
function rowOfStored(job: StoredJob): JobRow {
  const state = job.state === 'running' ? 'waiting' : job.state;
  return { ...job, created: job.id, state, doneBytes: 0, totalBytes: 0 };
}

function jobsResult(jobs: readonly JobRow[]): AdminResult {
  const rows = jobs.map((job) => {
    const { id, statement, user, created, state, doneBytes, totalBytes, code, message } = job;
    return [
      id,
      statement.slice(0, 128),
      user,
      created,
      state,
      doneBytes,
      totalBytes,
      code,
      message,
    ];
  });
  return rowsResult(JOB_COLUMNS, rows);
}
