/** Derives a table from the profile of a whole file. A guessed type holds every value of its column unchanged. */
import { hasInvalidBytes, type Precision } from '@tdnode/common';
import { ImportError, shown } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { encodingError } from '../read/csv-file.ts';
import { orderInHeading } from '../time/header-hints.ts';
import { isTimeName } from '../values/field-kind.ts';
import {
  columnNamed,
  partsOf,
  tbnameColumn,
  usedColumns,
  type Binding,
  type FileColumn,
} from './file-columns.ts';
import { qualifiedName, quoteName, type TableName } from './table-schema.ts';
import { findTime } from './time-columns.ts';

const MIN_STRING_BYTES = 16;
/** A little under the limit of a row in dialect 2, and of all tags. */
const MAX_STRING_BYTES = 16_000;
const UNIT_DIGITS = { s: 0, ms: 3, us: 6, ns: 9, excel: 3 } as const;

/** The columns and tags of a new table. Throws ImportError. */
export function deriveColumns(
  all: readonly FileColumn[],
  options: ImportOptions,
  notes: string[],
): Binding[] {
  if (all.some(({ heading }) => hasInvalidBytes(heading)))
    throw encodingError('the header is not valid UTF-8');
  const columns = usedColumns(all, options);
  const choice = findTime(columns, options);
  if (choice === undefined) throw noTimeColumn(columns);
  const { notes: alternatives, ...time } = choice;
  notes.push(...alternatives);
  const tags = new Set(options.tags?.map((name) => columnNamed(columns, name, 'tags')));
  const types = new Map(
    Array.from(options.types ?? [], ([name, type]) => [columnNamed(all, name, 'types'), type]),
  );
  if (tags.has(time.source))
    throw new ImportError(`option tags: ${time.source.name} is the timestamp`);
  if (options.time !== undefined && options.time_unit === undefined) {
    const { profile, name } = time.source;
    if (profile.pointNumbers > 0 && profile.epochUnit === undefined && !profile.isCompactDate)
      throw new ImportError(
        `the numbers in column ${name} have no known unit; set time_unit to s, ms, us, ns or excel`,
      );
  }
  const nameSource = tbnameColumn(columns, options);
  const hasOwnName = time.source.heading !== '' && time.clock === undefined;
  const timeName =
    hasOwnName || columns.some(({ name }) => name === 'ts') ? time.source.name : 'ts';
  const bindings: Binding[] = [{ name: timeName, type: 'timestamp', role: 'time', ...time }];
  for (const source of columns) {
    if (partsOf(time).includes(source) && !tags.has(source)) continue;
    const isTag = tags.has(source) || (source === nameSource && tags.size === 0);
    if (source === nameSource && !isTag) continue;
    const type = types.get(source) ?? guessType(source, isTag, options, notes);
    const name = source.name === 'tbname' ? 'table_name' : source.name;
    bindings.push({ name, type, role: isTag ? 'tag' : 'column', source });
  }
  if (!bindings.some(({ role }) => role === 'column'))
    throw new ImportError(
      "the file has no column of values beside the timestamp and the tags; if it has, name the separator, such as separator=' '",
    );
  if (nameSource !== undefined)
    bindings.push({ name: 'tbname', type: 'binary(192)', role: 'tbname', source: nameSource });
  return withRoomToGrow(bindings, types);
}

function noTimeColumn(columns: readonly FileColumn[]): ImportError {
  const likely = columns.find(({ heading }) => isTimeName(heading));
  const example = likely?.profile.firstText;
  if (example !== undefined)
    return new ImportError(
      `no column holds timestamps: line ${example.line} has ${shown(example.text)} in column ${likely!.name}, which is not a timestamp such as 2024-01-31 08:00:00`,
    );
  const remedy =
    columns.length === 1
      ? "name the separator, such as separator=' '"
      : "name it with time='<column>', and for numbers set time_unit to s, ms, us, ns or excel";
  return new ImportError(
    `no column holds timestamps such as 2024-01-31 08:00:00 or 1706688000; if one does, ${remedy}`,
  );
}

function guessType(
  { name, heading, profile }: FileColumn,
  isTag: boolean,
  options: ImportOptions,
  notes: string[],
): string {
  const { values, firstText, dateOrder, periods } = profile;
  const string = `binary(${Math.max(1, profile.maxBytes)})`;
  if (values === 0)
    return isTag || (profile.missing > 0 && profile.maxBytes === 0) ? string : 'double';
  if (profile.booleans === values) return 'bool';
  const isOrderKnown =
    options.date_order !== undefined ||
    dateOrder.disagreement(dateOrder.orders(orderInHeading(heading))) === undefined;
  const isInstant = periods.example === undefined || periods.lead < 0;
  if (profile.dates === values && !isTag && isOrderKnown && isInstant && profile.maxBytes >= 8)
    return 'timestamp';
  const { pointNumbers, commaNumbers } = profile;
  const numbers =
    options.decimal === undefined
      ? Math.max(pointNumbers, commaNumbers)
      : options.decimal === '.'
        ? pointNumbers
        : commaNumbers;
  if (numbers < values) {
    if (numbers * 2 >= values) {
      const cause =
        firstText === undefined
          ? 'it mixes decimal points and commas'
          : `line ${firstText.line} has ${shown(firstText.text)}`;
      notes.push(
        `column ${name} is stored as text because ${cause}; types='${name} double' refuses such rows instead`,
      );
    }
    return string;
  }
  if (profile.hasLeadingZero) return string;
  if (profile.integers === values) return profile.integerType ?? string;
  return isTag ? string : 'double';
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
  for (const { type, source, clock } of bindings) {
    if (type !== 'timestamp') continue;
    const { profile } = source;
    const unit = options.time_unit ?? profile.epochUnit;
    if (unit !== undefined && unit !== 'excel')
      digits = Math.max(digits, UNIT_DIGITS[unit] + profile.decimalDigits);
    digits = Math.max(digits, profile.secondDigits, clock?.profile.secondDigits ?? 0);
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
