/** Headers within the data, as joined files and reconfigured loggers have them. */
import type { ImportOptions } from '../options.ts';
import { fieldKind, isTimeKind } from '../values/field-kind.ts';
import { namesOf } from './header-columns.ts';
import { findLayout, type Layout } from './layout.ts';
import type { CsvRecord } from './record-reader.ts';

/**
 * Returns the layout under the file's first header. `findLayout` alone may choose a later header
 * that has more rows, and skip the first part as titles. So the lines above its choice are searched
 * again for a header of the same table.
 */
export function firstLayout(
  records: readonly CsvRecord[],
  options: ImportOptions,
  tableNames?: readonly string[],
): Layout {
  const layout = findLayout(records, options, tableNames);
  const { header } = layout;
  if (header === undefined) return layout;
  const above = records.filter(({ line }) => line < header.line);
  const earlier = findLayout(above, options, tableNames);
  const row = above.find(({ line }) => line === earlier.firstDataLine);
  if (earlier.header === undefined || row === undefined) return layout;
  return isSameTable(earlier.header, row, header)
    ? firstLayout(above, options, tableNames)
    : layout;
}

/**
 * Whether two headers belong to one table: most of their names are shared, and `row` has a time
 * under one of those. This rules out a block of station data or a summary above the readings.
 */
function isSameTable(header: CsvRecord, row: CsvRecord, laterHeader: CsvRecord): boolean {
  const laterNames = new Set(namesOf(laterHeader).filter((name) => name !== ''));
  const names = namesOf(header);
  const shared = row.fields.filter((_, i) => laterNames.has(names[i] ?? ''));
  const fewest = Math.min(laterNames.size, names.filter((name) => name !== '').length);
  if (shared.length < 2 || shared.length * 2 <= fewest) return false;
  return shared.some((field) => isTimeKind(fieldKind(field)));
}
