/** Tells replicas how much of their WAL the archives, or the readers of the change feed, still need. */
import { sentenceOf, type VgId } from '@tdnode/common';
import type { LogReader } from '@tdnode/contracts';
import { holdersOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';

/** A replica that has restarted keeps everything until it is told again, after this long, ms. */
const HOLD_REPEAT_MS = 60_000;

/** Remembers what each replica was told, so that idle ones cost no calls. */
export class LogHolds {
  readonly #context: Context;
  readonly #reader: LogReader;
  #told = new Map<string, number>();
  #forgetAt = 0;

  constructor(context: Context, reader: LogReader) {
    this.#context = context;
    this.#reader = reader;
  }

  /** `fromOf` gives a vgroup's first needed version. A replica that does not answer is told the next time. */
  async tell(db: DbState, fromOf: (vgId: number) => number): Promise<void> {
    const { clock, cluster, images, logger } = this.#context;
    if (clock.monotonic() >= this.#forgetAt) {
      this.#told = new Map();
      this.#forgetAt = clock.monotonic() + HOLD_REPEAT_MS;
    }
    if (stateOf(this.#context).dbs.get(db.name) !== db) return;
    const tellOne = async (vgId: number, dnodeId: number): Promise<void> => {
      const [key, from] = [`${vgId}:${dnodeId}`, fromOf(vgId)];
      if (this.#told.get(key) === from || !cluster.liveness.isOnline(dnodeId)) return;
      this.#told.set(key, from);
      try {
        await images(dnodeId).holdLog({ vgId: vgId as VgId, reader: this.#reader, from });
      } catch (error) {
        this.#told.delete(key);
        logger.debug('MND', () => `vgId:${vgId} on dnode ${dnodeId}: ${sentenceOf(error)}`);
      }
    };
    await Promise.all(
      db.vgroups.flatMap((vgroup) => holdersOf(vgroup).map((id) => tellOne(vgroup.vgId, id))),
    );
  }
}
