import type { Pledge } from '../messages/pledge.ts';

/** Every message from a leader counts as a pledge of this many heartbeats, whatever it asks for. */
export const MIN_PLEDGE_HEARTBEATS = 3;
/** A lease ends this much before its pledge, because voters count time in ticks. */
const MARGIN_HEARTBEATS = 1;
/** The share of the measured delay that is kept after a faster response. */
const DELAY_DECAY = 0.75;

interface Timing {
  readonly tickMs: number;
  readonly heartbeatTicks: number;
  readonly electionTicks: number;
}

/** A voter's response to a request. It cannot pledge more than its own election timeout. */
export function givenPledge(
  { sentTick, durationMs }: Pledge,
  { tickMs, electionTicks }: Omit<Timing, 'heartbeatTicks'>,
): Pledge {
  return { sentTick, durationMs: Math.min(durationMs, electionTicks * tickMs) };
}

/** The part of a leader's lease that one peer backs. Times are in ticks since the election. */
export class PeerLease {
  /** The peer elects no other leader before this time. */
  endTick = -Infinity;
  /** The longest recent time from a heartbeat to its response. */
  #delayTicks = 0;

  /** The pledge to ask for now. It includes the peer's delay, so a slow network leaves no gaps. */
  request(nowTick: number, { tickMs, heartbeatTicks }: Timing): Pledge {
    const ticks = MIN_PLEDGE_HEARTBEATS * heartbeatTicks + Math.round(this.#delayTicks);
    return { sentTick: nowTick, durationMs: ticks * tickMs };
  }

  onHeartbeatAck(pledge: Pledge | undefined, nowTick: number, timing: Timing): void {
    if (pledge === undefined || pledge.durationMs === 0) return;
    const delayTicks = Math.min(nowTick - pledge.sentTick, timing.electionTicks);
    this.#delayTicks = Math.max(delayTicks, DELAY_DECAY * this.#delayTicks);
    this.#extend(pledge.sentTick + pledge.durationMs / timing.tickMs, timing);
  }

  /**
   * Handles a response that does not say when its request was sent. It counts as sent at the
   * election, the earliest possible time, which lets a new leader read before its first heartbeat.
   */
  onUndatedResponse(timing: Timing): void {
    this.#extend(MIN_PLEDGE_HEARTBEATS * timing.heartbeatTicks, timing);
  }

  #extend(pledgeEndTick: number, { heartbeatTicks }: Timing): void {
    this.endTick = Math.max(this.endTick, pledgeEndTick - MARGIN_HEARTBEATS * heartbeatTicks);
  }
}
