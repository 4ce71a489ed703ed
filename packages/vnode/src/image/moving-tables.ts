import { isStateTableName, sourceUidOf } from '@tdnode/common';
import type { Meta } from '../meta/meta.ts';

/**
 * The tables whose rows a split copies: those that the mnode has chosen, and their state tables, which
 * may be created during the copy. The answer for a table never changes while it exists.
 */
export class MovingTables {
  readonly #chosen: Float64Array;

  /** `uids` are ascending f64, as `pin` and `beginSeed` receive them. */
  constructor(uids: Uint8Array) {
    this.#chosen = new Float64Array(new Uint8Array(uids).buffer);
  }

  has(meta: Meta, tid: number): boolean {
    const schema = meta.schemaOf(tid);
    if (schema === undefined) return false;
    const isState = isStateTableName(schema.name);
    return this.#isChosen(isState ? sourceUidOf(meta.name(tid)) : meta.tables.uid(tid));
  }

  /** Searches the list, since building a set of a million uids would block the engine. */
  #isChosen(uid: number): boolean {
    const chosen = this.#chosen;
    let low = 0;
    let high = chosen.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (chosen[middle]! < uid) low = middle + 1;
      else high = middle;
    }
    return low < chosen.length && chosen[low] === uid;
  }
}
