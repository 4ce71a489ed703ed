/** `show cluster risks`: what each database would not survive, and what mends that. */
import { mayAccess } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import { requireUser, type Context } from '../context.ts';
import type { JobService } from '../job-service.ts';
import { databaseRisks } from '../risks/database-risks.ts';
import { bigint, rowsResult, text, type Cell } from './rows.ts';

const columns = [
  text('db', 64),
  text('risk', 6),
  text('status', 12),
  bigint('seconds'),
  text('remedy', 256),
  text('needs', 256),
  text('detail', 512),
];

/** One row for each kind of risk of each database that the user may access. */
export function showClusterRisks(
  context: Context,
  session: Session,
  jobs: JobService,
): AdminResult {
  const user = requireUser(context, session.user);
  const seen = databaseRisks(context, jobs).filter(({ db }) =>
    mayAccess(user, { db, right: 'any' }),
  );
  const rows = seen.map((one): Cell[] => {
    const { db, risk, status, seconds = NaN, remedy = '', needs = '', detail } = one;
    return [db, risk, status, Math.ceil(seconds), remedy, needs, detail];
  });
  return rowsResult(columns, rows);
}
