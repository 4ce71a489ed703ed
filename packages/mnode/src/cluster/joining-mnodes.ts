/**
 * Mnodes that are recorded in the metadata but are not voters of vgroup 1 yet. `show mnodes`
 * already lists them, so an operator expects one of them to become leader when the leader is
 * stopped; it can do so only once it is a voter.
 */
import { votersAndStandby } from '@tdnode/sync';
import { MNODE_TICK_MS } from '../sdb/replication.ts';
import { mnodeReplicaId } from '../sdb/state.ts';
import type { ClusterContext } from './cluster-context.ts';
import type { Liveness } from './liveness.ts';

/** Time to open and catch up, on top of the status interval within which a dnode learns that it gets an mnode. */
const CATCH_UP_MS = 5000;

/** Lets a planned stop of the only voter wait for an mnode that is about to join. */
export class JoiningMnodes {
  readonly #context: ClusterContext;
  readonly #liveness: Liveness;
  #waiting: { ticksLeft: number; readonly resolve: () => void }[] = [];

  constructor(context: ClusterContext, liveness: Liveness) {
    this.#context = context;
    this.#liveness = liveness;
  }

  /** Whether the dnode has been given an mnode that is not a voter yet. */
  has(dnodeId: number): boolean {
    const mnode = this.#context.sdb.state.mnodes.get(dnodeId);
    return mnode !== undefined && !this.#voters.includes(mnodeReplicaId(mnode));
  }

  /** Resolves when there is a second voter, when none is expected, or after a time limit. */
  untilSecondVoter(): Promise<void> {
    if (!this.#isSecondVoterExpected) return Promise.resolve();
    const limitMs = this.#context.config.cluster.statusInterval * 1000 + CATCH_UP_MS;
    return new Promise((resolve) => {
      this.#waiting.push({ ticksLeft: limitMs / MNODE_TICK_MS, resolve });
    });
  }

  /** To be called every `MNODE_TICK_MS`. */
  tick(): void {
    if (this.#waiting.length === 0) return;
    const isExpected = this.#isSecondVoterExpected;
    this.#waiting = this.#waiting.filter((waiter) => {
      if (isExpected && --waiter.ticksLeft > 0) return true;
      waiter.resolve();
      return false;
    });
  }

  get #voters(): readonly number[] {
    return votersAndStandby(this.#context.sdb.replica.config.config);
  }

  get #isSecondVoterExpected(): boolean {
    const { sdb } = this.#context;
    if (!sdb.isLeader || this.#voters.length > 2) return false;
    // The arbitrator accepts a pair of voters only once their configuration entry is final. The
    // next leader could not make that entry final alone, so this one waits for it.
    if (this.#voters.length === 2) return sdb.replica.config.version > sdb.replica.finalVersion;
    return [...sdb.state.mnodes.keys()].some(
      (id) => this.has(id) && this.#liveness.isOnline(id) && !this.#liveness.of(id).isDisconnected,
    );
  }
}
