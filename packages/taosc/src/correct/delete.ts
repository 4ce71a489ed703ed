/**
 * `delete from t where …` becomes `deleteRows` changes, which each vgroup logs and applies like any
 * write. Conditions on tags are resolved to table uids first, so every replica and every WAL replay
 * deletes from the same tables, whatever their tags are by then. The reported row count comes from
 * a query just before the delete, and may miss rows that are written at the same moment.
 */
import { retryAfterSplit } from '@tdnode/client';
import { vectorValue, type Account, type Batch, type TimeZone, type VgId } from '@tdnode/common';
import { encodeChanges, type Change, type Session } from '@tdnode/contracts';
import { planDelete, type DeletePlan, type PlanTable } from '@tdnode/query';
import {
  printExpression,
  printTableName,
  tablesOf,
  type Delete,
  type Expression,
} from '@tdnode/sql';
import { announceDelete } from '../tables/announce-delete.ts';
import { splitDeleteCondition, withoutNumbersForStrings } from './delete-condition.ts';
import { readScalarNumber } from '../select/scalar-query.ts';
import { parseSelect } from '../select/parse-select.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import type { PlacedVnodes } from '../catalog/placed-vnodes.ts';
import { requireRights } from '../access/rights.ts';
import { executeSelect, planEnvironmentOf, type SelectEnvironment } from '../select/select.ts';

/**
 * The maximum number of tables per WAL record, because the engine applies a record without
 * yielding.
 */
const TABLES_PER_CHANGE = 1024;

type TimeRange = Pick<DeletePlan, 'from' | 'to'>;

const ALL_TIMES: TimeRange = { from: Number.MIN_SAFE_INTEGER, to: Number.MAX_SAFE_INTEGER };

/** One running statement. */
interface Deletion {
  readonly statement: Delete;
  readonly session: Session & { readonly zone: TimeZone };
  readonly environment: SelectEnvironment;
  readonly account: Account;
  readonly vnodes: PlacedVnodes;
  /** The largest row count of any attempt, shared by all attempts. */
  readonly counted: { rows: number };
  /** Where an earlier attempt has succeeded. Deleting there again could remove newer rows. */
  readonly done: { readonly vgIds: Set<number>; readonly uids: Set<number> };
}

/** A child table and the number of its rows in the range. */
interface Target {
  readonly name: string;
  readonly uid: number;
  readonly vgId: VgId;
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
  // A split in progress can fail the delete in one vgroup after the others have deleted their rows.
  // The retry then counts fewer rows, so keep the largest count.
  const counted = { rows: 0 };
  const done = { vgIds: new Set<number>(), uids: new Set<number>() };
  return retryAfterSplit(() =>
    deleteOnce({ statement, session, environment, account, counted, done }),
  );
}

async function deleteOnce(attempt: Omit<Deletion, 'vnodes'>): Promise<number> {
  const { statement, session, environment } = attempt;
  const { table: name, where } = statement;
  const all = parseSelect(`select * from ${printTableName(name)}`);
  const planEnvironment = await planEnvironmentOf(all, session, environment);
  const deletion = { ...attempt, vnodes: planEnvironment.vnodes };
  const table = planEnvironment.table(name.db, name.name);
  const { time, tables } =
    table === undefined ? { time: where, tables: undefined } : splitDeleteCondition(where, table);
  if (table === undefined || tables === undefined)
    return deleteRange(planDelete(statement, planEnvironment), deletion);
  const chosen = planEnvironment.dialect === 3 ? withoutNumbersForStrings(tables, table) : tables;
  const range =
    time === undefined ? ALL_TIMES : planDelete({ ...statement, where: time }, planEnvironment);
  const targets = await findTargets(table, chosen, deletion);
  const { from, to } = range;
  if (from > to) return 0;
  const names = targets.map((target) => target.name);
  return announceDelete(
    environment,
    { db: table.db, schemaUid: table.uid, tables: names, from, to },
    () => deleteFromTables(targets, range, deletion),
  );
}

/** Deletes a time range with one change per vgroup. */
async function deleteRange(
  { table, from, to, vgIds }: DeletePlan,
  deletion: Deletion,
): Promise<number> {
  if (from > to) return 0;
  const { statement, vnodes, account, counted, done } = deletion;
  const rows = (await readScalarNumber(query('count(*)', statement.where, '', deletion))) ?? 0;
  counted.rows = Math.max(counted.rows, rows);
  account.throwIfAborted();
  const isSupertable = table.kind === 'stable';
  const payload = encodeChanges([
    { kind: 'deleteRows', uid: table.uid, isStable: isSupertable, from, to },
  ]);
  const { db, schemaUid = table.uid, name } = table;
  const tables = isSupertable ? undefined : [name];
  const deleteIn = async (vgId: number): Promise<void> => {
    if (done.vgIds.has(vgId)) return;
    await vnodes.write(vgId as VgId, 'change', payload);
    done.vgIds.add(vgId);
  };
  await announceDelete(deletion.environment, { db, schemaUid, tables, from, to }, () =>
    allSettled(vgIds.map(deleteIn)),
  );
  return counted.rows;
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
      if (meta?.schemaUid === supertable.uid)
        targets.set(meta.name, { name: meta.name, uid: meta.uid, vgId: meta.vgId, rows: 0 });
  const counts = query('tbname, count(*)', statement.where, 'partition by tbname', deletion);
  for await (const batch of counts)
    namesOf(batch).forEach((name, row) => {
      const target = targets.get(name);
      if (target !== undefined) target.rows = Number(vectorValue(batch.columns[1]!, row));
    });
  return [...targets.values()].filter(({ uid, rows }) => rows > 0 && !deletion.done.uids.has(uid));
}

async function deleteFromTables(
  targets: readonly Target[],
  { from, to }: TimeRange,
  { vnodes, account, counted, done }: Deletion,
): Promise<number> {
  counted.rows = Math.max(
    counted.rows,
    targets.reduce((sum, { rows }) => sum + rows, 0),
  );
  const byVgroup = new Map<VgId, Target[]>();
  for (const target of targets) {
    if (!byVgroup.has(target.vgId)) byVgroup.set(target.vgId, []);
    byVgroup.get(target.vgId)!.push(target);
  }
  let deleted = 0;
  const deleteIn = async ([vgId, own]: [VgId, Target[]]): Promise<void> => {
    for (let at = 0; at < own.length; at += TABLES_PER_CHANGE) {
      account.throwIfAborted();
      const some = own.slice(at, at + TABLES_PER_CHANGE);
      const changes = some.map(({ uid }): Change => ({
        kind: 'deleteRows',
        uid,
        isStable: false,
        from,
        to,
      }));
      await vnodes.write(vgId, 'change', encodeChanges(changes));
      for (const { uid, rows } of some) {
        done.uids.add(uid);
        deleted += rows;
      }
    }
  };
  try {
    await allSettled([...byVgroup].map(deleteIn));
  } catch (error) {
    throw afterProgress(error, `${deleted} rows were deleted before the error`);
  }
  return counted.rows;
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

/** Waits for all, and then throws the first error. */
async function allSettled(work: readonly Promise<unknown>[]): Promise<void> {
  for (const outcome of await Promise.allSettled(work))
    if (outcome.status === 'rejected') throw outcome.reason;
}
