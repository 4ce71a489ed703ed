import { ErrorCode, InFlightMap, type VgId, type Timer, type Clock } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import type { Survey } from './replica-survey.ts';

/** The interval of checks, and the least time by which an examined call is overdue. */
const CHECK_MS = 500;

/**
 * A check surveys at most this many vgroups at first. Calls are mostly overdue because dnodes are
 * busy, and a survey of every vgroup would add to that.
 */
const SAMPLED_VGROUPS = 8;

interface PendingCall {
  readonly id: number;
  readonly vgId: VgId;
  readonly dnodeId: number;
  /** Until it is overdue. Each check deducts `CHECK_MS`. */
  remainingMs: number;
  readonly reject: (error: unknown) => void;
}

/**
 * Ends calls to a replica whose dnode is connected but whose thread hangs. A call may rightly take
 * any time, so it has no deadline. It is abandoned only if its replica does not answer a survey
 * either, and another replica leads.
 */
export class SilenceWatch {
  readonly #clock: Clock;
  readonly #survey: (vgId: VgId) => Promise<Survey>;
  readonly #pending = new InFlightMap<PendingCall>();
  #lastId = 0;
  #timer: Timer | undefined;

  /** `survey` must not reject. */
  constructor(clock: Clock, survey: (vgId: VgId) => Promise<Survey>) {
    this.#clock = clock;
    this.#survey = survey;
  }

  /**
   * Settles like `response`, or rejects with an error that says that the call may have run. A long
   * poll passes the time for which it may rightly get no response.
   */
  watch<T>(vgId: VgId, dnodeId: number, response: Promise<T>, expectedMs = 0): Promise<T> {
    const id = ++this.#lastId;
    if (this.#timer === undefined) this.#scheduleCheck();
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { id, vgId, dnodeId, remainingMs: expectedMs + CHECK_MS, reject });
      response.then(
        (value) => this.#pending.take(id) && resolve(value),
        (error: unknown) => this.#pending.take(id)?.reject(error),
      );
    });
  }

  #scheduleCheck(): void {
    this.#timer = this.#clock.after(CHECK_MS, () => void this.#check());
  }

  async #check(): Promise<void> {
    const calls = [...this.#pending.values()];
    const overdue = calls.filter((call) => call.remainingMs <= 0);
    overdue.sort((a, b) => a.remainingMs - b.remainingMs);
    for (const call of calls) call.remainingMs -= CHECK_MS;
    const vgIds = [...new Set(overdue.map(({ vgId }) => vgId))];
    const sample = vgIds.splice(0, SAMPLED_VGROUPS);
    // These go to the back of the queue for the next sample.
    for (const call of overdue) if (sample.includes(call.vgId)) call.remainingMs = 0;
    const areSilent = await Promise.all(sample.map((vgId) => this.#examine(vgId)));
    // If one replica is silent, its thread may hang, so the remaining vgroups are examined too.
    if (areSilent.includes(true)) await Promise.all(vgIds.map((vgId) => this.#examine(vgId)));
    this.#timer = undefined;
    if (this.#pending.size > 0) this.#scheduleCheck();
  }

  /** Returns whether it has abandoned a call. */
  async #examine(vgId: VgId): Promise<boolean> {
    const { answers, leader } = await this.#survey(vgId);
    if (leader === undefined) return false; // no other replica could serve the calls
    let isSilent = false;
    for (const call of this.#pending.values()) {
      if (call.vgId !== vgId || answers.has(call.dnodeId)) continue;
      this.#pending.take(call.id);
      const why = `the replica of vgroup ${vgId} on dnode ${call.dnodeId} does not answer`;
      call.reject(new NetworkError(ErrorCode.RPC_TOO_SLOW, true, why));
      isSilent = true;
    }
    return isSilent;
  }
}
