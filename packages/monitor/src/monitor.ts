import { errorMessageOf, type Clock, type Logger, type Timer } from '@tdnode/common';
import type { SqlService, StatementEvent } from '@tdnode/coordinator';
import { activityBetween, activityOf, type Activity } from './activity.ts';
import { BoundedQueue } from './bounded-queue.ts';
import { eventLogger } from './event-logger.ts';
import type { HostCounters } from './host-counters.ts';
import {
  activityStatement,
  eventStatement,
  sampleStatement,
  schemaStatements,
  slowQueryStatement,
  type LogEvent,
  type SlowQuery,
  type Writer,
} from './log-tables.ts';
import { sampleOf } from './sample.ts';
import { StallMeter } from './stall-meter.ts';
import { noteSlow } from './slow-queries.ts';
import { StatementMeter } from './statement-meter.ts';

/** The capacity of each of the two queues, for events and slow queries. */
const QUEUE_LIMIT = 200;

const MS_PER_SECOND = 1000;
/**
 * The interval until the first row is written, so that it appears soon after the monitor is
 * enabled.
 */
const FIRST_ROW_MS = 300;
/** How often a disabled monitor checks whether it has been enabled. */
const OFF_POLL_MS = 1000;

/** Longer than any timeout on a statement's path, so a statement that takes this long is stuck. */
const STUCK_MS = 120_000;

/** Dependencies of `Monitor`. */
export interface MonitorOptions {
  readonly logger: Logger;
  readonly clock: Clock;
}

/** What a monitor writes, and where. */
export interface MonitorTarget {
  readonly service: SqlService;
  /**
   * This dnode's id and endpoint; undefined while nothing is to be written, as before it has joined
   * a cluster.
   */
  readonly writer: () => Writer | undefined;
  /** Read before each interval, so that `alter dnode` takes effect immediately. */
  readonly intervalSeconds: () => number;
  /** The schemaless points that all threads have stored since the start. */
  readonly points: () => number;
  /** Reads the host's counters. */
  readonly counters: () => HostCounters;
}

/** The counters at the monotonic time `at`. */
interface Reading {
  readonly counters: HostCounters;
  readonly activity: Activity;
  readonly at: number;
}

/**
 * The monitor of one dnode (`monitor 1`). Every `monitorInterval` it writes a row of host
 * statistics, one of its activity, and the queued events and slow queries, to the database `log`
 * with ordinary statements. The queues are bounded and keep filling while the database is
 * unavailable. A repeated failure is logged only once.
 */
export class Monitor {
  readonly meter = new StatementMeter();
  readonly stalls: StallMeter;
  /** A logger that also records events; all other components should log through it. */
  readonly logger: Logger;
  readonly #options: MonitorOptions;
  readonly #events = new BoundedQueue<LogEvent>(QUEUE_LIMIT);
  readonly #slow = new BoundedQueue<SlowQuery>(QUEUE_LIMIT);
  #target: MonitorTarget | undefined;
  #timer: Timer | undefined;
  #before: Reading | undefined;
  #hasSchema = false;
  #lastFailure = '';
  #running: Promise<void> | undefined;
  #isClosed = false;
  /** True if no row has been written since the monitor was last off. */
  #isNew = false;
  /** When the running statement began, in monotonic ms. */
  #waitsSince: number | undefined;

  constructor(options: MonitorOptions) {
    this.#options = options;
    this.stalls = new StallMeter(options.logger, options.clock);
    this.logger = eventLogger(options.logger, this.#events, options.clock);
  }

  /** Records a finished statement. */
  note(event: StatementEvent): void {
    this.meter.note(event);
    this.noteSlow(event);
  }

  /** Records a statement if it was slow, without counting it. */
  noteSlow(event: StatementEvent): void {
    const { logger, clock } = this.#options;
    noteSlow(event, { queue: this.#slow, logger, clock });
  }

  /** Starts writing to the `log` database. */
  start(target: MonitorTarget): void {
    this.#target = target;
    this.#schedule();
  }

  /** Stops, after the write in progress. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#running;
  }

  /**
   * Throws while one of the monitor's statements is stuck, which suggests that other writes are
   * stuck too.
   */
  requireResponsive(): void {
    const waitedMs = this.#options.clock.monotonic() - (this.#waitsSince ?? Infinity);
    if (waitedMs >= STUCK_MS)
      throw new Error(`the monitor has had no answer for ${Math.round(waitedMs / 1000)} s`);
  }

  /** Does one interval's writes now. Never rejects. */
  async write(): Promise<void> {
    const writer = this.#target?.writer();
    if (writer === undefined) return;
    try {
      await this.#writeAll(writer);
      this.#lastFailure = '';
    } catch (error) {
      this.#hasSchema = false;
      const reason = errorMessageOf(error);
      if (reason !== this.#lastFailure) {
        this.#options.logger.warn('MON', `the log database cannot be written: ${reason}`);
      }
      this.#lastFailure = reason;
    }
  }

  #schedule(): void {
    if (this.#isClosed) return;
    const { writer, intervalSeconds } = this.#target!;
    const isOff = writer() === undefined;
    if (isOff) this.#isNew = true;
    const ms = isOff ? OFF_POLL_MS : this.#isNew ? FIRST_ROW_MS : intervalSeconds() * MS_PER_SECOND;
    this.#timer = this.#options.clock.after(ms, () => {
      this.#running = this.write().then(() => this.#schedule());
    });
  }

  async #writeAll(writer: Writer): Promise<void> {
    const { clock } = this.#options;
    if (!this.#hasSchema) {
      for (const statement of schemaStatements(writer)) await this.#execute(statement);
      this.#hasSchema = true;
    }
    const now: Reading = {
      counters: this.#target!.counters(),
      activity: activityOf(this.meter, this.#target!.points()),
      at: clock.monotonic(),
    };
    const before = this.#before;
    this.#before = now;
    if (before !== undefined) {
      const seconds = (now.at - before.at) / MS_PER_SECOND;
      const activity = activityBetween(before.activity, now.activity);
      const requests = {
        http: activity.statements,
        select: activity.selects,
        insert: activity.inserts,
      };
      const sample = sampleOf(before.counters, now.counters, { seconds, requests });
      await this.#execute(sampleStatement(writer, clock.now(), sample));
      this.#isNew = false;
      await this.#execute(activityStatement(writer, clock.now(), seconds, activity));
    }
    await this.#writeQueues(writer);
  }

  async #writeQueues(writer: Writer): Promise<void> {
    const events = this.#events.take();
    if (events.lost > 0) {
      const text = `MON ${events.lost} events exceeded the limit and are only in the log file`;
      events.items.push({ atMs: this.#options.clock.now(), level: 2, text });
    }
    if (events.items.length > 0) await this.#execute(eventStatement(writer, events.items));
    const slow = this.#slow.take();
    if (slow.items.length > 0) await this.#execute(slowQueryStatement(slow.items));
  }

  async #execute(sql: string): Promise<void> {
    const { clock, logger } = this.#options;
    const { service } = this.#target!;
    this.#waitsSince = clock.monotonic();
    const stuckTimer = clock.after(STUCK_MS, () => {
      logger.error('MON', `the monitor is stalled on: ${sql}`);
    });
    try {
      await service.execute(Buffer.from(sql), {
        user: 'root',
        password: '',
        pathDb: undefined,
        dialect: 2,
        signal: undefined,
        clientAddress: 'monitor',
      });
    } finally {
      stuckTimer.cancel();
      this.#waitsSince = undefined;
    }
  }
}
