/** What a change of a source means for its rollups. */
import {
  invalidOperation,
  rollupNameOf,
  typeName,
  widensExactly,
  type Column,
} from '@tdnode/common';
import type { RecordOf, SdbRecord, StoredRollup, TableMeta } from '@tdnode/contracts';
import { printTableName } from '@tdnode/sql';
import type { DbState } from '../sdb/db-state.ts';
import { argumentOf, rollupsOf, type Rollup } from '../sdb/rollups.ts';
import { stateColumns } from './states.ts';

/** The rollups in `db` that have one of these tables as their source, or as the state supertable of their base. */
export function rollupsBuiltOn(db: DbState, tables: readonly TableMeta[]): Rollup[] {
  const uids = new Set<number | undefined>(tables.map(({ uid }) => uid));
  return rollupsOf(db).filter(
    ({ definition }) => uids.has(definition.sourceUid) || uids.has(definition.baseUid),
  );
}

/** Throws if a rollup in `db` is built on one of these tables. */
export function protectRollups(db: DbState, dropped: readonly TableMeta[]): void {
  const names = rollupsBuiltOn(db, dropped)
    .map(({ name }) => printTableName({ db: db.name, name }))
    .reverse();
  if (names.length === 0) return;
  throw invalidOperation(
    `name is used by a rollup: ${names[0]}`,
    `rollups are built on it; first run ${names.map((name) => `drop tsma ${name}`).join('; ')}`,
  );
}

/**
 * Returns the record that widens a state supertable for these columns of its source, if it needs
 * one. Throws TSC_INVALID_OPERATION if its stored values would not fit.
 */
export function widenStates(
  db: string,
  table: Omit<RecordOf<'putSchema'>, 'kind' | 'db'>,
  { states }: StoredRollup,
  sourceColumns: readonly Column[],
): RecordOf<'putSchema'>[] {
  const { uid, name, created, nextColId, nextTagId, schema: old } = table;
  const rollup = printTableName({ db, name: rollupNameOf(name) });
  const columns = stateColumns(rollup, states, sourceColumns);
  let isChanged = false;
  for (const [at, state] of states.entries()) {
    const before = old.columns[at + 1]!;
    const after = columns[at + 1]!;
    isChanged ||= before.type !== after.type || before.bytes !== after.bytes;
    if (before.type === after.type || widensExactly(before.type, after.type)) continue;
    throw invalidOperation(
      `name is used by a rollup: ${rollup}`,
      `rollup ${rollup} stores ${state.name}(${argumentOf(sourceColumns, state)!.name}) as ${typeName(before.type)}, which cannot become ${typeName(after.type)}`,
    );
  }
  if (!isChanged) return [];
  const schema = { version: old.version + 1, columns, tags: old.tags };
  return [
    { kind: 'putSchema', db, uid, name, isStable: true, created, nextColId, nextTagId, schema },
  ];
}

/** The records that drop the rollups of the normal tables in a vgroup that is given up. */
export function lostRollupRecords(db: DbState, vgId: number): SdbRecord[] {
  const { tables } = db;
  return rollupsOf(db)
    .filter(({ source }) => !source.isStable && tables.vgId(tables.findText(source.name)) === vgId)
    .map(({ table }) => ({ kind: 'dropStable', db: db.name, uid: table.uid }));
}
