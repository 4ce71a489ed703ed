/**
 * The updates, deletes by value and widenings of the model test. Conditions name existing values
 * of `v`, so a statement that arrives late cannot affect rows that are new by then.
 */
import { expect } from 'vitest';
import type { Client } from './client.ts';
import { usable, type Register, type Row, type Supertable, type Table } from './model.ts';

/** The widest range of `v` in a condition. */
const MAX_SPAN = 2000;

/** A timestamp of a table at which the condition may hold. */
interface Match {
  readonly ts: number;
  readonly register: Register<Row | undefined>;
  /** The candidates that satisfy the condition. */
  readonly rows: readonly Row[];
  /** Whether the statement is known to have changed it for good, if it has one of `rows`. */
  readonly isCertain: boolean;
}

interface Outcome {
  readonly isAcknowledged: boolean;
  readonly matches: readonly Match[];
}

/** Adds 1 to `n`. However the statement ends, no row may be counted twice. */
export async function updateRows(
  client: Client,
  st: Supertable,
  tables: readonly Table[],
): Promise<boolean | undefined> {
  const outcome = await correct(client, st, tables, (target) => `update ${target} set n = n + 1`);
  for (const { register, rows, isCertain } of outcome?.matches ?? [])
    for (const row of rows) {
      row.updates.most++;
      // The insert of any other candidate may arrive after the update.
      if (isCertain && row === register.acknowledged) row.updates.least++;
    }
  return outcome?.isAcknowledged;
}

/** Deletes the rows with some values of `v`. */
export async function deleteByValue(
  client: Client,
  st: Supertable,
  tables: readonly Table[],
): Promise<boolean | undefined> {
  const outcome = await correct(client, st, tables, (target) => `delete from ${target}`);
  for (const { ts, register, rows, isCertain } of outcome?.matches ?? []) {
    register.write(undefined, isCertain && rows[0] === register.acknowledged);
    client.model.deleted.add(ts);
  }
  return outcome?.isAcknowledged;
}

/** Makes an INT column a BIGINT or DOUBLE. Later rows need the new type. */
export async function widenColumn(client: Client, st: Supertable): Promise<boolean | undefined> {
  const narrow = usable(st.columns).filter(
    (one) => one.type === 'int' && one.widenedAt === Infinity,
  );
  const column = client.dice.pick(narrow);
  if (column === undefined) return undefined;
  const type = client.dice.pick(['bigint', 'double'])!;
  const isAcknowledged = await client.execute(
    `alter table ${st.path} modify column ${column.name} ${type}`,
  );
  if (isAcknowledged) column.widenedAt = Math.min(column.widenedAt, client.model.nextId());
  return isAcknowledged;
}

/** Runs a statement on one of `tables` or on the client's share of the supertable, and checks its count. */
async function correct(
  client: Client,
  st: Supertable,
  tables: readonly Table[],
  headOf: (target: string) => string,
): Promise<Outcome | undefined> {
  const { dice, model } = client;
  const table = dice.pick(tables);
  const last = dice.pick([...(table?.rows.values() ?? [])])?.candidates.findLast(Boolean)?.id;
  if (table === undefined || last === undefined) return undefined;
  const after = last - 1 - dice.below(MAX_SPAN);
  const isWide = dice.oneIn(3);
  const head = headOf(isWide ? st.path : `${st.db.name}.${table.name}`);
  const text = `${head} where v > ${after} and v <= ${last}${isWide ? ` and g = ${client.id}` : ''}`;
  const result = await client.query(text);
  const isAcknowledged = result !== undefined;
  const affected = isWide
    ? st.tables.filter((one) => one.owner === client.id && !one.isDropped)
    : [table];
  // The statement finds no expired row, and a longer `keep` brings such a row back unchanged.
  const mayBeExpired = (ts: number): boolean =>
    (st.mayExpire || st.db.mayExpire) && model.isOld(ts);
  const matches = affected.flatMap((one) => {
    const isLasting = isAcknowledged && st.db.isDurable && st.isUsable && one.isUsable;
    const isCertainAt = (ts: number): boolean => isLasting && !mayBeExpired(ts);
    return matchesIn(one, ({ id }) => id > after && id <= last, isCertainAt);
  });
  if (result !== undefined) {
    const sure = matches.filter(
      ({ ts, register, rows, isCertain }) =>
        isCertain && rows.length === register.candidates.length && !model.isOld(ts),
    );
    expect(result[0]![0], text).toBeGreaterThanOrEqual(sure.length);
    expect(result[0]![0], text).toBeLessThanOrEqual(matches.length);
  }
  return { isAcknowledged, matches };
}

function matchesIn(
  table: Table,
  holds: (row: Row) => boolean,
  isCertainAt: (ts: number) => boolean,
): Match[] {
  return [...table.rows].flatMap(([ts, register]) => {
    const rows = register.candidates.filter((row) => row !== undefined).filter(holds);
    return rows.length === 0 ? [] : { ts, register, rows, isCertain: isCertainAt(ts) };
  });
}
