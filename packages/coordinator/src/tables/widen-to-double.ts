/**
 * A column of 64-bit integers may become DOUBLE only if that changes no stored value. The mnode
 * cannot read rows, so this is checked before it gets the statement.
 */
import {
  SqlType,
  invalidOperation,
  timeZone,
  vectorValue,
  widensIfValuesFit,
  type Account,
} from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import { build, type Statement } from '@tdnode/sql';
import { mnodeFor } from '../access/user-tables.ts';
import { executeSelect, type SelectEnvironment } from '../select/select.ts';

/** A column that a statement makes DOUBLE. */
export interface WideColumn {
  readonly db: string;
  readonly table: string;
  readonly column: string;
}

/** The 64-bit column that a statement would make DOUBLE. Undefined for any other statement, and one that the mnode will refuse. */
export async function wideColumnOf(
  statement: Statement,
  session: Session,
  environment: SelectEnvironment,
): Promise<WideColumn | undefined> {
  if (statement.kind !== 'alterTable' || statement.action.kind !== 'modifyColumn') return undefined;
  const { db = session.db, name: table } = statement.table;
  const [definition] = statement.action.columns;
  if (db === undefined || definition?.type !== 'double') return undefined;
  const wide = { db, table, column: definition.name };
  return (await mayBecomeDouble(wide, session, environment)) ? wide : undefined;
}

/** Whether it is a 64-bit column whose type the user may change. */
export async function mayBecomeDouble(
  { db, table, column }: WideColumn,
  session: Session,
  { mnode }: SelectEnvironment,
): Promise<boolean> {
  // The outcome of the check must not tell anything of rows that the user may not change.
  const found = await mnodeFor(mnode, session.user, 'write').lookUp(db, [table]);
  const meta = found?.tables[0];
  if (meta === undefined || meta.kind === 'child' || meta.permitted !== undefined) return false;
  const stored = meta.schema.columns.find(({ name }) => name === column);
  return stored !== undefined && widensIfValuesFit(stored.type, SqlType.DOUBLE);
}

/** Throws TSC_INVALID_OPERATION if DOUBLE could round a stored value. */
export async function requireValuesFit(
  wide: WideColumn,
  environment: SelectEnvironment,
  account: Account,
): Promise<void> {
  const large = await largeValueOf(wide, environment, account);
  if (large === undefined) return;
  throw invalidOperation(
    'column type can only be widened',
    `${wide.column} has the value ${large}, and DOUBLE is exact only up to ±${Number.MAX_SAFE_INTEGER}`,
  );
}

/**
 * Runs after the change of type. Returns a warning if a large value was written between the check
 * and the change.
 */
export async function roundingWarning(
  wide: WideColumn,
  environment: SelectEnvironment,
  account: Account,
): Promise<string | undefined> {
  const large = await largeValueOf(wide, environment, account);
  if (large === undefined) return undefined;
  return `${wide.column} got the value ${large} while its type was changed, which may have rounded it`;
}

/**
 * Returns a value of the column that DOUBLE could round, if there is one. Expired rows count too,
 * since a longer `keep` would bring them back.
 */
async function largeValueOf(
  { db, table, column }: WideColumn,
  environment: SelectEnvironment,
  account: Account,
): Promise<number | bigint | undefined> {
  const items = ['min', 'max'].map((name) => build.call(name, build.column(column)));
  const session = {
    user: 'root',
    db,
    dialect: 3,
    timezone: 'UTC',
    missingHistory: 'warning',
  } as const;
  const { batches } = await executeSelect(
    build.select(items, build.table({ db, name: table })),
    { ...session, zone: timeZone('UTC') },
    { ...environment, readsExpired: true, usableRollups: [] },
    account,
  );
  let large: number | bigint | undefined;
  for await (const { rows, columns } of batches) {
    const extremes =
      rows === 0 ? [] : columns.map((vector) => vectorValue(vector, 0) as number | bigint | null);
    large ??=
      extremes.find((value) => Math.abs(Number(value)) > Number.MAX_SAFE_INTEGER) ?? undefined;
  }
  // A cancelled query ends like a complete one.
  account.throwIfAborted();
  return large;
}
