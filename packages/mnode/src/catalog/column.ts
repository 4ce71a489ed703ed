/** Validation of column and tag definitions: types, lengths and names. */
import {
  COLUMNS_MAX,
  COLUMN_NAME_MAX,
  NARROW_TAG_BYTES_MAX,
  OVERFLOW_TAG,
  TAGS_MAX,
  isPseudoColumn,
  rowBytes,
  widthInRow,
  SqlType,
  TaosError,
  ErrorCode,
  invalidOperation,
  isStringType,
  typeName,
  typeWidth,
  JSON_BYTES_MAX,
  unsupportedType,
  type Column,
} from '@tdnode/common';
import { isIdentifier, type ColumnDefinition } from '@tdnode/sql';
import { checkHints } from './column-hints.ts';
import type { RowLimit } from './row-limit.ts';
import type { TagLimit } from './tag-limit.ts';

/** One string, with its length prefix, must leave this much of a row or of the tags. */
const TIME_BYTES = 8;

const types = new Map(Object.values(SqlType).map((type) => [typeName(type).toLowerCase(), type]));

/** The equivalents of other databases' type names, for error hints. */
const TYPE_HINTS: { readonly [type: string]: string | undefined } = {
  boolean: 'bool',
  bytea: 'varbinary(n)',
  char: 'binary(n)',
  date: 'timestamp',
  datetime: 'timestamp',
  jsonb: 'json',
  long: 'bigint',
  number: 'double',
  nvarchar: 'nchar(n)',
  real: 'float',
  string: 'nchar(n)',
  text: 'nchar(n)',
};

/** Returns the error detail for a definition with an unknown type. */
export function unknownType({ name, type }: ColumnDefinition): string {
  const refusal = unsupportedType(type);
  if (refusal !== undefined) return `${name}: ${refusal}`;
  return Object.hasOwn(TYPE_HINTS, type)
    ? `${name} ${type}: use ${TYPE_HINTS[type]}`
    : `${name} ${type}`;
}

/**
 * Returns the type of a data column. Throws TSC_INVALID_OPERATION if it is unknown or JSON, or its
 * hints do not fit it.
 */
export function columnTypeOf(definition: ColumnDefinition): SqlType {
  const type = typeOf(definition);
  if (type === undefined) throw invalidOperation('invalid data type', unknownType(definition));
  checkHints({ name: definition.name, type }, definition.hints);
  if (type !== SqlType.JSON) return type;
  throw invalidOperation(
    'invalid data type',
    `${definition.name}: only a tag can be JSON; store the text in an nchar column`,
  );
}

/** Throws TSC_INVALID_OPERATION if a supertable would have a JSON tag beside another tag. */
export function checkJsonTag(tags: readonly Column[]): void {
  const json = tags.find(({ type }) => type === SqlType.JSON);
  if (json !== undefined && tags.length > 1)
    throw invalidOperation(
      'invalid data type in tags',
      `the JSON tag ${json.name} must be the only tag of its supertable`,
    );
}

/** The type a definition names, or undefined. */
export function typeOf(definition: ColumnDefinition): SqlType | undefined {
  return types.get(definition.type);
}

/** Returns the declared length: characters for NCHAR, otherwise bytes. */
export function declaredLength(definition: ColumnDefinition, type: SqlType): number {
  if (type === SqlType.JSON) return JSON_BYTES_MAX;
  return isStringType(type) ? (definition.length ?? 0) : typeWidth(type);
}

/**
 * Returns whether a column or tag name is valid. It has at most 64 bytes. Unquoted, it consists of
 * letters, digits and `_` and is not a keyword; in backquotes it may be anything but a
 * pseudo-column.
 */
export function isColumnName({ name, quoted }: Pick<ColumnDefinition, 'name' | 'quoted'>): boolean {
  if (Buffer.byteLength(name) > COLUMN_NAME_MAX) return false;
  return quoted ? !isPseudoColumn(name) : isIdentifier(name);
}

/**
 * Validates the columns of a new table or supertable and assigns ids from 1. Throws
 * TSC_INVALID_OPERATION.
 */
export function defineColumns(definitions: readonly ColumnDefinition[], limit: RowLimit): Column[] {
  const stringBytesMax = limit.bytes - TIME_BYTES;
  if (definitions.length < 2 || definitions.length > COLUMNS_MAX)
    throw invalidOperation('illegal number of columns');
  if (typeOf(definitions[0]!) !== SqlType.TIMESTAMP)
    throw invalidOperation(
      'first column must be timestamp',
      `${definitions[0]!.name} is ${definitions[0]!.type}`,
    );
  const columns: Column[] = [];
  const names = new Set<string>();
  for (const definition of definitions) {
    const type = columnTypeOf(definition);
    const bytes = declaredLength(definition, type);
    if (bytes <= 0 || (isStringType(type) && widthInRow(type, bytes) > stringBytesMax)) {
      throw invalidOperation(
        'invalid binary/nchar column length',
        `${definition.name}: binary(n) and varbinary(n) hold up to ${stringBytesMax - 2} bytes, nchar(n) a quarter as many characters; ${limit.text}`,
      );
    }
    if (!isColumnName(definition)) throw invalidOperation('invalid column name', definition.name);
    columns.push({ name: definition.name, type, bytes, colId: columns.length + 1 });
    names.add(definition.name);
  }
  if (names.size < columns.length) {
    const twice = columns.find(({ name }, i) => columns.findIndex((one) => one.name === name) < i);
    throw invalidOperation('duplicated column names', twice?.name);
  }
  if (rowBytes(columns) > limit.bytes)
    throw invalidOperation(
      'row length exceeds max length',
      `${rowBytes(columns)} bytes; ${limit.text}`,
    );
  return columns;
}

/**
 * Validates the tags of a new supertable and assigns ids from 1. Throws TSC_INVALID_OPERATION, or
 * MND_INVALID_CREATE_TABLE_MSG if a single tag is too long.
 */
export function defineTags(
  definitions: readonly ColumnDefinition[],
  columns: readonly Column[],
  limit: TagLimit,
): Column[] {
  const tooMany = (): TaosError => invalidOperation('invalid number of tag columns');
  const mayOverflow = definitions.some(({ name }) => name === OVERFLOW_TAG.name);
  if (definitions.length > TAGS_MAX + Number(mayOverflow)) throw tooMany();
  if (definitions.length + columns.length > COLUMNS_MAX) throw tooMany();
  const tags: Column[] = [];
  const names = new Set(columns.map((column) => column.name));
  for (const definition of definitions) {
    const tag = defineTag(definition, tags.length + 1);
    if (names.has(tag.name)) throw invalidOperation('duplicated column names', tag.name);
    names.add(tag.name);
    tags.push(tag);
  }
  checkJsonTag(tags);
  const counted = limit.counted(tags);
  if (counted.length > TAGS_MAX) throw tooMany();
  const tooWide = counted.find(
    ({ type, bytes }) =>
      isStringType(type) && widthInRow(type, bytes) > NARROW_TAG_BYTES_MAX - TIME_BYTES,
  );
  if (tooWide !== undefined) {
    throw new TaosError(ErrorCode.MND_INVALID_CREATE_TABLE_MSG, undefined, {
      detail: `tag ${tooWide.name} is too long`,
    });
  }
  if (rowBytes(counted) > limit.bytes) throw invalidOperation('tag length too long');
  return tags;
}

/** Validates one tag in isolation. Throws TSC_INVALID_OPERATION. */
export function defineTag(definition: ColumnDefinition, colId: number): Column {
  const type = typeOf(definition);
  if (type === undefined)
    throw invalidOperation('invalid data type in tags', unknownType(definition));
  refuseTagHints(definition);
  const bytes = declaredLength(definition, type);
  if (bytes <= 0) throw invalidOperation('invalid binary/nchar tag length', definition.name);
  if (!isColumnName(definition)) throw invalidOperation('invalid tag name', definition.name);
  return { name: definition.name, type, bytes, colId };
}

/** Throws TSC_INVALID_OPERATION if a tag's definition has `encode`, `compress` or `level`. */
export function refuseTagHints({ name, hints }: Pick<ColumnDefinition, 'name' | 'hints'>): void {
  if (hints !== undefined)
    throw invalidOperation(
      'invalid column option',
      `${name} is a tag, and takes no encode, compress or level`,
    );
}
