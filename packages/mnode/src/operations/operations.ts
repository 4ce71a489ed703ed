/** One mnode leader's undrops, backups, restores, splits, balancing and alerts: their statements, and their background work. */
import { ErrorCode, TaosError, sentenceOf } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/rpc';
import { printStatement } from '@tdnode/sql';
import type { AlterDatabase, JobStatement, Statement } from '@tdnode/sql';
import { createAlert, dropAlert } from '../alerts/alert-rules.ts';
import { AlertStore } from '../alerts/alert-store.ts';
import { showAlerts, showAlertStates } from '../alerts/show-alerts.ts';
import { Backups } from '../backup/backups.ts';
import { showBackups, verifyBackups } from '../backup/inspect.ts';
import { restoreJob } from '../backup/restore.ts';
import { alterDatabase, dbByName, done } from '../catalog/databases.ts';
import { requireSuperRight, requireUser, stateOf, type Context } from '../context.ts';
import { Feeds } from '../feed/feeds.ts';
import { SEGMENT_FORMAT_2_LEVEL } from '../sdb/records.ts';
import { notReady } from '../sdb/refusals.ts';
import { bigint, int, rowsResult, text, time } from '../show/rows.ts';
import { Cleanup } from './cleanup.ts';
import { Jobs, type ListedJob, type NewJob } from './jobs.ts';
import { Loads } from './loads.ts';
import { purgeDue, purgeObjects } from './purge.ts';
import { balanceDatabase, explainBalance, splitUntil } from './rebalance.ts';
import { giveUpSplits, requireSplittable, splitVgroup } from './split.ts';
import { undropObject } from './undrop.ts';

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

/** Made anew for each leadership, and stopped when that ends. */
export class Operations {
  readonly alerts: AlertStore;
  readonly backups: Backups;
  readonly feeds: Feeds;
  readonly #context: Context;
  readonly #stop = new AbortController();
  readonly #jobs: Jobs;
  readonly #loads: Loads;
  readonly #cleanup: Cleanup;
  /** The wall time less the monotonic time when this leadership began. */
  readonly #epoch: number;
  /** The last undrop or purge. Never rejects. */
  #lastDropWork: Promise<unknown> = Promise.resolve();
  /** Background work that is running, and the last error of each kind. */
  readonly #running = new Set<string>();
  readonly #problems = new Map<string, string>();

  constructor(context: Context) {
    const { clock, logger, cluster } = context;
    this.#context = context;
    this.#jobs = new Jobs(clock, logger);
    this.#loads = new Loads(cluster);
    this.#cleanup = new Cleanup(context);
    this.#epoch = clock.now() - clock.monotonic();
    this.alerts = new AlertStore(context, this.#stop.signal);
    this.feeds = new Feeds(context);
    this.backups = new Backups(context, this.#jobs, this.#stop.signal);
  }

  /** Runs a statement in its own `context`; undefined if it is none of these. */
  execute(
    context: Context,
    statement: Statement,
    session: Session,
    sql: string,
  ): Promise<AdminResult> | AdminResult | undefined {
    switch (statement.kind) {
      case 'createAlert':
        return createAlert(context, statement, session, sql);
      case 'dropAlert':
        return dropAlert(context, statement, session);
      case 'undrop':
        return this.#oneAtATime(() => undropObject(context, statement, session));
      case 'purge':
        return this.#oneAtATime(() => purgeObjects(context, statement, session));
      case 'explainBalance':
        return explainBalance(context, this.#loads, statement.name);
      case 'alterDatabase':
        return statement.vgroups === undefined
          ? undefined
          : this.#alterVgroups(context, statement, session);
      case 'backup':
      case 'verifyBackup':
      case 'restore':
      case 'splitVgroup':
      case 'balanceDatabase':
        requireSuperRight(context, session);
        return this.#start(statement, session, this.#jobOf(statement, session));
      case 'kill':
        return statement.what === 'job' ? this.#kill(Number(statement.id), session) : undefined;
      case 'show':
        if (statement.what === 'alerts') return showAlerts(context, session, this.alerts);
        if (statement.what === 'alert states')
          return showAlertStates(context, session, this.alerts);
        if (statement.what === 'jobs') return this.#showJobs(statement.argument?.text, session);
        if (statement.what !== 'backups') return undefined;
        requireSuperRight(context, session);
        return this.backups.repository().then(showBackups);
      default:
        return undefined;
    }
  }

  /** Starts the background work that is due. To be called about once a second. */
  tick(): void {
    const context = this.#context;
    const { clock, config, cluster } = context;
    this.feeds.expireSessions();
    if (stateOf(context).featureLevel < SEGMENT_FORMAT_2_LEVEL) return;
    this.#inBackground('giving up a split', () => giveUpSplits(context));
    if (cluster.isGathering) return;
    this.#loads.sample(clock.monotonic());
    // A wall clock that jumps ahead must not purge anything.
    const cutoff = Math.min(clock.now(), this.#epoch + clock.monotonic()) - config.dropGraceMs;
    this.#inBackground('purging', () => this.#oneAtATime(() => purgeDue(context, cutoff)));
    this.#inBackground('freeing space', () => this.#cleanup.step());
    this.#inBackground('keeping the WAL for subscribers', () => this.feeds.hold());
    this.#inBackground('copying retained WAL', () => this.feeds.fillAll());
    this.backups.tick();
  }

  /** The leadership is over. */
  stop(): void {
    this.#stop.abort(notReady('the mnode is no longer the master'));
    this.#jobs.abandon();
  }

  #jobOf(statement: JobStatement, session: Session): Pick<NewJob, 'databases' | 'run'> {
    const context = this.#context;
    const { backups } = this;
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
        const databases = [requireSplittable(context, vgId).db.name];
        return { databases, run: (job) => splitVgroup(context, job, { vgId, parts: 2 }) };
      }
      case 'balanceDatabase': {
        const { name } = dbByName(context, statement.name);
        return {
          databases: [name],
          run: (job) => balanceDatabase(context, job, this.#loads, name),
        };
      }
    }
  }

  async #alterVgroups(
    context: Context,
    statement: AlterDatabase,
    session: Session,
  ): Promise<AdminResult> {
    const { name, options, vgroups: count = 0 } = statement;
    const { vgroups, tables } = dbByName(context, name);
    const splits = vgroups.length < Math.min(count, tables.size);
    if (splits) this.#requireReady();
    if (options.length > 0) await alterDatabase(context, statement);
    if (!splits) return done;
    const run: NewJob['run'] = (job) =>
      splitUntil(this.#context, job, this.#loads, { name, count });
    return this.#start(statement, session, { databases: [name], run });
  }

  #start(
    statement: JobStatement | AlterDatabase,
    { user }: Session,
    job: Pick<NewJob, 'databases' | 'run'>,
  ): AdminResult {
    this.#requireReady();
    return jobsResult([this.#jobs.start({ ...job, user, statement: printStatement(statement) })]);
  }

  /** Placement needs to know which dnodes are online, and all must read the new records. */
  #requireReady(): void {
    if (this.#context.cluster.isGathering)
      throw notReady('the new mnode master has not received status from all dnodes yet');
    if (stateOf(this.#context).featureLevel >= SEGMENT_FORMAT_2_LEVEL) return;
    throw new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
      detail: `this statement works when all dnodes have reported feature level ${SEGMENT_FORMAT_2_LEVEL}; see maxFeatureLevel`,
    });
  }

  /** A superuser sees all jobs, others their own. */
  #showJobs(id: string | undefined, { user }: Session): AdminResult {
    const isSuper = requireUser(this.#context, user).privilege === 'super';
    const jobs = this.#jobs.list().filter((job) => isSuper || job.user === user);
    return jobsResult(jobs.filter((job) => id === undefined || job.id === Number(id)));
  }

  #kill(id: number, session: Session): AdminResult {
    requireSuperRight(this.#context, session);
    if (this.#jobs.kill(id)) return done;
    throw new TaosError(ErrorCode.MND_INVALID_QUERY_ID, undefined, {
      detail: `no job ${id} is waiting or running; see show jobs`,
    });
  }

  #oneAtATime<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#lastDropWork.then(work);
    this.#lastDropWork = Promise.allSettled([result]);
    return result;
  }

  /** Runs `work` unless it still runs. It is tried again at the next tick, so an error is logged only when it is a new one. */
  #inBackground(what: string, work: () => Promise<void>): void {
    if (this.#running.has(what)) return;
    this.#running.add(what);
    void work()
      .catch((error: unknown) => {
        const problem = sentenceOf(error);
        if (problem !== this.#problems.get(what) && !this.#stop.signal.aborted)
          this.#context.logger.warn('MND', `${what} is delayed: ${problem}`);
        this.#problems.set(what, problem);
      })
      .finally(() => this.#running.delete(what));
  }
}

function jobsResult(jobs: readonly ListedJob[]): AdminResult {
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
