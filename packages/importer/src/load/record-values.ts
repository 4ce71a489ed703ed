/** Takes single values out of a record. */
import type { PlannedColumn } from '../plan/column-converters.ts';
import { fieldOf } from '../plan/file-columns.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { isBad, type BadValue, type Value } from '../values/converters.ts';

/** The value for one column of a row. */
export function valueOf(column: PlannedColumn, { fields, storedAs }: CsvRecord): Value | BadValue {
  const { name, converter, role, source } = column;
  const field = role === 'time' ? fieldOf(column, fields) : fields[source.index]!;
  if (field === null) return null;
  const value = converter.convert(field, storedAs?.[source.index]);
  return isBad(value) ? { reason: `column ${name}: ${value.reason}` } : value;
}

/** Returns a copy that does not keep alive the large chunk from which the string was sliced. */
export function detached(text: string): string {
  return JSON.parse(JSON.stringify(text)) as string;
}
