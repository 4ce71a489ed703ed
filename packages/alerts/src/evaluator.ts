/**
 * Runs the queries of the rules that are due, and stores the transitions of their series. One for
 * each mnode leadership.
 */
import {
  StopController,
  assert,
  fairStarts,
  invalidOperation,
  errorMessageOf,
  type Clock,
  type Logger,
} from '@tdnode/common';
import { sessionOfStored, type AlertRule } from '@tdnode/contracts';
import { alertKey, type AlertStore } from '@tdnode/mnode';
import { parseStored, type CreateAlert } from '@tdnode/sql';
import type { Coordinator } from '@tdnode/coordinator';
import { activeSeries } from './core/active-series.ts';
import { evaluationTime, slotOf } from './core/schedule.ts';
import { transitionsOf } from './core/transitions.ts';

/** The limits and dependencies of an `Evaluator`. */
export interface EvaluatorOptions {
  readonly coordinator: Pick<Coordinator, 'queryAlert'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** alertMaxSeries. */
  readonly maxSeries: number;
  /** alertQueryTimeout. */
  readonly queryTimeoutMs: number;
}

/** An evaluation that has not ended. */
interface Running {
  readonly stop: StopController;
  readonly rule: AlertRule;
  readonly at: number;
  /** In monotonic time; infinite once the query has returned its result. */
  deadline: number;
}

/** A user without a running evaluation may exceed this by one. */
const CONCURRENT_EVALUATIONS = 4;

/** Evaluates the rules that are due at each `tick`. */
export class Evaluator {
  readonly #store: AlertStore;
  readonly #options: EvaluatorOptions;
  /** By `alertKey`: the slot of the last evaluation that began. */
  readonly #slots = new Map<string, number>();
  readonly #running = new Map<string, Running>();
  /** The last logged cause of a delay, so that retries at every tick do not repeat it. */
  #lastDelay = '';
  #isStopped = false;

  constructor(store: AlertStore, options: EvaluatorOptions) {
    this.#store = store;
    this.#options = options;
  }

  /** Resolves the series of dropped rules, ends overdue queries, and starts those that are due. */
  tick(): void {
    if (this.#isStopped || this.#store.signal.aborted) return;
    const { clock, queryTimeoutMs } = this.#options;
    const rules = new Map(this.#store.rules().map((rule) => [alertKey(rule), rule]));
    this.#forgetDropped(rules);
    for (const running of this.#running.values()) {
      if (running.stop.aborted || clock.monotonic() < running.deadline) continue;
      const detail = `the query took more than ${queryTimeoutMs / 1000} s (alertQueryTimeout)`;
      this.#noteFailure(running, detail);
      running.stop.abort(invalidOperation('alert query timed out', detail));
    }
    const now = clock.now();
    const lastSlot = (key: string): number => this.#slots.get(key) ?? 0;
    const due = [...rules]
      .filter(([key, rule]) => !this.#running.has(key) && lastSlot(key) !== slotOf(rule, now))
      .toSorted(([a], [b]) => lastSlot(a) - lastSlot(b))
      .map(([, rule]) => rule);
    const running = Array.from(this.#running.values(), ({ rule }) => rule.user);
    for (const rule of fairStarts(due, ({ user }) => user, running, CONCURRENT_EVALUATIONS))
      void this.#run(rule, now);
  }

  /** Ends the running queries; their results are discarded. */
  stop(): void {
    this.#isStopped = true;
    for (const { stop } of this.#running.values()) stop.abort(new Error('evaluation has stopped'));
  }

  #forgetDropped(rules: ReadonlyMap<string, AlertRule>): void {
    const store = this.#store;
    const { clock, logger } = this.#options;
    for (const [key, { origin, series }] of store.groups) {
      if (rules.has(key)) continue;
      const nothing = { active: new Map<string, string>(), at: clock.now(), forMs: 0 };
      store
        .save(origin, transitionsOf(series, nothing, store.runs.get(key)?.values))
        .catch((error: unknown) => {
          const delay = `resolving the series of dropped alerts is delayed: ${errorMessageOf(error)}`;
          if (delay !== this.#lastDelay) logger.warn('MND', delay);
          this.#lastDelay = delay;
        });
    }
    for (const key of this.#slots.keys()) {
      if (rules.has(key)) continue;
      this.#running.get(key)?.stop.abort(new Error('the alert was dropped'));
      this.#slots.delete(key);
      store.runs.delete(key);
    }
  }

  /** Never rejects. An aborted query keeps its concurrency slot until it has returned. */
  async #run(rule: AlertRule, now: number): Promise<void> {
    const { clock, queryTimeoutMs } = this.#options;
    const key = alertKey(rule);
    const slot = slotOf(rule, now);
    const deadline = clock.monotonic() + queryTimeoutMs;
    const running: Running = {
      stop: new StopController(),
      rule,
      at: evaluationTime(slot, now),
      deadline,
    };
    this.#slots.set(key, slot);
    this.#running.set(key, running);
    try {
      await this.#evaluate(running);
    } catch (error) {
      // If it was aborted, the caller of `abort` has already handled the cause.
      if (!running.stop.aborted && !this.#store.signal.aborted)
        this.#noteFailure(running, errorMessageOf(error));
    } finally {
      this.#running.delete(key);
      setImmediate(() => this.tick()); // starts rules that wait for a free slot
    }
  }

  async #evaluate(running: Running): Promise<void> {
    const { rule, at, stop } = running;
    const { name, uid, targets, forMs } = rule;
    const { coordinator, maxSeries, logger } = this.#options;
    const store = this.#store;
    const statement = statementOf(rule);
    const query = { source: statement.source, text: rule.sql };
    const rows = await coordinator.queryAlert(query, sessionOfStored(rule), stop);
    const active = await activeSeries(rows, statement, maxSeries);
    stop.throwIfAborted();
    running.deadline = Infinity;
    if (!store.rules().includes(rule)) return;
    const key = alertKey(rule);
    const last = store.runs.get(key);
    const known = store.groups.get(key)?.series ?? new Map();
    const pairs = statement.annotations.map((pair) => [pair.name, pair.value]);
    const origin = { name, uid, targets, annotations: JSON.stringify(Object.fromEntries(pairs)) };
    await store.save(origin, transitionsOf(known, { active, at, forMs }, last?.values));
    stop.throwIfAborted();
    const { warning } = rows.result;
    store.runs.set(key, { at, error: '', warning, failures: last?.failures ?? 0, values: active });
    if (warning !== undefined && last?.warning === undefined)
      logger.warn('MND', `alert ${name}: ${warning}`);
    if (last !== undefined && last.error !== '') logger.info('MND', `alert ${name} works again`);
  }

  /** The series stay as they are. A cause is logged once, not at every interval. */
  #noteFailure({ rule, at }: Running, error: string): void {
    const key = alertKey(rule);
    const last = this.#store.runs.get(key);
    const failures = (last?.failures ?? 0) + 1;
    this.#store.runs.set(key, { at, error, failures, values: last?.values ?? new Map() });
    if (last?.error !== error)
      this.#options.logger.warn('MND', `alert ${rule.name} cannot be evaluated: ${error}`);
  }
}

function statementOf(rule: AlertRule): CreateAlert {
  const statement = parseStored(rule);
  assert(statement.kind === 'createAlert', 'a rule is stored as its create alert statement');
  return statement;
}
