import type { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';

/**
 * Reports up to which version the WAL is durable: immediately, or when a background sync completes.
 * The callback may append more records, which are handled in the same call.
 */
export class Holding {
  /** Whether the log has records that were not yet reported as durable. */
  isDue = false;
  readonly #log: ReplicaLog;
  readonly #machine: Pick<StateMachine, 'filesVersion'>;
  readonly #held: (version: number) => void;

  /** `onDurable` is called with the highest durable version. */
  constructor(
    log: ReplicaLog,
    machine: Pick<StateMachine, 'filesVersion'>,
    held: (version: number) => void,
  ) {
    this.#log = log;
    this.#machine = machine;
    this.#held = held;
  }

  /**
   * Calls `makeDurable` and reports the whole log as durable, until no unreported records remain.
   */
  now(secure: () => void): void {
    while (this.isDue) {
      this.isDue = false;
      secure();
      this.#held(this.#log.lastVersion);
    }
  }

  /**
   * Reports flushed records as durable. A single-replica group may flush records before its WAL has
   * synced them.
   */
  inFiles(): void {
    const { filesVersion } = this.#machine;
    if (this.isDue && filesVersion > this.#log.log.syncedVersion) this.#held(filesVersion);
  }

  /**
   * Reports the synced records and starts a sync of the rest, in the background if the file system
   * supports that. One sync runs at a time, so call this again after `Log.onSynced`. Throws if a
   * sync has failed.
   */
  later(): void {
    const { log } = this.#log;
    this.inFiles();
    while (this.isDue) {
      if (!log.isSyncing) log.syncLater();
      if (log.failure !== undefined) throw log.failure;
      const { syncedVersion } = log;
      // An installed snapshot may have moved the start of the log past the synced version.
      if (syncedVersion >= this.#log.firstVersion) this.#held(syncedVersion);
      this.isDue = log.lastVersion > syncedVersion;
      if (log.isSyncing) return;
    }
  }
}
