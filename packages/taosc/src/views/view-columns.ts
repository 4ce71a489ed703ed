import { timeZone, type Account } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import type { PlanColumn } from '@tdnode/query';
import { printTableName } from '@tdnode/sql';
import { planInSlices } from '../merge/planning.ts';
import { parseSelect } from '../parse-select.ts';
import type { PlacedView } from '../select-metadata.ts';
import { resolveSelect, type SelectEnvironment } from '../select.ts';

/**
 * Plans a view, which need not be stored yet, and returns its columns. Throws TaosError if it is
 * invalid, or the user may not read what it reads.
 */
export async function viewColumns(
  view: PlacedView,
  { user }: Session,
  environment: SelectEnvironment,
  account: Account,
): Promise<readonly PlanColumn[]> {
  const { db, dialect, timezone } = view;
  const session = { user, db, dialect, timezone, zone: timeZone(timezone) };
  const { statement, planEnvironment } = await resolveSelect(
    parseSelect(`select * from ${printTableName(view)}`),
    session,
    { ...environment, described: view },
    account,
  );
  return (await planInSlices(statement, planEnvironment, account)).columns;
}
