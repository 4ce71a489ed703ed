import type { RemovalOrder } from '@tdnode/contracts';
import type { SurveyedPart } from './row-survey.ts';

/** A cut that was ordered when the vnode was at `version`. */
interface NotedCut {
  readonly before: number;
  readonly version: number;
}

/** Bounds the memory while a continuous query is stuck. Leaving cuts out only delays their removal. */
const MAX_NOTED_CUTS = 64;

/**
 * Lowers the cuts that `max_size` orders, so that continuous queries lose no row that they still
 * need. All times are stored times.
 *
 * A query needs the rows of its pending windows, and those that it has not read from the feed. But
 * a device with a wrong clock may send old rows without end, and must not stop all removal. So a
 * cut waits only for the rows that had arrived when it was ordered.
 *
 * For example, a cut at 12:00 is ordered at version 500. A query has read up to version 400, and
 * the oldest row that it has not read is from 11:00. So only rows before 11:00 are removed. Once it
 * has read past version 500, unread rows do not lower this cut, however old they are.
 */
export class SizeCuts {
  /** Oldest first. */
  #noted: NotedCut[] = [];

  /**
   * Records the cut of an order. Of the cuts whose versions all queries have read past, only the
   * latest is kept.
   */
  note(before: number, version: number, holds: RemovalOrder['holds']): void {
    const isRead = (cut: NotedCut): boolean => holds.every(({ offset }) => cut.version < offset);
    this.#noted = this.#noted.slice(Math.max(0, this.#noted.findLastIndex(isRead)));
    const isLater = before > (this.#noted.at(-1)?.before ?? -Infinity);
    if (isLater && this.#noted.length < MAX_NOTED_CUTS) this.#noted.push({ before, version });
  }

  /** Called when the orders no longer have a cut. */
  clear(): void {
    this.#noted = [];
  }

  /** Returns the time before which the rows of the schema `uid` may go. */
  allowed(
    uid: number,
    cut: number,
    holds: RemovalOrder['holds'],
    parts: readonly SurveyedPart[],
  ): number {
    let before = cut;
    for (const { uid: heldUid, from, offset } of holds) {
      if (heldUid !== uid) continue;
      let oldestUnread = Infinity;
      for (const { version, oldest } of parts)
        if (version >= offset) oldestUnread = Math.min(oldestUnread, oldest.get(uid) ?? Infinity);
      const waitedFor =
        this.#noted.findLast(({ version }) => version < offset)?.before ?? -Infinity;
      before = Math.min(before, from, Math.max(oldestUnread, waitedFor));
    }
    return before;
  }
}
