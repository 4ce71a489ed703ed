import {
  CorruptionError,
  NoRoomError,
  isSystemError,
  type Clock,
  type Logger,
} from '@tdnode/common';
import { SegmentOutput, type OutputOptions } from '../flush/output.ts';
import type { ManifestInstaller } from '../manifest/installer.ts';
import {
  applyEdit,
  type Manifest,
  type ManifestEdit,
  type SegmentEntry,
} from '../manifest/manifest.ts';
import type { BackgroundSteps, InBackground } from '../prefetch/background-steps.ts';

/** The delay before a failed job is retried. */
const RETRY_MS = 1000;

/** The kinds of background job. */
export type JobKind =
  | 'flush'
  | 'compaction'
  | 'retention'
  | 'checksum'
  | 'salvage'
  | 'patch'
  | 'manifest';

/** One piece of background work. */
export interface Job {
  readonly kind: JobKind;
  /** Writes to `output`, yielding often. */
  run(output: SegmentOutput): Generator<void, void>;
  /** Returns the manifest edit for the written segments. Called after `run` has finished. */
  edit(added: readonly SegmentEntry[]): ManifestEdit;
  /** Called after the job was abandoned because a file that it read is corrupt. */
  onCorruption(error: CorruptionError): void;
}

/** The parts of the store that `Background` uses. */
export interface BackgroundHost {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly inBackground: InBackground;
  output(): OutputOptions;
  manifest(): Manifest;
  /**
   * The next job, if any. With `onlyFlush`, only a flush or a retention job, which both have high
   * priority.
   */
  nextJob(onlyFlush: boolean): Job | undefined;
  /**
   * Whether a fully written flush may replace the manifest. While one waits for this, no other job
   * runs.
   */
  mayInstallFlush(): boolean;
  /** Called when a job of this kind has made a new manifest durable. */
  install(manifest: Manifest, kind: JobKind): void;
}

/** The last error of one priority, and the monotonic time before which none of its jobs runs. */
interface Failure {
  message: string | undefined;
  retryAt: number;
}

/** What happens when a job needs the disk: it is parked, or the thread waits. */
type Waiting = 'parks' | 'blocks';

interface RunningJob {
  readonly job: Job;
  readonly output: SegmentOutput;
  readonly steps: BackgroundSteps<void, void>;
  /** Whether all its steps are done. */
  isWritten: boolean;
}

/**
 * Runs the store's background jobs one step at a time. Retention, which frees space, has priority
 * over flushes, and flushes over compaction.
 *
 * A job is a generator that writes segment files, after which the manifest is replaced. A failed
 * job is abandoned: its files are removed, the store is unchanged, and it is retried later. No
 * other work runs while a renamed manifest waits for its folder to be synced.
 *
 * A job that waits for a load or a sync is parked. A parked low-priority job does not delay a
 * flush, but a parked flush keeps the low-priority job paused.
 */
export class Background {
  readonly #host: BackgroundHost;
  readonly #installer: ManifestInstaller;
  #highPriority: RunningJob | undefined;
  /** A compaction or another low-priority job. It is paused while a flush runs. */
  #lowPriority: RunningJob | undefined;
  #installing: JobKind | undefined;
  readonly #failures: Record<'high' | 'low', Failure> = {
    high: { message: undefined, retryAt: -Infinity },
    low: { message: undefined, retryAt: -Infinity },
  };
  /** The priority of the latest step. */
  #priority: 'high' | 'low' = 'high';
  /**
   * The number of flushes since the store was opened, and the duration of the last one from its
   * first step to its manifest.
   */
  flushes = 0;
  lastFlushMs: number | undefined;
  #flushStartedAt = 0;
  #isStopped = false;

  constructor(host: BackgroundHost, installer: ManifestInstaller) {
    this.#host = host;
    this.#installer = installer;
  }

  /** The error of the last failed flush or retention, until a job succeeds. */
  get flushError(): string | undefined {
    return this.#failures.high.message;
  }

  /** Like `flushError`, for any job. */
  get lastError(): string | undefined {
    return this.flushError ?? this.#failures.low.message;
  }

  /** Whether a low-priority job (any but a flush or retention) has started and not ended. */
  get isRewriting(): boolean {
    return this.#lowPriority !== undefined;
  }

  /** Whether the job whose turn it is waits for the disk. */
  get isParked(): boolean {
    return (this.#highPriority ?? this.#lowPriority)?.steps.isParked === true;
  }

  /**
   * Runs at least one step, and continues until the deadline. Without `mayCompact`, no low-priority
   * job starts, but a running one continues. The retry delay after an error holds back the
   * jobs of that priority and below.
   */
  run(deadline: number, mayCompact = true): 'idle' | 'more' {
    const { clock } = this.#host;
    const now = clock.monotonic();
    if (now < this.#failures.high.retryAt) return 'idle';
    const mayStart = mayCompact && now >= this.#failures.low.retryAt;
    do {
      try {
        if (!this.#step(!mayStart && !this.isRewriting, 'parks')) return 'idle';
      } catch (error) {
        this.#recordError(error);
        return 'idle';
      }
    } while (clock.monotonic() < deadline);
    return 'more';
  }

  /** Runs retention and the flush synchronously, as far as they may go. Throws on I/O errors. */
  finishFlush(): void {
    while (this.#step(true, 'blocks'));
  }

  /**
   * Runs one step. Returns false if there is nothing to do, the job is parked, or a written flush
   * may not be installed yet. On an I/O error, abandons the job and throws.
   */
  #step(onlyFlush: boolean, waiting: Waiting): boolean {
    if (this.#isStopped) return false;
    this.#priority = 'high';
    if (this.#installer.isPending) {
      this.#finishInstall();
      return true;
    }
    this.#highPriority ??= this.#startHighPriority();
    if (this.#highPriority !== undefined) {
      if (this.#highPriority.isWritten && !this.#host.mayInstallFlush()) return false;
      if (waiting === 'parks' && this.isParked) return false;
      if (this.#advance(this.#highPriority, waiting)) this.#highPriority = undefined;
      return true;
    }
    if (onlyFlush) return false;
    this.#priority = 'low';
    this.#lowPriority ??= this.#start(this.#host.nextJob(false));
    if (this.#lowPriority === undefined || this.isParked) return false;
    if (this.#advance(this.#lowPriority, waiting)) this.#lowPriority = undefined;
    return true;
  }

  /**
   * Abandons the running jobs and stops permanently, so that another store may take over the files.
   * Returns false if it was already stopped.
   */
  stop(): boolean {
    if (this.#isStopped) return false;
    this.#isStopped = true;
    for (const running of [this.#highPriority, this.#lowPriority])
      if (running !== undefined) this.#abandon(running);
    return true;
  }

  /** Runs a short job to completion synchronously. Throws on I/O errors. */
  runNow(job: Job): void {
    if (this.#installer.isPending) this.#finishInstall();
    const running = this.#start(job)!;
    while (!this.#advance(running, 'blocks'));
  }

  /**
   * Abandons the running low-priority job, such as a compaction, for example because rows that it
   * would omit may be restored by a rollback.
   */
  abandonRewriting(): void {
    if (this.#lowPriority !== undefined) this.#abandon(this.#lowPriority);
  }

  #startHighPriority(): RunningJob | undefined {
    const running = this.#start(this.#host.nextJob(true));
    if (running !== undefined) this.#flushStartedAt = this.#host.clock.monotonic();
    return running;
  }

  #start(job: Job | undefined): RunningJob | undefined {
    if (job === undefined) return undefined;
    const output = new SegmentOutput(this.#host.output());
    return { job, output, steps: this.#host.inBackground(job.run(output)), isWritten: false };
  }

  /** Runs one step of a job. Returns true when the job has ended. */
  #advance(running: RunningJob, waiting: Waiting): boolean {
    try {
      if (!running.isWritten) {
        const step = waiting === 'parks' ? running.steps.next() : running.steps.nextBlocking();
        if (step.done !== true) return false;
      }
      running.isWritten = true;
    } catch (error) {
      this.#abandon(running);
      // The disk may be full, so free the low-priority job's output too.
      if (this.#lowPriority !== undefined) this.#abandon(this.#lowPriority);
      if (!(error instanceof CorruptionError)) throw error;
      running.job.onCorruption(error);
      this.#recordError(error);
      return true;
    }
    if (running.job.kind === 'flush' && !this.#host.mayInstallFlush()) return false;
    try {
      this.#installer.begin(
        applyEdit(this.#host.manifest(), running.job.edit(running.output.entries)),
      );
    } catch (error) {
      this.#forget(running);
      if (!this.#installer.mayBeInstalled) running.output.abandon();
      throw error;
    }
    this.#installing = running.job.kind;
    this.#forget(running);
    this.#finishInstall();
    return true;
  }

  #abandon(running: RunningJob): void {
    this.#forget(running);
    running.steps.close();
    running.output.abandon();
  }

  #forget(running: RunningJob): void {
    if (this.#highPriority === running) this.#highPriority = undefined;
    if (this.#lowPriority === running) this.#lowPriority = undefined;
  }

  #finishInstall(): void {
    const kind = this.#installing!;
    const manifest = this.#installer.finish()!;
    this.#failures.high.message = undefined;
    this.#failures.low.message = undefined;
    if (kind === 'flush') {
      this.flushes++;
      this.lastFlushMs = this.#host.clock.monotonic() - this.#flushStartedAt;
    }
    this.#host.install(manifest, kind);
  }

  /**
   * Records an I/O or corruption error and schedules a retry. Rethrows any other error, which is a
   * bug.
   */
  #recordError(error: unknown): void {
    if (!isSystemError(error) && !(error instanceof CorruptionError)) throw error;
    const failure = this.#failures[this.#priority];
    failure.retryAt = this.#host.clock.monotonic() + RETRY_MS;
    // A lack of room is not reported as a failure: the job has stopped before filling the disk, and
    // the planner reports that it waits for space.
    if (error instanceof NoRoomError) return;
    failure.message = error.message;
    this.#host.logger.error('TDB', `background work failed, will retry: ${error.message}`);
  }
}
