/** The coordinator's part of `create view` and `describe`, which need the planner. */
import { ErrorCode, SqlType, invalidOperation, typeName } from '@tdnode/common';
import { checkStoredLength, type Session } from '@tdnode/contracts';
import type { PlanColumn } from '@tdnode/query';
import { build, expandedStar, printStoredView, type CreateView, type Describe } from '@tdnode/sql';
import { codeOf } from '../sessions/observe.ts';
import { requireRights } from '../access/rights.ts';
import { lookUpSelect } from '../select/look-up-select.ts';
import type { SelectEnvironment } from '../select/select.ts';
import type { SqlResult } from '../sql-service.ts';
import { tabulate, type TabulatedColumn } from '../select/tabulate.ts';
import { viewColumns } from './view-columns.ts';

/** Throws TaosError unless the user may create the view and could then read it. */
export async function checkNewView(
  statement: CreateView,
  text: string,
  session: Session,
  environment: SelectEnvironment,
): Promise<void> {
  await requireRights(statement, session, environment.mnode);
  const { db = session.db, name } = statement.table;
  if (db === undefined) return; // the mnode refuses it
  const sql = printStoredView(statement, db, text);
  checkStoredLength(sql);
  const { columns: names, select, origin } = statement;
  if (
    names !== undefined &&
    select.branches[0]!.items.some(({ expression }) => expandedStar(expression))
  )
    throw invalidOperation(
      'invalid column name',
      'a view with a column list cannot select *, because a new column would shift the names: list the columns',
    );
  const view = { ...session, db, name, sql, sessionDb: session.db ?? '', isNew: true };
  if (origin !== undefined) {
    // What a restored view reads may come later, so only rights and nesting are checked.
    const all = build.selectAll(view);
    await lookUpSelect(all, session, { ...environment, described: view });
    return;
  }
  const columns = (await viewColumns(view, session, environment)).map((column) => column.name);
  if (names !== undefined && names.length !== columns.length)
    throw invalidOperation(
      'invalid column name',
      `${name} has ${columns.length} columns, and ${names.length} names are given`,
    );
  const seen = new Set<string>();
  for (const column of columns) {
    if (seen.has(column))
      throw invalidOperation(
        'duplicated column names',
        `${name} would have two columns ${column}: give one an alias`,
      );
    seen.add(column);
  }
}

const DESCRIBE_COLUMNS: readonly TabulatedColumn<PlanColumn>[] = [
  { name: 'Type', type: SqlType.BINARY, bytes: 20, cell: ({ type }) => typeName(type) },
  { name: 'Length', type: SqlType.INT, bytes: 4, cell: ({ bytes }) => bytes },
  { name: 'Note', type: SqlType.BINARY, bytes: 8, cell: () => '' },
];

/** Describes a view after the mnode has refused to with `refusal`, which is thrown if it has another cause. */
export async function describeView(
  { table }: Describe,
  refusal: unknown,
  session: Session,
  environment: SelectEnvironment,
): Promise<SqlResult> {
  if (codeOf(refusal) !== ErrorCode.MND_INVALID_TABLE_TYPE) throw refusal;
  const { db = session.db!, name } = table;
  const view = (await environment.mnode.lookUp(db, [name]))?.views?.[0];
  if (view === undefined) throw refusal;
  const columns = await viewColumns({ ...view, db }, session, environment);
  const bytes = columns.reduce((most, one) => Math.max(most, Buffer.byteLength(one.name)), 64);
  return tabulate(
    [{ name: 'Field', type: SqlType.BINARY, bytes, cell: (one) => one.name }, ...DESCRIBE_COLUMNS],
    columns,
  );
}
