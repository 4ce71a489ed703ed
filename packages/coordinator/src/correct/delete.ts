/**
 * `delete from t where …`. A time range of some tables is deleted without reading its rows. Conditions
 * on tags are resolved to table uids first, so every replica and every WAL replay deletes from the same
 * tables, whatever their tags are by then. The row count then comes from a query just before the
 * delete, and may miss rows that are written at the same moment. Any other condition is a correction.
 */
import { retryAfterSplit } from '@tdnode/client';
import { vectorValue, type Batch, type VgId } from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';
import { cutoffOf, deletedRange } from '@tdnode/query';
import { build, type Expression } from '@tdnode/sql';
import { rollupsOfSchema } from '../history/stored-states.ts';
import { readScalarNumber } from '../select/scalar-query.ts';
import { executeSelect } from '../select/select.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import type { TableRef } from '../tables/send-changes.ts';
import type { TableAccess } from '../tables/table-access.ts';
import { columnsRead, splitCondition } from './conditions.ts';
import { correctRows } from './correct-rows.ts';
import { selectFrom, type Correction } from './correction.ts';
import { requireWholeWindows } from './rollup-windows.ts';
import { readWithStableNames, type RequireStableNames } from './stable-names.ts';

const ALL_TIMES: TimeRange = { from: Number.MIN_SAFE_INTEGER, to: Number.MAX_SAFE_INTEGER };

const ALL_TABLES = build.bool(true);

/** A child table and the number of its rows in the range. */
interface Target {
  readonly table: TableRef;
  rows: number;
}

/** Runs the statement and returns the number of deleted rows. Throws TaosError. */
export async function executeDelete(deletion: Correction): Promise<number> {
  const { table, where, planEnvironment } = deletion;
  const { tables, rows } = splitCondition(where, table);
  const takesAll = rows === undefined || (rows.kind === 'bool' && rows.value);
  const range = takesAll ? ALL_TIMES : deletedRange(table, rows, planEnvironment);
  if (range === undefined) return correctRows(deletion, columnsRead(where, table));
  await requireWholeWindows(range, deletion);
  const hasHiddenTables = table.kind === 'stable' && table.permitted !== undefined;
  if (tables === undefined && !hasHiddenTables) return deleteRange(range, deletion);
  const targets = await readWithStableNames(deletion, (requireStable) =>
    findTargets(tables ?? ALL_TABLES, deletion, requireStable),
  );
  return range.from > range.to ? 0 : deleteFromTables(targets, range, deletion);
}

/** Deletes a time range from a table, or from all child tables of a supertable. */
async function deleteRange({ from, to }: TimeRange, deletion: Correction): Promise<number> {
  if (from > to) return 0;
  const { table, planEnvironment, undo } = deletion;
  const counted = await retryAfterSplit(deletion.environment.clock, () =>
    readScalarNumber(query(withExpired(deletion), [build.COUNT_ALL])),
  );
  const rows = counted ?? 0;
  const vgIds = table.kind === 'stable' ? planEnvironment.vgroups(table.db) : [table.vgId];
  const access = await undoableAccess(deletion, rows, vgIds);
  if (table.kind === 'stable') await access.deleteFromSupertable(table, { from, to }, rows);
  else {
    const { name, uid, schemaUid = uid } = table;
    const vgId = table.vgId as VgId;
    await access.deleteRanges([
      { table: { name, uid, schemaUid, vgId }, ranges: [{ from, to }], rows },
    ]);
  }
  undo.addRows(rows);
  return rows;
}

/** Lists the statement in `show dropped`, and returns the access whose deletes can be undone. */
async function undoableAccess(
  { table, access, undo, planEnvironment }: Correction,
  rows: number,
  vgIds: Iterable<number>,
): Promise<TableAccess> {
  await undo.begin(rows, vgIds);
  if (undo.id === 0) return access;
  const [database] = planEnvironment.databases;
  const own = database === undefined ? [] : rollupsOfSchema(database, table.schemaUid ?? table.uid);
  // An undo cannot write expired rows back, so the rollup states of their windows must be saved as
  // well.
  const rollups = own.map(({ uid, sourceKeepDays, sourceFrom = -Infinity }) => {
    const expiredBefore = cutoffOf(sourceKeepDays, planEnvironment);
    return { uid, before: Math.max(expiredBefore, sourceFrom) };
  });
  return access.keeping({ kind: 'keepDeleted', undoId: undo.id, rollups });
}

/**
 * The matching child tables that have rows in the range. Their uids are looked up between two
 * queries that both test the tags: a table that is dropped and created again meanwhile either fails
 * the second test or has another uid.
 */
async function findTargets(
  condition: Expression,
  deletion: Correction,
  requireStable: RequireStableNames,
): Promise<Target[]> {
  const { table: supertable, environment } = deletion;
  const targets = new Map<string, Target>();
  const names = query({ ...deletion, where: condition }, [build.TBNAME], { distinct: true });
  for await (const batch of names)
    for (const meta of await environment.mnode.tables(supertable.db, namesOf(batch)))
      if (meta?.schemaUid === supertable.uid) targets.set(meta.name, { table: meta, rows: 0 });
  const counts = query(withExpired(deletion), [build.TBNAME, build.COUNT_ALL], {
    partitionBy: [build.TBNAME],
  });
  for await (const batch of counts)
    namesOf(batch).forEach((name, row) => {
      const target = targets.get(name);
      if (target !== undefined) target.rows = Number(vectorValue(batch.columns[1]!, row));
    });
  requireStable(targets.keys());
  return [...targets.values()].filter(({ rows }) => rows > 0);
}

async function deleteFromTables(
  targets: readonly Target[],
  range: TimeRange,
  deletion: Correction,
): Promise<number> {
  const total = targets.reduce((sum, { rows }) => sum + rows, 0);
  const vgIds = new Set(targets.map(({ table }) => table.vgId));
  const access = await undoableAccess(deletion, total, vgIds);
  const ranges = [range];
  const edits = targets.map((target) => ({ ...target, ranges }));
  let deleted = 0;
  try {
    await access.deleteRanges(edits, (applied) => {
      for (const { rows } of applied) deleted += rows;
    });
  } catch (error) {
    throw afterProgress(error, `${deleted} rows were deleted before the error`);
  } finally {
    deletion.undo.addRows(deleted);
  }
  return deleted;
}

/**
 * Makes the count include the rows that `keep` hides. A range delete removes those too, so that a
 * longer `keep` cannot bring them back.
 */
function withExpired(deletion: Correction): Correction {
  return { ...deletion, environment: { ...deletion.environment, readsExpired: true } };
}

/** Runs a select on the statement's table. It reveals no values, so the write right is enough. */
async function* query(
  deletion: Correction,
  items: readonly Expression[],
  clauses?: build.Clauses,
): AsyncGenerator<Batch> {
  const { session, environment, account } = deletion;
  const select = selectFrom(deletion, items, clauses);
  yield* (await executeSelect(select, session, environment, account)).batches;
  account.throwIfAborted(); // a cancelled query ends like a complete one
}

function namesOf({ rows, columns }: Batch): string[] {
  return Array.from({ length: rows }, (_, row) =>
    Buffer.from(vectorValue(columns[0]!, row) as Uint8Array).toString(),
  );
}
