/** Matches the columns of a file to those of an existing table: by name if the header has any of its names, else by position. */
import { ImportError, shown, shownList } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import type { TableFile } from '../read/table-file.ts';
import type { ColumnProfile } from '../values/column-profile.ts';
import { isTimeName } from '../values/field-kind.ts';
import {
  columnNamed,
  partsOf,
  tbnameColumn,
  usedColumns,
  type Binding,
  type FileColumn,
} from './file-columns.ts';
import { isOtherHeading, lostHeadingNotes, matchNames } from './match-names.ts';
import { checkSkippedNames } from './skipped-names.ts';
import type { TableColumn, TableSchema } from './table-schema.ts';
import { timeOption } from './time-candidates.ts';
import { checkPlacedTime, findTime, type TimeChoice, type TimeClues } from './time-columns.ts';
import { halfOfDay } from './time-parts.ts';

type Slot = TableColumn & Pick<Binding, 'role'>;

const MAX_LISTED = 8;
const TBNAME: Slot = { name: 'tbname', type: 'binary(192)', role: 'tbname' };

/** The inputs of column matching, besides the file's columns. */
export interface MatchContext {
  readonly schema: TableSchema;
  /** The statement's column list. */
  readonly listed: readonly string[] | undefined;
  readonly options: ImportOptions;
  readonly file: TableFile;
  readonly notes: string[];
  /** Receives the columns for `ImportPlan.vacantColumns`. */
  readonly vacantColumns: FileColumn[];
  /** Receives `ImportPlan.bindingsByPosition`. */
  readonly bindingsByPosition: Binding[];
}

/** A `MatchContext` with what the choice of the time needs. */
interface Matching extends MatchContext {
  readonly timeClues: TimeClues;
}

/**
 * Binds file columns to table columns. Throws ImportError if a file column has no counterpart, or
 * the match is ambiguous.
 */
export function matchColumns(all: readonly FileColumn[], context: MatchContext): Binding[] {
  const { schema, listed, options, notes } = context;
  const isSupertable = schema.tags.length > 0;
  if (!isSupertable && (options.tags !== undefined || options.tbname !== undefined))
    throw new ImportError(
      'the options tags and tbname need a supertable, but this table exists and is not one',
    );
  if (options.types !== undefined) notes.push('the table exists, so the option types is not used');
  const slots = slotsOf(schema, listed);
  let columns = usedColumns(all, options);
  const nameSource =
    isSupertable && !slots.includes(TBNAME) ? tbnameColumn(columns, options) : undefined;
  const keys = [...matchNames(columns, schema.tags).keys()];
  if (nameSource !== undefined) keys.push(nameSource);
  const timeClues = { columns, keys, options, sample: context.file.sample, areUnplaced: true };
  // A column may name the child table and also be one of its tags.
  if (nameSource !== undefined && matchNames([nameSource], slots).size === 0)
    columns = columns.filter((column) => column !== nameSource);
  const bindings = match(columns, slots, { ...context, timeClues });
  if (nameSource !== undefined) bindings.push({ ...TBNAME, source: nameSource });
  if (!bindings.some(({ role }) => role === 'time'))
    throw new ImportError(
      `no column of the file is the timestamp ${schema.columns[0]!.name}; name it with time='<column>'`,
    );
  if (!bindings.some(({ role }) => role === 'tag' || role === 'tbname') && isSupertable) {
    const tags = schema.tags.map(({ name }) => name).join(', ');
    throw new ImportError(
      `the table is a supertable, so the file needs a column tbname or one of its tags (${tags}); or import into a child table`,
    );
  }
  for (const name of options.tags ?? []) {
    const column = columnNamed(all, name, 'tags');
    if (!bindings.some(({ role, source }) => role === 'tag' && source === column))
      throw new ImportError(
        `option tags: the supertable exists, and ${shown(name)} is not one of its tags`,
      );
  }
  if (listed === undefined && options.time === undefined) checkTime(bindings, timeClues);
  return bindings;
}

/** Throws ImportError if the column that is left for the timestamp loses rows that another would keep. */
function checkTime(bindings: readonly Binding[], clues: TimeClues): void {
  const time = bindings.find(({ role }) => role === 'time')!;
  // No check is needed if the user has in effect chosen the column: it has the name of the table's
  // timestamp, or the file has no header and so only its order counts.
  if (time.source.heading === '' || matchNames(partsOf(time), [time]).size > 0) return;
  const keys = bindings
    .filter(({ role }) => role === 'tag' || role === 'tbname')
    .map(({ source }) => source);
  checkPlacedTime(time, { ...clues, keys });
}

function slotsOf({ columns, tags }: TableSchema, listed: readonly string[] | undefined): Slot[] {
  const slots: Slot[] = [
    ...columns.map((column, i): Slot => ({ ...column, role: i === 0 ? 'time' : 'column' })),
    ...tags.map((tag): Slot => ({ ...tag, role: 'tag' })),
  ];
  return (
    listed?.map((name, i) => {
      const slot =
        name === 'tbname' && tags.length > 0 ? TBNAME : slots.find((one) => one.name === name);
      if (slot === undefined) throw new ImportError(`the table has no column ${shown(name)}`);
      if (listed.indexOf(name) < i)
        throw new ImportError(`the column ${shown(name)} is listed twice`);
      return slot;
    }) ?? slots
  );
}

function match(used: readonly FileColumn[], slots: readonly Slot[], context: Matching): Binding[] {
  const { listed, options, notes, file } = context;
  const earlierNotes = notes.length;
  const named = matchNames(used, slots);
  notes.push(...lostHeadingNotes(named));
  const columns = withoutSurplus(used, slots, named, notes);
  const hasOrder = mayGoByPosition(named, context);
  if (named.size > 0 && listed === undefined) matchUnheaded(columns, slots, named);
  const timeSlot = slots.find(({ role }) => role === 'time');
  const namedTime = [...named].find(([, slot]) => slot === timeSlot)?.[0];
  const time = timeAmong(columns, slots, named, namedTime, hasOrder, context);
  if (namedTime === undefined) notes.push(...(time?.notes ?? []));
  const lesserParts = [time?.suffix, time?.milliseconds, ...(time?.others ?? [])];
  const rest = columns.filter(
    (column) => column !== time?.clock && (!lesserParts.includes(column) || named.has(column)),
  );
  const bind = (slot: Slot, source: FileColumn): Binding => {
    if (slot !== timeSlot) return { ...slot, source };
    const { clockDigits, others, pattern, hasBareHour, milliseconds } = time ?? {};
    if (others !== undefined)
      return { ...slot, source, others, pattern, hasBareHour, milliseconds };
    // AM or PM belongs to the time even if the table also has a column for it.
    const suffix = time?.suffix ?? halfOfDay(time?.clock ?? source, columns);
    return { ...slot, source, clock: time?.clock, clockDigits, suffix, milliseconds };
  };
  const isDisplaced =
    namedTime !== undefined &&
    time !== undefined &&
    rest.includes(namedTime) &&
    namedTime !== time.source;
  // Matching by position would swap the two columns, and store each under the other's name.
  if (isDisplaced && named.has(time.source) && listed === undefined)
    throw displacedTime(namedTime, time);
  if (time !== undefined && timeSlot !== undefined) {
    if (namedTime !== undefined) named.delete(namedTime);
    named.set(time.source, timeSlot);
  }
  const misplaced = rest.find((column, i) =>
    named.has(column) ? named.get(column) !== slots[i] : isOtherHeading(column, slots[i]),
  );
  if (
    hasOrder &&
    rest.length === slots.length &&
    (misplaced === undefined || (listed !== undefined && options.time === undefined))
  ) {
    if (misplaced !== undefined && misplaced.heading !== '')
      notes.push(
        `the column list decides the order, although the header has ${shown(misplaced.heading)} in another place`,
      );
    const bindings = slots.map((slot, i) => bind(slot, rest[i]!));
    if (listed === undefined) checkPositions(bindings, named, context);
    return bindings;
  }
  const unknown = rest.filter((column) => !named.has(column));
  if (unknown.length === 0) return rest.map((source) => bind(named.get(source)!, source));
  const vacant = unknown.filter((column) => isVacant(column, file));
  if (vacant.length > 0) {
    // Empty columns need no counterpart in the table. The others may fit without them, so match
    // again.
    notes.length = earlierNotes;
    notes.push(
      `the table has no column for ${shownList(vacant.map(({ heading }) => heading))}, which the rows leave out`,
    );
    context.vacantColumns.push(...vacant);
    return match(
      used.filter((column) => !vacant.includes(column)),
      slots,
      context,
    );
  }
  if (isDisplaced) throw displacedTime(namedTime, time);
  checkTimeParts(unknown, (time ?? namedTime) !== undefined ? undefined : timeSlot, time);
  throw mismatch(rest, unknown, slots, file);
}

/**
 * Adds a note on the columns that were matched only by position. Throws ImportError if a skipped
 * line has the table's names in another order.
 */
function checkPositions(
  bindings: readonly Binding[],
  named: ReadonlyMap<FileColumn, Slot>,
  { file, notes, bindingsByPosition }: MatchContext,
): void {
  const guessed = bindings.filter(({ role, source }) => role !== 'time' && !named.has(source));
  if (guessed.length > 0) {
    checkSkippedNames(bindings, file);
    bindingsByPosition.push(...bindings);
  }
  const renamed = guessed
    .filter(({ source }) => source.heading !== '')
    .map(({ source, name }) => `${shown(source.heading)} to ${name}`);
  if (renamed.length > 0)
    notes.push(
      `the header has other names than the table, so columns go by position: ${renamed.slice(0, MAX_LISTED).join(', ')}${renamed.length > MAX_LISTED ? ', …' : ''}`,
    );
}

/**
 * Throws ImportError with a hint if an unmatched column looks like the timestamp, or like the time
 * of day of `time`. `unboundTime` is the table's timestamp, if no column of the file matches it.
 */
function checkTimeParts(
  unknown: readonly FileColumn[],
  unboundTime: Slot | undefined,
  time: TimeChoice | undefined,
): void {
  const likelyTime = unknown.find(({ heading }) => isTimeName(heading));
  if (unboundTime !== undefined && likelyTime !== undefined)
    throw new ImportError(
      `no column of the file is recognized as the timestamp ${unboundTime.name}; if it is ${shown(likelyTime.heading)}, set time='${likelyTime.name}', and for numbers set time_unit to s, ms, us, ns or excel, or for other forms time_format`,
    );
  const clock = unknown.find(({ profile }) => profile.timesOfDay > 0);
  if (clock !== undefined && time?.clock === undefined && time?.source.profile.isDay === true)
    throw new ImportError(
      `the table has no column ${clock.name}; set time='${time.source.name},${clock.name}' if it is the time of day, or else ignore='${clock.name}'`,
    );
}

/** Whether a column has a heading, but lies beyond the last value of the sample's rows. */
function isVacant({ index, heading, profile }: FileColumn, { layout }: TableFile): boolean {
  return heading !== '' && index >= layout.filled && profile.values + profile.missing === 0;
}

/** Whether the order of the file's columns may decide where they go. */
function mayGoByPosition(
  named: ReadonlyMap<FileColumn, Slot>,
  { file, listed }: MatchContext,
): boolean {
  // The order of JSON's keys means nothing.
  if (file.format === 'JSON') return false;
  // A header with one of the table's names uses its vocabulary, so another name is another quantity.
  return listed !== undefined || named.size === 0;
}

/** Matches each column without a heading to the one that a new table would have for it, such as `c2`. */
function matchUnheaded(
  columns: readonly FileColumn[],
  slots: readonly Slot[],
  named: Map<FileColumn, Slot>,
): void {
  const taken = new Set(named.values());
  for (const column of columns.filter(({ heading }) => heading === '')) {
    const slot = slots.find(({ name }) => name === column.name);
    if (slot !== undefined && !taken.has(slot)) named.set(column, slot);
  }
}

/** The columns of the timestamp; undefined if the name or the position of a single one decides. */
function timeAmong(
  columns: readonly FileColumn[],
  slots: readonly Slot[],
  named: ReadonlyMap<FileColumn, Slot>,
  namedTime: FileColumn | undefined,
  hasOrder: boolean,
  { options, timeClues }: Matching,
): TimeChoice | undefined {
  if (options.time !== undefined) return findTime(columns, timeClues);
  // If each column of the file fits a column of the table, none are joined to form the time.
  const hasPlaceForAll =
    hasOrder &&
    columns.length === slots.length &&
    !columns.some((column, i) => named.has(column) && named.get(column) !== slots[i]);
  if (hasPlaceForAll) return undefined;
  const time = findTime(
    columns.filter((column) => !named.has(column) || column === namedTime),
    timeClues,
  );
  return namedTime === undefined || time?.source === namedTime || time?.clock === namedTime
    ? time
    : undefined;
}

/** Leaves out what only the exporting program needs: a separator at the end of each line, and unnamed row numbers. */
function withoutSurplus(
  columns: readonly FileColumn[],
  slots: readonly Slot[],
  named: ReadonlyMap<FileColumn, Slot>,
  notes: string[],
): readonly FileColumn[] {
  const kept = [...columns];
  const isUnused = ({ heading, profile }: FileColumn): boolean =>
    heading === '' && profile.values + profile.missing === 0;
  while (kept.length > slots.length && isUnused(kept.at(-1)!)) kept.pop();
  const [first] = kept;
  if (first === undefined || !areRowNumbers(first, kept.slice(1), slots, named)) return kept;
  notes.push('the first column has no name and is skipped as row numbers');
  return kept.slice(1);
}

/** Whether a first column has integers and no heading, and the table needs only the others. */
function areRowNumbers(
  { heading, profile }: FileColumn,
  others: readonly FileColumn[],
  slots: readonly Slot[],
  named: ReadonlyMap<FileColumn, Slot>,
): boolean {
  // Half of the values suffice, since a footer may have text in the column of row numbers.
  if (heading !== '' || profile.integers * 2 < profile.values) return false;
  const unnamed = others.filter((column) => !named.has(column));
  const hasNamedTime = [...named.values()].some(({ role }) => role === 'time');
  if (hasNamedTime && unnamed.length === 0) return true;
  const holdsTimes = (one: ColumnProfile): boolean =>
    one.isDate || one.isCompactDate || one.epochUnit !== undefined;
  // The integers may be the timestamps, or the file may have no header at all.
  if (holdsTimes(profile) || others.some((column) => column.heading === '')) return false;
  if (!hasNamedTime && !unnamed.some((column) => holdsTimes(column.profile))) return false;
  // If the statement's column list does not begin with the timestamp, it may have a column for the
  // row numbers. They are then skipped only if the other columns fill the list.
  return slots[0]?.role === 'time' || others.length >= slots.length;
}

/** The option `time` names other columns than the one that has the name of the table's timestamp. */
function displacedTime({ name }: FileColumn, time: TimeChoice): ImportError {
  const option = timeOption(time);
  return new ImportError(
    `option time: the table exists, and its timestamp is ${name}, which cannot change; to time the rows by ${option}, drop the table or import into a new one, ` +
      `or add ignore='${name}' to store ${option} in that column`,
  );
}

function mismatch(
  columns: readonly FileColumn[],
  unknown: readonly FileColumn[],
  slots: readonly Slot[],
  { format, separator }: TableFile,
): ImportError {
  const expected = `(${slots.map(({ name }) => name).join(', ')})`;
  const names = unknown.map(({ name }) => name).join(', ');
  if (format === 'JSON')
    return new ImportError(
      `the objects have the keys ${names}, which the table's columns ${expected} do not include; add them to the table, or skip them with ignore='${names}'`,
    );
  if (columns.length === 1 && format === 'CSV')
    return new ImportError(
      `the lines have a single field, but the table has the columns ${expected}; name the separator, such as separator=' ' or 'spaces'`,
    );
  if (columns.every(({ heading }) => heading === '')) {
    const syntax = separator === undefined ? '' : ` (separator ${shown(separator)})`;
    return new ImportError(
      `the file has no header and ${columns.length} fields per line${syntax}, which do not fit the columns ${expected}; ` +
        "list the file's columns, as in insert into t (ts, a) file …, or skip some, as in ignore='c2'",
    );
  }
  const remedies = `skip them with ignore='${names}', or list the table's columns in the file's order, as in insert into t (ts, a) file …`;
  if (unknown.every(({ heading }) => heading === ''))
    return new ImportError(
      `the header has no names for ${names}, so they fit none of the table's columns ${expected}; ${remedies}`,
    );
  return new ImportError(
    `the header names ${names}, which the table's columns ${expected} do not include; ${remedies}`,
  );
}
