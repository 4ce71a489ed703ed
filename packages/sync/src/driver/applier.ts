/**
 * How far the log's records are in the state machine, and how they get there. The group's own records are not the
 * machine's business: it is told only that the versions went by.
 */
import { OWN_TYPES, type LogRecord } from '@tdnode/wal';
import type { ReplicaLog } from './replica-log.ts';
import type { StateMachine } from './state-machine.ts';

/** Records are given to the machine in runs of at most so many. */
const RUN_RECORDS = 1024;

/** See the head of this file. */
export class Applier {
  /** Versions up to this one are in the machine; a master that applies its proposals itself says so here. */
  applied: number;
  readonly #machine: StateMachine;
  readonly #log: ReplicaLog;

  constructor(machine: StateMachine, log: ReplicaLog) {
    this.#machine = machine;
    this.#log = log;
    this.applied = machine.filesVersion;
  }

  /** Gives the machine everything up to `version` that it does not have. */
  apply(version: number): void {
    if (version <= this.applied) return;
    let run: LogRecord[] = [];
    for (const record of this.#log.read(this.applied + 1, version)) {
      if (record.type < OWN_TYPES) run.push(record);
      if (run.length < RUN_RECORDS) continue;
      this.#machine.apply(run, record.version);
      this.applied = record.version;
      run = [];
    }
    this.#machine.apply(run, version);
    this.applied = version;
  }

  /** The log was cut after `version`: what the machine has above it never happened. */
  cutAfter(version: number): void {
    if (this.applied <= version) return;
    const records = ownless(this.#log.read(this.#machine.filesVersion + 1, version));
    this.#machine.rollback(version, records);
    this.applied = version;
  }
}

function* ownless(records: Iterable<LogRecord>): Generator<LogRecord, void> {
  for (const record of records) if (record.type < OWN_TYPES) yield record;
}
