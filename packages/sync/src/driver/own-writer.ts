import type { Input, OwnEntry } from '../core/step-types.ts';
import type { ConfigAt } from '../core/types.ts';
import { encodeOwnEntry } from './own-entry.ts';
import { isRefusal } from './refusal-error.ts';
import type { ReplicaLog } from './replica-log.ts';

interface Order {
  readonly entries: readonly OwnEntry[];
  readonly term: number;
}

/**
 * Writes Raft's no-op and config entries to the log. Entries that the disk refuses, as when it is
 * full, are kept for a retry.
 */
export class OwnWriter {
  readonly #log: ReplicaLog;
  #waiting: Order | undefined;

  constructor(log: ReplicaLog) {
    this.#log = log;
  }

  /** Whether entries are waiting for a retry. */
  get isWaiting(): boolean {
    return this.#waiting !== undefined;
  }

  /**
   * Writes the entries and returns the `appended` event, or undefined if the disk refused them.
   * Rethrows other errors.
   */
  write(order: Order): Extract<Input, { kind: 'appended' }> | undefined {
    const { log } = this.#log;
    const configs: ConfigAt[] = [];
    try {
      log.term = order.term;
      log.beginBatch();
      for (const entry of order.entries) {
        const own = encodeOwnEntry(entry);
        const version = log.add(own.bytes, 0, own.length, own.type);
        if (entry.kind === 'config') configs.push({ version, config: entry.config });
      }
      const bytes = this.#log.writeBatch();
      this.#waiting = undefined;
      return { kind: 'appended', lastVersion: this.#log.lastVersion, bytes, configs };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#waiting = order;
      return undefined;
    }
  }

  /**
   * Retries the waiting entries if they were requested in `term`, and drops them otherwise. Pass
   * undefined if the replica is not the leader.
   */
  retry(term: number | undefined): Extract<Input, { kind: 'appended' }> | undefined {
    const order = this.#waiting;
    this.#waiting = undefined;
    return order === undefined || order.term !== term ? undefined : this.write(order);
  }
}
