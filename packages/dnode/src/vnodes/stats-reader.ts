import { ErrorCode, TaosError, waitAtMost, type Clock, type VgId } from '@tdnode/common';
import type { VnodeStats } from '@tdnode/contracts';
import type { EngineStats } from '@tdnode/vnode';

/** Short enough for a status report to arrive before its dnode counts as offline. */
const WAIT_MS = 1_000;

/** An engine that has not responded for this long is stuck, not just busy. */
const SILENT_MS = 5_000;

/** The outcome of asking a vnode for its statistics. `late` and `silent` have the last known ones. */
export type Reading =
  | { readonly kind: 'current'; readonly stats: VnodeStats }
  | { readonly kind: 'late' | 'silent'; readonly stats: VnodeStats | undefined }
  | { readonly kind: 'failed'; readonly error: TaosError };

/** Looks up a vnode in the outcome of one request to its engine. */
export type Readings = (vgId: VgId) => Reading;

/** Converts the error of a request for statistics. Rethrows anything but TaosError. */
export function failedReading(error: unknown): Reading {
  if (!(error instanceof TaosError)) throw error;
  return { kind: 'failed', error };
}

/** Reads the statistics of one engine's vnodes. The engine may hang on a disk. */
export class StatsReader {
  readonly #request: () => Promise<EngineStats>;
  readonly #clock: Clock;
  readonly #last = new Map<VgId, VnodeStats>();
  /** The request that the engine has yet to respond to. Sharing it keeps requests from piling up. */
  #pending:
    | { readonly since: number; readonly readings: Promise<Readings | undefined> }
    | undefined;

  constructor(request: () => Promise<EngineStats>, clock: Clock) {
    this.#request = request;
    this.#clock = clock;
  }

  /** Waits at most `WAIT_MS`, and not at all for an engine that is already late. */
  async prompt(): Promise<Readings> {
    if (this.#pending === undefined) {
      const current = this.#current().finally(() => (this.#pending = undefined));
      this.#pending = { since: this.#clock.monotonic(), readings: waitAtMost(WAIT_MS, current) };
    }
    const { since, readings } = this.#pending;
    const inTime = await readings;
    if (inTime !== undefined) return inTime;
    const kind = this.#clock.monotonic() - since < SILENT_MS ? 'late' : 'silent';
    return (vgId) => ({ kind, stats: this.#last.get(vgId) });
  }

  /** Called for a removed vnode, so that its successor is never reported with its statistics. */
  forget(vgId: VgId): void {
    this.#last.delete(vgId);
  }

  async #current(): Promise<Readings> {
    try {
      const all = await this.#request();
      for (const [vgId, stats] of all) {
        if (stats instanceof TaosError) this.#last.delete(vgId);
        else this.#last.set(vgId, stats);
      }
      return (vgId) => {
        const stats = all.get(vgId) ?? new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
        return stats instanceof TaosError ? failedReading(stats) : { kind: 'current', stats };
      };
    } catch (error) {
      this.#last.clear();
      const reading = failedReading(error);
      return () => reading;
    }
  }
}
