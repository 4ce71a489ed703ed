/**
 * Runs or explains a `delete`, an `update` or `drop tables`. Warns the client of likely mistakes in
 * the statement (slips.ts), and says how to undo it.
 */
import { ErrorCode, TaosError, withWarnings } from '@tdnode/common';
import { build } from '@tdnode/sql';
import { requireRights } from '../access/rights.ts';
import { executeExplain } from '../select/select.ts';
import type { ZonedSession } from '../sessions/sessions.ts';
import type { SqlResult } from '../sql-service.ts';
import { PartialFailure } from '../statements/partial-failure.ts';
import { noteUnlisted } from '../undo/unlisted.ts';
import {
  openCorrection,
  readingEnvironment,
  selectFrom,
  type ChangeByCondition,
  type Correction,
  type CorrectionRun,
} from './correction.ts';
import { executeDelete } from './delete.ts';
import { executeDropTables } from './drop-tables.ts';
import { explainDropTables } from './explain-drop-tables.ts';
import { findSlips } from './slips.ts';
import { executeUpdate } from './update.ts';

/** The errors of the mnode and of a vnode for a table that has gone. */
const TABLE_GONE: ReadonlySet<number> = new Set([
  ErrorCode.MND_INVALID_TABLE_NAME,
  ErrorCode.TDB_INVALID_TABLE_ID,
]);

/** Runs a statement whose rights have been checked. Throws TaosError. */
export async function executeCorrection(
  statement: ChangeByCondition,
  session: ZonedSession,
  run: CorrectionRun,
): Promise<SqlResult> {
  const correction = await openCorrection(statement, session, run);
  const { undo } = correction;
  let rows: number;
  try {
    rows = await applyChange(statement, correction);
  } catch (error) {
    await undo.end();
    if (await wasOvertakenByUndo(error, correction))
      return executeCorrection(statement, session, run);
    throw undo.id === 0 ? error : withAdvice(error, adviceFor(undo.id, correction));
  }
  await undo.end();
  // A statement that is part of a `SharedChange` is not noted by itself.
  if (undo.id === 0 && !run.isUnlisted && run.sharedChange === undefined)
    await noteUnlisted(run.select, { user: session.user, sql: run.text });
  const slips = slipsOf(statement, correction);
  const warnings = [
    slips && (undo.id === 0 ? slips : `${slips}; ${adviceFor(undo.id, correction)}`),
  ];
  if (undo.refusal !== undefined) warnings.push(`this cannot be undone, because ${undo.refusal}`);
  const result = { kind: 'affected', rows, ...(undo.id !== 0 && { changeId: undo.id }) } as const;
  return withWarnings(result, [...warnings, ...correction.warnings]);
}

/**
 * Whether the statement has changed nothing, because an undo has merged its table into an older one
 * of the same name. Uids only fall that way, so the repetitions come to an end.
 */
async function wasOvertakenByUndo(
  error: unknown,
  { table, undo, environment }: Correction,
): Promise<boolean> {
  if (!(error instanceof TaosError && TABLE_GONE.has(error.code)) || undo.hasChanged) return false;
  if (table.kind !== 'child') return false;
  const [holder] = await environment.mnode.tables(table.db, [table.name]);
  return holder !== undefined && holder.schemaUid === table.schemaUid && holder.uid < table.uid;
}

function applyChange(statement: ChangeByCondition, correction: Correction): Promise<number> {
  switch (statement.kind) {
    case 'delete':
      return executeDelete(correction);
    case 'update':
      return executeUpdate(statement, correction);
    case 'dropTables':
      return executeDropTables(correction);
  }
}

/** Returns the plan that finds the statement's rows, with the warning of its slips. Changes nothing. */
export async function explainCorrection(
  statement: ChangeByCondition,
  session: ZonedSession,
  run: CorrectionRun,
): Promise<SqlResult> {
  const correction = await openCorrection(statement, session, run);
  if (statement.kind === 'dropTables')
    return withWarnings(await explainDropTables(correction), [slipsOf(statement, correction)]);
  const { environment, account } = correction;
  const select = selectFrom(correction, [build.STAR]);
  await requireRights(select, session, environment.mnode);
  const explain = { kind: 'explain', analyze: false, select, start: 0, end: 0 } as const;
  const plan = await executeExplain(explain, session, readingEnvironment(correction), account);
  return withWarnings(plan, [slipsOf(statement, correction)]);
}

function slipsOf(statement: ChangeByCondition, correction: Correction): string | undefined {
  const { table, planEnvironment, session } = correction;
  const { precision } = planEnvironment;
  const slips = findSlips(statement, { schema: table.schema, precision, zone: session.zone });
  return slips.length === 0 ? undefined : slips.join('; ');
}

function adviceFor(id: number, { table }: Correction): string {
  return `to bring the earlier values back, ${table.permitted === undefined ? 'run' : 'ask root to run'}: undo ${id}`;
}

function withAdvice(error: unknown, advice: string): unknown {
  if (!(error instanceof TaosError)) return error;
  const detail = error.detail === undefined ? advice : `${error.detail}; ${advice}`;
  return new PartialFailure(error.code, error.message, { detail, cause: error });
}
