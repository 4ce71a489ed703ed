import type { Readable } from 'node:stream';
import { ErrorCode, TaosError } from '@tdnode/common';

/** Every request may send this much, so that queries and small writes never wait. */
export const SMALL_BODY_BYTES = 64 * 1024;
/**
 * Interval at which one paused request is resumed while the budget is held by bodies that arrive
 * slowly or never.
 */
const RESUME_MS = 10;
/** Longer than a write can wait for a flush. */
const MAX_PAUSE_MS = 30_000;

interface Paused {
  readonly refuse: (error: TaosError) => void;
  readonly deadline: number;
}

/**
 * Back-pressure on large request bodies. While the bodies that a thread holds exceed its share of
 * the memory limit, further ones are not read from their sockets, and TCP makes their clients wait.
 */
export class BodyLimit {
  readonly #limitBytes: number;
  /** All bytes received, and those among them of bodies that are complete and being processed. */
  #heldBytes = 0;
  #completeBytes = 0;
  /** In arrival order. */
  readonly #paused = new Map<Readable, Paused>();
  #timer: NodeJS.Timeout | undefined;

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  /** Counts a body as it arrives, and pauses it at most once. The result must be called when the request has ended. */
  watch(body: Readable, refuse: (error: TaosError) => void): () => void {
    let held = 0;
    let complete = 0;
    let wasPaused = false;
    const onData = ({ length }: Buffer): void => {
      held += length;
      this.#heldBytes += length;
      if (wasPaused || held <= SMALL_BODY_BYTES || this.#heldBytes <= this.#limitBytes) return;
      wasPaused = true;
      this.#pause(body, refuse);
    };
    const onEnd = (): void => {
      this.#paused.delete(body);
      this.#completeBytes += complete = held;
    };
    body.on('data', onData).once('end', onEnd);
    return () => {
      body.off('data', onData).off('end', onEnd);
      if (this.#paused.delete(body)) body.resume();
      this.#heldBytes -= held;
      this.#completeBytes -= complete;
      if (held > SMALL_BODY_BYTES) this.#resumeNext();
      held = complete = 0;
    };
  }

  #pause(body: Readable, refuse: Paused['refuse']): void {
    body.pause();
    this.#paused.set(body, { refuse, deadline: performance.now() + MAX_PAUSE_MS });
    this.#timer ??= setInterval(() => this.#tick(), RESUME_MS).unref();
  }

  #tick(): void {
    this.#resumeNext();
    for (const [body, { refuse, deadline }] of this.#paused) {
      if (deadline > performance.now()) return;
      this.#paused.delete(body);
      const detail = `other requests held the ${this.#limitBytes} bytes for request bodies (memoryLimit) for ${MAX_PAUSE_MS / 1000} s: reduce the write rate or retry`;
      refuse(new TaosError(ErrorCode.VND_IS_FLOWCTRL, undefined, { detail }));
      body.resume();
    }
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  #resumeNext(): void {
    if (this.#completeBytes >= this.#limitBytes) return;
    const [body] = this.#paused.keys();
    if (body === undefined) return;
    this.#paused.delete(body);
    body.resume();
  }
}
