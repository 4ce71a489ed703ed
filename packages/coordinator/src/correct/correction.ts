/** What `update`, `delete` and `drop tables` share: their table, one value of `now`, and the selects that they run. */
import { clockAsOf, type Account } from '@tdnode/common';
import { storedTable, type PlanTable } from '@tdnode/query';
import {
  build,
  conjunctsOf,
  type Delete,
  type DropTables,
  type Expression,
  type SelectStatement,
  type Update,
} from '@tdnode/sql';
import { findExactNames, type MarkExactNames } from '../catalog/exact-names.ts';
import {
  planEnvironmentOf,
  type ResolvedSelect,
  type SelectEnvironment,
} from '../select/select.ts';
import type { RunningQuery } from '../sessions/running-work.ts';
import type { ZonedSession } from '../sessions/sessions.ts';
import { TableAccess } from '../tables/table-access.ts';
import type { SharedChange } from './shared-change.ts';
import { UndoEntry } from './undo-entry.ts';

/** A statement that finds what it changes by a condition. */
export type ChangeByCondition = Delete | Update | DropTables;

/** The context of one run of such a statement. */
export interface CorrectionRun {
  /** See `RequestContext`. */
  readonly isUnlisted: boolean;
  readonly sharedChange?: SharedChange | undefined;
  readonly select: SelectEnvironment;
  readonly text: string;
  readonly query: Pick<RunningQuery, 'account' | 'outliveClient' | 'progress'>;
}

/** One running `update`, `delete` or `drop tables`. */
export interface Correction {
  readonly table: PlanTable;
  readonly where: Expression;
  readonly markExactNames: MarkExactNames;
  readonly session: ZonedSession;
  /** Its clock stands still, so that all selects of the statement agree on `now`. */
  readonly environment: SelectEnvironment;
  readonly planEnvironment: ResolvedSelect['planEnvironment'];
  readonly account: Account;
  readonly access: TableAccess;
  readonly query: CorrectionRun['query'];
  readonly undo: UndoEntry;
  /** What the client is told along with the count. Any step may add to them. */
  readonly warnings: Set<string>;
}

/** Looks up the statement's table. Throws TaosError if it is missing, or is no stored table. */
export async function openCorrection(
  statement: ChangeByCondition,
  session: ZonedSession,
  { select: shared, text: sql, query, isUnlisted, sharedChange }: CorrectionRun,
): Promise<Correction> {
  const { account } = query;
  const { table: name, where } = statement;
  const nowMs = shared.clock.now();
  const clock = clockAsOf(nowMs, shared.clock);
  const all = build.selectAll(name);
  const changed = { ...name, rights: ['write'] } as const;
  const planEnvironment = await planEnvironmentOf(all, session, { ...shared, clock, changed });
  const table = storedTable(name, planEnvironment);
  const warnings = new Set<string>();
  const environment = { ...shared, clock, changed, change: { tableUid: table.uid, warnings } };
  return {
    table,
    where,
    markExactNames: await findExactNames(readsOf(statement), session, shared.mnode),
    session,
    environment,
    planEnvironment,
    account,
    access: await TableAccess.openFor(table, { user: session.user, account }, environment),
    query,
    undo: new UndoEntry(
      { verb: statement.kind, table, user: session.user, sql, isUnlisted, sharedChange },
      environment,
    ),
    warnings,
  };
}

/** A select of the statement's new values, with its condition. */
function readsOf(statement: ChangeByCondition): SelectStatement {
  const assignments = statement.kind === 'update' ? statement.assignments : [];
  const values = assignments.map(({ expression }) => expression);
  return build.select(values, build.table(statement.table), { where: statement.where });
}

/** The environment of a select that reveals values, and so finds only tables that the user may also read. */
export function readingEnvironment({ environment, table }: Correction): SelectEnvironment {
  return { ...environment, changed: { ...table, rights: ['read', 'write'] } };
}

/** A select of the statement's rows. A `where` among the clauses narrows the statement's own. */
export function selectFrom(
  correction: Correction,
  items: readonly Expression[],
  clauses: build.Clauses = {},
): SelectStatement {
  const where = build.allOf([correction.where, ...conjunctsOf(clauses.where)]);
  const select = build.select(items, build.table(correction.table), { ...clauses, where });
  return correction.markExactNames(select);
}

/** The timestamp of the statement's table. */
export function timeColumnOf({ table }: Correction): Expression {
  return build.column(table.schema.columns[0]!.name);
}
