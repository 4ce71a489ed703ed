/**
 * How a table's schema grows to hold the values of another, for schemaless writes, continuous
 * queries, pipes and taosdump. Nothing is ever removed, narrowed or rounded. Pure.
 */
import {
  COLUMNS_MAX,
  ROW_BYTES_MAX,
  SqlType,
  TAGS_MAX,
  TAG_BYTES_MAX,
  countedTags,
  declaredType,
  hasLength,
  rowBytes,
  widensExactly,
  widensIfValuesFit,
  type Column,
} from '@tdnode/common';
import { printName } from './printer/name.ts';

/** A column or tag, as a table would declare it. */
export type ColumnShape = Pick<Column, 'name' | 'type' | 'bytes'>;

/** The columns and tags of a table. */
export interface TableShape {
  readonly columns: readonly ColumnShape[];
  readonly tags: readonly ColumnShape[];
}

type Role = 'column' | 'tag';

/** The actions of `alter table` that make a table fit, or why none would. */
export type SchemaGrowth = { readonly actions: readonly string[] } | { readonly conflict: string };

/** What the limits of a schema apply to. */
export interface SchemaSize {
  readonly columns: number;
  readonly tags: number;
  readonly columnBytes: number;
  readonly tagBytes: number;
  readonly hasJsonTag: boolean;
}

/** Whether `own` holds every value of `wanted` exactly, apart from the length of strings. */
export function holdsType(own: SqlType, wanted: SqlType): boolean {
  return own === wanted || widensExactly(wanted, own);
}

/**
 * The action of `alter table` after which `own` holds the values of `wanted`, such as `modify column
 * v bigint`. Without `own`, it adds `wanted`. Undefined if none is needed, or none would do.
 */
export function growthAction(
  role: Role,
  own: ColumnShape | undefined,
  wanted: ColumnShape,
): string | undefined {
  if (own === undefined) return `add ${role} ${printColumns([wanted])}`;
  const isShorter = own.type === wanted.type && hasLength(own.type) && own.bytes < wanted.bytes;
  // A tag's type cannot change.
  const isNarrower = role === 'column' && widensExactly(own.type, wanted.type);
  if (!isShorter && !isNarrower) return undefined;
  return `modify ${role} ${printColumns([{ ...wanted, name: own.name }])}`;
}

/**
 * Matches columns and tags by name. It checks the limits too, so that no action runs unless all can.
 * With `mixesWideAndDouble`, a DOUBLE column takes 64-bit integers, and a column of those becomes
 * DOUBLE. Values that this would round are refused later, by the write or by the action.
 */
export function planSchemaGrowth(
  target: TableShape,
  source: TableShape,
  { mixesWideAndDouble = false } = {},
): SchemaGrowth {
  const grown = { column: byName(target.columns), tag: byName(target.tags) };
  const actions: string[] = [];
  for (const role of ['column', 'tag'] as const) {
    const otherRole = role === 'column' ? 'tag' : 'column';
    for (const wanted of source[`${role}s`]) {
      const { name, type } = wanted;
      if (grown[otherRole].has(name))
        return { conflict: `${role} ${name} is a ${otherRole} at the target` };
      const own = grown[role].get(name);
      const mayMix = mixesWideAndDouble && role === 'column' && own !== undefined;
      if (mayMix && widensIfValuesFit(type, own.type)) continue;
      const action =
        mayMix && widensIfValuesFit(own.type, type)
          ? `modify column ${printColumns([wanted])}`
          : growthAction(role, own, wanted);
      if (own !== undefined && !holdsType(own.type, type) && action === undefined)
        return {
          conflict: `${role} ${name} is ${declaredType(wanted)}, but ${declaredType(own)} at the target`,
        };
      if (action === undefined) continue;
      grown[role].set(name, wanted);
      actions.push(action);
    }
  }
  if (actions.length === 0) return { actions };
  const limit = exceededLimit(
    schemaSize({ columns: [...grown.column.values()], tags: [...grown.tag.values()] }),
  );
  return limit === undefined ? { actions } : { conflict: `the target has no room: ${limit}` };
}

/** Measures a schema for `exceededLimit`. */
export function schemaSize({ columns, tags }: TableShape): SchemaSize {
  const counted = countedTags(tags);
  return {
    columns: columns.length,
    tags: counted.length,
    columnBytes: rowBytes(columns),
    tagBytes: rowBytes(counted),
    hasJsonTag: tags.some(({ type }) => type === SqlType.JSON),
  };
}

/** Describes the first of the mnode's limits that a schema exceeds. A field is a column other than the timestamp. */
export function exceededLimit(size: SchemaSize): string | undefined {
  if (size.hasJsonTag && size.tags > 1) return 'a JSON tag must be the only tag';
  if (size.tags > TAGS_MAX) return `at most ${TAGS_MAX} tags`;
  if (size.columns + size.tags > COLUMNS_MAX)
    return `at most ${COLUMNS_MAX - 1} fields and tags together`;
  if (size.columnBytes > ROW_BYTES_MAX) return tooWide('fields', size.columnBytes, ROW_BYTES_MAX);
  if (size.tagBytes > TAG_BYTES_MAX) return tooWide('tags', size.tagBytes, TAG_BYTES_MAX);
  return undefined;
}

function tooWide(what: string, bytes: number, max: number): string {
  return `its ${what} would take ${bytes} bytes, and ${max} are allowed`;
}

/** The statement that creates `table`, a quoted name. With tags it is a supertable. */
export function printNewTable(table: string, { columns, tags }: TableShape): string {
  const tagList = tags.length === 0 ? '' : ` tags (${printColumns(tags)})`;
  return `create table if not exists ${table} (${printColumns(columns)})${tagList}`;
}

function printColumns(columns: readonly ColumnShape[]): string {
  return columns
    .map((column) => `${printName(column.name)} ${declaredType(column).toLowerCase()}`)
    .join(', ');
}

function byName(columns: readonly ColumnShape[]): Map<string, ColumnShape> {
  return new Map(columns.map((column) => [column.name, column]));
}
