/**
 * What clients saw: every write, whether it was acknowledged and by whom, and who was master when.
 */
import type { ReplicaId } from '@tdnode/sync';
import { CheckError } from './check-error.ts';

/** One write of one client. */
export interface Operation {
  /** Unique. */
  readonly value: number;
  /** Bytes of its payload, where that can be chosen. */
  readonly size: number;
  /** The value of an earlier operation that this one takes away; 0: it brings its own. */
  readonly removes: number;
  /** Whether it takes away everything that is in that value's place. */
  readonly clearsPlace: boolean;
  version: number;
  /** Where a reader should find it, as its machine counts places. */
  place: number;
  /** `unknown`: written, but its client got no answer. */
  state: 'new' | 'refused' | 'unknown' | 'acknowledged';
  /** The term of the master that acknowledged it: perhaps one that does not know its successor yet. */
  acknowledgedTerm: number;
  /** When that was, ms. */
  acknowledgedAt: number;
}

/** Somebody who became master. */
export interface Mastership {
  readonly id: ReplicaId;
  readonly term: number;
  /** Whether the master before handed over. */
  readonly isHandover: boolean;
  /** When it began, ms. */
  readonly at: number;
}

/** What an operation takes away. */
export type Removal = Pick<Operation, 'removes' | 'clearsPlace'>;

const NO_REMOVAL: Removal = { removes: 0, clearsPlace: false };

/** See the head of this file. */
export class History {
  readonly operations: Operation[] = [];
  /** Who was master, one after the other. */
  readonly masters: Mastership[] = [];
  /** Crashes, files put in place of a replica's own, memories rolled back, changes of the members, reads at slaves, power cuts of all, lost copies, copies that took the seats of others. */
  readonly counts = {
    crashes: 0,
    installs: 0,
    rollbacks: 0,
    changes: 0,
    slaveReads: 0,
    blackouts: 0,
    lost: 0,
    damagedFiles: 0,
  };
  /** The version that a client has seen acknowledged last. */
  seenVersion = 0;
  #byTerm = new Map<number, ReplicaId>();

  /** A new write. */
  begin(size: number, { removes, clearsPlace }: Removal = NO_REMOVAL): Operation {
    const operation: Operation = {
      value: this.operations.length + 1,
      size,
      removes,
      clearsPlace,
      version: 0,
      place: 0,
      state: 'new',
      acknowledgedTerm: 0,
      acknowledgedAt: 0,
    };
    this.operations.push(operation);
    return operation;
  }

  /** A client got its yes, from the master of a term. */
  acknowledged(operation: Operation, term: number, at: number): void {
    operation.state = 'acknowledged';
    operation.acknowledgedTerm = term;
    operation.acknowledgedAt = at;
    this.seenVersion = operation.version;
  }

  /** All hosts lost their power at once: what was acknowledged after `since` was on no disk perhaps. */
  forgive(since: number): void {
    for (const operation of this.operations)
      if (operation.state === 'acknowledged' && operation.acknowledgedAt > since)
        operation.state = 'unknown';
  }

  /** Someone became master. */
  mastered(mastership: Mastership): void {
    const { id, term } = mastership;
    const other = this.#byTerm.get(term);
    if (other !== undefined && other !== id)
      throw new CheckError(`two masters in term ${term}: ${other} and ${id}`);
    this.#byTerm.set(term, id);
    const last = this.masters.at(-1);
    if (last === undefined || last.term < term) this.masters.push(mastership);
  }

  /** How often the mastership went from one replica to another. */
  get failOvers(): number {
    let count = 0;
    for (let i = 1; i < this.masters.length; i++)
      if (this.masters[i]!.id !== this.masters[i - 1]!.id) count++;
    return count;
  }
}
