/** Matches the results of `create stream` with the columns and tags of its table. Pure. */
import { invalidOperation, type Column } from '@tdnode/common';
import type { TableMeta } from '@tdnode/contracts';
import type { StreamPlan } from '@tdnode/query';
import {
  definitionOfShape,
  printTableName,
  isColumn,
  type ColumnShape,
  type CreateStream,
} from '@tdnode/sql';

/**
 * Returns the statement with the table's definitions, and with lists of the columns and tags that
 * take its values. Undefined if it needs no lists, or cannot have any: the mnode then reuses the
 * table or refuses it. Throws TaosError if the lists do not fit the table.
 */
export function intoExistingTable(
  statement: CreateStream,
  table: TableMeta,
  planOf: (statement: CreateStream) => StreamPlan,
): CreateStream | undefined {
  const { options, origin } = statement;
  if (options === undefined || statement.columns !== undefined) return undefined;
  if (table.kind === 'child') return undefined;
  const plan = planOf(statement);
  const hasLists = (options.columns ?? options.tags) !== undefined;
  // A restored stream takes its table as it is.
  if (!hasLists && (origin !== undefined || plan.hasStar || isDerived(table, plan)))
    return undefined;
  const name = printTableName(table);
  if (table.kind === 'normal' && plan.tags !== undefined)
    throw invalidOperation('invalid table name', `${name} exists, and is not a supertable`);
  const { columns, tags } = table.schema;
  const listed = options.columns ?? columns.map((column) => column.name);
  requireAll(listed, columns, `${name} has no column`);
  if (listed[0] !== columns[0]!.name)
    throw invalidOperation(
      'invalid column name',
      `the first listed column takes the window's start, so it must be ${columns[0]!.name}, not ${listed[0]}`,
    );
  const keepsTags = table.kind === 'normal' || (options.tags === undefined && hasTags(table, plan));
  const tagNames = keepsTags ? undefined : (options.tags ?? tagsWithValues(statement, table, plan));
  requireAll(tagNames ?? [], tags, `${name} has no tag`);
  // `plan` was made with the statement's own tag list. With another list, other select items would
  // become columns, so the plan's columns count only if the list is unchanged.
  const hasSameColumns = tagNames === options.tags && hasResultColumns(table, plan);
  const keepsColumns = hasSameColumns || origin !== undefined;
  return {
    ...statement,
    options: {
      ...options,
      ...(!keepsColumns && { columns: listed }),
      ...(tagNames && { tags: tagNames }),
    },
    columns: columns.map(definitionOfShape),
    tags: table.kind === 'stable' ? tags.map(definitionOfShape) : undefined,
  };
}

/**
 * If both the select and the statement's column list leave out the window's start, prepends the
 * time column to that list.
 */
export function withStartListed(
  statement: CreateStream,
  table: TableMeta | undefined,
): CreateStream {
  const { options, select } = statement;
  const { items } = select.branches[0]!;
  const start = table?.schema.columns[0]!.name ?? '_wstart';
  if (options?.columns?.length !== items.length || options.columns.includes(start))
    return statement;
  if (isColumn(items[0]!.expression, '_wstart')) return statement;
  return { ...statement, options: { ...options, columns: [start, ...options.columns] } };
}

/** Whether the table is like the one that the stream would create. */
function isDerived(table: TableMeta, plan: StreamPlan): boolean {
  return hasResultColumns(table, plan) && (table.kind === 'normal' || hasTags(table, plan));
}

function hasResultColumns({ schema }: TableMeta, { columns }: StreamPlan): boolean {
  if (schema.columns.length !== columns.length) return false;
  return columns.every((column, at) => isAlike(column, schema.columns[at]!));
}

function hasTags({ schema }: TableMeta, { tags }: StreamPlan): boolean {
  return tags?.every((tag) => schema.tags.some((own) => isAlike(tag, own))) === true;
}

function isAlike(one: ColumnShape, other: ColumnShape): boolean {
  return one.name === other.name && one.type === other.type;
}

/** The tags that are named like a key. Without partitions, all are listed, and stay NULL. */
function tagsWithValues({ select }: CreateStream, table: TableMeta, plan: StreamPlan): string[] {
  const names = table.schema.tags.map(({ name }) => name);
  if (select.branches[0]!.partitionBy.length === 0) return names;
  const valued = names.filter(plan.hasTagValue);
  if (valued.length > 0) return valued;
  throw invalidOperation(
    'invalid column name',
    `no tag of ${printTableName(table)} is named like a key: give one an alias, as in partition by tbname as ${names[0]}`,
  );
}

function requireAll(names: readonly string[], own: readonly Column[], lacks: string): void {
  const missing = names.find((name) => !own.some((column) => column.name === name));
  if (missing !== undefined) throw invalidOperation('invalid column name', `${lacks} ${missing}`);
}
