/**
 * Statements that ran in an engine when it ended. Dashboards repeat what they ask every few seconds: a statement that may
 * have been the cause is refused for a while, so that the engine's other vnodes are served.
 *
 * One that had run for a second is suspect at once; a short one, which was probably only there by chance, when it was there
 * twice. Statements that differ in numbers and strings alone count as the same, since dashboards write times into them.
 */
import { ErrorCode, TaosError, type Clock } from '@tdnode/common';

/** How long a statement is refused, and a death remembered. */
const REFUSED_MS = 10 * 60_000;
/** What runs for so long is no bystander. */
const SUSPECT_MS = 1_000;
/** Statements remembered; the oldest goes first. */
const MOST_REMEMBERED = 1_000;

interface Death {
  readonly at: number;
  readonly isRefused: boolean;
}

/** See the head of this file. */
export class FatalStatements {
  readonly #clock: Clock;
  /** By shape, the oldest first. */
  readonly #deaths = new Map<string, Death>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Looks at the error that a statement ended with after `ranMs`. */
  failed(text: string, error: unknown, ranMs: number): void {
    if (!(error instanceof TaosError) || error.code !== ErrorCode.VND_MSG_NOT_PROCESSED) return;
    const shape = shapeOf(text);
    const isRefused = ranMs >= SUSPECT_MS || this.#death(shape) !== undefined;
    this.#deaths.delete(shape);
    this.#deaths.set(shape, { at: this.#clock.monotonic(), isRefused });
    const [oldest] = this.#deaths.keys();
    if (this.#deaths.size > MOST_REMEMBERED) this.#deaths.delete(oldest!);
  }

  /** For how long a statement is still refused; 0: it is not. */
  refusedMs(text: string): number {
    if (this.#deaths.size === 0) return 0;
    const death = this.#death(shapeOf(text));
    return death?.isRefused === true ? death.at + REFUSED_MS - this.#clock.monotonic() : 0;
  }

  /** Throws 1281 for a statement that is refused. */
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

/** Characters of a statement that count. */
const SHAPE_CHARACTERS = 4096;

/** A statement without its literals, letter case and spaces. */
function shapeOf(text: string): string {
  return text
    .slice(0, SHAPE_CHARACTERS)
    .replaceAll(/'[^']*'|"[^"]*"|\b\d[\w.]*/g, '?')
    .replaceAll(/\s+/g, ' ')
    .trim()
    .toLowerCase();
}
