import type { Vector } from '@tdnode/common';
import type { GroupKey } from '@tdnode/contracts';
import { NO_GROUP, type KeyTable } from '../../operators/key-table.ts';
import { typeOf } from './partials.ts';

/** Enough to estimate a share within a few percent. */
const SAMPLE_GROUPS = 256;

/**
 * Estimates how many of the groups that a fragment has sent recur in its later pieces. That tells
 * unique keys from keys that only seem so. With half a million keys in random order, nearly every
 * row of a piece makes a new group, although a larger hash table would combine most rows.
 */
export class RecurringGroups {
  /** The keys of some groups of the first piece. */
  readonly #sample: readonly Vector[];
  readonly #hasRecurred: Uint8Array;
  #recurred = 0;

  constructor(firstPiece: KeyTable, keys: readonly GroupKey[]) {
    const size = Math.min(SAMPLE_GROUPS, firstPiece.count);
    const step = firstPiece.count / size;
    const groups = Int32Array.from({ length: size }, (_, i) => Math.floor(i * step));
    this.#sample = keys.map((key, k) => firstPiece.keyVector(groups, k, typeOf(key)));
    this.#hasRecurred = new Uint8Array(size);
  }

  /** The share of the first piece's groups that a later one has had. */
  get share(): number {
    return this.#recurred / this.#hasRecurred.length;
  }

  compare(piece: KeyTable): void {
    const found = new Int32Array(this.#hasRecurred.length);
    piece.findAll(this.#sample, 0, found.length, found);
    for (let i = 0; i < found.length; i++) {
      if (found[i] === NO_GROUP || this.#hasRecurred[i] === 1) continue;
      this.#hasRecurred[i] = 1;
      this.#recurred++;
    }
  }
}
