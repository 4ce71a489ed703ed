/** Writes the times that Parquet and xlsx store as numbers in a form that the importer reads exactly. */
import { MS_PER_DAY } from '@tdnode/common';

/** The days from 1970 to the years 0 and 10000. */
const FIRST_DAY = -719_528;
const END_DAY = 2_932_897;
/** Excel's day numbers of 1970-01-01. */
const EXCEL_1970 = 25_569;
const EXCEL_1970_FROM_1904 = 24_107;

/** Days since 1970 as `2024-01-31`. A year without four digits gives a text that is no date. */
export function dateField(days: number): string {
  if (!(days >= FIRST_DAY && days < END_DAY)) return `day ${days} after 1970`;
  return new Date(days * MS_PER_DAY).toISOString().slice(0, 10);
}

/** A time of day or a duration as `08:30:00.250`. A second has `digits` decimal places of ticks. */
export function clockField(ticks: number, digits: number): string {
  const fraction = ticks % 10 ** digits;
  const seconds = (ticks - fraction) / 10 ** digits;
  const clock = `${twoDigits(seconds / 3600)}:${twoDigits((seconds / 60) % 60)}:${twoDigits(seconds % 60)}`;
  return fraction === 0 ? clock : `${clock}.${String(fraction).padStart(digits, '0')}`;
}

/** The wall clock of an Excel day number from March 1900 on, in milliseconds since 1970. Excel keeps no finer times. */
export function excelMs(dayNumber: number, countsFrom1904: boolean): number {
  const epoch = countsFrom1904 ? EXCEL_1970_FROM_1904 : EXCEL_1970;
  return Math.round(dayNumber * MS_PER_DAY) - epoch * MS_PER_DAY;
}

function twoDigits(value: number): string {
  return String(Math.floor(value)).padStart(2, '0');
}
