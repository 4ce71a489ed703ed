/**
 * `delete from t where …` becomes `deleteRows` changes, which each vgroup logs and applies like any
 * write. Conditions on tags are resolved to table uids first, so every replica and every WAL replay
 * deletes from the same tables, whatever their tags are by then. The reported row count comes from
 * a query just before the delete, and may miss rows that are written at the same moment.
 */
import { retryAfterSplit } from '@tdnode/client';
import { vectorValue, type Account, type Batch, type TimeZone, type VgId } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import { planDelete, type DeletePlan, type PlanTable } from '@tdnode/query';
import {
  printExpression,
  printTableName,
  tablesOf,
  type Delete,
  type Expression,
} from '@tdnode/sql';
import type { TableRef } from '../tables/send-changes.ts';
import { TableAccess } from '../tables/table-access.ts';
import { splitDeleteCondition, withoutNumbersForStrings } from './delete-condition.ts';
import { readScalarNumber } from '../select/scalar-query.ts';
import { parseSelect } from '../select/parse-select.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import { requireRights } from '../access/rights.ts';
import { executeSelect, planEnvironmentOf, type SelectEnvironment } from '../select/select.ts';

type TimeRange = Pick<DeletePlan, 'from' | 'to'>;

const ALL_TIMES: TimeRange = { from: Number.MIN_SAFE_INTEGER, to: Number.MAX_SAFE_INTEGER };

/** One running statement. */
interface Deletion {
  readonly statement: Delete;
  readonly session: Session & { readonly zone: TimeZone };
  readonly environment: SelectEnvironment;
  readonly account: Account;
}

/** A child table and the number of its rows in the range. */
interface Target {
  readonly table: TableRef;
  rows: number;
}

/** Runs the statement and returns the number of deleted rows. Throws TaosError. */
export async function executeDelete(
  statement: Delete,
  session: Deletion['session'],
  shared: SelectEnvironment,
  account: Account,
): Promise<number> {
  const nowMs = shared.clock.now();
  const clock = { now: () => nowMs, monotonic: () => shared.clock.monotonic() };
  const environment = { ...shared, clock };
  const deletion = { statement, session, environment, account };
  const { table: name, where } = statement;
  const all = parseSelect(`select * from ${printTableName(name)}`);
  const planEnvironment = await planEnvironmentOf(all, session, environment);
  const table = planEnvironment.table(name.db, name.name);
  const { time, tables } =
    table === undefined ? { time: where, tables: undefined } : splitDeleteCondition(where, table);
  if (table === undefined || tables === undefined)
    return deleteRange(planDelete(statement, planEnvironment), deletion);
  const chosen = planEnvironment.dialect === 3 ? withoutNumbersForStrings(tables, table) : tables;
  const range =
    time === undefined ? ALL_TIMES : planDelete({ ...statement, where: time }, planEnvironment);
  const targets = await retryAfterSplit(() => findTargets(table, chosen, deletion));
  return range.from > range.to ? 0 : deleteFromTables(table.db, targets, range, deletion);
}

/** Deletes a time range from a table, or from all child tables of a supertable. */
async function deleteRange({ table, from, to }: DeletePlan, deletion: Deletion): Promise<number> {
  if (from > to) return 0;
  const rows = await retryAfterSplit(() =>
    readScalarNumber(query('count(*)', deletion.statement.where, '', deletion)),
  );
  const access = await openTables(table.db, deletion);
  if (table.kind === 'stable') await access.deleteFromSupertable(table, { from, to });
  else {
    const { name, uid, schemaUid = uid } = table;
    const vgId = table.vgId as VgId;
    await access.deleteRanges([{ table: { name, uid, schemaUid, vgId }, ranges: [{ from, to }] }]);
  }
  return rows ?? 0;
}

function openTables(db: string, { session, account, environment }: Deletion): Promise<TableAccess> {
  return TableAccess.open(db, { user: session.user, account }, environment);
}

/**
 * The matching child tables that have rows in the range. Their uids are looked up between two queries that both test the tags: a
 * table that is dropped and created again meanwhile either fails the second test or has another uid.
 */
async function findTargets(
  supertable: PlanTable,
  condition: Expression,
  deletion: Deletion,
): Promise<Target[]> {
  const { statement, environment } = deletion;
  const targets = new Map<string, Target>();
  for await (const batch of query('distinct tbname', condition, '', deletion))
    for (const meta of await environment.mnode.tables(supertable.db, namesOf(batch)))
      if (meta?.schemaUid === supertable.uid) targets.set(meta.name, { table: meta, rows: 0 });
  const counts = query('tbname, count(*)', statement.where, 'partition by tbname', deletion);
  for await (const batch of counts)
    namesOf(batch).forEach((name, row) => {
      const target = targets.get(name);
      if (target !== undefined) target.rows = Number(vectorValue(batch.columns[1]!, row));
    });
  return [...targets.values()].filter(({ rows }) => rows > 0);
}

async function deleteFromTables(
  db: string,
  targets: readonly Target[],
  range: TimeRange,
  deletion: Deletion,
): Promise<number> {
  const access = await openTables(db, deletion);
  const ranges = [range];
  const edits = targets.map((target) => ({ ...target, ranges }));
  let deleted = 0;
  try {
    await access.deleteRanges(edits, (applied) => {
      for (const { rows } of applied) deleted += rows;
    });
  } catch (error) {
    throw afterProgress(error, `${deleted} rows were deleted before the error`);
  }
  return deleted;
}

/**
 * Runs a select on the statement's table. The write right that the delete needed is enough for it,
 * unless the condition has subqueries, which need the usual read rights.
 */
async function* query(
  items: string,
  where: Expression,
  rest: string,
  { statement, session, environment, account }: Deletion,
): AsyncGenerator<Batch> {
  const table = printTableName(statement.table);
  const select = parseSelect(
    `select ${items} from ${table} where ${printExpression(where)} ${rest}`,
  );
  if (tablesOf(select).length > 1) await requireRights(select, session, environment.mnode);
  yield* (await executeSelect(select, session, environment, account)).batches;
  account.throwIfAborted(); // a cancelled query ends like a complete one
}

function namesOf({ rows, columns }: Batch): string[] {
  return Array.from({ length: rows }, (_, row) =>
    Buffer.from(vectorValue(columns[0]!, row) as Uint8Array).toString(),
  );
}
