import { type StopSignal, assert, invalidOperation, timeZone } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import type { AlertSource } from '@tdnode/sql';
import { planAlert, type AlertRows } from './plan-alert.ts';
import type { SelectEnvironment } from '../select/select.ts';
import type { Queries } from '../select/queries.ts';

/** The query of an alert rule. */
export interface AlertQuery {
  readonly source: AlertSource;
  /** The rule's statement. */
  readonly text: string;
}

/** Runs the query of an alert rule with its creator's current rights. */
export async function queryAlert(
  { source, text }: AlertQuery,
  creator: Session,
  signal: StopSignal,
  { queries, environment }: { readonly queries: Queries; readonly environment: SelectEnvironment },
): Promise<AlertRows> {
  const { user, dialect, timezone } = creator;
  const session = { ...creator, zone: timeZone(timezone) };
  const { select, columnNames, columns } = await planAlert(source, session, environment);
  signal.throwIfAborted();
  const context = { user, password: '', pathDb: undefined, dialect, signal, clientAddress: '' };
  const result = await queries.execute(select, text, session, context);
  assert(result.kind === 'rows', 'a query returns rows');
  const isAsPlanned =
    result.columns.length === columnNames.length &&
    result.columns.every(({ name }, i) => name === columnNames[i]);
  if (isAsPlanned) return { columns, result };
  for await (const _ of result.batches) break; // ends the query
  throw invalidOperation('table schema changed', 'a table was altered during the evaluation');
}
