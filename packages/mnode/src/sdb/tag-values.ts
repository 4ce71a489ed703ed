/** The tag values that each vgroup may have, as part of the state (docs/internals/protocols/catalog.md). */
import { HashSet } from '@tdnode/common';
import {
  EncodedTables,
  MAX_TAG_VALUES,
  encodedValueHash,
  isNullAt,
  tagValueHash,
  type CreateTables,
  type RecordOf,
  type SdbRecord,
} from '@tdnode/contracts';

/** Each value of a vgroup's tables, also of dropped ones that can come back, is in one of the sets. */
export interface TagValues {
  /** Read from the vnode, or created since. If undefined, the vgroup may have any value. */
  stored: HashSet | undefined;
  /** `stored` dates from before a split, and so has the values of both parts. */
  isInherited: boolean;
  /** Announced before tags were set. */
  assigned: HashSet;
}

/** The state of a vgroup of which nothing is known. */
export function unknownTagValues(): TagValues {
  return { stored: undefined, isInherited: false, assigned: new HashSet() };
}

/** Calls `visit` with the `tagValueHash` of each value of new tables. */
export function visitCreatedValues(
  { schemaUid, layout, tables }: CreateTables,
  visit: (hash: number) => void,
): void {
  // Only release 0.1.0 wrote no layout, and its records precede every set.
  const tagIds = layout?.tagIds ?? [];
  // Neighbours mostly have equal values.
  const lastHashes: (number | undefined)[] = [];
  for (const table = EncodedTables.of(tables).rows(); table.next();) {
    const { bytes, tagAt } = table;
    for (let i = 0; i < Math.min(table.tagCount, tagIds.length); i++) {
      if (isNullAt(bytes, tagAt[i]!)) continue;
      const valueHash = encodedValueHash(bytes, tagAt[i]!);
      if (valueHash !== lastHashes[i]) visit(tagValueHash(schemaUid, tagIds[i]!, valueHash));
      lastHashes[i] = valueHash;
    }
  }
}

/** Adds the values of new tables. */
export function addCreatedValues(values: TagValues, created: CreateTables): void {
  const { stored } = values;
  if (stored === undefined) return;
  visitCreatedValues(created, (hash) => stored.add(hash));
  // This bounds the memory. The vgroup is then asked for every value.
  if (stored.size > MAX_TAG_VALUES) values.stored = undefined;
}

/** Gives the new vgroup of a split the values of its source. */
export function inheritTagValues(source: TagValues, target: TagValues): void {
  target.stored = source.stored && new HashSet(source.stored.between());
  target.assigned = new HashSet(source.assigned.between());
  source.isInherited = target.isInherited = source.stored !== undefined;
}

/** Applies a record to the values of its vgroup. */
export function applyTagValues(
  values: TagValues,
  record: RecordOf<'setTagValues' | 'assignTagValues'>,
): void {
  if (record.kind === 'setTagValues') {
    values.stored = new HashSet(record.hashes);
    values.isInherited = record.isInherited;
  } else if (values.assigned.size === 0) {
    // A checkpoint's hashes ascend, so they would all collide in a set that is still small.
    values.assigned = new HashSet(record.hashes);
  } else {
    for (const hash of record.hashes) values.assigned.add(hash);
  }
}

/** The records for a checkpoint. Backups and dropped databases leave them out, and are read again. */
export function tagValueRecords(vgId: number, values: TagValues): SdbRecord[] {
  const { stored, isInherited, assigned } = values;
  const records: SdbRecord[] = [];
  if (stored !== undefined)
    records.push({ kind: 'setTagValues', vgId, isInherited, hashes: stored.between() });
  if (assigned.size > 0)
    records.push({ kind: 'assignTagValues', vgId, hashes: assigned.between() });
  return records;
}
