/**
 * Content negotiation for query results: the type named by `Accept`, or else JSON in the client's
 * response format.
 */
import { timeZone, type TimeZone } from '@tdnode/common';
import { acceptsType } from '../requests/accept.ts';
import { ArrowRows } from '../formats/arrow/arrow-rows.ts';
import type { ResponseFormat } from '../responses/response-format.ts';
import type { RowFormat, RowsResult, TimeForm, TimeOptions } from '../formats/row-format.ts';
import { TextRows } from './text-rows.ts';

/** The properties of a request that select the row format. */
export interface FormatPreferences {
  readonly accept: string | undefined;
  readonly responseFormat: ResponseFormat;
  /** In format 3, a row is an object with the names of its columns. */
  readonly hasObjects?: boolean;
}

/** The inputs that decide how timestamps are printed. */
export interface TimePreferences {
  /** Determined by the route. */
  readonly form: TimeForm;
  /** The request's `tz`. */
  readonly zone: TimeZone | undefined;
  readonly serverZone: TimeZone;
}

const UTC = timeZone('UTC');

/** Chooses the row format. */
export function rowFormatOf(
  result: RowsResult,
  timePreferences: TimePreferences,
  { accept, responseFormat, hasObjects = false }: FormatPreferences,
): RowFormat {
  if (acceptsType(accept, 'application/vnd.apache.arrow.stream')) return new ArrowRows(result);
  const times = timesOf(result, timePreferences);
  if (acceptsType(accept, 'text/csv')) return TextRows.of(result, times, 'csv');
  if (responseFormat === 2) return TextRows.of(result, times, 'json2');
  const zone = timePreferences.zone ?? UTC;
  return TextRows.of(result, { form: 'rfc3339', zone }, hasObjects ? 'objects' : 'json3');
}

/** Except in SQL dialect 2, a time that is printed as text always carries its zone. */
export function timesOf(
  { dialect = 2 }: Pick<RowsResult, 'dialect'>,
  { form, zone, serverZone }: TimePreferences,
): TimeOptions {
  return { form: dialect !== 2 && form !== 'epoch' ? 'rfc3339' : form, zone: zone ?? serverZone };
}
