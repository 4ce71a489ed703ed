/** The result of a liveness check. */
export type LivenessVerdict = 'alive' | 'peer is silent' | 'peer does not hear us';

/** Whether a connection that ended for this reason had been dead for `silenceMs` by then. */
export function isSilence(reason: string): boolean {
  const verdicts: readonly LivenessVerdict[] = ['peer is silent', 'peer does not hear us'];
  return verdicts.some((verdict) => verdict === reason);
}

/**
 * Detects whether both directions of a connection carry data. TCP takes minutes to notice a dead
 * link and may never notice a one-way failure, so each side sends heartbeats with the number of
 * bytes that it has read. Silence means that the incoming direction is dead; a count that stops
 * growing means that the outgoing one is.
 *
 * Times are arguments, in monotonic ms. A late tick extends the deadlines by its delay, because a
 * blocked thread has not yet read what arrived meanwhile.
 */
export class Liveness {
  readonly #silenceMs: number;
  readonly #tickMs: number;
  #bytesRead = 0;
  #receivedAt: number;
  #reported = 0;
  #reportedAt: number;
  #tickedAt: number;

  constructor(options: { readonly silenceMs: number; readonly tickMs: number }, now: number) {
    this.#silenceMs = options.silenceMs;
    this.#tickMs = options.tickMs;
    this.#receivedAt = now;
    this.#reportedAt = now;
    this.#tickedAt = now;
  }

  /** For how long either direction had been silent at the last tick. Infinity before any heartbeat. */
  get silentMs(): number {
    if (this.#reported === 0) return Infinity;
    return this.#tickedAt - Math.min(this.#receivedAt, this.#reportedAt);
  }

  /** Records the number of bytes that the peer reports having read. */
  reported(bytes: number, now: number): void {
    if (bytes <= this.#reported) return;
    this.#reported = bytes;
    this.#reportedAt = now;
  }

  /** Checks both directions. Call it every `tickMs` with the total bytes read from the socket. */
  tick(bytesRead: number, now: number): LivenessVerdict {
    const late = now - this.#tickedAt - this.#tickMs;
    this.#tickedAt = now;
    if (late > this.#tickMs) {
      this.#receivedAt += late;
      this.#reportedAt += late;
    }
    if (bytesRead > this.#bytesRead) {
      this.#bytesRead = bytesRead;
      this.#receivedAt = now;
    }
    if (now - this.#receivedAt > this.#silenceMs) return 'peer is silent';
    if (now - this.#reportedAt > this.#silenceMs) return 'peer does not hear us';
    return 'alive';
  }
}
