/** The default chart of a table: its numeric columns over the shared time range. */
import { quoteName } from '../../model/quote.ts';
import { endsOf, type TimeRange } from '../../model/time-range.ts';
import type { Session } from '../../net/session.ts';
import { queryRows } from '../../net/sql.ts';
import { columnsOf, type ColumnInfo } from './schema.ts';

/** More lines than this are hard to tell apart. */
const MAX_COLUMNS = 4;
const NUMBER = /^(?:float|double|(?:tiny|small|big)?int(?: unsigned)?)$/u;

/** The first timestamp column, as SQL. Only a view can lack one. */
export function timeColumnOf(columns: readonly ColumnInfo[]): string | undefined {
  const column = columns.find(({ type }) => type === 'timestamp');
  return column && quoteName(column.name);
}

/**
 * Returns a query for the averages of the first numeric columns, or the row count if there are
 * none. It runs in the editor's dialect, so it selects `_wstart` explicitly.
 */
export function chartSql(table: string, columns: readonly ColumnInfo[]): string {
  const time = timeColumnOf(columns)!;
  const numbers = columns.filter(({ type, isTag }) => !isTag && NUMBER.test(type));
  const items = numbers.slice(0, MAX_COLUMNS).map(({ name }) => `avg(${quoteName(name)})`);
  return (
    `select _wstart, ${items.length === 0 ? 'count(*)' : items.join(', ')} from ${table}\n` +
    `where ${time} >= $from and ${time} < $to interval($step)`
  );
}

/**
 * Returns the time span of a table's rows if it lies entirely outside `range`; otherwise undefined,
 * also for an empty table.
 */
export async function filledRange(
  session: Session,
  table: string,
  range: TimeRange,
): Promise<TimeRange | undefined> {
  const time = timeColumnOf(await columnsOf(session, table));
  if (time === undefined) return undefined;
  const [row] = await queryRows(session, `select first(${time}), last(${time}) from ${table}`);
  const [first, last] = Object.values(row ?? {}).map(Number);
  if (first === undefined || last === undefined) return undefined;
  const { from, to } = endsOf(range, Date.now());
  return last < from || first >= to ? { kind: 'between', from: first, to: last + 1 } : undefined;
}
