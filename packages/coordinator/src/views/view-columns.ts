import { Account, ErrorCode, newOwner, timeZone } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import type { PlanColumn } from '@tdnode/query';
import { build, type SelectStatement } from '@tdnode/sql';
import { planInSlices } from '../merge/planning.ts';
import { codeOf } from '../sessions/observe.ts';
import type { PlacedView } from '../select/look-up-select.ts';
import { planOnly, resolveSelect, type SelectEnvironment } from '../select/select.ts';

/**
 * Plans a view, which need not be stored yet, and returns its columns. Throws TaosError if it is
 * invalid, or the user may not read what it reads. `listing` is the account of a select that lists it.
 */
export async function viewColumns(
  view: PlacedView,
  session: Session,
  environment: SelectEnvironment,
  listing?: Account,
  reader?: Pick<SelectStatement, 'keepsLogicalTypes'>,
): Promise<readonly PlanColumn[]> {
  // The plan is not kept, so a listing of many views must not add up their memory.
  using account = new Account(environment.pool, listing?.owner ?? newOwner(session.user), listing);
  return await plannedColumns(view, session, environment, account, reader);
}

async function plannedColumns(
  view: PlacedView,
  { user }: Session,
  environment: SelectEnvironment,
  account: Account,
  reader?: Pick<SelectStatement, 'keepsLogicalTypes'>,
): Promise<readonly PlanColumn[]> {
  const { db, dialect, timezone } = view;
  const session = { user, db, dialect, timezone, zone: timeZone(timezone) };
  const describing = { ...environment, described: view };
  const { statement, planEnvironment } = await resolveSelect(
    { ...build.selectAll(view), ...reader },
    session,
    describing,
    account,
  );
  // Few selects need data to be planned, such as one whose `fill` has a subquery as its time bound.
  const plan = await planInSlices(statement, planEnvironment, account).catch((error: unknown) => {
    if (codeOf(error) !== ErrorCode.TSC_INVALID_OPERATION) throw error;
    return planOnly(statement, session, describing, account);
  });
  return plan.columns;
}
