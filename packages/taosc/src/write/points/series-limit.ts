/**
 * Limits the child tables that points may create in a database. A high-cardinality tag, such as a
 * request id, would otherwise create tables until the dnodes run out of memory.
 *
 * The count is refreshed from the mnode only when a database may be near the limit. The limit is
 * cluster-wide but approximate, because each coordinator counts only its own new tables in between.
 */
import { vectorValue } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';

interface Count {
  readonly tables: number;
  /** An upper bound of the tables that this coordinator has created since it fetched `tables`. */
  since: number;
}

/** Counts tables by database. */
export class SeriesLimit {
  readonly max: number;
  readonly #mnode: MnodeService;
  readonly #counts = new Map<string, Promise<Count>>();

  constructor(max: number, mnode: MnodeService) {
    this.max = max;
    this.#mnode = mnode;
  }

  /** Reserves up to `wanted` new tables, and returns how many fit within the limit. */
  async take(db: string, wanted: number, session: Session): Promise<number> {
    const earlier = this.#counts.get(db);
    for (;;) {
      const counting = this.#counts.get(db) ?? this.#count(db, session);
      const count = await counting;
      // Only a current count may refuse a series: tables may have been dropped after an earlier one.
      const isCurrent = counting !== earlier && count.since === 0;
      if (isCurrent || count.tables + count.since + wanted <= this.max) {
        const taken = Math.max(0, Math.min(wanted, this.max - count.tables - count.since));
        count.since += taken;
        return taken;
      }
      if (this.#counts.get(db) === counting) this.#counts.delete(db); // fetch a fresh count
    }
  }

  #count(db: string, session: Session): Promise<Count> {
    const counting = this.#tablesOf(db, session).then((tables) => ({ tables, since: 0 }));
    this.#counts.set(db, counting);
    counting.catch(() => this.#counts.delete(db)); // the callers that await it get the error
    return counting;
  }

  async #tablesOf(db: string, session: Session): Promise<number> {
    const result = await this.#mnode.execute('show databases', session);
    if (result.kind !== 'rows') return 0;
    const column = (name: string): number => result.columns.findIndex((one) => one.name === name);
    const [names, counts] = [column('name'), column('ntables')];
    for (const { rows, columns } of result.batches)
      for (let row = 0; row < rows; row++) {
        const name = vectorValue(columns[names]!, row);
        if (name instanceof Uint8Array && Buffer.from(name).toString() === db)
          return Number(vectorValue(columns[counts]!, row));
      }
    return 0;
  }
}
