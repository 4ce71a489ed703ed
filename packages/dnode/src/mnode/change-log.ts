import { randomBytes } from 'node:crypto';
import {
  CHANGE_WAIT_MS,
  MAX_CHANGES_KEPT,
  type ChangePosition,
  type News,
} from '@tdnode/contracts';

/**
 * The mnode's recent changes, which other dnodes fetch to invalidate their caches. A
 * position in this log is a sequence number and an `epoch`, the random id of this instance. After a
 * leader change or restart the epoch differs, so clients discard their caches once.
 */
export class ChangeLog<Change> {
  readonly #epoch = randomBytes(8).toString('hex');
  readonly #changes: Change[] = [];
  /** The sequence number of the last change. */
  #sequence = 0;
  readonly #waiting = new Set<() => void>();

  /**
   * Appends a change and wakes the pollers. Returns the update for a client that was up to date.
   */
  add(change: Change): News<Change> {
    this.#changes.push(change);
    this.#sequence++;
    if (this.#changes.length > 2 * MAX_CHANGES_KEPT) this.#changes.splice(0, MAX_CHANGES_KEPT);
    for (const wake of this.#waiting) wake();
    return { epoch: this.#epoch, sequence: this.#sequence, changes: [change], isReset: false };
  }

  /**
   * Returns the changes after a position. If the position is from another epoch or too old, returns
   * `isReset` instead, which tells the client to discard its caches.
   */
  since(position: ChangePosition): News<Change> {
    const missing = this.#sequence - position.sequence;
    const here = { epoch: this.#epoch, sequence: this.#sequence };
    const isKnown = position.epoch === this.#epoch && missing >= 0;
    if (!isKnown || missing > Math.min(MAX_CHANGES_KEPT, this.#changes.length))
      return { ...here, changes: [], isReset: true };
    const changes = missing === 0 ? [] : this.#changes.slice(-missing);
    return { ...here, changes, isReset: false };
  }

  /** Waits for a change after a position, for at most `CHANGE_WAIT_MS` or until `signal` aborts. */
  async wait(position: ChangePosition, signal: AbortSignal): Promise<void> {
    if (position.epoch === this.#epoch && position.sequence === this.#sequence && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const wake = (): void => {
          clearTimeout(timer);
          this.#waiting.delete(wake);
          signal.removeEventListener('abort', wake);
          resolve();
        };
        const timer = setTimeout(wake, CHANGE_WAIT_MS);
        this.#waiting.add(wake);
        signal.addEventListener('abort', wake);
      });
    }
  }

  /** Wakes all pollers. */
  close(): void {
    for (const wake of this.#waiting) wake();
  }
}
