/** Derives a table from the profile of a whole file. */
import type { Precision } from '@tdnode/common';
import { quoteName } from '@tdnode/sql';
import { ImportError, shown } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import type { TableFile } from '../read/table-file.ts';
import { majority } from '../values/column-format.ts';
import { isTimeName } from '../values/field-kind.ts';
import { declaredType, guessType } from './column-type.ts';
import {
  columnNamed,
  partsOf,
  tbnameColumn,
  usedColumns,
  type Binding,
  type FileColumn,
} from './file-columns.ts';
import { qualifiedName, type TableName } from './table-schema.ts';
import { findTime } from './time-columns.ts';

const MIN_STRING_BYTES = 16;
/** A little under the limit of a row in dialect 2, and of all tags. */
const MAX_STRING_BYTES = 16_000;
const NAME_SEPARATOR = "name the separator, such as separator=' ' or 'spaces'";
const UNIT_DIGITS = { s: 0, ms: 3, us: 6, ns: 9, excel: 3 } as const;

/** The columns and tags of a new table. Throws ImportError. */
export function deriveColumns(
  all: readonly FileColumn[],
  { format, sample, types: declared }: TableFile,
  options: ImportOptions,
  notes: string[],
): Binding[] {
  const columns = usedColumns(all, options);
  const tags = new Set(options.tags?.map((name) => columnNamed(columns, name, 'tags')));
  const nameSource = tbnameColumn(columns, options);
  const keys = nameSource === undefined ? [...tags] : [...tags, nameSource];
  const choice = findTime(columns, { columns, keys, sample, options });
  if (choice === undefined) throw noTimeColumn(columns, format);
  const { notes: alternatives, ...time } = choice;
  notes.push(...alternatives);
  const types = new Map(
    Array.from(options.types ?? [], ([name, type]) => [columnNamed(all, name, 'types'), type]),
  );
  if (tags.has(time.source))
    throw new ImportError(`option tags: ${time.source.name} is the timestamp`);
  if (options.time !== undefined && options.time_unit === undefined && time.pattern === undefined) {
    const { profile, name } = time.source;
    if (profile.pointNumbers > 0 && profile.epochUnit === undefined && !profile.isCompactDate)
      throw new ImportError(
        `the numbers in column ${name} have no known unit; set time_unit to s, ms, us, ns or excel, or give a pattern with time_format`,
      );
  }
  const hasOwnName = time.source.heading !== '' && (time.clock ?? time.others?.[0]) === undefined;
  const timeName =
    hasOwnName || columns.some(({ name }) => name === 'ts') ? time.source.name : 'ts';
  const bindings: Binding[] = [{ name: timeName, type: 'timestamp', role: 'time', ...time }];
  const decimal = options.decimal ?? majority(columns.map(({ profile }) => profile));
  const typeOf = (source: FileColumn, isTag: boolean): string => {
    if (source.profile.unit !== undefined) return 'double';
    if (declared === undefined) return guessType(source, { isTag, decimal }, options, notes);
    return declaredType(source, declared[source.index]!, notes);
  };
  for (const source of columns) {
    if (partsOf(time).includes(source) && !tags.has(source)) continue;
    const isTag = tags.has(source) || (source === nameSource && tags.size === 0);
    if (source === nameSource && !isTag) continue;
    const type = types.get(source) ?? typeOf(source, isTag);
    const name = source.name === 'tbname' ? 'table_name' : source.name;
    bindings.push({ name, type, role: isTag ? 'tag' : 'column', source });
  }
  if (!bindings.some(({ role }) => role === 'column'))
    throw new ImportError(
      'the file has no column of values beside the timestamp and the tags' +
        (format === 'CSV' ? `; if it has, ${NAME_SEPARATOR}` : ''),
    );
  if (nameSource !== undefined)
    bindings.push({ name: 'tbname', type: 'binary(192)', role: 'tbname', source: nameSource });
  return withRoomToGrow(bindings, types);
}

function noTimeColumn(columns: readonly FileColumn[], format: TableFile['format']): ImportError {
  const none = 'no column holds timestamps such as 2024-01-31 08:00:00 or 1706688000';
  if (columns.length === 1 && format === 'CSV')
    return new ImportError(`${none}; if one does, ${NAME_SEPARATOR}`);
  const array = columns.find(({ profile }) => profile.firstText?.text.startsWith('[') === true);
  if (array !== undefined && format === 'JSON')
    return new ImportError(
      `${none}; each JSON object is one row, so if the rows are in the array ${shown(array.heading)}, extract it first`,
    );
  const likely = columns.find(({ heading }) => isTimeName(heading));
  const example = likely?.profile.firstText;
  if (example !== undefined)
    return new ImportError(
      `no column holds timestamps: line ${example.line} has ${shown(example.text)} in column ${likely!.name}, which is not a timestamp such as 2024-01-31 08:00:00; give its pattern, such as time_format='DD.MM.YYYY HH24:MI'`,
    );
  return new ImportError(
    `${none}; if one does, name it with time='<column>', and for numbers set time_unit to s, ms, us, ns or excel, or for other forms time_format`,
  );
}

/** Widens guessed string types to a power of two, if the row or the tags still fit. */
function withRoomToGrow(
  bindings: readonly Binding[],
  given: ReadonlyMap<FileColumn, string>,
): Binding[] {
  const widthOf = ({ type }: Binding): number =>
    Number(/\d+/.exec(type)?.[0] ?? 8) * (type.startsWith('nchar') ? 4 : 1) + 2;
  const widened = bindings.map((binding) => {
    if (
      given.has(binding.source) ||
      binding.role === 'tbname' ||
      !binding.type.startsWith('binary')
    )
      return binding;
    const bytes =
      2 ** Math.ceil(Math.log2(Math.max(MIN_STRING_BYTES, binding.source.profile.maxBytes)));
    return { ...binding, type: `binary(${bytes})` };
  });
  const fits = (role: Binding['role']): boolean =>
    widened.filter((one) => one.role === role).reduce((sum, one) => sum + widthOf(one), 0) <=
    MAX_STRING_BYTES;
  return bindings.map((binding, i) => (fits(binding.role) ? widened[i]! : binding));
}

/** The precision that keeps all timestamps of a file. */
export function precisionFor(bindings: readonly Binding[], options: ImportOptions): Precision {
  let digits = 0;
  for (const { type, source, clock, clockDigits, pattern } of bindings) {
    if (type !== 'timestamp') continue;
    if (pattern !== undefined) {
      digits = Math.max(digits, pattern.fractionDigits);
      continue;
    }
    const { profile } = source;
    const unit = options.time_unit ?? profile.epochUnit;
    if (unit !== undefined && unit !== 'excel')
      digits = Math.max(digits, UNIT_DIGITS[unit] + profile.decimalDigits);
    digits = Math.max(digits, profile.secondDigits, clock?.profile.secondDigits ?? 0);
    if (clockDigits !== undefined) digits = Math.max(digits, clock!.profile.decimalDigits);
  }
  return digits > 6 ? 'ns' : digits > 3 ? 'us' : 'ms';
}

/** The statement that creates the table, or the supertable if there are tags. */
export function createStatement(table: TableName, bindings: readonly Binding[]): string {
  const list = (...roles: Binding['role'][]): string =>
    bindings
      .filter(({ role }) => roles.includes(role))
      .map(({ name, type }) => `${quoteName(name)} ${type}`)
      .join(', ');
  const tags = list('tag');
  return `create table if not exists ${qualifiedName(table)} (${list('time', 'column')})${tags === '' ? '' : ` tags (${tags})`}`;
}
