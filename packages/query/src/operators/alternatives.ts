import type { Condition } from '@tdnode/contracts';
import type { Key } from '../functions/value-key.ts';
import { equalityKey } from '../scalar/value-list.ts';
import { TABLE_NAME, type ScanTable } from '../scan.ts';
import { listedValues, onlyTag } from './listed-values.ts';

/**
 * The parts of a long `or`, by the value that each requires of one tag. Of `(a = 1 and b = 2) or
 * (a = 3 and v > 4) or …`, a table is then tested against those for its own `a`.
 */
export class Alternatives {
  /** The tag of which the parts list the most values. */
  readonly #colId: number | undefined;
  readonly #byValue: ReadonlyMap<Key, readonly Condition[]> = new Map();
  /** The parts that list no value of it. */
  readonly #others: readonly Condition[];

  constructor(parts: readonly Condition[]) {
    for (const [colId, byValue] of byTagAndValue(parts)) {
      if (byValue.size <= this.#byValue.size) continue;
      this.#colId = colId;
      this.#byValue = byValue;
    }
    const listing = new Set([...this.#byValue.values()].flat());
    this.#others = parts.filter((part) => !listing.has(part));
  }

  /** The parts that can hold for the table. */
  of(table: ScanTable): readonly Condition[] {
    if (this.#colId === undefined) return this.#others;
    const value = this.#colId === TABLE_NAME ? Buffer.from(table.name) : table.tag(this.#colId);
    const own = value === null ? undefined : this.#byValue.get(equalityKey(value));
    if (own === undefined) return this.#others;
    return this.#others.length === 0 ? own : own.concat(this.#others);
  }
}

function byTagAndValue(parts: readonly Condition[]): Map<number, Map<Key, Condition[]>> {
  const byTag = new Map<number, Map<Key, Condition[]>>();
  for (const part of parts)
    for (const required of part.kind === 'and' ? part.parts : [part]) {
      const colId = onlyTag(required);
      if (colId === undefined) continue;
      const byValue = byTag.getOrInsertComputed(colId, () => new Map<Key, Condition[]>());
      for (const key of listedValues(required)?.map(equalityKey) ?? []) {
        const known = byValue.get(key);
        if (known === undefined) byValue.set(key, [part]);
        else if (known.at(-1) !== part) known.push(part);
      }
    }
  return byTag;
}
