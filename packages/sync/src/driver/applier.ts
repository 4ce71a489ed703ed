import { FIRST_INTERNAL_TYPE, type LogRecord } from '@tdnode/wal';
import type { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';

/** The maximum number of records per `StateMachine.apply` call. */
const BATCH_RECORDS = 1024;

/**
 * Applies log records to the state machine and tracks the applied version. Raft's internal records
 * are filtered out; the machine sees only that their versions have passed.
 */
export class Applier {
  /** Raft's lastApplied. A leader that applies its own proposals sets it directly. */
  applied: number;
  readonly #machine: StateMachine;
  readonly #log: ReplicaLog;

  constructor(machine: StateMachine, log: ReplicaLog) {
    this.#machine = machine;
    this.#log = log;
    this.applied = machine.filesVersion;
  }

  /** Applies all unapplied records up to `version`. */
  apply(version: number): void {
    if (version <= this.applied) return;
    let batch: LogRecord[] = [];
    for (const record of this.#log.read(this.applied + 1, version)) {
      if (record.type < FIRST_INTERNAL_TYPE) batch.push(record);
      if (batch.length < BATCH_RECORDS) continue;
      this.#machine.apply(batch, record.version);
      this.applied = record.version;
      batch = [];
    }
    this.#machine.apply(batch, version);
    this.applied = version;
  }

  /**
   * Called when the log has been truncated to end at `version`. Rolls the state machine back if it
   * has applied later entries.
   */
  truncateAfter(version: number): void {
    if (this.applied <= version) return;
    const records = withoutInternal(this.#log.read(this.#machine.filesVersion + 1, version));
    this.#machine.rollback(version, records);
    this.applied = version;
  }
}

function* withoutInternal(records: Iterable<LogRecord>): Generator<LogRecord, void> {
  for (const record of records) if (record.type < FIRST_INTERNAL_TYPE) yield record;
}
