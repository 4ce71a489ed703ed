/**
 * The mnode leader's view of alerts: the replicated state, plus evaluation and delivery status that
 * is kept only in memory.
 */
import { invalidOperation } from '@tdnode/common';
import type {
  AlertEvent,
  AlertMessage,
  AlertOrigin,
  AlertRule,
  AlertSeries,
  SdbRecord,
} from '@tdnode/contracts';
import type { Context } from '../context.ts';
import {
  alertKey,
  sizeOfAlert,
  sizeOfMessage,
  type MessageQueue,
  type SeriesGroup,
} from '../sdb/alert-state.ts';

/**
 * A state change of one series, which is one label set in a rule's result. An active series is
 * pending or firing.
 */
export interface AlertTransition {
  readonly labels: string;
  /** Undefined if the series became inactive. */
  readonly series: AlertSeries | undefined;
  /**
   * The notification for the rule's targets (the receivers in taos.cfg); undefined for a series
   * that has not fired.
   */
  readonly event: AlertEvent | undefined;
}

/** Status of this leader's evaluations of one rule. */
export interface AlertRun {
  /** Time of the last evaluation, successful or not. */
  readonly at: number;
  /** Empty if the last evaluation succeeded. */
  readonly error: string;
  /** What the result of the last evaluation may lack. */
  readonly warning?: string | undefined;
  readonly failures: number;
  /**
   * Values of the last successful evaluation, by labels. They are persisted only with a transition.
   */
  readonly values: ReadonlyMap<string, string>;
}

/** Status of this leader's deliveries to one target. */
export interface TargetHealth {
  /** Empty if the last request succeeded. */
  error: string;
  /** Failed requests. */
  failures: number;
  /** Events that were abandoned or evicted from a full queue. */
  dropped: number;
}

/** A rule with its database and its current state. */
export interface AlertSummary {
  readonly db: string;
  readonly rule: AlertRule;
  readonly firing: number;
  readonly pending: number;
  /** Undefined until this leader has evaluated the rule. */
  readonly run: AlertRun | undefined;
}

/** Maximum number of events in one message. */
export const MESSAGE_EVENTS = 256;

const MIB = 1024 ** 2;
const QUEUE_BYTES_MAX = 16 * MIB;
const SERIES_BYTES_MAX = 64 * MIB;

/**
 * Reads and changes the alert state. Each leadership term gets a new store, which rejects all
 * changes once the term has ended.
 */
export class AlertStore {
  /** By `alertKey`; the evaluator writes them. */
  readonly runs = new Map<string, AlertRun>();
  readonly #health = new Map<string, TargetHealth>();
  readonly #context: Pick<Context, 'sdb' | 'config' | 'logger'>;
  /** Aborted when the leadership ends. */
  readonly signal: AbortSignal;

  constructor(context: Pick<Context, 'sdb' | 'config' | 'logger'>, signal: AbortSignal) {
    this.#context = context;
    this.signal = signal;
  }

  /** The rules to evaluate. The series of a paused one are resolved like those of a dropped one. */
  rules(): AlertRule[] {
    return [...this.#context.sdb.state.dbs.values()]
      .flatMap(({ alerts }) => [...alerts.values()])
      .filter(({ isPaused }) => isPaused !== true);
  }

  /** The active series by `alertKey`, including those of dropped rules. */
  get groups(): ReadonlyMap<string, SeriesGroup> {
    return this.#context.sdb.state.alerts.groups;
  }

  /** The unsent messages by target. The newest may not be committed yet: see `settled`. */
  get queues(): ReadonlyMap<string, MessageQueue> {
    return this.#context.sdb.state.alerts.queues;
  }

  /**
   * The names of the targets that a rule notifies: those that it lists, or else all configured
   * ones.
   */
  targetsOf({ targets }: Pick<AlertRule, 'targets'>): readonly string[] {
    return targets.length > 0 ? targets : this.#context.config.remoteNames('alertTarget');
  }

  /** The configured targets, and any others that have or had messages. */
  targets(): string[] {
    const alertTargets = this.#context.config.remoteNames('alertTarget');
    return [...new Set([...alertTargets, ...this.queues.keys(), ...this.#health.keys()])];
  }

  /** The counters of a target, for the notifier to update. */
  healthOf(target: string): TargetHealth {
    return this.#health.getOrInsertComputed(target, () => ({ error: '', failures: 0, dropped: 0 }));
  }

  /** One entry per rule. */
  summaries(): AlertSummary[] {
    return [...this.#context.sdb.state.dbs.values()].flatMap(({ name: db, alerts }) =>
      Array.from(alerts.values(), (rule) => {
        const key = alertKey(rule);
        const counts = { firing: 0, pending: 0 };
        for (const { firedAt } of this.groups.get(key)?.series.values() ?? [])
          counts[firedAt === undefined ? 'pending' : 'firing']++;
        return { db, rule, ...counts, run: this.runs.get(key) };
      }),
    );
  }

  /** The values of a series at the last evaluation. */
  valuesOf(origin: AlertOrigin, { labels, values }: AlertSeries): string {
    return this.runs.get(alertKey(origin))?.values.get(labels) ?? values;
  }

  /**
   * Resolves when the currently readable state is committed. Rejects if this mnode has lost
   * leadership.
   */
  async settled(): Promise<void> {
    await this.#context.sdb.settled();
    this.signal.throwIfAborted();
  }

  /**
   * Applies transitions immediately, each in the same log entry as its notification. Resolves when
   * they are committed. Throws if the active series would exceed `SERIES_BYTES_MAX`.
   */
  async save(origin: AlertOrigin, transitions: readonly AlertTransition[]): Promise<void> {
    this.signal.throwIfAborted();
    this.#requireCapacity(origin, transitions);
    const proposals: Promise<void>[] = [];
    for (let from = 0; from < transitions.length; from += MESSAGE_EVENTS) {
      const records = this.#recordsOf(origin, transitions.slice(from, from + MESSAGE_EVENTS));
      proposals.push(this.#context.sdb.propose(records));
    }
    await Promise.all(proposals);
  }

  /** Removes a delivered or abandoned message, unless it has already left the head of the queue. */
  async remove(target: string, message: AlertMessage): Promise<void> {
    this.signal.throwIfAborted();
    if (this.queues.get(target)?.messages[0] !== message) return;
    await this.#context.sdb.propose([{ kind: 'trimAlertMessages', target, count: 1 }]);
  }

  #requireCapacity(origin: AlertOrigin, transitions: readonly AlertTransition[]): void {
    const stored = this.groups.get(alertKey(origin))?.series;
    let growth = 0;
    for (const { labels, series } of transitions) {
      const old = stored?.get(labels);
      growth += (series ? sizeOfAlert(series) : 0) - (old ? sizeOfAlert(old) : 0);
    }
    if (growth <= 0) return;
    const total = [...this.groups.values()].reduce((sum, { bytes }) => sum + bytes, growth);
    if (total > SERIES_BYTES_MAX)
      throw invalidOperation(
        'too many alert series',
        `the active series of all rules would take more than ${SERIES_BYTES_MAX / MIB} MiB`,
      );
  }

  #recordsOf(origin: AlertOrigin, transitions: readonly AlertTransition[]): SdbRecord[] {
    const put = transitions.flatMap(({ series }) => series ?? []);
    const removed = transitions.flatMap(({ labels, series }) => (series ? [] : [labels]));
    const change: SdbRecord = { kind: 'changeAlertSeries', origin, put, removed };
    const events = transitions.flatMap(({ event }) => event ?? []);
    const targets = this.targetsOf(origin);
    if (events.length === 0 || targets.length === 0) return [change];
    const message = { name: origin.name, annotations: origin.annotations, events };
    const bytes = sizeOfMessage(message);
    const trims = targets.flatMap((target) => this.#evictOldest(target, bytes));
    return [change, ...trims, { kind: 'queueAlertMessage', targets, message }];
  }

  /**
   * Returns a record that evicts the queue's oldest messages if `bytes` more would not fit, and
   * counts their events as dropped.
   */
  #evictOldest(target: string, bytes: number): SdbRecord[] {
    const queue = this.queues.get(target);
    if (queue === undefined) return [];
    let [count, events] = [0, 0];
    let excess = queue.bytes + bytes - QUEUE_BYTES_MAX;
    for (; excess > 0 && count < queue.messages.length; count++) {
      excess -= sizeOfMessage(queue.messages[count]!);
      events += queue.messages[count]!.events.length;
    }
    if (count === 0) return [];
    const health = this.healthOf(target);
    const error = `its queue is full (${QUEUE_BYTES_MAX / MIB} MiB), so the oldest notifications are dropped`;
    if (health.error !== error)
      this.#context.logger.error('MND', `alert target ${target}: ${error}`);
    health.error = error;
    health.dropped += events;
    return [{ kind: 'trimAlertMessages', target, count }];
  }
}
