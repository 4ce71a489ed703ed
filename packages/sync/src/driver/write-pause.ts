import { ByteWriter, type Clock } from '@tdnode/common';
import { KIND_OFFSET } from './frames.ts';

/** The kind of a pause frame. It lies in the range of snapshot frames. */
const PAUSE_KIND = 72;

/**
 * A request is repeated well before its pause ends, so one lost frame does not interrupt the pause.
 */
const REPEAT_MS = 150;
const PAUSE_MS = 500;

/**
 * Lets a follower ask its leader for a pause in new rows. It cannot simply stop taking records while
 * it frees disk space, because the purge that frees it is a later record.
 */
export class WritePause {
  readonly #vgId: number;
  readonly #clock: Pick<Clock, 'monotonic'>;
  #askedAt = -Infinity;
  #endsAt: number | undefined;

  constructor(vgId: number, clock: Pick<Clock, 'monotonic'>) {
    this.#vgId = vgId;
    this.#clock = clock;
  }

  /** Whether another replica has just asked for a pause. */
  get isWanted(): boolean {
    if (this.#endsAt !== undefined && this.#clock.monotonic() >= this.#endsAt)
      this.#endsAt = undefined;
    return this.#endsAt !== undefined;
  }

  /** Returns the frame of a request, unless the last one is recent. */
  request(): Uint8Array | undefined {
    const now = this.#clock.monotonic();
    if (now - this.#askedAt < REPEAT_MS) return undefined;
    this.#askedAt = now;
    const writer = new ByteWriter(8);
    writer.u32(this.#vgId);
    writer.u32(PAUSE_KIND);
    return writer.view();
  }

  /** Returns whether the frame was a request. */
  receive(frame: Uint8Array): boolean {
    if (frame[KIND_OFFSET] !== PAUSE_KIND) return false;
    this.#endsAt = this.#clock.monotonic() + PAUSE_MS;
    return true;
  }
}
