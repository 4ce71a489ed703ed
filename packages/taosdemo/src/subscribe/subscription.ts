/** One subscription as TDengine 2.1 has it: without stored progress, it delivers the stored rows and then the new ones. */
import { appendFileSync } from 'node:fs';
import type { CollectedRows } from '@tdnode/client';
import { TaosError } from '@tdnode/common';
import { JobError } from '../job-error.ts';
import type { SubscribeJob, SubscriptionSet } from '../job.ts';
import { resultLine } from '../run/query-job.ts';
import type { Run } from '../run/run.ts';
import { feedMessages } from './feed-stream.ts';
import { ProgressFile } from './progress-file.ts';

/** What one subscription reads, and where its rows go. */
export interface SubscriptionPlan {
  /** Unique in its job, and the same in every run. */
  readonly name: string;
  readonly sql: string;
  /** The file that rows are appended to; undefined: they are only counted. */
  readonly result: string | undefined;
}

/** What the subscriptions of one worker share. */
export interface Worker {
  readonly job: SubscribeJob;
  readonly set: SubscriptionSet;
  readonly run: Run;
  /** Chooses the dnode. */
  readonly number: number;
  /** False after Ctrl-C, or the failure of another worker. */
  readonly shouldContinue: () => boolean;
  /** Called with the number of rows delivered. */
  readonly onRows: (rows: number) => void;
}

/** Lives from one `open` to one `close`. Its methods throw JobError. */
export class Subscription {
  readonly #plan: SubscriptionPlan;
  readonly #worker: Worker;
  readonly #progress: ProgressFile;
  readonly #closing = new AbortController();
  /** Resumes after all delivered rows; undefined until the stored rows are delivered. */
  #token: string | undefined;
  #isResumed = false;
  #following: Promise<void> | undefined;
  #failure: unknown;

  constructor(plan: SubscriptionPlan, worker: Worker) {
    this.#plan = plan;
    this.#worker = worker;
    this.#progress = new ProgressFile(plan.name, worker.job.database, plan.sql);
  }

  /** Whether it began at stored progress. */
  get isResumed(): boolean {
    return this.#isResumed;
  }

  /** Resolves when the stored rows are delivered; new ones follow in the background. */
  async open(): Promise<void> {
    const { job, set, run, number } = this.#worker;
    const token = set.restarts ? undefined : this.#progress.read();
    this.#isResumed = token !== undefined;
    const first = number % run.transports.endPoints.length;
    const endPoints = [
      ...run.transports.endPoints.slice(first),
      ...run.transports.endPoints.slice(0, first),
    ];
    const { sql } = this.#plan;
    const messages = feedMessages({ ...job, endPoints, sql, token, signal: this.#closing.signal });
    try {
      // The feed starts first, so a row written meanwhile may be delivered twice but is not missed.
      const start = await messages.next();
      if (start.done === true || !(this.#isResumed || (await this.#deliverStored()))) return;
      this.#token = start.value.token;
    } catch (error) {
      throw this.#explained(error);
    }
    this.#following = this.#follow(messages);
  }

  /** Throws the error that ended the subscription, if any. */
  check(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Unsubscribes, and keeps or removes the progress. One that never got that far leaves the file alone. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#following;
    if (this.#token === undefined) return;
    this.#progress.write(this.#worker.set.keepsProgress ? this.#token : undefined);
  }

  /** False if the run was stopped before the last row. */
  async #deliverStored(): Promise<boolean> {
    const { job, run, number, shouldContinue } = this.#worker;
    for await (const { rows } of run.transports.batches(this.#plan.sql, job.database, number)) {
      if (!shouldContinue()) return false;
      this.#deliver(rows);
    }
    return true;
  }

  async #follow(messages: ReturnType<typeof feedMessages>): Promise<void> {
    try {
      for await (const { rows, token } of messages) {
        this.#deliver(rows);
        this.#token = token;
      }
    } catch (error) {
      this.#failure = this.#explained(error);
    }
  }

  #deliver(rows: CollectedRows['rows']): void {
    const { result } = this.#plan;
    if (rows.length === 0) return;
    try {
      if (result !== undefined) appendFileSync(result, rows.map(resultLine).join(''));
    } catch (error) {
      throw new JobError(
        `the result file ${result} cannot be written: ${(error as Error).message}`,
      );
    }
    this.#worker.onRows(rows.length);
  }

  #explained(error: unknown): unknown {
    if (!(error instanceof TaosError)) return error;
    const detail = error.detail === undefined ? '' : `: ${error.detail}`;
    const origin = this.#isResumed ? ` (resumed from ${this.#progress.path})` : '';
    return new JobError(`subscription to "${this.#plan.sql}"${origin}: ${error.message}${detail}`);
  }
}
