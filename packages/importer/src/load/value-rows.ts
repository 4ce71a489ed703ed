/** Reads a small CSV file without timestamps, such as taosdemo's samples and tags, as lists of SQL literals. */
import {
  TextEncodingError,
  TextStreamDecoder,
  type Precision,
  type TimeZone,
} from '@tdnode/common';
import { binaryFormatOf } from '../bytes/signatures.ts';
import { encodingError } from '../bytes/text-input.ts';
import { ImportError, shownList } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { hasWidth } from '../plan/file-columns.ts';
import type { TableColumn } from '../plan/table-schema.ts';
import { detectDialect } from '../read/dialect.ts';
import { looseName } from '../read/names.ts';
import { BROKEN_REASON, RecordReader, type CsvRecord } from '../read/record-reader.ts';
import { ColumnProfile } from '../values/column-profile.ts';
import { converterFor, isNumericType, sqlTypeOf } from '../values/converter-for.ts';
import { isBad } from '../values/converters.ts';
import { fieldKind } from '../values/field-kind.ts';
import { isMissing } from '../values/numbers.ts';
import { literalOf } from '../write/literal.ts';

/** How the values are read. */
export interface ValueRowsContext {
  readonly options: ImportOptions;
  readonly precision: Precision;
  readonly zone?: TimeZone;
}

/** Fields match `columns` by position, or by name if the header names any. Throws ImportError if it names only some, and at the first bad row. */
export function readValueRows(
  bytes: Uint8Array,
  columns: readonly TableColumn[],
  { options, precision, zone }: ValueRowsContext,
): { readonly rows: string[][]; readonly notes: string[] } {
  const format = binaryFormatOf(bytes);
  if (format !== undefined)
    throw new ImportError(`the file is in the ${format} format; unpack it or save it as CSV`);
  const { text, hasBom } = decoded(bytes, options);
  const dialect = detectDialect({ text, hasBom, isWhole: true }, options, columns.length);
  const reader = new RecordReader(dialect);
  const all = [...reader.push(text), ...reader.end()].filter(
    ({ line }) => line > (options.skip ?? 0),
  );
  const start = firstRow(all, columns, options);
  const notes =
    start > 0 ? [`the lines up to ${all[start - 1]!.line} are not data, and skipped`] : [];
  const records = all.slice(start);
  const empty = records.find(({ fields }) => fields.every((field) => field === null));
  if (empty !== undefined) notes.push(`line ${empty.line} has no values and is a row of NULLs`);
  const sources = sourcesOf(columns, all.slice(0, start));
  for (const record of records) {
    if (hasWidth(record, columns.length)) continue;
    const reason = record.isBroken
      ? BROKEN_REASON
      : `${record.fields.length} field(s) instead of ${columns.length}`;
    throw new ImportError(`line ${record.line}: ${reason}`);
  }
  const profiles = sources.map((source) => {
    const profile = new ColumnProfile();
    for (const { fields, line } of records) profile.add(fields[source]!, line);
    return profile;
  });
  const numeric = profiles.filter((_, i) => isNumericType(columns[i]!.type));
  const context = {
    options,
    precision,
    numeric,
    notes,
    separator: dialect.separator,
    zone,
  };
  // The columns are given, and SQL rounds too.
  const fractions = options.fractions === 'refuse' ? 'refuse' : 'round';
  const converters = columns.map((column, i) =>
    converterFor({ ...column, profile: profiles[i]!, fractions }, context),
  );
  const types = columns.map(({ type }) => sqlTypeOf(type));
  const rows = records.map(({ fields, line }) =>
    converters.map((converter, i) => {
      const field = fields[sources[i]!]!;
      const value = field === null ? null : converter.convert(field);
      if (!isBad(value)) return literalOf(value, types[i]!);
      throw new ImportError(`line ${line}: column ${columns[i]!.name}: ${value.reason}`);
    }),
  );
  return { rows, notes };
}

function decoded(
  bytes: Uint8Array,
  { encoding }: ImportOptions,
): { text: string; hasBom: boolean } {
  try {
    const decoder = new TextStreamDecoder(encoding);
    return { text: decoder.push(bytes) + decoder.end(), hasBom: decoder.hasBom };
  } catch (error) {
    throw error instanceof TextEncodingError ? encodingError(error) : error;
  }
}

/** Leading lines are titles or the header if they have no value, and cannot be rows. */
function firstRow(
  records: readonly CsvRecord[],
  columns: readonly TableColumn[],
  { header }: ImportOptions,
): number {
  if (header !== undefined) return header ? Math.min(1, records.length) : 0;
  const isWord = (field: string | null): boolean =>
    field !== null &&
    fieldKind(field) === 'text' &&
    !isMissing(field) &&
    !/^(?:true|false|0x[\da-f]+)$/i.test(field);
  const isText = (record: CsvRecord): boolean => {
    if (indexesByName(record, columns) !== undefined) return true;
    if (record.isBroken || !record.fields.every((field) => field === null || isWord(field)))
      return false;
    return (
      !hasWidth(record, columns.length) ||
      columns.some(({ type }, i) => !type.includes('(') && isWord(record.fields[i]!))
    );
  };
  const isBlank = ({ fields }: CsvRecord): boolean => fields.every((field) => field === null);
  const end = records.findIndex((record) => !isText(record) && !isBlank(record));
  return end > 0 && records.slice(0, end).some((record) => !isBlank(record)) ? end : 0;
}

/** The field of each column, given the lines above the rows. Throws ImportError. */
function sourcesOf(columns: readonly TableColumn[], titles: readonly CsvRecord[]): number[] {
  const byName = titles
    .map((record) => indexesByName(record, columns))
    .find((found) => found !== undefined);
  if (byName !== undefined) return byName;
  const names = new Set(columns.map(({ name }) => looseName(name)));
  const isKnown = (field: string | null): boolean => names.has(looseName(field ?? ''));
  const header = titles.find(
    (record) => hasWidth(record, columns.length) && record.fields.some(isKnown),
  );
  if (header === undefined) return columns.map((_, i) => i);
  // By position, a field would be stored under another name than its own.
  throw new ImportError(
    `line ${header.line}: the header names ${shownList(header.fields.map((field) => field ?? ''))}, but the columns are (${columns.map(({ name }) => name).join(', ')}); ` +
      `use their names, or set skip='${header.line}' to match them by position`,
  );
}

function indexesByName(
  { fields }: CsvRecord,
  columns: readonly TableColumn[],
): number[] | undefined {
  const names = fields.map((field) => looseName(field ?? ''));
  const indexes = columns.map(({ name }) => names.indexOf(looseName(name)));
  return indexes.every((index) => index >= 0 && index < columns.length) &&
    new Set(indexes).size === columns.length
    ? indexes
    : undefined;
}
