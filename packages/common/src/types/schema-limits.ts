/** The limits on names, columns and tags. */
import type { Column } from './schema.ts';
import { SqlType, isStringType } from './sql-type.ts';

/** The maximum bytes of a row. The length of its longest string still fits 16 bits. */
export const ROW_BYTES_MAX = 65_536;
/** The same in TDengine 2.1.2, and below the feature level `wideRows`. A longer row is called wide. */
export const NARROW_ROW_BYTES_MAX = 16_384;
/** The maximum bytes of all tags together, as they are declared. */
export const TAG_BYTES_MAX = 262_144;
/** The same in TDengine, and below the feature level `wideTags`. It also bounds each single tag. */
export const NARROW_TAG_BYTES_MAX = 16_384;
/** The maximum number of columns and tags of a table together. */
export const COLUMNS_MAX = 1024;
/** The maximum number of tags of a supertable. */
export const TAGS_MAX = 128;
/** The maximum bytes of the name of a column or tag. */
export const COLUMN_NAME_MAX = 64;
/** The maximum bytes of the name of a table. */
export const TABLE_NAME_MAX = 192;

/**
 * The tag that holds, as a JSON object, those labels of a series that cannot have tags of their own.
 * The limits of tags do not count it, so that a full supertable can still get it.
 */
export const OVERFLOW_TAG = { name: '_more_labels', type: SqlType.BINARY, bytes: 65_000 } as const;

type TagShape = Pick<Column, 'name' | 'type' | 'bytes'>;

/** Whether a tag is `OVERFLOW_TAG`, and not just one of its name. */
export function isOverflowTag({ name, type, bytes }: TagShape): boolean {
  return name === OVERFLOW_TAG.name && type === OVERFLOW_TAG.type && bytes === OVERFLOW_TAG.bytes;
}

/** The tags to which `TAGS_MAX` and the limits of bytes apply. */
export function countedTags<Tag extends TagShape>(tags: readonly Tag[]): Tag[] {
  return tags.filter((tag) => !isOverflowTag(tag));
}

/** Whether the name is that of a pseudocolumn, which no column or tag may have. */
export function isPseudoColumn(name: string): boolean {
  return name === 'tbname' || name === '_c0';
}

/**
 * Returns the bytes that a value counts towards the row limit. A string has a two-byte length, and
 * NCHAR takes four bytes per character.
 */
export function widthInRow(type: SqlType, length: number): number {
  if (!isStringType(type)) return length;
  return (type === SqlType.NCHAR ? length * 4 : length) + 2;
}

/** Returns the bytes that columns or tags count towards the row limit. */
export function rowBytes(columns: readonly Pick<Column, 'type' | 'bytes'>[]): number {
  return columns.reduce((sum, column) => sum + widthInRow(column.type, column.bytes), 0);
}

/**
 * TDengine 3's name for the timestamp of a schemaless table. Where no column has it, it stands for
 * a timestamp named `ts`.
 */
export const SCHEMALESS_TIME = '_ts';

/** The maximum bytes of a table's comment. */
export const TABLE_COMMENT_MAX = 1024;
