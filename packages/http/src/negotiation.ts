/**
 * Content negotiation for query results: the type named by `Accept`, or else JSON in the client's
 * response format.
 */
import { timeZone, type TimeZone } from '@tdnode/common';
import type { Dialect } from './dialect.ts';
import type { RowFormat, RowsResult, TimeForm, TimeOptions } from './row-format.ts';
import { TextRows } from './text-rows.ts';

/** The properties of a request that select the row format. */
export interface Wanted {
  readonly accept: string | undefined;
  readonly dialect: Dialect;
}

/** The inputs that decide how timestamps are printed. */
export interface WantedTimes {
  /** Determined by the route. */
  readonly form: TimeForm;
  /** The request's `tz`. */
  readonly zone: TimeZone | undefined;
  readonly serverZone: TimeZone;
}

const UTC = timeZone('UTC');

/**
 * Chooses the row format. `isUnlimited` exempts CSV and Arrow from the row limit, since clients
 * stream them, whereas they load JSON into memory.
 */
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
