import { TaosError, errorMessageOf, exactSize, type VgId } from '@tdnode/common';
import type { OldestRows } from '@tdnode/contracts';
import { commit, stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { Age } from '../shortage/kept-items.ts';
import { chooseCut, excessOf } from './choose-cut.ts';
import { NO_CUT, graceLeftMs, sizeOf } from './database-size.ts';
import type { RowExpiry } from './row-expiry.ts';

/**
 * The pause between rounds for a database that is above its limit but has no removable rows. Each
 * round examines all its files, so repeating it at once would be wasteful.
 */
const EXHAUSTED_PAUSE_MS = 15_000;

/**
 * Keeps databases within their `max_size`. For a database that is too large, a *round* asks the
 * vgroups for their oldest rows, chooses one cut for all of them, and has `RowExpiry` remove the
 * rows before it.
 *
 * A vgroup reports the same size and the same oldest rows until it has flushed the removal. So a
 * round that runs before that flush chooses the same cut again, and removes nothing more.
 */
export class SizeLimits {
  readonly #context: Context;
  readonly #expiry: RowExpiry;
  readonly #running = new WeakSet<DbState>();
  /** When the last round found a database exhausted, in monotonic ms. */
  readonly #exhausted = new WeakMap<DbState, number>();

  constructor(context: Context, expiry: RowExpiry) {
    this.#context = context;
    this.#expiry = expiry;
  }

  /** Whether the last round left a database above its limit because it has no removable rows. */
  isExhausted(db: DbState): boolean {
    return this.#exhausted.has(db);
  }

  /** Starts a round for each database that needs one. It does not wait, so no database delays another. */
  step(): void {
    const context = this.#context;
    for (const db of stateOf(context).dbs.values()) {
      const { maxSize } = db.options;
      if (this.#running.has(db)) continue;
      const excessBytes = maxSize === undefined ? 0 : excessOf(sizeOf(context, db).bytes, maxSize);
      if (maxSize === undefined || excessBytes === 0) this.#exhausted.delete(db);
      else if (!this.isInGrace(db) && !this.#isPausing(db))
        void this.#runRound(db, maxSize, excessBytes);
    }
  }

  /** A shortage of space ends the grace period, as it does that of expired rows. */
  isInGrace(db: DbState): boolean {
    const { shortages } = this.#context.cluster;
    const isShort = db.vgroups.some((vgroup) => shortages.ofVgroup(vgroup) >= Age.expired);
    return !isShort && graceLeftMs(this.#context, db) > 0;
  }

  #isPausing(db: DbState): boolean {
    const pausesUntil = (this.#exhausted.get(db) ?? -Infinity) + EXHAUSTED_PAUSE_MS;
    return this.#context.clock.monotonic() < pausesUntil;
  }

  /** For `trim database`. */
  async endGrace(db: DbState): Promise<void> {
    if (graceLeftMs(this.#context, db) === 0) return;
    const cut = { ...db.sizeCut!, graceUntilMs: 0 };
    await commit(this.#context, [{ kind: 'setSizeCut', db: db.name, cut }]);
  }

  async #runRound(db: DbState, maxSize: number, excessBytes: number): Promise<void> {
    this.#running.add(db);
    try {
      await this.#cut(db, maxSize, excessBytes);
    } catch (error) {
      // The next round tries again.
      const cause = errorMessageOf(error);
      this.#context.logger.warn('MND', `database ${db.name} stays above its max_size: ${cause}`);
    } finally {
      this.#running.delete(db);
    }
  }

  async #cut(db: DbState, maxSize: number, excessBytes: number): Promise<void> {
    const context = this.#context;
    const vgroups = await this.#askVgroups(db, excessBytes);
    const isUnchanged = (): boolean =>
      stateOf(context).dbs.get(db.name) === db && db.options.maxSize === maxSize;
    if (vgroups === undefined || !isUnchanged()) return;
    const { beforeMs, isExhausted } = chooseCut(maxSize, vgroups, excessBytes);
    this.#noteExhaustion(db, maxSize, isExhausted);
    if (beforeMs === undefined) return;
    const stored = db.sizeCut ?? NO_CUT;
    // Store the cut before removing rows. Otherwise a pipe could find rows missing and take them
    // for deleted ones.
    if (beforeMs > stored.keptFromMs) {
      const cut = { ...stored, keptFromMs: beforeMs };
      await commit(context, [{ kind: 'setSizeCut', db: db.name, cut }]);
    }
    if (isUnchanged()) this.#expiry.cut(db, beforeMs);
  }

  /** Returns undefined if a vgroup cannot tell yet. */
  async #askVgroups(db: DbState, bytes: number): Promise<OldestRows[] | undefined> {
    const context = this.#context;
    const { unknownVgIds } = sizeOf(context, db);
    const asked = db.vgroups.filter(({ vgId }) => !unknownVgIds.includes(vgId));
    const ask = async (vgId: VgId): Promise<(OldestRows | undefined)[]> => {
      try {
        return [await context.vnodes.oldestRows({ vgId, bytes })];
      } catch (error) {
        if (!(error instanceof TaosError)) throw error;
        // Choose the cut without this vgroup, or the others would grow without limit while it is
        // down.
        context.logger.debug('MND', () => `vgId:${vgId}, not measured: ${errorMessageOf(error)}`);
        return [];
      }
    };
    const answers = (await Promise.all(asked.map(({ vgId }) => ask(vgId as VgId)))).flat();
    return answers.every((one) => one !== undefined) ? answers : undefined;
  }

  #noteExhaustion(db: DbState, maxSize: number, isExhausted: boolean): void {
    if (isExhausted && !this.#exhausted.has(db))
      this.#context.logger.warn(
        'MND',
        `database ${db.name} stays above max_size ${exactSize(maxSize)}: ${EXHAUSTED}`,
      );
    if (isExhausted) this.#exhausted.set(db, this.#context.clock.monotonic());
    else this.#exhausted.delete(db);
  }
}

export const EXHAUSTED =
  'only its newest rows, its rollups and its table definitions are left; raise max_size, shorten the keep of a rollup, or drop tables';
