/** The form in which a client wants rows: what `Accept` names, or the JSON of its generation. */
import { timeZone, type TimeZone } from '@tdnode/common';
import type { Dialect } from './dialect.ts';
import type { RowFormat, RowsResult, TimeForm, TimeOptions } from './row-format.ts';
import { TextRows } from './text-rows.ts';

/** What a request says of its answer. */
export interface Wanted {
  readonly accept: string | undefined;
  readonly dialect: Dialect;
}

/** What decides how times are printed. */
export interface WantedTimes {
  /** The route's. */
  readonly form: TimeForm;
  /** The request's `tz`. */
  readonly zone: TimeZone | undefined;
  readonly serverZone: TimeZone;
}

const UTC = timeZone('UTC');

/** The form, and whether all rows are to be sent however many there are: JSON is read into memory, the others row by row. */
export async function formatOf(
  result: RowsResult,
  wantedTimes: WantedTimes,
  { accept = '', dialect }: Wanted,
): Promise<{ readonly format: RowFormat; readonly isWhole: boolean }> {
  if (accept.includes('application/vnd.apache.arrow.stream')) {
    const { ArrowRows } = await import('./arrow/arrow-rows.ts');
    return { format: new ArrowRows(result), isWhole: true };
  }
  const times = timesOf(result, wantedTimes);
  if (accept.includes('text/csv'))
    return { format: new TextRows(result, times, 'csv'), isWhole: true };
  if (dialect === 2) return { format: new TextRows(result, times, 'json2'), isWhole: false };
  const zoned = { form: 'rfc3339', zone: wantedTimes.zone ?? UTC } as const;
  return { format: new TextRows(result, zoned, 'json3'), isWhole: false };
}

/** In SQL dialect 3, a time that is printed as text always carries its zone. */
export function timesOf(
  { dialect }: Pick<RowsResult, 'dialect'>,
  { form, zone, serverZone }: WantedTimes,
): TimeOptions {
  return { form: dialect === 3 && form !== 'epoch' ? 'rfc3339' : form, zone: zone ?? serverZone };
}
