import { errorMessageOf } from '@tdnode/common';
import { AlertStore } from './alerts/alert-store.ts';
import type { Context } from './context.ts';
import { Cleanup } from './dropped/cleanup.ts';
import { drainDropped, purgeDue } from './dropped/purge.ts';
import { RowExpiry } from './expiry/row-expiry.ts';
import { SizeLimits } from './expiry/size-limits.ts';
import { TableExpiry } from './expiry/table-expiry.ts';
import { Feeds } from './feed/feeds.ts';
import type { JobService, OpenJobs } from './job-service.ts';
import { notReady } from './sdb/refusals.ts';
import { giveUpSpace } from './shortage/give-up.ts';
import { TagRebuilds } from './directory/tag-rebuilds.ts';

/**
 * The services and background work of one mnode leadership term. Each term gets a new instance,
 * which is stopped when the term ends.
 */
export class Leadership {
  readonly alerts: AlertStore;
  readonly feeds: Feeds;
  readonly jobs: JobService;
  readonly rowExpiry: RowExpiry;
  readonly sizeLimits: SizeLimits;
  readonly #context: Context;
  readonly #stop = new AbortController();
  readonly #cleanup: Cleanup;
  readonly #tagRebuilds: TagRebuilds;
  readonly #expiry: TableExpiry;
  /** Wall time minus monotonic time at the start of this term. */
  readonly #wallClockOffsetMs: number;
  /** The last undrop or purge. Never rejects. */
  #lastDropWork: Promise<unknown> = Promise.resolve();
  /** The kinds of background work that are running; `#problems` has the last error of each kind. */
  readonly #running = new Set<string>();
  readonly #problems = new Map<string, string>();

  constructor(context: Context, openJobs: OpenJobs) {
    const { clock } = context;
    this.#context = context;
    this.#cleanup = new Cleanup(context);
    this.#tagRebuilds = new TagRebuilds(context);
    this.rowExpiry = new RowExpiry(context);
    this.sizeLimits = new SizeLimits(context, this.rowExpiry);
    this.#expiry = new TableExpiry(context, this.#stop.signal);
    this.#wallClockOffsetMs = clock.now() - clock.monotonic();
    this.alerts = new AlertStore(context, this.#stop.signal);
    this.feeds = new Feeds(context, (work) => this.serializeDropWork(work));
    this.jobs = openJobs(context, this.#stop.signal);
  }

  /** Starts the background work that is due. To be called about once a second. */
  tick(): void {
    const context = this.#context;
    const { clock, config, cluster } = context;
    this.feeds.expireSessions();
    this.#inBackground('giving up a split', () => this.jobs.abandonSplits());
    if (cluster.isAwaitingReports) return;
    // A wall clock that jumps ahead must not remove anything early, so the time is capped by what
    // the monotonic clock has measured in this term.
    const now = Math.min(clock.now(), this.#wallClockOffsetMs + clock.monotonic());
    const cutoff = now - config.dropGraceMs;
    this.#inBackground('purging', () => this.serializeDropWork(() => purgeDue(context, cutoff)));
    this.#inBackground('ending a shortage of space', () =>
      this.serializeDropWork(() => giveUpSpace(context)),
    );
    this.#inBackground('moving dropped databases', () =>
      this.serializeDropWork(() => drainDropped(context)),
    );
    this.#inBackground('limiting sizes', async () => this.sizeLimits.step());
    this.#inBackground('expiring rows', async () => this.rowExpiry.step());
    this.#inBackground('expiring tables', () => this.#expiry.step(now));
    this.#inBackground('freeing space', () => this.#cleanup.step(now));
    this.#inBackground('keeping the WAL for subscribers', () => this.feeds.updateHolds());
    this.#inBackground('copying retained WAL', () => this.feeds.fillAll());
    this.#inBackground('listing tag values', () => this.#tagRebuilds.step());
    this.jobs.tick();
  }

  /** Called when the leadership ends. Aborts all work of this term. */
  stop(): void {
    this.#stop.abort(notReady('the mnode is no longer the master'));
  }

  /** Runs an undrop, a purge or a database's rename after all earlier ones have ended. */
  serializeDropWork<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#lastDropWork.then(work);
    this.#lastDropWork = Promise.allSettled([result]);
    return result;
  }

  /**
   * Starts `work` unless it is still running. It is retried at every tick, so an error is logged
   * only if it differs from the last.
   */
  #inBackground(what: string, work: () => Promise<void>): void {
    if (this.#running.has(what)) return;
    this.#running.add(what);
    void work()
      .catch((error: unknown) => {
        const problem = errorMessageOf(error);
        if (problem !== this.#problems.get(what) && !this.#stop.signal.aborted)
          this.#context.logger.warn('MND', `${what} is delayed: ${problem}`);
        this.#problems.set(what, problem);
      })
      .finally(() => this.#running.delete(what));
  }
}
