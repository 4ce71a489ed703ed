import { ValueHash, type Batch } from '@tdnode/common';

/** The hash of some rows, which may arrive in any parts. Without rows it is 0. */
export class RowsHash {
  readonly #columns: ValueHash[] = [];

  add({ rows, columns }: Batch): this {
    if (rows > 0)
      columns.forEach((vector, i) =>
        (this.#columns[i] ??= new ValueHash()).addVector(vector, rows),
      );
    return this;
  }

  /** Returns the hash, and starts anew. */
  take(): bigint {
    const all = new ValueHash();
    for (const column of this.#columns.splice(0)) all.addHash(column);
    return all.value;
  }
}
