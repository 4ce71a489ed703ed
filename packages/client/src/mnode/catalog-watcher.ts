import { backoffMs, sleep, withJitter, type Backoff, type Random } from '@tdnode/common';
import {
  catalogCalls,
  type CatalogChange,
  type CatalogUpdate,
  type ChangePosition,
} from '@tdnode/contracts';
import type { LeaderFinder } from './leader-finder.ts';

const BACKOFF: Backoff = { firstMs: 100, maxMs: 2_000 };

/** Callbacks for the watcher's owner. */
export interface CatalogWatcherEvents {
  /** Called with each change, before the listeners. */
  readonly onChange: (change: CatalogChange) => void;
  /** Called after each successful poll, when all changes so far are known. */
  readonly onUpToDate: () => void;
  /** Called when the watcher stops polling. */
  readonly onClose: () => void;
}

/**
 * Follows the catalog changes of a remote mnode, for cache invalidation. It long-polls while there
 * are listeners, and also applies the changes that other responses carry. Each change is delivered
 * once. If some may have been missed, listeners get a change of database `''`, which invalidates
 * everything.
 */
export class CatalogWatcher {
  readonly #finder: LeaderFinder;
  readonly #random: Random;
  readonly #events: CatalogWatcherEvents;
  readonly #listeners = new Set<(change: CatalogChange) => void>();
  #position: ChangePosition = { epoch: '', sequence: 0 };
  #stopping: AbortController | undefined;

  constructor(
    finder: LeaderFinder,
    { random }: { readonly random: Random },
    events: CatalogWatcherEvents,
  ) {
    this.#finder = finder;
    this.#random = random;
    this.#events = events;
  }

  /**
   * The position in the mnode leader's change log up to which changes are known. Its `epoch`
   * identifies that log, and differs after a leader change or restart.
   */
  get position(): ChangePosition {
    return this.#position;
  }

  /** Registers a listener for future changes, and returns a function that removes it. */
  listen(listener: (change: CatalogChange) => void): () => void {
    const own = (change: CatalogChange): void => listener(change);
    this.#listeners.add(own);
    if (this.#stopping === undefined) {
      this.#stopping = new AbortController();
      void this.#poll(this.#stopping.signal);
    }
    return () => {
      this.#listeners.delete(own);
      if (this.#listeners.size === 0) this.close();
    };
  }

  /** Delivers the new changes of a response. */
  apply(news: CatalogUpdate): void {
    const { epoch, sequence } = this.#position;
    if (news.epoch === epoch && news.sequence <= sequence) return;
    // Responses may overlap: only the changes after the known position are new.
    const isGap =
      news.isReset || news.epoch !== epoch || news.sequence - news.changes.length > sequence;
    this.#position = { epoch: news.epoch, sequence: news.sequence };
    if (isGap) this.#notify({ db: '', table: undefined });
    else for (const change of news.changes.slice(sequence - news.sequence)) this.#notify(change);
  }

  /** Stops polling. */
  close(): void {
    this.#stopping?.abort();
    this.#stopping = undefined;
    this.#events.onClose();
  }

  #notify(change: CatalogChange): void {
    this.#events.onChange(change);
    for (const listener of this.#listeners) listener(change);
  }

  async #poll(signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      try {
        this.apply(await this.#finder.call(catalogCalls.changes, this.#position, { signal }));
        if (!signal.aborted) this.#events.onUpToDate();
        failures = 0;
      } catch {
        // There is no leader at the moment. Calls that need one report that, so it is not logged
        // here. The next successful poll returns the missed changes.
        if (signal.aborted) return;
        await sleep(withJitter(backoffMs(BACKOFF, ++failures), this.#random), signal);
      }
    }
  }
}
