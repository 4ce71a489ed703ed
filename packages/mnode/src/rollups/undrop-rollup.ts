import { invalidOperation, rollupNameOf, sourceUidOf } from '@tdnode/common';
import {
  NO_SOURCE_COLUMN,
  type Dropped,
  type DroppedTable,
  type SdbRecord,
  type StoredRollup,
} from '@tdnode/contracts';
import { dropTablesRecords } from '../sdb/bounded-records.ts';
import type { DbState, SchemaState } from '../sdb/db-state.ts';
import { recordsOf } from '../sdb/dropped.ts';
import { argumentOf } from '../sdb/rollups.ts';
import { widenStates } from './follow-source.ts';
import { checkNewRollup } from './rollup-statements.ts';
import { vgroupsOfSources } from './state-tables.ts';
import { stateSelect } from './states.ts';

/**
 * Returns the records that follow the undrop of a state supertable as `name`. They catch up with what
 * happened to the source meanwhile: renames, wider columns and purged tables. Throws if that is impossible.
 */
export function undropRollupRecords(db: DbState, entry: Dropped, name: string): SdbRecord[] {
  checkNewRollup(db, rollupNameOf(name));
  const { definition } = db.droppedRollups.get(entry.id)!;
  const source = requireIntactSource(db, definition, rollupNameOf(entry.name));
  const definitions = recordsOf(entry, db.name).flatMap((record): SdbRecord[] => {
    if (record.kind === 'putSchema')
      return widenStates(db.name, { ...record, name }, definition, source.schema.columns);
    if (record.kind === 'putStream')
      return [
        {
          ...record,
          stream: { ...record.stream, db: db.name, sql: stateSelect(source, definition) },
        },
      ];
    // The others complete `putStream`, and so are repeated with it.
    return [record];
  });
  return [...definitions, ...dropTablesRecords(db.name, orphansOf(db, entry))];
}

function requireIntactSource(
  db: DbState,
  { sourceUid, baseUid, states }: StoredRollup,
  rollup: string,
): SchemaState {
  const source = db.schemaByUid.get(sourceUid);
  if (source === undefined)
    throw invalidOperation(
      'undrop failed',
      `the table of rollup ${rollup} is dropped; undrop it first`,
    );
  if (baseUid !== undefined && !db.streams.has(baseUid))
    throw invalidOperation(
      'undrop failed',
      `the base of rollup ${rollup} is dropped; undrop it first`,
    );
  for (const state of states)
    if (
      state.sourceColId !== NO_SOURCE_COLUMN &&
      argumentOf(source.schema.columns, state) === undefined
    )
      throw invalidOperation(
        'undrop failed',
        `a column that rollup ${rollup} reads was dropped from ${source.name}`,
      );
  return source;
}

/** The state tables whose source tables were purged. Those of a dropped vgroup do not come back anyway. */
function orphansOf(db: DbState, { id }: Dropped): DroppedTable[] {
  const vgIds = new Set(db.vgroups.map(({ vgId }) => vgId));
  const tables: DroppedTable[] = [];
  db.tables.childrenOf(id, 'dropped').visitAtOnce(({ text: name, uid, vgId }) => {
    if (vgIds.has(vgId)) tables.push({ name, uid, vgId });
  });
  const sources = vgroupsOfSources(db, tables);
  return tables.filter(({ name }) => !sources.has(sourceUidOf(name)));
}
