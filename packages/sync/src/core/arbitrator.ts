import { assert } from '@tdnode/common';
import type { Envelope } from '../messages/envelope.ts';
import type { Heartbeat } from '../messages/heartbeat.ts';
import type { Message } from '../messages/message.ts';
import { EMPTY_PLEDGE, type Pledge } from '../messages/pledge.ts';
import type { Vote } from '../messages/vote.ts';
import { givenPledge } from './peer-lease.ts';
import {
  ARBITRATOR,
  DEFAULT_TICK_MS,
  NO_REPLICA,
  type HardState,
  type InSyncSet,
  type ReplicaId,
} from './types.ts';

/** The state that the arbitrator persists per vgroup. It is synced before any response is sent. */
export interface ArbitratorState extends HardState {
  /** Empty until a leader has registered a set; no vote is granted until then. */
  readonly inSync: InSyncSet;
}

/** The actions that the driver must perform, in field order. */
export interface ArbitratorOutput {
  /** Must be written and synced before the messages are sent. */
  readonly state?: ArbitratorState;
  readonly messages: readonly Message[];
}

/** An event for the arbitrator. `peerLost` is a hint that the connection to a replica broke. */
export type ArbitratorInput =
  | { readonly kind: 'tick' }
  | { readonly kind: 'peerLost'; readonly peer: ReplicaId }
  | { readonly kind: 'message'; readonly message: Message };

/** The initial state for a vgroup that has never contacted the arbitrator. */
export const NEW_ARBITRATOR_STATE: ArbitratorState = {
  term: 0,
  votedFor: NO_REPLICA,
  inSync: { members: [], epoch: 0, era: -1 },
};

export interface ArbitratorOptions {
  /** Must match the replicas' setting. Default: 10. */
  readonly electionTicks?: number;
  /** Default: `DEFAULT_TICK_MS`. */
  readonly tickMs?: number;
}

const ELECTION_TICKS = 10;

/**
 * The arbitrator's state machine for one two-replica vgroup: a voter that stores no data but
 * records which replicas have every committed entry. See docs/internals/protocols/sync.md for the
 * safety argument.
 *
 * The set's `era` is the version of the config with which this pair of replicas began to use the
 * arbitrator, so it tells the current set from that of an earlier pair. Its `epoch` counts the
 * changes of the set.
 *
 * Invariants:
 * - The arbitrator grants at most one vote per term.
 * - It votes only for a member of the in-sync set, and only if the set has the candidate's era.
 * - Only the leader of its current term can change the set.
 * - The term and the set's epoch never decrease.
 */
export class ArbitratorCore {
  readonly #timing: Required<ArbitratorOptions>;
  #state: ArbitratorState;
  #saved: ArbitratorState;
  #leader: ReplicaId = NO_REPLICA;
  /** Ticks since the last message from the leader. */
  #silentTicks = 0;
  /**
   * The time until all pledges that the arbitrator has given have ended; negative after that. A
   * pledge stays binding if the leader's connection breaks.
   */
  #pledgedMs = 0;
  #messages: Message[] = [];

  constructor(
    state: ArbitratorState,
    { electionTicks = ELECTION_TICKS, tickMs = DEFAULT_TICK_MS }: ArbitratorOptions,
  ) {
    this.#state = state;
    this.#saved = state;
    this.#timing = { electionTicks, tickMs };
  }

  /** Processes one event and returns the resulting actions. */
  step(input: ArbitratorInput): ArbitratorOutput {
    this.#messages = [];
    if (input.kind === 'tick') this.#tick();
    else if (input.kind === 'message') this.#onMessage(input.message);
    else if (input.peer === this.#leader) this.#leader = NO_REPLICA;
    const messages = this.#messages;
    if (this.#saved === this.#state) return { messages };
    this.#saved = this.#state;
    return { state: this.#state, messages };
  }

  get state(): ArbitratorState {
    return this.#state;
  }

  /** The last known leader, or NO_REPLICA. */
  get leader(): ReplicaId {
    return this.#leader;
  }

  #tick(): void {
    this.#silentTicks++;
    this.#pledgedMs -= this.#timing.tickMs;
  }

  #onMessage(message: Message): void {
    assert(message.to === ARBITRATOR, 'the message must be addressed to the arbitrator');
    if (message.kind === 'vote') {
      this.#onVote(message);
    } else if (message.kind === 'heartbeat' || message.kind === 'inSync') {
      if (message.term >= this.#state.term) this.#acceptLeader(message);
      if (message.kind === 'heartbeat')
        this.#sendHeartbeatAck(message.from, this.#givePledge(message));
      else this.#onInSync(message.from, message.term, message.inSync);
    }
  }

  /**
   * Adopts a leader's term. The leader may have been elected without the arbitrator's vote, so
   * accepting it counts as the vote for that term.
   */
  #acceptLeader({ from, term }: Envelope): void {
    const isNew = term > this.#state.term || this.#state.votedFor === NO_REPLICA;
    if (isNew) this.#state = { ...this.#state, term, votedFor: from };
    this.#leader = from;
    this.#silentTicks = 0;
  }

  #givePledge({ term, pledge: asked }: Heartbeat): Pledge | undefined {
    if (asked === undefined) return undefined;
    if (term < this.#state.term) return EMPTY_PLEDGE;
    const pledge = givenPledge(asked, this.#timing);
    this.#pledgedMs = Math.max(this.#pledgedMs, pledge.durationMs);
    return pledge;
  }

  #sendHeartbeatAck(to: ReplicaId, pledge: Pledge | undefined): void {
    const { term, inSync } = this.#state;
    this.#messages.push({
      kind: 'heartbeatAck',
      from: ARBITRATOR,
      to,
      term,
      lastVersion: 0,
      persistedVersion: 0,
      syncedVersion: 0,
      sentVersion: 0,
      wanted: 0,
      inSync,
      pledge,
    });
  }

  #onInSync(to: ReplicaId, term: number, inSync: InSyncSet): void {
    const isCurrent = term === this.#state.term;
    if (isCurrent && inSync.epoch > this.#state.inSync.epoch)
      this.#state = { ...this.#state, inSync };
    this.#messages.push({
      kind: 'inSyncAck',
      from: ARBITRATOR,
      to,
      term: this.#state.term,
      inSync: this.#state.inSync,
    });
  }

  #onVote(message: Vote): void {
    const hasLiveLeader =
      this.#leader !== NO_REPLICA && this.#silentTicks < this.#timing.electionTicks;
    const isBound = hasLiveLeader || this.#pledgedMs > 0;
    const isEligible =
      (!isBound || message.isTransfer) &&
      this.#state.inSync.era === message.era &&
      this.#state.inSync.members.includes(message.from);
    if (message.isPreVote) {
      this.#sendVoteAck(message, isEligible && message.term > this.#state.term);
      return;
    }
    // Adopt a higher term only when granting the vote, so that an ineligible candidate cannot
    // depose a healthy leader.
    if (isEligible && message.term > this.#state.term) {
      this.#state = { ...this.#state, term: message.term, votedFor: message.from };
      this.#leader = NO_REPLICA;
    }
    const isGranted =
      isEligible && message.term === this.#state.term && this.#state.votedFor === message.from;
    this.#sendVoteAck(message, isGranted);
  }

  #sendVoteAck({ from, term, isPreVote }: Vote, isGranted: boolean): void {
    this.#messages.push({
      kind: 'voteAck',
      from: ARBITRATOR,
      to: from,
      term: isGranted ? term : this.#state.term,
      isPreVote,
      isGranted,
      isCandidateBehind: false,
      inSync: this.#state.inSync,
    });
  }
}
