/** Decides how the numbers and times of a column are written, from the options and the column's profile. It never guesses silently. */
import type { Precision } from '@tdnode/common';
import { ImportError, shown } from '../import-error.ts';
import type { DateOrder, Decimal, ImportOptions, TimeUnit } from '../options.ts';
import type { ColumnProfile } from './column-profile.ts';

/** What the decisions for all columns of a file share. */
export interface FormatContext {
  readonly options: ImportOptions;
  readonly separator: string;
  /** The profiles of the numeric columns. */
  readonly numeric: readonly ColumnProfile[];
  readonly precision: Precision;
  /** Receives the assumptions that the user should know of. */
  readonly notes: string[];
}

/** How a column of timestamps is written. */
export interface TimeFormat {
  /** The orders that are still possible. */
  readonly orders: readonly DateOrder[];
  /** What numbers mean; `date` is 20240131. */
  readonly unit: TimeUnit | 'date';
}

const UNIT_NAMES = { s: 'seconds', ms: 'milliseconds', us: 'microseconds', ns: 'nanoseconds' };

/** Why a number such as `1,234` is refused. */
export function ambiguousNumberReason(text: string): string {
  return `${shown(text)} is ambiguous: set decimal=',' if the comma is the decimal mark, or decimal='.' if it groups thousands`;
}

/** Why a date such as `01/02/2024` is refused. */
export function ambiguousDateReason(text: string, orders: readonly DateOrder[]): string {
  const choices = orders.map((order) => `date_order='${order}'`).join(' or ');
  return `the order of day and month in ${shown(text)} is ambiguous: set ${choices}`;
}

/** The decimal mark of a column; undefined while no value shows it. Throws ImportError if it matters and is unknown. */
export function decimalOf(
  profile: ColumnProfile,
  name: string,
  { options, separator, numeric, notes }: FormatContext,
): Decimal | undefined {
  const own = options.decimal ?? majority([profile]);
  if (own !== undefined) return own;
  const ofFile = majority(numeric);
  const example = profile.ambiguousNumber;
  if (example === undefined) return separator === ',' ? undefined : ofFile;
  const hasComma = example.text.includes(',');
  if (!hasComma && separator === ',') return '.';
  if (ofFile !== undefined) return ofFile;
  if (hasComma)
    throw new ImportError(
      `line ${example.line}, column ${name}: ${ambiguousNumberReason(example.text)}`,
    );
  if (separator === ';')
    notes.push(
      `column ${name}: ${shown(example.text)} is read with a decimal point; if the point groups thousands, set decimal=','`,
    );
  return '.';
}

function majority(profiles: readonly ColumnProfile[]): Decimal | undefined {
  const lead = profiles.reduce((sum, one) => sum + one.pointNumbers - one.commaNumbers, 0);
  return lead === 0 ? undefined : lead > 0 ? '.' : ',';
}

/** The format of a column of timestamps. Throws ImportError if its dates are ambiguous. */
export function timeFormatOf(
  profile: ColumnProfile,
  name: string,
  { options, precision, notes }: FormatContext,
): TimeFormat {
  const orders = options.date_order === undefined ? profile.dateOrders : [options.date_order];
  const example = options.date_order === undefined ? profile.ambiguousDate : undefined;
  if (example !== undefined)
    throw new ImportError(
      `line ${example.line}, column ${name}: ${ambiguousDateReason(example.text, orders)}`,
    );
  if (options.time_unit !== undefined) return { orders, unit: options.time_unit };
  const unit = profile.isCompactDate ? 'date' : (profile.epochUnit ?? precision);
  if (unit !== precision && unit !== 'excel') {
    const meaning = unit === 'date' ? 'dates such as 20240131' : `${UNIT_NAMES[unit]} since 1970`;
    notes.push(`column ${name}: numbers are read as ${meaning}; time_unit overrides this`);
  }
  if (unit === precision && profile.integers > 0 && profile.maxBytes < 10)
    notes.push(
      `column ${name}: numbers are read as ${UNIT_NAMES[precision]} since 1970, which puts them in January 1970; time_unit overrides this`,
    );
  return { orders, unit };
}
