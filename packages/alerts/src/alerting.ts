/** Alerting on one dnode: evaluates and notifies while its mnode is the leader. */
import { Ticker, type Clock, type Config, type Logger } from '@tdnode/common';
import type { AlertStore } from '@tdnode/mnode';
import { Evaluator, type EvaluatorOptions } from './evaluator.ts';
import { HttpPoster } from './notify/http-poster.ts';
import { TargetSender, type SenderOptions } from './notify/target-sender.ts';

/** The configuration and dependencies of `Alerting`. */
export interface AlertingOptions {
  readonly config: Config;
  readonly targets: SenderOptions['targets'];
  /** The local mnode's store; undefined while that is not the leader. */
  readonly store: () => AlertStore | undefined;
  readonly coordinator: EvaluatorOptions['coordinator'];
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The state that lasts for one period as mnode leader. */
interface Leadership {
  readonly store: AlertStore;
  readonly evaluator: Evaluator;
  readonly senders: Map<string, TargetSender>;
}

const TICK_MS = 200;

/** Runs from its construction until `close`. */
export class Alerting {
  readonly #store: AlertingOptions['store'];
  readonly #options: EvaluatorOptions & SenderOptions;
  readonly #poster = new HttpPoster();
  readonly #ticker: Ticker;
  #leadership: Leadership | undefined;

  constructor({ config, store, ...parts }: AlertingOptions) {
    this.#store = store;
    this.#options = {
      ...parts,
      maxSeries: config.alertMaxSeries,
      queryTimeoutMs: config.alertQueryTimeout * 1000,
      post: this.#poster.post,
      retries: config.alertRetries,
      resendIntervalMs: config.alertResendInterval * 1000,
    };
    this.#ticker = new Ticker(parts.clock, TICK_MS, () => this.#tick());
  }

  /** Ends queries and requests. What was not delivered stays queued for the next leader. */
  async close(): Promise<void> {
    this.#ticker.stop();
    this.#stop();
    await this.#poster.close();
  }

  /** Returns whether there are rules or notifications. */
  #tick(): boolean {
    const store = this.#store();
    if (store !== this.#leadership?.store) this.#stop();
    if (store === undefined) return false;
    this.#leadership ??= {
      store,
      evaluator: new Evaluator(store, this.#options),
      senders: new Map(),
    };
    const { evaluator, senders } = this.#leadership;
    evaluator.tick();
    for (const name of store.targets()) {
      const sender = senders.getOrInsertComputed(
        name,
        () => new TargetSender(name, store, this.#options),
      );
      void sender.tick();
    }
    return store.queues.size > 0 || store.rules().length > 0;
  }

  #stop(): void {
    this.#leadership?.evaluator.stop();
    for (const sender of this.#leadership?.senders.values() ?? []) sender.stop();
    this.#leadership = undefined;
  }
}
