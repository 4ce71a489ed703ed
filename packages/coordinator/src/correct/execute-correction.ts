/** Runs or explains a `delete` or an `update`, and tells the client of its slips and how to undo it. */
import { TaosError, withWarnings } from '@tdnode/common';
import { build, type Delete, type Update } from '@tdnode/sql';
import { requireRights } from '../access/rights.ts';
import { executeExplain } from '../select/select.ts';
import type { ZonedSession } from '../sessions/sessions.ts';
import type { SqlResult } from '../sql-service.ts';
import { PartialFailure } from '../statements/partial-failure.ts';
import {
  openCorrection,
  readingEnvironment,
  selectFrom,
  type Correction,
  type CorrectionRun,
} from './correction.ts';
import { executeDelete } from './delete.ts';
import { findSlips } from './slips.ts';
import { executeUpdate } from './update.ts';

/** Runs a statement whose rights have been checked. Throws TaosError. */
export async function executeCorrection(
  statement: Delete | Update,
  session: ZonedSession,
  run: CorrectionRun,
): Promise<SqlResult> {
  const correction = await openCorrection(statement, session, run);
  const { undo } = correction;
  let rows: number;
  try {
    rows =
      statement.kind === 'delete'
        ? await executeDelete(correction)
        : await executeUpdate(statement, correction);
  } catch (error) {
    await undo.end();
    throw undo.id === 0 ? error : withAdvice(error, adviceFor(undo.id, correction));
  }
  await undo.end();
  const slips = slipsOf(statement, correction);
  const warnings = [
    slips && (undo.id === 0 ? slips : `${slips}; ${adviceFor(undo.id, correction)}`),
  ];
  if (undo.refusal !== undefined) warnings.push(`this cannot be undone, because ${undo.refusal}`);
  const result = { kind: 'affected', rows, ...(undo.id !== 0 && { changeId: undo.id }) } as const;
  return withWarnings(result, [...warnings, ...correction.warnings]);
}

/** Returns the plan that finds the statement's rows, with the warning of its slips. Changes nothing. */
export async function explainCorrection(
  statement: Delete | Update,
  session: ZonedSession,
  run: CorrectionRun,
): Promise<SqlResult> {
  const correction = await openCorrection(statement, session, run);
  const { environment, account } = correction;
  const select = selectFrom(correction, [build.STAR]);
  await requireRights(select, session, environment.mnode);
  const explain = { kind: 'explain', analyze: false, select, start: 0, end: 0 } as const;
  const plan = await executeExplain(explain, session, readingEnvironment(correction), account);
  return withWarnings(plan, [slipsOf(statement, correction)]);
}

function slipsOf(statement: Delete | Update, correction: Correction): string | undefined {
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
