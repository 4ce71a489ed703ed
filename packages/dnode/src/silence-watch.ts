import { ErrorCode, InFlightMap, type VgId } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import type { Survey } from './replica-survey.ts';

/** A call is examined when it has been pending at two checks in a row. */
const CHECK_MS = 500;

interface PendingCall {
  readonly id: number;
  readonly vgId: VgId;
  readonly dnodeId: number;
  readonly reject: (error: unknown) => void;
}

/**
 * Ends calls to a replica whose dnode is connected but whose thread hangs. A call may rightly take
 * any time, so it has no deadline. It is abandoned only if its replica does not answer a survey
 * either, and another replica leads.
 */
export class SilenceWatch {
  readonly #survey: (vgId: VgId) => Promise<Survey>;
  readonly #pending = new InFlightMap<PendingCall>();
  #lastId = 0;
  #timer: NodeJS.Timeout | undefined;

  /** `survey` must not reject. */
  constructor(survey: (vgId: VgId) => Promise<Survey>) {
    this.#survey = survey;
  }

  /** Settles like `response`, or rejects with an error that says that the call may have run. */
  watch<T>(vgId: VgId, dnodeId: number, response: Promise<T>): Promise<T> {
    const id = ++this.#lastId;
    if (this.#timer === undefined) this.#scheduleCheck();
    return new Promise((resolve, reject) => {
      this.#pending.set(id, { id, vgId, dnodeId, reject });
      response.then(
        (value) => this.#pending.take(id) && resolve(value),
        (error: unknown) => this.#pending.take(id)?.reject(error),
      );
    });
  }

  #scheduleCheck(): void {
    const upToId = this.#lastId;
    this.#timer = setTimeout(() => void this.#check(upToId), CHECK_MS).unref();
  }

  async #check(upToId: number): Promise<void> {
    const overdue = this.#pending.values().filter(({ id }) => id <= upToId);
    const vgIds = new Set(overdue.map(({ vgId }) => vgId));
    await Promise.all(Array.from(vgIds, (vgId) => this.#examine(vgId)));
    this.#timer = undefined;
    if (this.#pending.size > 0) this.#scheduleCheck();
  }

  async #examine(vgId: VgId): Promise<void> {
    const { answers, leader } = await this.#survey(vgId);
    if (leader === undefined) return; // no other replica could serve the calls
    for (const call of this.#pending.values()) {
      if (call.vgId !== vgId || answers.has(call.dnodeId)) continue;
      this.#pending.take(call.id);
      const why = `the replica of vgroup ${vgId} on dnode ${call.dnodeId} does not answer`;
      call.reject(new NetworkError(ErrorCode.RPC_TOO_SLOW, true, why));
    }
  }
}
