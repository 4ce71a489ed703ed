import type { Account, SubmitGroup, TimeZone } from '@tdnode/common';
import type { DbMeta, MnodeService, RollupMeta, TableMeta } from '@tdnode/contracts';
import { finalBefore, windowCutter, windowOfRollup, type WindowCutter } from '@tdnode/query';
import { printName, printTableName } from '@tdnode/sql';
import { placedVnodes } from '../catalog/placed-vnodes.ts';
import { recentRemovals, type RemovalEnvironment } from './removals.ts';
import { findState, rollupsOfSchema, tableNameOf } from './stored-states.ts';
import { windowDelete } from './window-delete.ts';

/** A search holds one batch of times at once. */
const MEMORY_BUDGET_BYTES = 64 * 1024 * 1024;

/** The rows that a write has for one supertable or normal table in one vgroup. */
export interface WrittenGroup {
  /** As the writer has cached it. */
  readonly database: DbMeta;
  /** Any table of the schema. */
  readonly table: TableMeta;
  readonly vgId: number;
  readonly group: SubmitGroup;
}

/** The write that asks. */
export interface LateRowWriter {
  readonly cluster: RemovalEnvironment & { readonly mnode: MnodeService };
  readonly zone: TimeZone;
  readonly account: Account;
}

/** Returns the warning for rows that fall into a final window of a rollup, if any does. */
export async function lateRowsWarning(
  written: WrittenGroup,
  { cluster, zone, account }: LateRowWriter,
): Promise<string | undefined> {
  const { table, vgId, group } = written;
  const rollups = rollupsOfSchema(written.database, table.schemaUid);
  if (rollups.length === 0) return undefined;
  const { precision } = written.database.options;
  const removedBefore = await recentRemovals({ rollups, vgIds: [vgId] }, cluster);
  for (const rollup of rollups) {
    const windows = windowCutter(windowOfRollup(rollup, precision));
    const limit = finalBefore(rollup, removedBefore);
    if (windows.first(group.tsMin) >= limit) continue;
    // The cached database may lack a split, or have a rollup that was dropped.
    const database = await cluster.mnode.database(table.db);
    if (database?.rollups?.some(({ uid }) => uid === rollup.uid) !== true) continue;
    const vnodes = placedVnodes(cluster, [database]);
    const reader = { vnodes, memoryBudgetBytes: MEMORY_BUDGET_BYTES, account };
    const state = await findState(rollup, vgId, windowsBefore(limit, group, windows), reader);
    if (state === undefined) continue;
    const name = printTableName({ db: table.db, name: await tableNameOf(state.uid, vgId, reader) });
    const span = { from: state.start, end: windows.end(state.start) };
    const target = { table: name, timeColumn: printName(table.schema.columns[0]!.name), zone };
    return warningText(rollup, windowDelete(span, rollups, { precision, removedBefore }, target));
  }
  return undefined;
}

function warningText({ name }: RollupMeta, remedy: string): string {
  return `rows fall into a window that rollup ${name} has stored and whose other rows have expired, so they do not change it. To replace such a window, remove it and then write all its rows. This removes the first that was found: ${remedy}`;
}

/** By table uid, the starts of the windows that have a row of the group and begin before `limit`. */
function windowsBefore(
  limit: number,
  { uids, rowFrom, ts }: SubmitGroup,
  windows: WindowCutter,
): Map<number, Set<number>> {
  const byTable = new Map<number, Set<number>>();
  for (const [segment, uid] of uids.entries()) {
    let end = -Infinity;
    for (let row = rowFrom[segment]!; row < rowFrom[segment + 1]!; row++) {
      if (ts[row]! < end) continue;
      const start = windows.first(ts[row]!);
      if (start >= limit) break;
      end = windows.end(start);
      byTable.getOrInsertComputed(uid, () => new Set<number>()).add(start);
    }
  }
  return byTable;
}
