import { WHOLE_SOURCE, type SourceLoss } from '@tdnode/contracts';

/** A loss that names the uids of its tables: its least uid, and its position in the list. */
interface UidEntry {
  readonly uid: number;
  readonly at: number;
}

/**
 * Finds the losses of a list that another loss may include, without looking at the others. A loss of
 * one table includes only losses of that table, and a loss of a range of uids only losses in that
 * range. Each of the two indexes is built at its first use.
 */
export class LossIndex {
  readonly #losses: readonly SourceLoss[];
  #byTable: Map<string, number[]> | undefined;
  #byUid: UidEntry[] | undefined;

  constructor(losses: readonly SourceLoss[]) {
    this.#losses = losses;
  }

  /** Returns the positions of all losses that `outer` includes, and perhaps of others. */
  candidatesFor({ table, uids }: SourceLoss): Iterable<number> {
    if (table !== WHOLE_SOURCE) return this.#ofTable(table);
    if (uids !== undefined) return this.#ofUids(uids.from, uids.to);
    return this.#losses.keys();
  }

  #ofTable(table: string): readonly number[] {
    if (this.#byTable === undefined) {
      this.#byTable = new Map();
      for (const [at, loss] of this.#losses.entries()) {
        const positions = this.#byTable.get(loss.table);
        if (positions === undefined) this.#byTable.set(loss.table, [at]);
        else positions.push(at);
      }
    }
    return this.#byTable.get(table) ?? [];
  }

  *#ofUids(from: number, to: number): Generator<number> {
    const entries = (this.#byUid ??= this.#losses
      .flatMap(({ uids }, at) => (uids === undefined ? [] : { uid: uids.from, at }))
      .sort((a, b) => a.uid - b.uid));
    let low = 0;
    let high = entries.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (entries[middle]!.uid < from) low = middle + 1;
      else high = middle;
    }
    for (; low < entries.length && entries[low]!.uid <= to; low++) yield entries[low]!.at;
  }
}
