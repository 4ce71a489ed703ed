import type { ReplicaId } from '@tdnode/sync';
import { CheckError } from './check-error.ts';

/** One write of one client. */
export interface Operation {
  /** Unique across all operations. */
  readonly value: number;
  /** The payload size, for machines that allow choosing it. */
  readonly size: number;
  /** The value of an earlier operation that this one removes, or 0 if it inserts its own. */
  readonly removes: number;
  /** Whether it removes all values in that value's place. */
  readonly clearsPlace: boolean;
  version: number;
  /** Where a reader should find the value. The meaning depends on the machine. */
  place: number;
  /** `unknown` means that it may be written, but the client got no response. */
  state: 'new' | 'refused' | 'unknown' | 'acknowledged';
  /** The term of the leader that acknowledged it, which may already have been deposed. */
  acknowledgedTerm: number;
  /** When it was acknowledged, in ms. */
  acknowledgedAt: number;
}

/** The election of a leader. */
export interface Leadership {
  readonly id: ReplicaId;
  readonly term: number;
  /** Whether the previous leader transferred leadership. */
  readonly isTransfer: boolean;
  /** The time of the election, in ms. */
  readonly at: number;
}

/** What an operation removes. */
export type Removal = Pick<Operation, 'removes' | 'clearsPlace'>;

const NO_REMOVAL: Removal = { removes: 0, clearsPlace: false };

/** The record of a run: every client write and its outcome, and the leader of each term. */
export class History {
  readonly operations: Operation[] = [];
  /** The leaders, in term order. */
  readonly leaders: Leadership[] = [];
  /** Event counts for the `SeedReport`. */
  readonly counts = {
    crashes: 0,
    installs: 0,
    rollbacks: 0,
    changes: 0,
    followerReads: 0,
    blackouts: 0,
    lost: 0,
    damagedFiles: 0,
    zeroedLogs: 0,
  };
  /** The version that was last acknowledged to a client. */
  seenVersion = 0;
  #byTerm = new Map<number, ReplicaId>();

  /** Records a new write. */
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

  /** Records that the leader of `term` acknowledged a write. */
  acknowledged(operation: Operation, term: number, at: number): void {
    operation.state = 'acknowledged';
    operation.acknowledgedTerm = term;
    operation.acknowledgedAt = at;
    this.seenVersion = operation.version;
  }

  /**
   * Marks writes acknowledged after `since` as unknown, because all hosts lost power before they
   * were certain to be synced.
   */
  markUnknownSince(since: number): void {
    for (const operation of this.operations)
      if (operation.state === 'acknowledged' && operation.acknowledgedAt > since)
        operation.state = 'unknown';
  }

  /** Records a new leader. Throws CheckError if its term already has another. */
  recordElection(leadership: Leadership): void {
    const { id, term } = leadership;
    const other = this.#byTerm.get(term);
    if (other !== undefined && other !== id)
      throw new CheckError(`two leaders in term ${term}: ${other} and ${id}`);
    this.#byTerm.set(term, id);
    const last = this.leaders.at(-1);
    if (last === undefined || last.term < term) this.leaders.push(leadership);
  }

  /** How often leadership moved to another replica. */
  get failOvers(): number {
    let count = 0;
    for (let i = 1; i < this.leaders.length; i++)
      if (this.leaders[i]!.id !== this.leaders[i - 1]!.id) count++;
    return count;
  }
}
