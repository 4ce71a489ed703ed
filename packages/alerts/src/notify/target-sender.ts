/**
 * Delivers to one target, one request at a time: its queue in order, and for an Alertmanager all
 * firing alerts at intervals.
 */
import { errorMessageOf, type AlertTarget, type Clock, type Logger } from '@tdnode/common';
import type { AlertMessage } from '@tdnode/contracts';
import { MESSAGE_EVENTS, type AlertStore } from '@tdnode/mnode';
import { alertmanagerBody, webhookBody } from '../core/bodies.ts';
import { retryDelayMs } from '../core/schedule.ts';
import type { Post, PostFailure } from './http-poster.ts';

/** The settings and dependencies of a `TargetSender`. */
export interface SenderOptions {
  /** The current targets, which a reload of taos.cfg changes. */
  readonly targets: () => readonly AlertTarget[];
  readonly post: Post;
  readonly clock: Clock;
  readonly logger: Logger;
  /** alertRetries. */
  readonly retries: number;
  /** alertResendInterval. */
  readonly resendIntervalMs: number;
}

/**
 * A firing alert is valid for this many resend intervals, as in Prometheus, but at least long
 * enough for a failover.
 */
const VALID_INTERVALS = 4;
const VALID_MIN_MS = 60_000;

/** The target exists only in another dnode's taos.cfg, or was removed from this one's. */
const NOT_CONFIGURED: PostFailure = {
  reason: 'taos.cfg of the mnode leader has no such alertTarget',
  isTransient: true,
};

/** Sends what is due at each `tick`. There is one per target for each period as mnode leader. */
export class TargetSender {
  readonly #name: string;
  #target: AlertTarget | undefined;
  readonly #store: AlertStore;
  readonly #options: SenderOptions;
  /** The message at the head of the queue. `isDone`: only its removal is left. */
  #head: { readonly message: AlertMessage; failures: number; isDone: boolean } | undefined;
  /** Monotonic times. */
  #retryAt = -Infinity;
  #resendAt = Infinity;
  /** The last logged cause of a delay, so that retries every second do not repeat it. */
  #lastDelay = '';
  #isBusy = false;
  #isStopped = false;

  constructor(name: string, store: AlertStore, options: SenderOptions) {
    this.#name = name;
    this.#store = store;
    this.#options = options;
  }

  /** Sends what is due, unless an earlier call is still running. Never rejects. */
  async tick(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#followTarget();
    const { clock, logger } = this.#options;
    try {
      while (this.#store.queues.has(this.#name) && clock.monotonic() >= this.#retryAt) {
        await this.#sendHead();
        this.#followTarget();
        if (clock.monotonic() >= this.#resendAt) break; // a long queue must not let alerts expire
      }
      if (clock.monotonic() >= this.#resendAt) await this.#resend();
    } catch (error) {
      this.#retryAt = clock.monotonic() + retryDelayMs(1);
      // After the leadership has ended, the next leader finds the queue.
      if (this.#isStopped || this.#store.signal.aborted) return;
      const delay = `alert target ${this.#name} is delayed: ${errorMessageOf(error)}`;
      if (delay !== this.#lastDelay) logger.warn('MND', delay);
      this.#lastDelay = delay;
    } finally {
      this.#isBusy = false;
    }
  }

  /** No further request is made, and the outcome of an open one is discarded. */
  stop(): void {
    this.#isStopped = true;
  }

  /** A new address is tried at once, with all retries, and a new Alertmanager gets the firing alerts. */
  #followTarget(): void {
    const target = this.#options.targets().find(({ name }) => name === this.#name);
    if (target?.url === this.#target?.url && target?.kind === this.#target?.kind) return;
    this.#target = target;
    this.#retryAt = -Infinity;
    this.#resendAt = target?.kind === 'alertmanager' ? -Infinity : Infinity;
    if (this.#head !== undefined) this.#head.failures = 0;
    this.#store.healthOf(this.#name).error = target === undefined ? NOT_CONFIGURED.reason : '';
  }

  async #sendHead(): Promise<void> {
    const { clock, logger, retries } = this.#options;
    const message = this.#store.queues.get(this.#name)!.messages[0]!;
    if (this.#head?.message !== message) this.#head = { message, failures: 0, isDone: false };
    const head = this.#head;
    const failure = head.isDone ? undefined : await this.#send(message);
    if (failure !== undefined) {
      head.failures++;
      if (failure.isTransient && head.failures <= retries) {
        this.#retryAt = clock.monotonic() + retryDelayMs(head.failures);
        return;
      }
      this.#store.healthOf(this.#name).dropped += message.events.length;
      logger.error(
        'MND',
        `alert target ${this.#name}: dropped ${message.events.length} notifications of ${message.name} after ${head.failures} attempts: ${failure.reason}`,
      );
    }
    head.isDone = true;
    await this.#store.remove(this.#name, message);
  }

  /** A resend that fails is not repeated before the next one. */
  async #resend(): Promise<void> {
    const { clock, resendIntervalMs } = this.#options;
    this.#resendAt = clock.monotonic() + resendIntervalMs;
    for (const message of this.#firingMessages())
      if ((await this.#send(message))?.isTransient === true) return;
  }

  #firingMessages(): AlertMessage[] {
    const store = this.#store;
    const messages: AlertMessage[] = [];
    for (const { origin, series } of store.groups.values()) {
      if (!store.targetsOf(origin).includes(this.#name)) continue;
      const events = [...series.values()].flatMap((one) => {
        const { labels, firedAt: startsAt } = one;
        if (startsAt === undefined) return [];
        return [{ labels, values: store.valuesOf(origin, one), startsAt, endsAt: undefined }];
      });
      const { name, annotations } = origin;
      for (let from = 0; from < events.length; from += MESSAGE_EVENTS)
        messages.push({ name, annotations, events: events.slice(from, from + MESSAGE_EVENTS) });
    }
    return messages;
  }

  /**
   * Sends one request, after the state that it reports is committed. Rejects if this sender has
   * stopped or its leadership has ended.
   */
  async #send(message: AlertMessage): Promise<PostFailure | undefined> {
    const { post, logger } = this.#options;
    const target = this.#target;
    await this.#store.settled();
    this.#requireRunning();
    const failure =
      target === undefined ? NOT_CONFIGURED : await post(target, this.#bodyOf(message, target));
    this.#requireRunning();
    const health = this.#store.healthOf(this.#name);
    const error = failure?.reason ?? '';
    if (failure !== undefined) health.failures++;
    if (error === health.error) return failure;
    health.error = error;
    if (failure === undefined) logger.info('MND', `alert target ${this.#name} works again`);
    else logger.warn('MND', `alert target ${this.#name}: ${error}`);
    return failure;
  }

  #bodyOf(message: AlertMessage, { kind, name }: AlertTarget): string {
    if (kind === 'webhook') return webhookBody(message, name);
    const { clock, resendIntervalMs } = this.#options;
    const validMs = Math.max(VALID_MIN_MS, VALID_INTERVALS * resendIntervalMs);
    return alertmanagerBody(message, clock.now() + validMs);
  }

  #requireRunning(): void {
    if (this.#isStopped) throw new Error('notifications have stopped');
  }
}
