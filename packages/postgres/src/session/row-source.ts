import {
  batchBytes,
  decodeBatch,
  encodeBatch,
  isNullString,
  type Account,
  type Batch,
  type Claim,
  type Vector,
} from '@tdnode/common';
import type { Rows } from '../statements/statement.ts';

/** Reads the rows of a result in parts of any size. */
export class RowSource {
  readonly #batches: AsyncIterator<Batch> | Iterator<Batch>;
  readonly #claim: Claim;
  /** The size of a result that is in memory as a whole. */
  readonly #wholeBytes: number = 0;
  /** A batch that has been read up to `#from`. */
  #rest: Batch | undefined;
  #from = 0;
  #isDone = false;

  constructor({ batches }: Rows, account: Account) {
    this.#claim = account.claim();
    if (Symbol.asyncIterator in batches) this.#batches = batches[Symbol.asyncIterator]();
    else {
      this.#batches = batches.values();
      for (const batch of batches) this.#wholeBytes += batchBytes(batch);
      this.#claim.set(this.#wholeBytes);
    }
  }

  /** Returns at most `limit` rows, or undefined at the end. The caller must use them at once. */
  async next(limit: number): Promise<Batch | undefined> {
    if (this.#isDone) return undefined;
    if (this.#rest === undefined) {
      const step = await this.#batches.next();
      if (step.done === true) {
        this.#isDone = true;
        return undefined;
      }
      if (step.value.rows <= limit) return step.value;
      // A copy, because a query that is killed while the client waits frees its batch.
      this.#claim.set(this.#wholeBytes + batchBytes(step.value));
      this.#rest = decodeBatch(encodeBatch(step.value));
      this.#from = 0;
    }
    const from = this.#from;
    const rows = Math.min(limit, this.#rest.rows - from);
    const columns = this.#rest.columns.map((vector) => slice(vector, from, rows));
    this.#from += rows;
    if (this.#from === this.#rest.rows) this.#rest = undefined;
    return { rows, columns };
  }

  /** Ends the query. */
  async close(): Promise<void> {
    this.#claim.set(0);
    if (this.#isDone) return;
    this.#isDone = true;
    await this.#batches.return?.();
  }
}

function slice(vector: Vector, from: number, rows: number): Vector {
  if (vector.kind !== 'str')
    return { ...vector, data: vector.data.subarray(from), nullCount: -1 } as Vector;
  const nulls = new Uint8Array(Math.ceil(rows / 8));
  for (let i = 0; i < rows; i++) if (isNullString(vector, from + i)) nulls[i >> 3]! |= 1 << (i & 7);
  return { ...vector, offsets: vector.offsets.subarray(from), nulls, nullCount: -1 };
}
