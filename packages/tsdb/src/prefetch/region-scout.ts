import { coldPrefetcher, type Prefetcher } from '@tdnode/common';
import type { Region } from './region.ts';
import { Rounds, type Round, type RoundOptions } from './rounds.ts';

/**
 * After this many cache misses, a scout loads all wanted blocks, and ignores the query's guess of
 * which ones it will decode.
 */
const MAX_TRUSTED_MISSES = 3;

/** The running query's prefetcher, if it is cold. Background jobs load whole files instead. */
export function coldQuery(): Prefetcher | undefined {
  const prefetcher = coldPrefetcher();
  return prefetcher?.priority === 'query' ? prefetcher : undefined;
}

/**
 * How far a scout loads ahead: one round beyond its `reader`, or up to a `budget` of one round's
 * bytes.
 */
export type Lead = 'reader' | 'budget';

/**
 * A *scout* loads a region into the system's cache ahead of its reader, one round after another.
 */
export class RegionScout {
  /** What it has asked for so far, cached or not. */
  bytes = 0;
  readonly #prefetcher: Prefetcher;
  readonly #rounds: Generator<Round, void>;
  readonly #lead: Lead;
  readonly #missesBefore: number;
  #state: 'idle' | 'loading' | 'complete' = 'idle';
  /** The positions of the reader, of the last loaded block, and of the last block of the round before. */
  #readerAt = -1;
  #reached = -1;
  #reachedBefore = -1;

  constructor(
    prefetcher: Prefetcher,
    region: Region,
    options: Pick<RoundOptions, 'start' | 'isCertain' | 'gaps'> & { readonly lead: Lead },
  ) {
    const trustsGuesses = prefetcher.misses <= MAX_TRUSTED_MISSES;
    const maxBytes = (): number => prefetcher.roundBytes;
    this.#prefetcher = prefetcher;
    this.#rounds = new Rounds(region, { ...options, trustsGuesses, maxBytes }).all();
    this.#lead = options.lead;
    this.#missesBefore = prefetcher.misses;
    this.#advance();
  }

  /** Whether all of the region has been loaded. */
  get isComplete(): boolean {
    return this.#state === 'complete';
  }

  /**
   * Whether the query has missed the cache since the scout began. The scout may then have skipped
   * blocks that the query needs, and should be replaced.
   */
  get isOutdated(): boolean {
    return this.#prefetcher.misses !== this.#missesBefore;
  }

  /** Whether all wanted blocks before a position have been loaded. */
  hasReached(position: number): boolean {
    return this.isComplete || this.#reached >= position;
  }

  /** Notes the reader's position. At its next yield, it waits for the first wanted block beyond that. */
  reach(position: number): void {
    this.#readerAt = position;
    this.#advance();
    if (this.#reached > position) return;
    this.#prefetcher.waitFor(() => this.#reached > position || this.#state !== 'loading');
  }

  #advance(): void {
    if (this.#state !== 'idle' || this.#isFarAhead) return;
    const round = this.#rounds.next().value;
    this.#state = round === undefined ? 'complete' : 'loading';
    if (round === undefined) return;
    for (const { length } of round.ranges) this.bytes += length;
    this.#prefetcher.load(round.ranges, () => {
      if (round.reached > this.#reached) this.#reachedBefore = this.#reached;
      this.#reached = round.reached;
      this.#state = 'idle';
      this.#advance();
    });
  }

  get #isFarAhead(): boolean {
    if (this.#lead === 'reader') return this.#reachedBefore > this.#readerAt;
    return this.#reached >= 0 && this.bytes >= this.#prefetcher.roundBytes;
  }
}
