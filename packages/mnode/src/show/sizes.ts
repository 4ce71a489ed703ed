/** `show sizes`: each database's size, and the time from which it keeps its rows. */
import { MS_PER_DAY, mayAccess } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import { requireUser, stateOf, type Context } from '../context.ts';
import { sizeOf, type DatabaseSize } from '../expiry/database-size.ts';
import { EXHAUSTED, type SizeLimits } from '../expiry/size-limits.ts';
import { withGrantsInForce } from '../rights/logins.ts';
import type { DbState } from '../sdb/db-state.ts';
import { isInGrace } from '../sdb/size-limit.ts';
import { shownDatabases } from '../sdb/stranded.ts';
import { bigint, rowsResult, text, time } from './rows.ts';

const columns = [
  text('database', 64),
  bigint('bytes'),
  bigint('max_size'),
  time('kept_from'),
  text('note', 256),
];

/** One row per database in which the user has a right that is not limited to some tables. */
export function showSizes(context: Context, session: Session, limits: SizeLimits): AdminResult {
  const state = stateOf(context);
  const user = withGrantsInForce(state, requireUser(context, session.user));
  const seen = shownDatabases(state).filter(({ name }) =>
    mayAccess(user, { db: name, right: 'any' }),
  );
  const rows = seen.map((db) => {
    const size = sizeOf(context, db);
    const bytes = size.unknownVgIds.length > 0 ? NaN : size.bytes;
    const byKeep = context.clock.now() - db.options.keep[2] * MS_PER_DAY;
    const keptFromMs = Math.floor(Math.max(0, byKeep, db.sizeCut?.keptFromMs ?? 0));
    return [db.name, bytes, db.options.maxSize ?? NaN, keptFromMs, noteOf(db, size, limits)];
  });
  return rowsResult(columns, rows);
}

/** Says why a size is unknown, or above its limit. */
function noteOf(db: DbState, size: DatabaseSize, limits: SizeLimits): string {
  const [unknown] = size.unknownVgIds;
  if (unknown !== undefined) return `vgroup ${unknown} has not reported its size`;
  if (size.bytes <= (db.options.maxSize ?? Infinity)) return '';
  if (isInGrace(db)) {
    const seconds = Math.ceil(limits.graces.leftMs(db) / 1000);
    return `the oldest rows will be removed in ${seconds} s, or after: trim database ${printName(db.name)}`;
  }
  switch (limits.obstacleOf(db)) {
    case 'held':
      return 'a rollup or continuous query has yet to compute the oldest rows; see show streams';
    case 'exhausted':
      return EXHAUSTED;
    case undefined:
      return 'the oldest rows are being removed';
  }
}
