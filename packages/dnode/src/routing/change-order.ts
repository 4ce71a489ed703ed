import type { Random, VgId } from '@tdnode/common';
import {
  Level,
  encodeChanges,
  isRepeatablePayload,
  joinChanges,
  type WriteResult,
} from '@tdnode/contracts';

/** Sends a payload with retries. Unless `isIdempotent`, it must not repeat one that may have run. */
export type SendWrite = (payload: Uint8Array, isIdempotent: boolean) => Promise<WriteResult>;

/**
 * Makes this process's changes to a vgroup (deletes, tags and tables) take effect in order, and once
 * however often they are retried. Only one per vgroup is under way, and each has a number, so a
 * vnode need only remember the last number of each sender.
 */
export class ChangeOrder {
  readonly #sender: number;
  readonly #featureLevel: () => number;
  /** The last pending change of each vgroup. */
  readonly #pending = new Map<VgId, Promise<unknown>>();
  #lastNumber = 0;

  constructor(random: Random, featureLevel: () => number) {
    this.#sender = Math.floor(random.next() * Number.MAX_SAFE_INTEGER);
    this.#featureLevel = featureLevel;
  }

  /** Calls `send` when the vgroup's earlier changes have succeeded or failed. */
  run(vgId: VgId, payload: Uint8Array, send: SendWrite): Promise<WriteResult> {
    const write = (): Promise<WriteResult> => this.#sendNumbered(payload, send);
    const before = this.#pending.get(vgId);
    const result = before === undefined ? write() : before.then(write, write);
    this.#pending.set(vgId, result);
    const forget = (): void => {
      if (this.#pending.get(vgId) === result) this.#pending.delete(vgId);
    };
    result.then(forget, forget);
    return result;
  }

  #sendNumbered(payload: Uint8Array, send: SendWrite): Promise<WriteResult> {
    if (isRepeatablePayload(payload)) return send(payload, true);
    // Vnodes of older releases cannot recognize a retry, so the client gets the unknown outcome.
    if (this.#featureLevel() < Level.changeIds) return send(payload, false);
    const id = encodeChanges([{ kind: 'once', sender: this.#sender, number: ++this.#lastNumber }]);
    return send(joinChanges([payload, id]), true);
  }
}
