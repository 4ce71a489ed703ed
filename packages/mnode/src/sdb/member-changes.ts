import { scaledTimeoutMs } from '@tdnode/common';
import type { MemberChange } from '@tdnode/contracts';
import { votersAndStandby, type Config, type Refusal, type Replica } from '@tdnode/sync';
import { notReady } from './refusals.ts';
import { MNODE_TICK_MS } from './replication.ts';

/**
 * A change that is not committed within this time is rejected with MND_NOT_READY, but may
 * still commit.
 */
const TIMEOUT_MS = 2000;

interface Pending {
  readonly change: MemberChange;
  ticks: number;
  resolve(): void;
  reject(error: unknown): void;
}

/**
 * Tracks requested changes to the mnode membership. Each is started at the replica and resolved
 * once a configuration that includes it is committed.
 */
export class MemberChanges {
  readonly #replica: Replica;
  readonly #timeoutTicks: number;
  #pending: Pending[] = [];

  constructor(replica: Replica, electionTimeoutMs: number | undefined) {
    this.#timeoutTicks = scaledTimeoutMs(TIMEOUT_MS, electionTimeoutMs) / MNODE_TICK_MS;
    this.#replica = replica;
  }

  /**
   * Starts a change, or returns why it is refused. A change that is already applied or in progress
   * is not an error.
   */
  begin(change: MemberChange): Refusal | undefined {
    const { replicaId: id, kind } = change;
    if (kind === 'transfer') return this.#replica.transfer(id);
    return isApplied(this.#replica.config.config, change)
      ? undefined
      : this.#replica.change({ kind, id });
  }

  /** Resolves when a started change is committed. */
  finished(change: MemberChange): Promise<void> {
    if (change.kind === 'transfer' || this.#isDone(change)) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#pending.push({ change, ticks: 0, resolve, reject });
    });
  }

  /** Resolves the committed changes. Call after each operation on the replica. */
  settle(): void {
    if (this.#pending.length === 0) return;
    this.#pending = this.#pending.filter((pending) => {
      if (!this.#isDone(pending.change)) return true;
      pending.resolve();
      return false;
    });
  }

  tick(): void {
    for (const pending of this.#pending.splice(0)) {
      if (++pending.ticks < this.#timeoutTicks) this.#pending.push(pending);
      else pending.reject(notReady('the mnodes have not committed the change yet'));
    }
  }

  reject(error: unknown): void {
    for (const pending of this.#pending.splice(0)) pending.reject(error);
  }

  #isDone(change: MemberChange): boolean {
    const { version, config } = this.#replica.config;
    return version <= this.#replica.commit && isApplied(config, change);
  }
}

function isApplied(config: Config, { kind, replicaId }: MemberChange): boolean {
  const isVoter = votersAndStandby(config).includes(replicaId);
  const isLearner = config.learners.includes(replicaId);
  if (kind === 'addLearner') return isVoter || isLearner;
  return kind === 'promote' ? isVoter : !isVoter && !isLearner;
}
