/** The columns of a file: their names and profiles, and their bindings to a table. */
import { ImportError, shown } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { distinctName, looseName, signedName, sqlName, withoutUnit } from '../read/names.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import type { TableFile } from '../read/table-file.ts';
import { ColumnProfile } from '../values/column-profile.ts';
import type { TimePattern } from '../values/time-pattern.ts';
import { unitInLabel } from '../values/units.ts';
import { clockText } from './digit-clock.ts';

/** One column of a file. */
export interface FileColumn {
  readonly index: number;
  /** The column's text in the header; empty without a header. */
  readonly heading: string;
  /** Unique and usable in SQL; `c0`, `c1`, … without a header. */
  readonly name: string;
  /** Its name up to release 0.4.0, which dropped signs and numbered equal names by their order. */
  readonly formerName: string;
  readonly profile: ColumnProfile;
}

/** Where the values of a table's column come from. */
export interface Binding extends TimeSource {
  readonly name: string;
  readonly type: string;
  readonly role: 'time' | 'column' | 'tag' | 'tbname';
}

/** The columns that make up a value. Only the timestamp has more than `source`. */
export interface TimeSource {
  readonly source: FileColumn;
  /** The time of day, if `source` has only the date. */
  readonly clock?: FileColumn | undefined;
  /** Set if `clock` has no separators, as in `093500`; see `DigitClock`. */
  readonly clockDigits?: number | undefined;
  /** What follows the time of day: AM or PM, or an offset. */
  readonly suffix?: FileColumn | undefined;
  /** Replaces `clock` and `suffix`: the further columns for `pattern`, or for `hasBareHour`. */
  readonly others?: readonly FileColumn[] | undefined;
  readonly pattern?: TimePattern | undefined;
  /** `others` has the hour as a number, and perhaps the minute and the second. */
  readonly hasBareHour?: boolean | undefined;
  /** Milliseconds that are added to the time. */
  readonly milliseconds?: FileColumn | undefined;
}

/** The columns of a file, with empty profiles. Throws ImportError. */
export function fileColumns(
  { layout: { header, width, units: unitLines }, types }: TableFile,
  { units }: ImportOptions,
): FileColumn[] {
  const headings = Array.from({ length: width }, (_, index) => {
    const text = header?.fields[index] ?? '';
    return (index === 0 ? text.replace(/^#+/, '') : text).trim();
  });
  const names = numbered(namesOf(headings));
  const formerNames = numbered(headings.map(sqlName));
  const columns = headings.map((heading, index) => ({
    index,
    heading,
    name: names[index]!,
    formerName: formerNames[index]!,
    profile: new ColumnProfile(types?.[index]),
  }));
  for (const [name, unit] of units ?? []) {
    const { index, heading, profile } = columnNamed(columns, name, 'units');
    const labels = [heading, ...unitLines.map(({ fields }) => `(${fields[index] ?? ''})`)];
    profile.unit = unit;
    profile.statedUnit = labels
      .map(unitInLabel)
      .find((stated) => stated !== undefined && stated !== unit);
  }
  return columns;
}

/** Different headings get different names, whatever their order. */
function namesOf(headings: readonly string[]): string[] {
  const names = headings.map(signedName);
  const firstHeadings = new Map<string, string>();
  const shared = new Set<string>();
  for (const [i, name] of names.entries()) {
    if (!firstHeadings.has(name)) firstHeadings.set(name, headings[i]!);
    else if (firstHeadings.get(name) !== headings[i]) shared.add(name);
  }
  return names.map((name, i) =>
    shared.has(name) && name !== headings[i] ? distinctName(headings[i]!) : name,
  );
}

/** Only their positions can tell apart columns with the same heading, or with none. */
function numbered(names: readonly string[]): string[] {
  const taken = new Set<string>();
  return names.map((given, index) => {
    const base = given || `c${index}`;
    let name = base;
    for (let i = 2; taken.has(name); i++) name = `${base}_${i}`;
    taken.add(name);
    return name;
  });
}

/** Whether a record has a field for each column, and no value beyond them. */
export function hasWidth({ fields, isBroken }: CsvRecord, width: number): boolean {
  if (isBroken || fields.length < width) return false;
  for (let i = width; i < fields.length; i++) if (fields[i] !== null) return false;
  return true;
}

/** Adds rows to the profiles of their columns. */
export function profileRows(columns: readonly FileColumn[], rows: readonly CsvRecord[]): void {
  for (const row of rows) {
    if (!hasWidth(row, columns.length)) continue;
    for (const { index, profile } of columns)
      profile.add(row.fields[index]!, row.line, row.storedAs?.[index]);
  }
}

/** The column that an option names; throws ImportError. */
export function columnNamed(
  columns: readonly FileColumn[],
  name: string,
  option: string,
): FileColumn {
  const found =
    columns.find((column) => column.name === name) ??
    columns.find((column) => column.heading === name) ??
    columns.find((column) => looseName(column.name) === looseName(signedName(name))) ??
    columns.find((column) => column.formerName === name) ??
    columns.find((column) => looseName(column.formerName) === looseName(name));
  if (found !== undefined) return found;
  const withUnit = columns.filter(
    ({ heading }) => looseName(withoutUnit(heading)) === looseName(name),
  );
  // A name without its unit must be unambiguous: `p` matches neither of `p (kW)` and `p (bar)`.
  if (withUnit.length === 1 && looseName(name) !== '') return withUnit[0]!;
  const known = columns.map((column) => column.name).join(', ');
  throw new ImportError(
    `option ${option}: the file has no column ${shown(name)}; its columns are ${known}`,
  );
}

/** Returns the columns that the option `ignore` does not exclude. */
export function usedColumns(
  columns: readonly FileColumn[],
  { ignore = [] }: ImportOptions,
): FileColumn[] {
  const ignored = new Set(ignore.map((name) => columnNamed(columns, name, 'ignore')));
  return columns.filter((column) => !ignored.has(column));
}

/** The column with the names of child tables, if there is one. */
export function tbnameColumn(
  columns: readonly FileColumn[],
  { tbname }: ImportOptions,
): FileColumn | undefined {
  if (tbname !== undefined) return columnNamed(columns, tbname, 'tbname');
  return columns.find(({ name }) => name === 'tbname');
}

/** The columns from which a value is joined. */
export function partsOf(time: TimeSource): FileColumn[] {
  const { source, clock, suffix, others = [], milliseconds } = time;
  return [source, clock, suffix, ...others, milliseconds].filter((column) => column !== undefined);
}

/** A row's value. A missing part of a time becomes `?`, which makes it invalid. */
export function fieldOf(
  { source, clock, clockDigits, suffix, others, hasBareHour }: TimeSource,
  fields: CsvRecord['fields'],
): string | null {
  let field = fields[source.index] ?? null;
  if (field === null) return null;
  if (others !== undefined) {
    const parts = others.map(({ index }) => fields[index] ?? '?');
    if (hasBareHour !== true) return [field, ...parts].join(' ');
    return `${field} ${parts.join(':')}${parts.length === 1 ? ':00' : ''}`;
  }
  if (clock !== undefined) {
    const text = fields[clock.index] ?? '?';
    field += ` ${clockDigits === undefined ? text : clockText(text, clockDigits)}`;
  }
  return suffix === undefined ? field : `${field} ${fields[suffix.index] ?? '?'}`;
}
