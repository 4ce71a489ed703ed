import { allVgroups } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import { leasedSealId, releaseSeal } from '../delivery/seals.ts';
import { Sweep } from './sweep.ts';

/** A sweep reads the index entries of all old tables, and makes writers reload their caches. */
const SWEEP_INTERVAL_MS = 3_600_000;
/** Vnodes need this long after a start to elect leaders and to expire rows. */
const FIRST_SWEEP_MS = 5 * 60_000;

/** Schedules the sweeps of one mnode leadership term, which ends when `signal` aborts. */
export class TableExpiry {
  readonly #context: Context;
  readonly #signal: AbortSignal;
  #sweepAt: number;

  constructor(context: Context, signal: AbortSignal) {
    this.#context = context;
    this.#signal = signal;
    this.#sweepAt = context.clock.monotonic() + FIRST_SWEEP_MS;
  }

  /** Does what is due. Calls must not overlap. */
  async step(nowMs: number): Promise<void> {
    const context = this.#context;
    // No sweep is running, so these are left from an earlier term, a dropped database or a failed undo.
    const sealed = [...allVgroups(stateOf(context))].filter(
      ({ vgroup }) => vgroup.sealed.length > 0 && leasedSealId(context, vgroup) === undefined,
    );
    await Promise.all(sealed.map((place) => releaseSeal(context, place)));
    if (context.clock.monotonic() < this.#sweepAt) return;
    this.#sweepAt = context.clock.monotonic() + SWEEP_INTERVAL_MS;
    for (const db of stateOf(context).dbs.values())
      if (db.expirySetAt !== undefined || db.ttls.size > 0)
        await new Sweep(context, db, nowMs, this.#signal).run();
  }
}
