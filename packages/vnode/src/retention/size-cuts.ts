import { isStateTableName, timeArithmetic } from '@tdnode/common';
import type { RowBin } from '@tdnode/contracts';
import type { IsRemovable } from '@tdnode/tsdb';
import type { Meta } from '../meta/meta.ts';
import type { Retention, RetentionHost } from './retention.ts';

/** The mnode orders its cut at once. An older offer may describe rows that have changed since. */
const OFFER_LIFE_MS = 30_000;
/** A cut may take this fraction of the vnode's share more than the bins have said, since those are samples. */
const SLACK_SHARE = 1 / 50;
/** The search for a smaller cut ends at this fraction of what it may take. The next round takes the rest. */
const NEAR_SHARE = 0.9;

/** The parts of a vnode that `SizeCuts` uses. */
export interface CutHost extends Pick<RetentionHost, 'clock' | 'options' | 'meta' | 'store'> {
  readonly retention: Pick<Retention, 'nowMs' | 'timeAt'>;
}

/** The bins that the mnode was last sent. */
interface Offer {
  readonly bins: readonly RowBin[];
  /** Monotonic ms. */
  readonly until: number;
}

/**
 * Confirms the cuts that `max_size` orders. The mnode chooses a cut from the bins that this vnode has
 * *offered*, which take all rows of a block to be equally large. Before any row goes, the vnode
 * measures what the cut would free, and moves the cut back if that is more than the bins have said.
 *
 * For example, the bins have 6 MB before 12:00. But the oldest rows have long texts, so that a cut at
 * 12:00 would free 40 MB. The vnode cuts at 11:10 instead, which frees 6 MB.
 */
export class SizeCuts {
  readonly #vnode: CutHost;
  #offer: Offer | undefined;

  constructor(vnode: CutHost) {
    this.#vnode = vnode;
  }

  offer(bins: readonly RowBin[]): void {
    this.#offer = { bins, until: this.#vnode.clock.monotonic() + OFFER_LIFE_MS };
  }

  /** Called when the offer has been used, or the options or files have changed. */
  clear(): void {
    this.#offer = undefined;
  }

  /**
   * Returns the time in ms before which rows may go for an ordered cut. That is -Infinity without an
   * offer, since the mnode has then chosen the cut without this vnode's rows. Throws CorruptionError.
   */
  *confirm(orderedMs: number | undefined): Generator<void, number> {
    const { clock, options, retention } = this.#vnode;
    const offer = this.#offer;
    if (orderedMs === undefined || offer === undefined || clock.monotonic() > offer.until)
      return -Infinity;
    const cutMs = Math.min(orderedMs, retention.nowMs);
    const bins = offer.bins.filter(({ lastMs }) => lastMs < cutMs);
    const offeredBytes = bins.reduce((sum, bin) => sum + bin.removableBytes, 0);
    const allowedBytes = offeredBytes + (options.sizeShare ?? 0) * SLACK_SHARE;
    if ((yield* this.#freedBefore(cutMs, allowedBytes)) <= allowedBytes) return cutMs;
    return yield* this.#searchBefore(cutMs, bins, allowedBytes);
  }

  /** Bisects the times before a cut that frees too much, until one frees nearly what is allowed. */
  *#searchBefore(
    cutMs: number,
    bins: readonly RowBin[],
    allowedBytes: number,
  ): Generator<void, number> {
    const { options, store } = this.#vnode;
    const oldest = store.segments.reduce((min, { info }) => Math.min(min, info.tsFirst), Infinity);
    let lowMs = Math.floor(timeArithmetic(options.precision).toMs(oldest));
    let highMs = cutMs;
    let confirmedMs = -Infinity;
    while (highMs - lowMs > 1) {
      // The bins follow the rows, which may fill only a tiny part of the time between the bounds.
      const between = bins.filter(({ lastMs }) => lastMs > lowMs && lastMs < highMs);
      const middleMs = between[between.length >> 1]?.lastMs ?? Math.floor((lowMs + highMs) / 2);
      const bytes = yield* this.#freedBefore(middleMs, allowedBytes);
      if (bytes > allowedBytes) {
        highMs = middleMs;
        continue;
      }
      lowMs = middleMs;
      confirmedMs = middleMs;
      if (bytes >= allowedBytes * NEAR_SHARE) break;
    }
    return confirmedMs;
  }

  #freedBefore(ms: number, enough: number): Generator<void, number> {
    const { meta, store, retention } = this.#vnode;
    return store.oldest.freedBefore(retention.timeAt(ms), removableIn(meta), enough);
  }
}

/** The limit spares the states of rollups, and the rows of dropped and moved tables do not count. */
export function removableIn(meta: Meta): IsRemovable {
  return (tid) => {
    const schema = meta.schemaOf(tid);
    if (schema === undefined || isStateTableName(schema.name)) return false;
    const { hidden, moved } = meta.marks;
    const uid = meta.tables.uid(tid);
    return !hidden.has(uid) && !hidden.has(schema.uid) && !moved.has(uid);
  };
}
