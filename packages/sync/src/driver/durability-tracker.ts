import type { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';

/**
 * Reports up to which version the WAL is durable (persisted, as the database's settings define
 * that): immediately, or when a background sync completes. The `onDurable` callback may append more
 * records, which are handled in the same call.
 */
export class DurabilityTracker {
  /** Whether the log has records that were not yet reported as durable. */
  hasUnreportedRecords = false;
  readonly #log: ReplicaLog;
  readonly #machine: Pick<StateMachine, 'filesVersion'>;
  readonly #onDurable: (version: number) => void;

  /** `onDurable` is called with the highest durable version. */
  constructor(
    log: ReplicaLog,
    machine: Pick<StateMachine, 'filesVersion'>,
    onDurable: (version: number) => void,
  ) {
    this.#log = log;
    this.#machine = machine;
    this.#onDurable = onDurable;
  }

  /**
   * Calls `makeDurable` and reports the whole log as durable, until no unreported records remain.
   */
  reportNow(makeDurable: () => void): void {
    while (this.hasUnreportedRecords) {
      this.hasUnreportedRecords = false;
      makeDurable();
      this.#onDurable(this.#log.lastVersion);
    }
  }

  /**
   * Reports flushed records as durable. A single-replica group may flush records before its WAL has
   * synced them.
   */
  reportFlushed(): void {
    const { filesVersion } = this.#machine;
    if (this.hasUnreportedRecords && filesVersion > this.#log.log.syncedVersion)
      this.#onDurable(filesVersion);
  }

  /**
   * Reports the synced records and starts a sync of the rest, in the background if the file system
   * supports that, unless the journal has them. A sync starts only when none is running, so call
   * this again after `Log.onSynced`. Throws if a sync has failed.
   */
  syncInBackground(): void {
    const { log } = this.#log;
    this.reportFlushed();
    while (this.hasUnreportedRecords) {
      if (!log.isSyncing) log.syncLater();
      if (log.failure !== undefined) throw log.failure;
      const { syncedVersion } = log;
      // Skip the report if an installed snapshot has moved the start of the log past the synced
      // version.
      if (syncedVersion >= this.#log.firstVersion) this.#onDurable(syncedVersion);
      this.hasUnreportedRecords = log.lastVersion > syncedVersion;
      if (log.isSyncing) return;
    }
  }
}
