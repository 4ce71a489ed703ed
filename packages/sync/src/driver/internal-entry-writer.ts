import type { Input, InternalEntry } from '../core/step-types.ts';
import type { ConfigAt } from '../core/types.ts';
import { encodeInternalEntry } from './internal-entry.ts';
import { isRefusal } from './refusal-error.ts';
import type { ReplicaLog } from './replica-log.ts';

interface WriteRequest {
  readonly entries: readonly InternalEntry[];
  readonly term: number;
}

/**
 * Writes Raft's no-op and config entries to the log. Entries that the disk refuses, as when it is
 * full, are kept for a retry.
 */
export class InternalEntryWriter {
  readonly #log: ReplicaLog;
  #waiting: WriteRequest | undefined;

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
  write(request: WriteRequest): Extract<Input, { kind: 'appended' }> | undefined {
    const { log } = this.#log;
    const configs: ConfigAt[] = [];
    try {
      log.term = request.term;
      log.beginBatch();
      for (const entry of request.entries) {
        const record = encodeInternalEntry(entry);
        const version = log.add(record.bytes, 0, record.length, record.type);
        if (entry.kind === 'config') configs.push({ version, config: entry.config });
      }
      const bytes = this.#log.writeBatch();
      this.#waiting = undefined;
      return { kind: 'appended', lastVersion: this.#log.lastVersion, bytes, configs };
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#waiting = request;
      return undefined;
    }
  }

  /**
   * Retries the waiting entries if they were requested in `term`, and drops them otherwise. `term`
   * must be undefined if the replica is not the leader.
   */
  retry(term: number | undefined): Extract<Input, { kind: 'appended' }> | undefined {
    const request = this.#waiting;
    this.#waiting = undefined;
    return request === undefined || request.term !== term ? undefined : this.write(request);
  }
}
