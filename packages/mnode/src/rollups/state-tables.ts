/**
 * The child tables of state supertables. Each is in the vgroup of its source table, also while that
 * is dropped, and is removed when that is purged.
 */
import { sourceUidOf, stateTableName } from '@tdnode/common';
import type { DroppedTable, SdbRecord } from '@tdnode/contracts';
import { noSuchTable } from '../context.ts';
import { dropTablesRecords } from '../sdb/bounded-records.ts';
import { vgroupOf, type DbState } from '../sdb/db-state.ts';
import { notReady } from '../sdb/refusals.ts';
import { rollupsOf, type Rollup } from '../sdb/rollups.ts';

/** Groups new state tables by the vgroups of their source tables, however full those are. */
export function placeStateTables<Table extends { readonly name: string }>(
  db: DbState,
  tables: readonly Table[],
): Map<number, Table[]> {
  const vgIds = vgroupsOfSources(db, tables);
  const placed = new Map<number, Table[]>();
  for (const table of tables) {
    const uid = sourceUidOf(table.name);
    const vgId = vgIds.get(uid);
    if (vgId === undefined) throw noSuchTable(`with the uid ${uid}`);
    if (!placed.has(vgId)) placed.set(vgId, []);
    placed.get(vgId)!.push(table);
  }
  // The split has chosen its tables, so a new one would stay behind.
  for (const vgId of placed.keys())
    if (vgroupOf(db, vgId).marks.openSplit !== 0) throw notReady(`vgroup ${vgId} is being split`);
  return placed;
}

/** By uid, the vgroups of these state tables' sources. Purged ones are missing. */
export function vgroupsOfSources(
  db: DbState,
  stateTables: readonly { readonly name: string }[],
): Map<number, number> {
  const uids = new Set(stateTables.map(({ name }) => sourceUidOf(name)));
  const { tables } = db;
  const vgIds = new Map<number, number>();
  tables.locate(Float64Array.from(uids).sort(), (at) => vgIds.set(tables.uid(at), tables.vgId(at)));
  const existing = new Set(db.vgroups.map(({ vgId }) => vgId));
  for (const uid of uids) {
    const vgId = db.dropped.get(uid)?.vgIds[0];
    if (vgId !== undefined && existing.has(vgId)) vgIds.set(uid, vgId);
  }
  return vgIds;
}

/** The state tables that a source table has in these rollups. */
export function stateTablesOf(
  { tables }: DbState,
  rollups: readonly Rollup[],
  sourceUid: number,
): DroppedTable[] {
  return rollups.flatMap(({ table }) => {
    const name = stateTableName(table.uid, sourceUid);
    const ordinal = tables.findText(name);
    return ordinal < 0 ? [] : [{ name, uid: tables.uid(ordinal), vgId: tables.vgId(ordinal) }];
  });
}

/** The records that remove the states of source tables that are gone for good. */
export function stateDropRecords(db: DbState, sourceUids: readonly number[]): SdbRecord[] {
  const rollups = rollupsOf(db);
  const tables = sourceUids.flatMap((uid) => stateTablesOf(db, rollups, uid));
  return dropTablesRecords(db.name, tables);
}
