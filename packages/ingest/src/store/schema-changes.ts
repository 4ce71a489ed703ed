/**
 * How a stable follows what is sent: which statements make its columns and tags fit the rows of a request. Pure. Rows that
 * no statement helps are dropped, each with its reason.
 */
import { SqlType, type Column, type Schema } from '@tdnode/common';
import { printName } from '@tdnode/sql';
import type { FieldColumn } from '../points/field-column.ts';
import type { FieldKind } from '../points/field-kind.ts';
import type { MeasurementRows } from '../points/measurement-rows.ts';
import type { NewSeries } from '../points/point-batch.ts';
import type { SeriesKey } from '../points/series-key.ts';

/** The tag of series that have none: a stable has at least one. */
export const TAG_OF_NONE = '_tag_null';

/**
 * Options of databases that a protocol makes: times as exact as they are sent, kept for ever, and fields that are sent apart
 * merged, as senders of these protocols expect.
 */
export const NEW_DATABASE = "precision 'ns' keep 36500 update 2";

/** Columns but the time, and tags, that a stable may have. */
const FIELDS_MAX = 1023;
const TAGS_MAX = 128;
/** Longest names of a stable, and of columns and tags, bytes. */
const STABLE_NAME_MAX = 192;
const COLUMN_NAME_MAX = 64;
/** Longest string of a column, and longest value of a tag, bytes and characters. */
const TEXT_MAX = 16_000;
const TAG_MAX = 4_000;
/** The least length that a column of strings is made with. */
const TEXT_MIN = 16;

/** Types of new columns. */
const newTypes: { readonly [K in Exclude<FieldKind, 'string'>]: string } = {
  float: 'double',
  integer: 'bigint',
  unsigned: 'bigint unsigned',
  boolean: 'bool',
};

/** What a stable needs before the rows can be stored. */
export interface SchemaChanges {
  readonly statements: readonly string[];
  /** Rows that cannot be stored, with reasons. */
  readonly dropped: ReadonlyMap<number, string>;
}

/** A statement, and which rows cannot be stored without it. */
interface Change {
  readonly text: string;
  readonly isNeededBy: (row: number) => boolean;
}

type Drop = (reason: string, isBad: (row: number) => boolean) => void;

/**
 * Compares rows and new series of a measurement with its stable (undefined: there is none yet). `failed` has the statements that were
 * refused, with reasons: rows that need one of them are dropped, and the others go without.
 */
export function schemaChanges(
  table: string,
  rows: MeasurementRows,
  newSeries: readonly NewSeries[],
  schema: Schema | undefined,
  failed: ReadonlyMap<string, string> = new Map(),
): SchemaChanges {
  const known = columnsOf(schema);
  const dropped = new Map<number, string>();
  const drop: Drop = (reason, isBad) => {
    for (let row = 0; row < rows.rows; row++)
      if (!dropped.has(row) && isBad(row)) dropped.set(row, reason);
  };
  const series = goodSeries(rows, newSeries, drop);
  const tagWidths = widthsOf(series.map(({ key }) => key));
  const tags = new Map(schema?.tags.map((tag) => [tag.name, tag]));
  const isTag = (name: string): boolean => tags.has(name) || tagWidths.has(name);
  const fields: FieldColumn[] = [];
  const changes: Change[] = [];
  for (const field of rows.fields) {
    if (field.filled === 0) continue;
    const column = known.get(field.name);
    if (field.kind === 'string') dropLongTexts(field, drop);
    if (column !== undefined && column === schema?.columns[0])
      drop(`"${field.name}" is the timestamp column of "${rows.name}"`, (row) => field.has(row));
    else if (column !== undefined) {
      const change = field.kind === 'string' ? longerColumn(table, field, column) : undefined;
      if (change !== undefined) changes.push(change);
      else dropOutOfRange(field, column, drop);
    } else if (isTag(field.name))
      drop(`"${field.name}" is a tag and a field`, (row) => field.has(row));
    else if (Buffer.byteLength(field.name) > COLUMN_NAME_MAX)
      drop(`the name of field "${field.name}" is longer than ${COLUMN_NAME_MAX} bytes`, (row) =>
        field.has(row),
      );
    else fields.push(field);
  }
  const room = FIELDS_MAX - (schema === undefined ? 0 : schema.columns.length - 1);
  for (const field of fields.slice(room))
    drop(`"${rows.name}" has no room for "${field.name}": at most ${FIELDS_MAX} fields`, (row) =>
      field.has(row),
    );
  if (dropped.size === rows.rows) return { statements: [], dropped };
  const wanted = fields.filter((field) => isInRows(field, rows, dropped));
  if (schema === undefined) {
    const whole = createStable(table, wanted, tagWidths);
    if (!failed.has(whole)) return { statements: [whole], dropped };
    return startSmall({ table, rows, fields: wanted, series, failed, dropped });
  }
  for (const field of wanted)
    changes.push({
      text: `alter table ${table} add column ${definitionOf(field)}`,
      isNeededBy: (row) => field.has(row),
    });
  changes.push(...tagChanges(table, rows, series, tagWidths, tags));
  for (const { text, isNeededBy } of changes)
    if (failed.has(text)) drop(failed.get(text)!, isNeededBy);
  const statements = changes.map(({ text }) => text).filter((text) => !failed.has(text));
  return { statements, dropped };
}

const byName = new WeakMap<Schema, ReadonlyMap<string, Column>>();

/** The columns of a schema, which is replaced and never changed. */
function columnsOf(schema: Schema | undefined): ReadonlyMap<string, Column> {
  if (schema === undefined) return new Map();
  let columns = byName.get(schema);
  if (columns === undefined) {
    columns = new Map(schema.columns.map((column) => [column.name, column]));
    byName.set(schema, columns);
  }
  return columns;
}

/** Whether the stored columns take all values, as in nearly every request. */
export function isFitting({ fields }: MeasurementRows): boolean {
  for (let i = 0; i < fields.length; i++) {
    const field = fields[i]!;
    if (field.filled > 0 && !isTaken(field)) return false;
  }
  return true;
}

/** Whether the stable has the tags of new series, as long as they are, as nearly always where it is there. */
export function areTagsFitting(newSeries: readonly NewSeries[], { tags }: Schema): boolean {
  for (const { key } of newSeries) {
    let at = 0; // a stable's tags are mostly in the order of keys
    for (const [name, value] of key.tags) {
      if (tags[at]?.name !== name) at = tags.findIndex((tag) => tag.name === name);
      const tag = tags[at++];
      if (tag?.type !== SqlType.NCHAR || value.length > tag.bytes) return false;
    }
  }
  return true;
}

/** Whether the stored column takes all values of the field. */
function isTaken({ column, kind, textMax, numbers, filled }: FieldColumn): boolean {
  if (column === undefined) return false;
  if (kind === 'string') return textMax <= column.bytes; // of NCHAR there are no more characters than bytes
  const range = ranges[column.type];
  if (range === undefined) return true;
  const [min, max] = range;
  for (let row = 0; row < filled; row++)
    if (numbers[row]! < min || numbers[row]! > max) return false;
  return true;
}

/** Whether a row that is not dropped has the field. */
function isInRows(
  field: FieldColumn,
  { rows }: MeasurementRows,
  dropped: ReadonlyMap<number, string>,
): boolean {
  if (dropped.size === 0) return true;
  for (let row = 0; row < rows; row++) if (!dropped.has(row) && field.has(row)) return true;
  return false;
}

/** What all rows need together is refused: the stable begins with what one row needs, and the others may still add theirs. */
function startSmall({
  table,
  rows,
  fields,
  series,
  failed,
  dropped,
}: {
  readonly table: string;
  readonly rows: MeasurementRows;
  readonly fields: readonly FieldColumn[];
  readonly series: readonly NewSeries[];
  readonly failed: ReadonlyMap<string, string>;
  readonly dropped: Map<number, string>;
}): SchemaChanges {
  for (let row = 0; row < rows.rows; row++) {
    if (dropped.has(row)) continue;
    const own = fields.filter((field) => field.has(row));
    const keys = series.filter((one) => one.series === rows.series[row]).map(({ key }) => key);
    const text = createStable(table, own, widthsOf(keys));
    if (!failed.has(text)) return { statements: [text], dropped };
    dropped.set(row, failed.get(text)!);
  }
  return { statements: [], dropped };
}

/** New series whose names and tags can be stored; rows of the others are dropped. */
function goodSeries(
  rows: MeasurementRows,
  newSeries: readonly NewSeries[],
  drop: Drop,
): readonly NewSeries[] {
  if (Buffer.byteLength(rows.name) > STABLE_NAME_MAX)
    drop(
      `the name of measurement "${rows.name}" is longer than ${STABLE_NAME_MAX} bytes`,
      () => true,
    );
  const bad = new Map<number, string>();
  for (const { series, key } of newSeries) {
    const problem = badTag(key);
    if (problem !== undefined) bad.set(series, problem);
  }
  if (bad.size === 0) return newSeries;
  for (const [series, reason] of bad) drop(reason, (row) => rows.series[row] === series);
  return newSeries.filter(({ series }) => !bad.has(series));
}

function badTag({ tags }: SeriesKey): string | undefined {
  if (tags.length > TAGS_MAX) return `a series has at most ${TAGS_MAX} tags`;
  for (const [name, value] of tags) {
    if (name.length * 3 > COLUMN_NAME_MAX && Buffer.byteLength(name) > COLUMN_NAME_MAX)
      return `the name of tag "${name}" is longer than ${COLUMN_NAME_MAX} bytes`;
    if (value.length > TAG_MAX && [...value].length > TAG_MAX)
      return `tag "${name}" is longer than ${TAG_MAX} characters`;
  }
  return undefined;
}

function dropLongTexts(field: FieldColumn, drop: Drop): void {
  if (field.longest('bytes') <= TEXT_MAX) return;
  drop(`field "${field.name}" is longer than ${TEXT_MAX} bytes`, (row) => {
    return field.has(row) && field.ends[row]! - field.textStart(row) > TEXT_MAX;
  });
}

/** The change that makes a column of strings as long as its values; undefined: it is. */
function longerColumn(table: string, field: FieldColumn, column: Column): Change | undefined {
  const length = Math.min(widthFor(field, column), TEXT_MAX);
  if (length <= column.bytes) return undefined;
  const type = column.type === SqlType.BINARY ? 'binary' : 'nchar';
  return {
    text: `alter table ${table} modify column ${printName(field.name)} ${type}(${length})`,
    isNeededBy: (row) => field.has(row) && field.ends[row]! - field.textStart(row) > column.bytes,
  };
}

function tagChanges(
  table: string,
  rows: MeasurementRows,
  series: readonly NewSeries[],
  widths: ReadonlyMap<string, number>,
  tags: ReadonlyMap<string, Column>,
): Change[] {
  const keys = new Map(series.map((one) => [one.series, one.key]));
  return Array.from(widths, ([name, length]): Change | undefined => {
    const tag = tags.get(name);
    const definition = `${printName(name)} nchar(${widened(length)})`;
    const limit = tag === undefined ? 0 : tag.bytes;
    if (tag !== undefined && (tag.type !== SqlType.NCHAR || length <= limit)) return undefined;
    const verb = tag === undefined ? 'add' : 'modify';
    const isNeededBy = (row: number): boolean =>
      keys
        .get(rows.series[row]!)
        ?.tags.some(([one, value]) => one === name && value.length > limit) === true;
    return { text: `alter table ${table} ${verb} tag ${definition}`, isNeededBy };
  }).filter((change) => change !== undefined);
}

/** A new column for a field. */
function definitionOf(field: FieldColumn): string {
  const type =
    field.kind === 'string'
      ? `binary(${Math.min(widthFor(field, undefined), TEXT_MAX)})`
      : newTypes[field.kind];
  return `${printName(field.name)} ${type}`;
}

function createStable(
  table: string,
  fields: readonly FieldColumn[],
  tagWidths: ReadonlyMap<string, number>,
): string {
  const taken = new Set([...fields.map(({ name }) => name), ...tagWidths.keys()]);
  const time = ['ts', '_ts', '_time'].find((name) => !taken.has(name))!;
  const columns = [`${printName(time)} timestamp`, ...fields.map(definitionOf)];
  const tags = Array.from(
    tagWidths,
    ([name, length]) => `${printName(name)} nchar(${widened(length)})`,
  );
  if (tags.length === 0) tags.push(`${TAG_OF_NONE} nchar(1)`);
  return `create table if not exists ${table} (${columns.join(', ')}) tags (${tags.join(', ')})`;
}

/** The longest value of each tag, characters. */
function widthsOf(series: readonly SeriesKey[]): Map<string, number> {
  const widths = new Map<string, number>();
  for (const { tags } of series)
    for (const [name, value] of tags) {
      const known = widths.get(name) ?? -1;
      if (value.length > known) widths.set(name, Math.max(known, [...value].length));
    }
  return widths;
}

/** The length that a column needs for a field of strings; 0: it is long enough. */
function widthFor(field: FieldColumn, column: Column | undefined): number {
  const unit = column?.type === SqlType.NCHAR ? 'characters' : 'bytes';
  const longest = field.longest(unit);
  return column !== undefined && longest <= column.bytes ? 0 : widened(longest);
}

/** Lengths grow by doubling, so that a stable changes seldom. */
function widened(length: number): number {
  let width = TEXT_MIN;
  while (width < length) width *= 2;
  return width > TEXT_MAX && length <= TEXT_MAX ? TEXT_MAX : width;
}

/** The largest magnitude of the integer types that are narrower than what a field may hold. */
const ranges: { readonly [type: number]: readonly [number, number] | undefined } = {
  [SqlType.TINYINT]: [-127, 127],
  [SqlType.SMALLINT]: [-32_767, 32_767],
  [SqlType.INT]: [-2_147_483_647, 2_147_483_647],
  [SqlType.UTINYINT]: [0, 254],
  [SqlType.USMALLINT]: [0, 65_534],
  [SqlType.UINT]: [0, 4_294_967_294],
};

function dropOutOfRange(field: FieldColumn, { type }: Column, drop: Drop): void {
  const range = ranges[type];
  if (range === undefined) return;
  const [min, max] = range;
  drop(`field "${field.name}" takes ${min} to ${max}`, (row) => {
    const value = field.numbers[row]!;
    return value < min || value > max;
  });
}
