/** The select list of a continuous query, and the columns and tags of the table that takes its rows. */
import {
  SqlType,
  invalidOperation,
  isStringType,
  isTextType,
  traitsOf,
  typeName,
  typeWidth,
  type Column,
} from '@tdnode/common';
import {
  asLiterals,
  basicResults,
  definitionOfShape,
  expandedStar,
  isColumn,
  listedResults,
  plainColumnName,
  printExpression,
  shortColumnName,
  someExpression,
  type ColumnDefinition,
  type Expression,
  type ResultColumns,
  type SelectBranch,
  type SelectItem,
  type StreamForm,
} from '@tdnode/sql';
import { columnNamed, windowPartOf } from '../bind/syntax.ts';
import type { PlanColumn } from '../types/metadata.ts';
import type { BoundPartitions } from './stream-partitions.ts';

type Declared = Pick<ColumnDefinition, 'name' | 'type' | 'length'>;

/** The declared types of the columns and tags that a stream lists. Its values are converted to them. */
export interface StreamTarget {
  readonly columns: readonly Declared[];
  readonly tags: readonly Declared[];
  /** What the table has, if `columns` does not say. */
  readonly existing?: ResultColumns;
}

/** What a layout follows from. */
export interface LayoutInput extends StreamForm {
  readonly partitions: BoundPartitions | undefined;
  readonly target: StreamTarget;
  /** Plans the query with another select list, and returns its result columns. */
  readonly columnsOf: (branch: SelectBranch) => readonly PlanColumn[];
}

/** A select whose rows have the table's columns, and then those of `StreamPartitions`. */
export interface StreamLayout {
  readonly branch: SelectBranch;
  readonly columns: readonly PlanColumn[];
  readonly tags: readonly Column[] | undefined;
  /** The items that follow the results. */
  readonly trailing: readonly SelectItem[];
}

/** A select item that is named after its expression. */
export function itemOf(expression: Expression): SelectItem {
  const { start, end } = expression;
  return {
    expression,
    alias: undefined,
    text: printExpression(asLiterals(expression)),
    start,
    end,
  };
}

/** The layout of a stream that passes `isBasicStream`. */
export function basicLayout(input: LayoutInput): StreamLayout {
  const { branch: written, partitions, columnsOf } = input;
  if (partitions === undefined) {
    const branch = withStart(input);
    return {
      branch,
      columns: named(columnsOf(branch), plainColumnName),
      tags: undefined,
      trailing: [],
    };
  }
  const tags = partitions.copied!;
  const trailing = trailingItems(partitions);
  const branch = withItems(input, [
    ...basicResults(written, tags, input.target.existing ?? input.target.columns),
    ...trailing,
  ]);
  const [start, ...others] = columnsOf(branch);
  // The column of the window's start is named by its alias, or `ts` if it has none or a result or
  // tag has that name.
  const alias = written.items.find(({ expression }) => windowPartOf(expression) === 'start')?.alias;
  const isTaken = others.some(
    ({ name }) => plainColumnName(name) === plainColumnName(alias ?? 'ts'),
  );
  const time = { ...start!, name: isTaken ? 'ts' : (alias ?? 'ts') };
  const columns = named([time, ...others.slice(0, -trailing.length)], plainColumnName);
  return { branch, columns, tags, trailing };
}

/**
 * Makes the window's start the first column. Dialect 2 adds it implicitly, unless the select names
 * a window pseudo column.
 */
function withStart({ branch, dialect }: StreamForm): SelectBranch {
  const { items } = branch;
  if (windowPartOf(items[0]!.expression) === 'start') return branch;
  const isPseudo = (part: Expression): boolean => windowPartOf(part) !== undefined;
  if (items.some(({ expression }) => someExpression(expression, isPseudo)))
    throw invalidOperation('invalid column name', 'the start of the window comes first: _wstart');
  if (dialect === 2) return branch;
  const start = { ...itemOf(columnNamed('_wstart', branch)), alias: 'ts' };
  return { ...branch, items: [start, ...items] };
}

/** The layout of any other stream: its select list, after the window's start. */
export function listedLayout(input: LayoutInput): StreamLayout {
  const { partitions, columnsOf } = input;
  const results = listedResults(input, partitions?.tags ?? []);
  const trailing = partitions === undefined ? [] : trailingItems(partitions);
  const plain = columnsOf(withItems(input, [...results, ...trailing]));
  const width = plain.length - trailing.length;
  const names = columnNames(input, plain.slice(1, width));
  if (partitions?.hasSubtable) requireText(plain[width + partitions.keyCount]!);
  const converted = [
    ...convertedResults(input, results, plain.slice(1)),
    ...convertedTags(input, trailing, plain.slice(width)),
  ];
  const branch = withItems(input, converted);
  const all = columnsOf(branch);
  const columns = all.slice(0, width).map((column, at) => ({ ...column, name: names[at]! }));
  return {
    branch,
    columns: named(columns, shortColumnName),
    tags: partitions && tagsOf(partitions, all.slice(width + partitions.identity.length)),
    trailing: converted.slice(results.length),
  };
}

/** Puts the window's start before these items. */
function withItems({ branch, partitions }: LayoutInput, items: SelectItem[]): SelectBranch {
  const start = itemOf(columnNamed('_wstart', branch));
  return { ...branch, items: [start, ...items], partitionBy: partitions?.partitionBy ?? [] };
}

function trailingItems({ identity, tags }: BoundPartitions): SelectItem[] {
  return [...identity, ...tags.flatMap(({ expression }) => expression ?? [])].map(itemOf);
}

function requireText({ name, type }: PlanColumn): void {
  if (isTextType(type)) return;
  throw invalidOperation(
    'invalid table name',
    `subtable(${name}) is ${typeName(type)}: cast it to varchar`,
  );
}

/** The names of the window's start and of these results. */
function columnNames(input: LayoutInput, results: readonly PlanColumn[]): readonly string[] {
  const { branch, options, dialect, partitions } = input;
  const listed = options?.columns;
  if (listed !== undefined) {
    if (listed.length === results.length + 1) return listed;
    throw invalidOperation(
      'illegal number of columns',
      `(${listed.join(', ')}) has ${listed.length}, and the stream gives ${results.length + 1}, beginning with the window's start`,
    );
  }
  const { hasRecordedStreams } = traitsOf(dialect);
  const names = results.map(({ name }) => (hasRecordedStreams ? name : plainColumnName(name)));
  const { expression, alias } = branch.items[0]!;
  if (isColumn(expression, '_wstart')) return [alias ?? '_wstart', ...names];
  const taken = new Set([...names, ...(partitions?.tags ?? []).map(({ name }) => name)]);
  const usual = hasRecordedStreams ? ['_wstart', 'ts'] : ['ts', '_wstart'];
  return [usual.find((name) => !taken.has(name)) ?? '_wstart_1', ...names];
}

/**
 * Casts the results whose type differs from that of their listed column. A different length needs
 * no cast, because a string column is widened.
 */
function convertedResults(
  { options, target }: LayoutInput,
  results: readonly SelectItem[],
  types: readonly PlanColumn[],
): readonly SelectItem[] {
  const listed = options?.columns;
  if (listed === undefined) return results;
  const star = results.find(({ expression }) => expandedStar(expression));
  if (star !== undefined)
    throw invalidOperation(
      'invalid column name',
      `${star.text} cannot be matched with the columns of the result table: name each result`,
    );
  return results.map((item, at) => {
    const column = target.columns.find(({ name }) => name === listed[at + 1]);
    const fits = column === undefined || column.type === definitionOfShape(types[at]!).type;
    return fits ? item : castTo(column, item, types[at]!);
  });
}

/** The same for the listed tags. */
function convertedTags(
  { options, target, partitions }: LayoutInput,
  trailing: readonly SelectItem[],
  types: readonly PlanColumn[],
): readonly SelectItem[] {
  if (options?.tags === undefined || partitions === undefined) return trailing;
  const selected = partitions.tags.filter(({ expression }) => expression !== undefined);
  return trailing.map((item, at) => {
    const listed = selected[at - partitions.identity.length];
    const tag = target.tags.find(({ name }) => name === listed?.name);
    const fits = tag === undefined || tag.type === definitionOfShape(types[at]!).type;
    return fits ? item : castTo(tag, item, types[at]!);
  });
}

/** A string keeps its length, because its column or tag is widened. */
function castTo(target: Declared, item: SelectItem, given: PlanColumn): SelectItem {
  const { name: storedIn, type } = target;
  const { expression: operand, start, end } = item;
  const length = isStringType(given.type) ? undefined : target.length;
  return itemOf({ kind: 'cast', operand, type, length, storedIn, start, end });
}

function tagsOf(
  { copied, tags, groupIdAt }: BoundPartitions,
  selected: readonly PlanColumn[],
): readonly Column[] {
  if (copied !== undefined) return copied;
  const types: Pick<Column, 'type' | 'bytes'>[] = [...selected];
  const hash = { type: SqlType.UBIGINT, bytes: typeWidth(SqlType.UBIGINT) };
  if (groupIdAt >= 0) types.splice(groupIdAt, 0, hash);
  const part = tags.find(
    ({ expression }, at) => types[at]!.type === SqlType.JSON && expression?.kind !== 'column',
  );
  if (part !== undefined)
    throw invalidOperation(
      'invalid data type in tags',
      `${part.name} is a part of a JSON tag: cast it to varchar`,
    );
  return types.map(({ type, bytes }, at) => ({ name: tags[at]!.name, type, bytes, colId: at + 1 }));
}

function named(results: readonly PlanColumn[], nameOf: (name: string) => string): PlanColumn[] {
  const columns = results.map((column) => ({ ...column, name: nameOf(column.name) }));
  if (new Set(columns.map(({ name }) => name)).size < columns.length)
    throw invalidOperation(
      'duplicated column name in new table',
      'give the results distinct aliases: select avg(a) as x',
    );
  return columns;
}
