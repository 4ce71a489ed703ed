/**
 * A shortcut for idle replicas. A replica is *idle* while its whole log is final and it waits for
 * nothing but heartbeats or their responses. These are then the same each time, apart from their
 * pledges, and change only timers. The shortcut updates the same timers as a step, so the lease and
 * the election timeout need no rules of their own, and peers cannot tell the difference.
 */
import type { Heartbeat } from '../messages/heartbeat.ts';
import type { HeartbeatAck } from '../messages/heartbeat-ack.ts';
import type { Pledge } from '../messages/pledge.ts';
import { isResponsive } from './commit.ts';
import { usesArbitrator } from './config.ts';
import { PAUSE_TICKS } from './election.ts';
import type { Follower } from './follower.ts';
import { givePledge } from './lease.ts';
import { becomeFollower } from './roles.ts';
import { currentConfig, type CoreState, type LeaderState } from './state.ts';
import { NO_IN_SYNC, NO_REPLICA, type ReplicaId } from './types.ts';

/** The two messages that an idle replica keeps exchanging with one peer, without their pledges. */
export interface Exchange {
  readonly sent: Heartbeat | HeartbeatAck;
  readonly expected: Heartbeat | HeartbeatAck;
}

/**
 * What the driver must do for a tick: nothing, send each exchange's heartbeat, or pass the tick to
 * `step`, as when a timeout is near. The shortcut has then not counted it.
 */
export type IdleAction = 'none' | 'heartbeat' | 'step';

/** The shortcut. It is valid until the core's next step. */
export interface IdleCore {
  readonly exchanges: readonly Exchange[];
  /**
   * `tickNumber` is the same for all replicas of a thread. Leaders use it to send their heartbeats
   * together, which may make one of them early.
   */
  tick(elapsedTicks: number, tickNumber: number): IdleAction;
  /** The expected message of `exchanges[index]` has arrived. A follower's driver sends the response. */
  receive(index: number, pledge: Pledge | undefined): void;
  /** The pledge that goes with the message of `exchanges[index]` that is due now. */
  pledgeToSend(index: number): Pledge | undefined;
}

/** Returns the shortcut if the replica is idle. Call it after a tick, which starts automatic changes. */
export function idleCore(state: CoreState): IdleCore | undefined {
  if (state.final < state.log.lastVersion || state.isFull) return undefined;
  const { leading } = state;
  if (leading === undefined) return isIdleFollower(state) ? new IdleFollower(state) : undefined;
  return isIdleLeader(state, leading) ? new IdleLeader(state, leading) : undefined;
}

function isIdleFollower(state: CoreState): boolean {
  const { leader, final } = state;
  if (leader === NO_REPLICA || state.lostPeers.has(leader)) return false;
  return state.isCaughtUp && state.matched === final && state.knownCommit === final;
}

function isIdleLeader(state: CoreState, leading: LeaderState): boolean {
  const isChanging =
    leading.isWriting || leading.waitingChange !== undefined || leading.transferTo !== NO_REPLICA;
  if (isChanging || leading.followers.size === 0) return false;
  // The in-sync set has timeouts of its own.
  if (usesArbitrator(currentConfig(state))) return false;
  for (const follower of leading.followers.values()) {
    const hasAll = follower.progress === 'stream' && follower.synced === state.final;
    if (!hasAll || follower.isFull || !isResponsive(state, follower)) return false;
  }
  return true;
}

class IdleFollower implements IdleCore {
  readonly exchanges: readonly Exchange[];
  readonly #state: CoreState;
  #given: Pledge | undefined;

  constructor(state: CoreState) {
    const { leader, settings } = state;
    const sent = responseOf(state, settings.id, leader);
    this.exchanges = [{ sent, expected: heartbeatOf(state, leader, settings.id) }];
    this.#state = state;
  }

  tick(elapsedTicks: number): IdleAction {
    const state = this.#state;
    const elapsed = state.electionElapsed + elapsedTicks;
    if (elapsedTicks >= PAUSE_TICKS || elapsed >= state.electionBaseTicks) return 'step';
    state.electionElapsed = elapsed;
    state.pledgedTicks -= elapsedTicks;
    return 'none';
  }

  receive(_index: number, pledge: Pledge | undefined): void {
    const state = this.#state;
    becomeFollower(state, state.term, state.leader);
    this.#given = givePledge(state, pledge);
  }

  pledgeToSend(): Pledge | undefined {
    return this.#given;
  }
}

class IdleLeader implements IdleCore {
  readonly exchanges: readonly Exchange[];
  readonly #state: CoreState;
  readonly #leading: LeaderState;
  readonly #followers: readonly Follower[];
  readonly #hadArbitrator: boolean | undefined;

  constructor(state: CoreState, leading: LeaderState) {
    this.#state = state;
    this.#leading = leading;
    this.#hadArbitrator = state.settings.hasArbitrator?.();
    this.#followers = [...leading.followers.values()];
    this.exchanges = this.#followers.map(({ id }) => ({
      sent: heartbeatOf(state, state.settings.id, id),
      expected: responseOf(state, id, state.settings.id),
    }));
  }

  tick(elapsedTicks: number, tickNumber: number): IdleAction {
    const { settings, final } = this.#state;
    const leading = this.#leading;
    if (elapsedTicks >= PAUSE_TICKS) return 'step';
    // This setting changes without a step, and may require a new config.
    if (settings.hasArbitrator?.() !== this.#hadArbitrator) return 'step';
    for (const { silentTicks } of this.#followers)
      if (silentTicks + elapsedTicks >= settings.electionTicks) return 'step';
    leading.elapsedTicks += elapsedTicks;
    leading.arbitratorSilentTicks += elapsedTicks;
    for (const follower of this.#followers) {
      follower.silentTicks += elapsedTicks;
      follower.measureLag(final);
    }
    leading.heartbeatElapsed += elapsedTicks;
    const isDue = leading.heartbeatElapsed >= settings.heartbeatTicks;
    if (!isDue && tickNumber % settings.heartbeatTicks !== 0) return 'none';
    leading.heartbeatElapsed = 0;
    return 'heartbeat';
  }

  receive(index: number, pledge: Pledge | undefined): void {
    const follower = this.#followers[index]!;
    follower.onResponse();
    follower.lease.onHeartbeatAck(pledge, this.#leading.elapsedTicks, this.#state.settings);
  }

  pledgeToSend(index: number): Pledge {
    return this.#followers[index]!.lease.request(this.#leading.elapsedTicks, this.#state.settings);
  }
}

function heartbeatOf(
  { term, final, wanted }: CoreState,
  from: ReplicaId,
  to: ReplicaId,
): Heartbeat {
  return { kind: 'heartbeat', from, to, term, commit: final, final, wanted, sentVersion: final };
}

function responseOf(
  { term, final, wanted }: CoreState,
  from: ReplicaId,
  to: ReplicaId,
): HeartbeatAck {
  return {
    kind: 'heartbeatAck',
    from,
    to,
    term,
    lastVersion: final,
    persistedVersion: final,
    syncedVersion: final,
    sentVersion: final,
    wanted: Math.min(wanted, final),
    inSync: NO_IN_SYNC,
  };
}
