/**
 * Tells replicas how much of their WAL the archives or the change feed's readers still need. A hold
 * is the first version that a replica must keep.
 */
import { errorMessageOf, type VgId } from '@tdnode/common';
import type { LogReader } from '@tdnode/contracts';
import { holdersOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';

/**
 * Holds are resent at this interval, because a restarted replica keeps all its WAL until it
 * receives one.
 */
const HOLD_REPEAT_MS = 60_000;

/** Sends WAL holds, skipping those that are unchanged so that idle replicas cost no calls. */
export class LogHolds {
  readonly #context: Context;
  readonly #reader: LogReader;
  #sent = new Map<string, number>();
  #resendAt = 0;

  constructor(context: Context, reader: LogReader) {
    this.#context = context;
    this.#reader = reader;
  }

  /**
   * Sends each replica of the database its hold. `fromOf` returns a vgroup's first needed version.
   * A failed request is retried at the next call.
   */
  async update(db: DbState, fromOf: (vgId: number) => number): Promise<void> {
    const { clock, cluster, images, logger } = this.#context;
    if (clock.monotonic() >= this.#resendAt) {
      this.#sent = new Map();
      this.#resendAt = clock.monotonic() + HOLD_REPEAT_MS;
    }
    if (stateOf(this.#context).dbs.get(db.name) !== db) return;
    const sendOne = async (vgId: number, dnodeId: number): Promise<void> => {
      const [key, from] = [`${vgId}:${dnodeId}`, fromOf(vgId)];
      if (this.#sent.get(key) === from || !cluster.liveness.isOnline(dnodeId)) return;
      this.#sent.set(key, from);
      try {
        await images(dnodeId).holdLog({ vgId: vgId as VgId, reader: this.#reader, from });
      } catch (error) {
        this.#sent.delete(key);
        logger.debug('MND', () => `vgId:${vgId} on dnode ${dnodeId}: ${errorMessageOf(error)}`);
      }
    };
    await Promise.all(
      db.vgroups.flatMap((vgroup) => holdersOf(vgroup).map((id) => sendOne(vgroup.vgId, id))),
    );
  }
}
