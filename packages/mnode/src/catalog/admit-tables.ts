/** Admits new tables only where the dnodes have memory for them. */
import type { Schema, TagValue } from '@tdnode/common';
import { VNODE_TABLE_BYTES, schemaMemoryBytes } from '@tdnode/contracts';
import type { TableDemand } from '../cluster/table-memory.ts';
import type { Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { holdersOf } from '../sdb/vgroup-index.ts';
import { placeTables, type TableAssignment } from './place.ts';

/** A table in an mnode, without its name. */
const MNODE_TABLE_BYTES = 45;
/**
 * The memory of a tag value. A string takes `STRING_TAG_BYTES` for its id, type and length, plus
 * its own bytes. Any other value takes about `NUMBER_TAG_BYTES` in all.
 */
const STRING_TAG_BYTES = 4;
const NUMBER_TAG_BYTES = 8;

/** A child table with its tags, or a normal table with the memory of its schema. */
export interface SizedTable {
  readonly name: string;
  readonly tags: readonly TagValue[];
  readonly schemaBytes?: number;
}

/**
 * Places new tables, avoiding the vgroups whose dnodes have no memory for them, and counts their
 * memory as used. The caller must log the tables at once. Throws TableMemoryError if they fit
 * nowhere.
 */
export function admitTables(
  context: Context,
  db: DbState,
  tables: readonly SizedTable[],
): TableAssignment {
  const { tableMemory } = context.cluster;
  const fullDnodes = new Set<number>();
  for (;;) {
    const places = placeTables(context, db, tables.length, fullDnodes);
    const demand = demandOf(db, places, tables);
    const refusal = tableMemory.refusalOf(demand);
    if (refusal === undefined) {
      tableMemory.add(demand);
      return places;
    }
    // The dnode cannot be avoided: it has an mnode, or a replica of each vgroup that is left.
    if (fullDnodes.has(refusal.dnodeId)) throw refusal;
    fullDnodes.add(refusal.dnodeId);
  }
}

/** Like `admitTables`, for a supertable. A vnode's copy of its schema counts once it is reported. */
export function admitSupertable(context: Context, schema: Pick<Schema, 'columns' | 'tags'>): void {
  const { tableMemory } = context.cluster;
  const demand = { mnodeBytes: schemaMemoryBytes(schema), vgroups: [] };
  const refusal = tableMemory.refusalOf(demand);
  if (refusal !== undefined) throw refusal;
  tableMemory.add(demand);
}

function demandOf(
  db: DbState,
  { runs, records }: TableAssignment,
  tables: readonly SizedTable[],
): TableDemand {
  let mnodeBytes = 0;
  let at = 0;
  const vgroups = runs.map(({ vgId, count }) => {
    let bytes = 0;
    for (const end = at + count; at < end; at++) {
      const { name, tags, schemaBytes = 0 } = tables[at]!;
      mnodeBytes += MNODE_TABLE_BYTES + name.length + schemaBytes;
      bytes += VNODE_TABLE_BYTES + name.length + schemaBytes + tagBytes(tags);
    }
    return { vgId, dnodes: dnodesOf(db, vgId, records), bytes };
  });
  return { mnodeBytes, vgroups };
}

function tagBytes(tags: readonly TagValue[]): number {
  let bytes = 0;
  for (const tag of tags) {
    if (tag instanceof Uint8Array) bytes += STRING_TAG_BYTES + tag.length;
    else if (tag !== null) bytes += NUMBER_TAG_BYTES;
  }
  return bytes;
}

/** The dnodes of a vgroup that exists, or that one of `records` adds. */
function dnodesOf(
  db: DbState,
  vgId: number,
  records: TableAssignment['records'],
): readonly number[] {
  const vgroup = db.vgroupById.get(vgId);
  if (vgroup !== undefined) return holdersOf(vgroup);
  return records.flatMap((one) =>
    one.kind === 'addVgroup' && one.vgId === vgId ? one.replicas : [],
  );
}
