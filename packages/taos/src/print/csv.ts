/**
 * Rows as `>> file` writes them: a header, then values between commas, with strings and times in single quotes and NULL bare, as in
 * 2.1.2. Floating-point numbers get as many digits as identify them, so `insert into t file 'x'` reads back the same values.
 */
import { isUtf8 } from 'node:buffer';
import {
  MS_PER_DAY,
  clockShiftMs,
  SqlType,
  invalidOperation,
  isStringType,
  parseTimestamp,
  timeZone,
  vectorValue,
  type Batch,
  type Precision,
} from '@tdnode/common';
import type { ResultColumn } from '@tdnode/contracts';
import { csvField } from '@tdnode/importer';
import { quoteEscaped } from '@tdnode/sql';
import { NULL_TEXT, cellReader, timeReader, type CellReader, type Style } from './cell.ts';
import type { RowPrinter } from './table.ts';

/** Returns the printer for `>> file`. It throws TaosError for a string that is not text. */
export function csvPrinter(
  columns: readonly ResultColumn[],
  precision: Precision,
  style: Style,
): RowPrinter {
  const readers = columns.map((column): CellReader => {
    const isTime = column.type === SqlType.TIMESTAMP && !style.isRawTime;
    const read = isTime
      ? unambiguousTimes(column.precision ?? precision, style)
      : cellReader(column, precision, style, 'file');
    if (!isTime && !isStringType(column.type)) return read;
    return (vector, row) => {
      const text = read(vector, row);
      if (text === undefined) return undefined;
      if (text.includes('\ufffd') && !isUtf8(vectorValue(vector, row) as Uint8Array))
        throw invalidOperation(
          `${column.name} has a value that is not UTF-8, which CSV would change: write a .parquet file, or use taosdump`,
        );
      return quoteEscaped(text);
    };
  });
  return {
    header: `${columns.map(({ name }) => csvField(name)).join(',')}\n`,
    rows(batch: Batch, from: number, to: number) {
      let text = '';
      for (let row = from; row < to; row++) {
        for (let i = 0; i < readers.length; i++)
          text += (i === 0 ? '' : ',') + (readers[i]!(batch.columns[i]!, row) ?? NULL_TEXT);
        text += '\n';
      }
      return text;
    },
  };
}

/** Local times. When clocks go back, the hour that occurs twice gets its offset, so that rows in any order import back. */
function unambiguousTimes(precision: Precision, { zone }: Style): CellReader {
  const local = timeReader(zone, precision, 'local');
  const withOffset = timeReader(zone, precision, 'utc');
  let day = '';
  let doClocksGoBack = false;
  return (vector, row) => {
    const text = local(vector, row);
    if (text === undefined) return undefined;
    if (day === '' || !text.startsWith(day)) {
      day = text.slice(0, 10);
      const ms = parseTimestamp(day, 'ms', timeZone('UTC'));
      doClocksGoBack =
        !Number.isNaN(ms) && zone.offsetMs(ms - MS_PER_DAY) > zone.offsetMs(ms + 2 * MS_PER_DAY);
    }
    if (!doClocksGoBack) return text;
    const isRepeated = clockShiftMs(zone, parseTimestamp(text, 'ms', timeZone('UTC'))) > 0;
    return isRepeated ? withOffset(vector, row)!.replace('T', ' ') : text;
  };
}
