import { BoundedCache, ErrorCode, TaosError, type Clock } from '@tdnode/common';

/** How long a crash is remembered and its statement refused. */
const REFUSED_MS = 10 * 60_000;
/** A statement that had run this long is refused after one crash. */
const SUSPECT_MS = 1_000;
/** The maximum number of remembered statements. The oldest is evicted first. */
const MOST_REMEMBERED = 1_000;

interface Death {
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
export class FatalStatements {
  readonly #clock: Clock;
  /** By fingerprint, oldest first. */
  readonly #deaths = new BoundedCache<string, Death>(MOST_REMEMBERED);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Records a statement that failed after `ranMs`, if the error indicates an engine crash. */
  failed(text: string, error: unknown, ranMs: number): void {
    if (!(error instanceof TaosError) || error.code !== ErrorCode.VND_MSG_NOT_PROCESSED) return;
    const shape = shapeOf(text);
    const isRefused = ranMs >= SUSPECT_MS || this.#death(shape) !== undefined;
    this.#deaths.set(shape, { at: this.#clock.monotonic(), isRefused });
  }

  /** How much longer a statement is refused, or 0 if it is allowed. */
  refusedMs(text: string): number {
    if (this.#deaths.size === 0) return 0;
    const death = this.#death(shapeOf(text));
    return death?.isRefused === true ? death.at + REFUSED_MS - this.#clock.monotonic() : 0;
  }

  /** Throws 1281 if the statement is refused. */
  check(text: string): void {
    const leftMs = this.refusedMs(text);
    if (leftMs === 0) return;
    throw new TaosError(ErrorCode.VND_MSG_NOT_PROCESSED, undefined, {
      detail: `a vnode engine crashed while running this statement, so it is refused for another ${Math.ceil(leftMs / 1000)} s, even with different literals: use fewer groups or columns`,
    });
  }

  #death(shape: string): Death | undefined {
    const death = this.#deaths.get(shape);
    if (death === undefined) return undefined;
    if (this.#clock.monotonic() - death.at < REFUSED_MS) return death;
    this.#deaths.delete(shape);
    return undefined;
  }
}

/** The number of leading characters that the fingerprint covers. */
const SHAPE_CHARACTERS = 4096;

/** Normalizes a statement's literals, letter case and white space. */
function shapeOf(text: string): string {
  return text
    .slice(0, SHAPE_CHARACTERS)
    .replaceAll(/'[^']*'|"[^"]*"|\b\d[\w.]*/g, '?')
    .replaceAll(/\s+/g, ' ')
    .trim()
    .toLowerCase();
}
