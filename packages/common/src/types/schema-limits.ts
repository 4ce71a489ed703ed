/** The limits of TDengine 2.1.2 on names, columns and tags. */
import type { Column } from './schema.ts';
import { SqlType, isStringType } from './sql-type.ts';

/** Bytes of a row, and of all tags together. */
export const ROW_BYTES_MAX = 16_384;
/** Columns and tags of a table together. */
export const COLUMNS_MAX = 1024;
/** Tags of a supertable. */
export const TAGS_MAX = 128;
/** Bytes of the name of a column or tag. */
export const COLUMN_NAME_MAX = 64;
/** Bytes of the name of a table. */
export const TABLE_NAME_MAX = 192;

/** Whether every table gives this name a meaning of its own, so that no column or tag may have it. */
export function isPseudoColumn(name: string): boolean {
  return name === 'tbname' || name === '_c0';
}

/** Bytes that a value counts for in a row: a string has a length of two bytes, and NCHAR four bytes per character. */
export function widthInRow(type: SqlType, length: number): number {
  if (!isStringType(type)) return length;
  return (type === SqlType.NCHAR ? length * 4 : length) + 2;
}

/** Bytes that columns, or tags, count for together. */
export function rowBytes(columns: readonly Pick<Column, 'type' | 'bytes'>[]): number {
  return columns.reduce((sum, column) => sum + widthInRow(column.type, column.bytes), 0);
}
