import { backoffMs, sleep, withJitter, type Backoff, type Random } from '@tdnode/common';
import {
  catalogCalls,
  type CatalogChange,
  type ChangeNews,
  type ChangePlace,
} from '@tdnode/contracts';
import type { MasterFinder } from './master-finder.ts';

const BACKOFF: Backoff = { firstMs: 100, maxMs: 2_000 };

/** Callbacks for the watcher's owner. */
export interface FollowerEvents {
  /** Called with each change, before the listeners. */
  readonly onChange: (change: CatalogChange) => void;
  /** Called after each successful poll, when all changes so far are known. */
  readonly onHeard: () => void;
  /** Called when the watcher stops polling. */
  readonly onClose: () => void;
}

/**
 * Follows the catalog changes of a remote mnode, for cache invalidation. It long-polls while there
 * are listeners, and also applies the changes that other responses carry. Each change is delivered
 * once. If some may have been missed, listeners get a change of database `''`, which invalidates
 * everything.
 */
export class ChangeFollower {
  readonly #finder: MasterFinder;
  readonly #random: Random;
  readonly #events: FollowerEvents;
  readonly #listeners = new Set<(change: CatalogChange) => void>();
  #place: ChangePlace = { epoch: '', sequence: 0 };
  #stopping: AbortController | undefined;

  constructor(
    finder: MasterFinder,
    { random }: { readonly random: Random },
    events: FollowerEvents,
  ) {
    this.#finder = finder;
    this.#random = random;
    this.#events = events;
  }

  /** The position up to which changes are known. */
  get place(): ChangePlace {
    return this.#place;
  }

  /** Registers a listener for future changes, and returns a function that removes it. */
  listen(listener: (change: CatalogChange) => void): () => void {
    const own = (change: CatalogChange): void => listener(change);
    this.#listeners.add(own);
    if (this.#stopping === undefined) {
      this.#stopping = new AbortController();
      void this.#follow(this.#stopping.signal);
    }
    return () => {
      this.#listeners.delete(own);
      if (this.#listeners.size === 0) this.close();
    };
  }

  /** Delivers the new changes of a response. */
  take(news: ChangeNews): void {
    const { epoch, sequence } = this.#place;
    if (news.epoch === epoch && news.sequence <= sequence) return;
    // Responses may overlap: only the changes after the known position are new.
    const isGap =
      news.isReset || news.epoch !== epoch || news.sequence - news.changes.length > sequence;
    this.#place = { epoch: news.epoch, sequence: news.sequence };
    if (isGap) this.#tell({ db: '', table: undefined });
    else for (const change of news.changes.slice(sequence - news.sequence)) this.#tell(change);
  }

  /** Stops polling. */
  close(): void {
    this.#stopping?.abort();
    this.#stopping = undefined;
    this.#events.onClose();
  }

  #tell(change: CatalogChange): void {
    this.#events.onChange(change);
    for (const listener of this.#listeners) listener(change);
  }

  async #follow(signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      try {
        this.take(await this.#finder.call(catalogCalls.changes, this.#place, { signal }));
        if (!signal.aborted) this.#events.onHeard();
        failures = 0;
      } catch {
        // There is no leader at the moment, which callers that need one will log. The next poll
        // returns the missed changes.
        if (signal.aborted) return;
        await sleep(withJitter(backoffMs(BACKOFF, ++failures), this.#random), signal);
      }
    }
  }
}
