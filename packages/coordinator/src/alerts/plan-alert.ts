/**
 * Plans the query of an alert rule without running it, and classifies its columns as labels or
 * values.
 */
import { invalidOperation, type TimeZone } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import { planIdentity, planSelect, type ColumnIdentity } from '@tdnode/query';
import type { AlertSource, SelectStatement } from '@tdnode/sql';
import type { QueryResult } from '../data-service.ts';
import { requireRights } from '../access/rights.ts';
import { resolveSelect, type SelectEnvironment } from '../select/select.ts';
import { noDataSelect } from './no-data-select.ts';

/** The role of one result column in an alert. */
export interface AlertColumn {
  /** Its position in the result, from 0. */
  readonly index: number;
  /** Valid as the name of a Prometheus label. */
  readonly name: string;
  readonly isLabel: boolean;
}

/** A rule's query, ready to run. */
export interface AlertPlan {
  readonly select: SelectStatement;
  /** The column names of the query's result. */
  readonly columnNames: readonly string[];
  /** The alert's columns, without duplicates. */
  readonly columns: readonly AlertColumn[];
}

/** The rows of one evaluation, and what their columns mean. */
export interface AlertRows {
  readonly columns: readonly AlertColumn[];
  readonly result: QueryResult;
}

/**
 * Checks the user's read rights and plans the query. Result columns that identify a row, such as
 * tags, become the alert's labels, and the others its values. Throws TaosError.
 */
export async function planAlert(
  source: AlertSource,
  session: Session & { readonly zone: TimeZone },
  environment: SelectEnvironment,
): Promise<AlertPlan> {
  const { mnode } = environment;
  await mnode.user(session.user); // a query without tables needs no rights, but its user must exist
  const select =
    source.what === 'select' ? source.select : await noDataSelect(source, session, mnode);
  await requireRights(select, session, mnode);
  const { statement, planEnvironment } = await resolveSelect(select, session, environment);
  const columnNames = planSelect(statement, planEnvironment).columns.map(({ name }) => name);
  const columns = namedColumns(planIdentity(statement, planEnvironment), source.what === 'select');
  return { select: statement, columnNames, columns };
}

/** Without `takesAliases`, a column whose name is taken is named after its position. */
function namedColumns(identities: readonly ColumnIdentity[], takesAliases: boolean): AlertColumn[] {
  const taken = new Map<string, ColumnIdentity>();
  return identities.flatMap((column, index) => {
    const role = column.identifies ? 'label' : 'value';
    let name = labelName(column.name);
    if (name === '' || (!takesAliases && taken.has(`${role} ${name}`)))
      name = `column_${index + 1}`;
    if (!takesAliases) while (taken.has(`${role} ${name}`)) name += '_';
    const key = `${role} ${name}`;
    const earlier = taken.get(key);
    if (earlier?.origin === column.origin) return [];
    if (earlier !== undefined)
      throw invalidOperation(
        'duplicated column names',
        `${earlier.name} and ${column.name} would both be the ${key}: give one an alias`,
      );
    taken.set(key, column);
    return [{ index, name, isLabel: column.identifies }];
  });
}

/** `avg(current)` becomes `avg_current`. Empty if the name has no ASCII letter, digit or `_`. */
function labelName(columnName: string): string {
  const name = (columnName.match(/\w+/g) ?? []).join('_');
  return /^\d/.test(name) ? `_${name}` : name;
}
