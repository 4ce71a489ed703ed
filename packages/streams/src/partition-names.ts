/**
 * Finds the partition of a result row, and the name of its child table. A partition is named after
 * its source table if tables are the partitions, and otherwise after its child table.
 */
import { createHash } from 'node:crypto';
import { TABLE_NAME_MAX, vectorValue, type Batch, type TagValue } from '@tdnode/common';
import type { StreamPartitions } from '@tdnode/query';
import { fingerprint, type PartitionColumns, type TaggedTable } from './result-batch.ts';

const HASH_DIGITS = 16;
const HASHED_NAME = /_([\da-f]{16})$/;
/** A dot would read as the end of a database's name. The others cannot be in a name. */
const NOT_IN_NAMES = /[.\p{Cc}\uFFFD]/gu;

/** The names for one result supertable. */
export class PartitionNames implements PartitionColumns {
  readonly #supertable: string;
  readonly #partitions: StreamPartitions;
  /**
   * The child tables whose names end with a hash, by that hash. A partition thus keeps its table
   * even if the rest of the name would differ after a `set tag` or a rename.
   */
  readonly #hashed = new Map<string, string>();

  constructor(supertable: string, partitions: StreamPartitions) {
    this.#supertable = supertable;
    this.#partitions = partitions;
  }

  keyAt(batch: Batch, at: number, row: number): string {
    return fingerprint(valuesAt(batch, at, at + this.#partitions.keyCount, row));
  }

  tableAt(batch: Batch, at: number, row: number): TaggedTable {
    return this.partitionOf(valuesAt(batch, at, batch.columns.length, row));
  }

  /** The partition with these values of the keys, of `subtable`, and of any tags. */
  partitionOf(values: readonly TagValue[]): TaggedTable {
    const { kind, keyCount, hasSubtable, groupIdAt } = this.#partitions;
    const keys = values.slice(0, keyCount);
    const label = hasSubtable ? textOf(values[keyCount]!) : undefined;
    const tags = values.slice(keyCount + Number(hasSubtable));
    if (groupIdAt >= 0) tags.splice(groupIdAt, 0, BigInt(`0x${hashOf(keys)}`));
    if (kind === 'table') return { name: textOf(keys[0]!)!, tags, label };
    return { name: this.#childOfKeys(keys, label), tags };
  }

  /** The child table of a partition. `label` is its value of `subtable`, which only a new one needs. */
  childOf(partition: string, label?: string): string {
    const { kind, hasSubtable, template } = this.#partitions;
    if (kind === 'keys') return partition;
    if (!hasSubtable) return this.#defaultChildOf(partition);
    const keys = [Buffer.from(partition)];
    if (template !== undefined)
      return this.#childOfKeys(keys, `${template.prefix}${partition}${template.suffix}`);
    return this.#hashedName(keys, label);
  }

  /** Takes note of an existing child table. */
  remember(child: string): void {
    const hash = HASHED_NAME.exec(child)?.[1];
    if (hash !== undefined) this.#hashed.set(hash, child);
  }

  /** Takes note that no child table has this name any more. */
  forget(child: string): void {
    const hash = HASHED_NAME.exec(child)?.[1];
    if (hash !== undefined) this.#hashed.delete(hash);
  }

  /** Whether some keys could have given a child table this name. Other tables are left alone. */
  mayHaveNamed(child: string): boolean {
    const { template, keyCount } = this.#partitions;
    if (HASHED_NAME.test(child)) return true;
    if (template === undefined) return false;
    if (keyCount === 0) return child === template.prefix;
    return child.startsWith(template.prefix) && child.endsWith(template.suffix);
  }

  /** `hourly_d1` for the source table `d1`, or a hash if that is too long. */
  #defaultChildOf(source: string): string {
    const name = `${this.#supertable}_${source}`;
    if (Buffer.byteLength(name) <= TABLE_NAME_MAX) return name;
    return `t_${createHash('sha256').update(name).digest('hex')}`;
  }

  /**
   * Uses the label as the table's name only if it is the template filled with the key, since no
   * other partition can have that name. Otherwise the name gets a hash of the keys.
   */
  #childOfKeys(keys: readonly TagValue[], label: string | undefined): string {
    const { template } = this.#partitions;
    const key = keys.length === 0 ? '' : textOf(keys[0]!);
    if (template === undefined || key === undefined || label === undefined)
      return this.#hashedName(keys, label);
    const isUnique = label === `${template.prefix}${key}${template.suffix}`;
    const isValid = label !== '' && label === validName(label, TABLE_NAME_MAX);
    return isUnique && isValid ? label : this.#hashedName(keys, label);
  }

  #hashedName(keys: readonly TagValue[], label: string | undefined): string {
    const head = label === undefined ? this.#supertable : `${label}_${this.#supertable}`;
    const hash = hashOf(keys);
    return this.#hashed.get(hash) ?? `${validName(head, TABLE_NAME_MAX - HASH_DIGITS - 1)}_${hash}`;
  }
}

function valuesAt({ columns }: Batch, from: number, end: number, row: number): TagValue[] {
  return columns.slice(from, end).map((vector) => vectorValue(vector, row));
}

function textOf(value: TagValue): string | undefined {
  if (value === null) return undefined;
  return value instanceof Uint8Array ? Buffer.from(value).toString() : String(value);
}

function hashOf(keys: readonly TagValue[]): string {
  return createHash('sha256').update(fingerprint(keys)).digest('hex').slice(0, HASH_DIGITS);
}

function validName(text: string, bytesMax: number): string {
  return Buffer.from(text).subarray(0, bytesMax).toString().replaceAll(NOT_IN_NAMES, '_');
}
