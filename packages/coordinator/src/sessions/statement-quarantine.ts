import { BoundedCache, ErrorCode, TaosError, type Clock } from '@tdnode/common';

/** How long a crash is remembered and its statement refused. */
const REFUSED_MS = 10 * 60_000;
/** A statement that had run this long is refused after one crash. */
const SUSPECT_MS = 1_000;
/** The maximum number of remembered statements. The oldest is evicted first. */
const MAX_REMEMBERED = 1_000;

interface Crash {
  readonly at: number;
  readonly isRefused: boolean;
}

/**
 * Temporarily refuses statements that may have crashed an engine thread. Dashboards repeat their
 * queries every few seconds, and would otherwise keep the engine's other vnodes down.
 *
 * A statement that had run for a second is refused after one crash. A shorter one was probably
 * running by chance, so it is refused only after two. Statements that differ only in their literals
 * count as the same, because dashboards put timestamps into them.
 */
export class StatementQuarantine {
  readonly #clock: Clock;
  /** By fingerprint, oldest first. */
  readonly #crashes = new BoundedCache<string, Crash>(MAX_REMEMBERED);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Records a statement that failed after `ranMs`, if the error is VND_MSG_NOT_PROCESSED, which
   * indicates an engine crash.
   */
  recordFailure(text: string, error: unknown, ranMs: number): void {
    if (!(error instanceof TaosError) || error.code !== ErrorCode.VND_MSG_NOT_PROCESSED) return;
    const fingerprint = fingerprintOf(text);
    const isRefused = ranMs >= SUSPECT_MS || this.#recentCrash(fingerprint) !== undefined;
    this.#crashes.set(fingerprint, { at: this.#clock.monotonic(), isRefused });
  }

  /** How much longer a statement is refused, or 0 if it is allowed. */
  refusedMs(text: string): number {
    if (this.#crashes.size === 0) return 0;
    const crash = this.#recentCrash(fingerprintOf(text));
    return crash?.isRefused === true ? crash.at + REFUSED_MS - this.#clock.monotonic() : 0;
  }

  /** Throws VND_MSG_NOT_PROCESSED if the statement is refused. */
  check(text: string): void {
    const leftMs = this.refusedMs(text);
    if (leftMs === 0) return;
    throw new TaosError(ErrorCode.VND_MSG_NOT_PROCESSED, undefined, {
      detail: `a vnode engine crashed while running this statement, so it is refused for another ${Math.ceil(leftMs / 1000)} s, even with different literals: use fewer groups or columns`,
    });
  }

  #recentCrash(fingerprint: string): Crash | undefined {
    const crash = this.#crashes.get(fingerprint);
    if (crash === undefined) return undefined;
    if (this.#clock.monotonic() - crash.at < REFUSED_MS) return crash;
    this.#crashes.delete(fingerprint);
    return undefined;
  }
}

/** The number of leading characters that the fingerprint covers. */
const FINGERPRINT_CHARACTERS = 4096;

/** Normalizes a statement's literals, letter case and white space. */
function fingerprintOf(text: string): string {
  return text
    .slice(0, FINGERPRINT_CHARACTERS)
    .replaceAll(/'[^']*'|"[^"]*"|\b\d[\w.]*/g, '?')
    .replaceAll(/\s+/g, ' ')
    .trim()
    .toLowerCase();
}
