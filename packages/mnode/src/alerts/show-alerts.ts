/** `show alerts` and `show alert states`, for the databases that the user may read. */
import { mayAccess } from '@tdnode/common';
import { STORED_SQL_BYTES, type AdminResult, type Session } from '@tdnode/contracts';
import { requireUser, type Context } from '../context.ts';
import { alertKey } from '../sdb/alert-state.ts';
import { bigint, int, rowsResult, text, time, type Cell } from '../show/rows.ts';
import { ALERT_TEXT_BYTES } from './alert-rules.ts';
import type { AlertStore, AlertSummary } from './alert-store.ts';

const NAME_BYTES = 193;
const ERROR_CHARACTERS = 1024;

const RULE_COLUMNS = [
  text('alert_name', NAME_BYTES),
  text('db_name', 65),
  text('user', 24),
  text('sql', STORED_SQL_BYTES),
  bigint('interval_ms'),
  bigint('for_ms'),
  text('targets', 2080),
  text('status', 7),
  int('firing'),
  int('pending'),
  time('last_evaluation'),
  text('last_error', ERROR_CHARACTERS * 4),
];

const STATE_COLUMNS = [
  text('alert_name', NAME_BYTES),
  text('labels', ALERT_TEXT_BYTES),
  text('state', 7),
  time('active_since'),
  text('value', ALERT_TEXT_BYTES),
];

/** One row per rule. */
export function showAlerts(context: Context, session: Session, store: AlertStore): AdminResult {
  const rows = readable(context, session, store).map((summary) => {
    const { db, rule, firing, pending, run } = summary;
    const { name, user, sql, intervalMs, forMs } = rule;
    const definition = [name, db, user, sql, intervalMs, forMs, store.targetsOf(rule).join(',')];
    const state = [statusOf(summary), firing, pending, run?.at ?? NaN, errorOf(summary, store)];
    return [...definition, ...state];
  });
  return rowsResult(RULE_COLUMNS, rows);
}

/** One row per pending or firing series. */
export function showAlertStates(
  context: Context,
  session: Session,
  store: AlertStore,
): AdminResult {
  const rows: Cell[][] = [];
  for (const { rule } of readable(context, session, store)) {
    const group = store.groups.get(alertKey(rule));
    if (group === undefined) continue;
    for (const series of group.series.values()) {
      const { labels, firedAt, activeSince } = series;
      const state = firedAt === undefined ? 'pending' : 'firing';
      rows.push([rule.name, labels, state, activeSince, store.valuesOf(group.origin, series)]);
    }
  }
  return rowsResult(STATE_COLUMNS, rows);
}

function readable(context: Context, session: Session, store: AlertStore): AlertSummary[] {
  const user = requireUser(context, session.user);
  return store.summaries().filter(({ db }) => mayAccess(user, { db, right: 'read' }));
}

function statusOf({ rule, run, firing, pending }: AlertSummary): string {
  if (rule.isPaused === true) return 'paused';
  if (run !== undefined && run.error !== '') return 'failing';
  if (firing > 0) return 'firing';
  if (pending > 0) return 'pending';
  return run === undefined ? 'waiting' : 'ok';
}

/** The error or warning of the last evaluation, then the errors of the rule's targets. */
function errorOf({ rule, run }: AlertSummary, store: AlertStore): string {
  const errors = run === undefined || run.error === '' ? [] : [run.error];
  if (run?.warning !== undefined) errors.push(run.warning);
  for (const target of store.targetsOf(rule)) {
    const { error } = store.healthOf(target);
    if (error !== '') errors.push(`target ${target}: ${error}`);
  }
  return errors.join('; ').slice(0, ERROR_CHARACTERS);
}
