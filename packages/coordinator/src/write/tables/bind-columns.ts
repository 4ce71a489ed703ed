/**
 * Matches the columns and tags of a row set (the typed rows passed to `writeRows`) with a table's,
 * by name. Unnamed columns are matched by position. Pure.
 */
import {
  exactText,
  invalidOperation,
  isStringType,
  sqlTypes,
  typeName,
  type Column,
  type Schema,
  SqlType,
  type TagValue,
} from '@tdnode/common';
import type { RowSet, RowSetTable } from '@tdnode/contracts';
import { convertTagLiteral, type ValueContext, type Literal } from '@tdnode/sql';
import { convertTag } from '../rows/conversion.ts';

/** A tag's value, or a constant of a prepared statement, which converts as in SQL. */
export type TagInput = TagValue | Literal;

/**
 * Returns the table's column for each column of the set. Throws TSC_INVALID_OPERATION if a column
 * is unknown, repeated or of an incompatible type, or if the timestamp is missing.
 */
export function bindColumns(
  { columns }: RowSet<TagInput>,
  schema: Schema,
  table: string,
): Column[] {
  if (columns.some(({ name }) => name === undefined) && columns.length !== schema.columns.length)
    throw misfit(`${columns.length} values for the ${schema.columns.length} columns of "${table}"`);
  const byName = new Map(schema.columns.map((column) => [column.name, column]));
  const bound = columns.map(({ name, type }, i) => {
    const column = name === undefined ? schema.columns[i] : byName.get(name);
    if (column === undefined) throw misfit(`there is no column "${name}" in "${table}"`);
    if (classOf(type) === classOf(column.type)) return column;
    throw invalidOperation(
      'invalid type',
      `column "${column.name}" is ${typeName(column.type)}, the values are ${typeName(type)}`,
    );
  });
  if (new Set(bound).size < bound.length) throw misfit(`a column of "${table}" is given twice`);
  const time = schema.columns[0]!;
  if (!bound.includes(time))
    throw misfit(`the timestamp column "${time.name}" of "${table}" is missing`);
  return bound;
}

/** Values convert only within a class. */
function classOf(type: SqlType): 'string' | 'timestamp' | 'number' {
  if (isStringType(type)) return 'string';
  return sqlTypes[type].family === 'timestamp' ? 'timestamp' : 'number';
}

/**
 * Returns the value of each tag of the supertable for a new table, NULL for those not given. Throws
 * TSC_INVALID_OPERATION if a name or value does not fit.
 */
export function bindTags(
  { tagNames, supertable }: RowSet<TagInput>,
  table: RowSetTable<TagInput>,
  { tags }: Schema,
  context: ValueContext,
): TagValue[] {
  const names = tagNames ?? tags.map(({ name }) => name);
  if (names.length !== table.tags.length)
    throw invalidOperation(
      'invalid parameters',
      `${table.tags.length} values for ${names.length} tags of table "${table.name}"`,
    );
  if (new Set(names).size < names.length) throw misfit(`a tag of "${supertable}" is given twice`);
  const values: TagValue[] = tags.map(() => null);
  names.forEach((name, i) => {
    const at = tags.findIndex((tag) => tag.name === name);
    if (at < 0) throw misfit(`there is no tag "${name}" in "${supertable}"`);
    values[at] = tagValueOf(table.tags[i]!, tags[at]!, table.name, context);
  });
  return values;
}

function tagValueOf(input: TagInput, tag: Column, table: string, context: ValueContext): TagValue {
  const given: TagInput =
    input instanceof Uint8Array && tag.type === SqlType.TIMESTAMP
      ? { kind: 'literal', form: 'string', text: exactText(input), start: 0, end: 0 }
      : input;
  const isLiteral = typeof given === 'object' && given !== null && !(given instanceof Uint8Array);
  const converted = isLiteral ? convertTagLiteral(given, tag, context) : convertTag(given, tag);
  if (!('value' in converted))
    throw invalidOperation('invalid tag value', `table "${table}": ${converted.reason}`);
  // A literal's bytes are valid only until the next conversion.
  return converted.value instanceof Uint8Array ? Uint8Array.from(converted.value) : converted.value;
}

function misfit(detail: string): Error {
  return invalidOperation('invalid column name', detail);
}
