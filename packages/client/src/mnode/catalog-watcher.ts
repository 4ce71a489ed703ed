import { setMaxListeners } from 'node:events';
import { backoffMs, withJitter, type Backoff, type Clock, type Random } from '@tdnode/common';
import {
  NO_POSITION,
  catalogCalls,
  changesAfter,
  type CatalogChange,
  type CatalogUpdate,
  type ChangePosition,
} from '@tdnode/contracts';
import type { LeaderFinder } from './leader-finder.ts';

const BACKOFF: Backoff = { firstMs: 100, maxMs: 2_000 };

/** Dependencies of `CatalogWatcher`. */
export interface CatalogWatcherOptions {
  readonly clock: Clock;
  readonly random: Random;
  /** The holder of the lease. An HTTP worker omits it, and shares the lease of its dnode. */
  readonly dnodeId?: () => number;
}

/** Callbacks for the watcher's owner. */
export interface CatalogWatcherEvents {
  /** Called with each change, before the listeners. */
  readonly onChange: (change: CatalogChange) => void;
  /** Called after each successful poll, with the end of its lease in monotonic ms. */
  readonly onUpToDate: (leaseEnd: number) => void;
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
  readonly #options: CatalogWatcherOptions;
  readonly #events: CatalogWatcherEvents;
  readonly #listeners = new Set<(change: CatalogChange) => void>();
  #position = NO_POSITION;
  #stopping: AbortController | undefined;

  constructor(finder: LeaderFinder, options: CatalogWatcherOptions, events: CatalogWatcherEvents) {
    this.#finder = finder;
    this.#options = options;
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
      setMaxListeners(0, this.#stopping.signal); // any number of requests may catch up at once
      void this.#poll(this.#stopping.signal);
    }
    return () => {
      this.#listeners.delete(own);
      if (this.#listeners.size === 0) this.close();
    };
  }

  /** Delivers the new changes of a response. */
  apply(news: CatalogUpdate): void {
    const changes = changesAfter(this.#position, news) ?? [{ db: '', table: undefined }];
    if (changes.length > 0) this.#position = { epoch: news.epoch, sequence: news.sequence };
    for (const change of changes) this.#notify(change);
  }

  /** Delivers all changes so far and renews the lease, without waiting for the running poll. */
  async catchUp(): Promise<void> {
    const signal = this.#stopping?.signal;
    if (signal === undefined) return; // without listeners, nothing is cached
    try {
      await this.#fetch(NO_POSITION, signal);
    } catch (error) {
      // An abort means that the last listener has left, as when the local mnode becomes the leader.
      if (!signal.aborted) throw error;
    }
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

  async #fetch(position: ChangePosition, signal: AbortSignal): Promise<void> {
    const { clock, dnodeId } = this.#options;
    const request = { ...position, ...(dnodeId && { dnodeId: dnodeId() }) };
    const sentAt = clock.monotonic();
    const news = await this.#finder.call(catalogCalls.changes, request, { signal });
    this.apply(news);
    if (signal.aborted) return;
    this.#events.onUpToDate(sentAt + news.leaseMs!);
  }

  async #poll(signal: AbortSignal): Promise<void> {
    let failures = 0;
    while (!signal.aborted) {
      try {
        await this.#fetch(this.#position, signal);
        failures = 0;
      } catch {
        // There is no leader at the moment. Calls that need one report that, so it is not logged
        // here. The next successful poll returns the missed changes.
        if (signal.aborted) return;
        await this.#options.clock.sleep(
          withJitter(backoffMs(BACKOFF, ++failures), this.#options.random),
          signal,
        );
      }
    }
  }
}
