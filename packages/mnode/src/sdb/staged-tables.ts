/**
 * Tables that a restore has logged, but that belong to no database yet. Indexing a million names
 * takes most of an election timeout, so every mnode does that record by record. The record that
 * publishes the tables then only copies the index.
 *
 * No checkpoint has staged tables: the marker of a checkpoint discards them on every mnode. That
 * removes what a failed restore has left, and the leader delays checkpoints while one is staging.
 */
import { assert, exactText } from '@tdnode/common';
import type { RecordOf } from '@tdnode/contracts';
import { countTables, vgroupOf, type DbState } from './db-state.ts';
import { TableIndex } from './table-index.ts';
import { visitTableRows } from './table-rows.ts';

/** The staged tables of one database. */
export interface Stage {
  /** Its schema ordinals are the values of `ordinals`. */
  readonly tables: TableIndex;
  /** By schema uid, in the order of the ordinals. */
  readonly ordinals: Map<number, number>;
  /** The number of tables, by vgroup id and then by schema ordinal. */
  readonly counts: Map<number, Map<number, number>>;
}

/** The stages by their ids. */
export type Stages = Map<number, Stage>;

/** Applies `stageTables`. */
export function stageTables(stages: Stages, { stage: id, rows }: RecordOf<'stageTables'>): void {
  const stage = stages.get(id) ?? {
    tables: new TableIndex(),
    ordinals: new Map(),
    counts: new Map(),
  };
  stages.set(id, stage);
  const { tables, ordinals, counts }: Stage = stage;
  visitTableRows(rows, ({ name, uid, vgId, schemaUid, created }) => {
    if (!ordinals.has(schemaUid)) ordinals.set(schemaUid, ordinals.size);
    const schema = ordinals.get(schemaUid)!;
    tables.add(name, { uid, vgId, schema, created });
    if (!counts.has(vgId)) counts.set(vgId, new Map());
    const ofVgroup = counts.get(vgId)!;
    ofVgroup.set(schema, (ofVgroup.get(schema) ?? 0) + 1);
  });
}

/** Applies `publishTables`. The schemas and vgroups of the tables must exist, and their names must be free. */
export function publishTables(stages: Stages, db: DbState, id: number): void {
  const stage = stages.get(id);
  assert(stage !== undefined, `the tables of stage ${id} must have been staged`);
  stages.delete(id);
  const schemas = Array.from(stage.ordinals.keys(), (uid) => {
    const schema = db.schemaByUid.get(uid);
    assert(schema !== undefined, 'a schema must exist before its tables');
    return schema;
  });
  db.tables.addAll(
    stage.tables,
    schemas.map(({ ordinal }) => ordinal),
  );
  for (const [vgId, bySchema] of stage.counts) {
    const vgroup = vgroupOf(db, vgId);
    for (const [schema, count] of bySchema) countTables(schemas[schema]!, vgroup, count);
  }
}

/** Returns the name of a staged table that a table, supertable or view of `db` has too. */
export function takenNameOf({ tables }: Stage, db: DbState): string | undefined {
  const ofTable = db.tables.findCommon(tables);
  if (ofTable !== undefined) return exactText(ofTable);
  return [...db.supertables.keys(), ...db.views.keys()].find((name) => tables.findText(name) >= 0);
}
