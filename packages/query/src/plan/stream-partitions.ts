/** How a continuous query divides its results among child tables, and what names and tags these get. */
import { invalidOperation, type Column } from '@tdnode/common';
import {
  hasColumn,
  isColumn,
  mapParts,
  parseExpressionText,
  printExpression,
  type Expression,
  type StreamForm,
} from '@tdnode/sql';
import type { Scope } from '../bind/scope.ts';
import { columnNamed, hasAggregate } from '../bind/syntax.ts';
import { usesOnlyTags } from '../dialect/shared.ts';

/** The tag that holds a hash of a partition's keys, as in TDengine. */
export const GROUP_ID = 'group_id';

/** The string constants of a `subtable` expression, before and after its only other part. */
export interface NameTemplate {
  readonly prefix: string;
  readonly suffix: string;
}

/**
 * Describes the columns that follow the results in each row of a partitioned query: the keys, the
 * value of `subtable` if there is one, and the tags other than `group_id`.
 */
export interface StreamPartitions {
  /** With `table`, each table of a supertable is a partition, and its name is the only key. */
  readonly kind: 'table' | 'keys';
  readonly keyCount: number;
  /** Whether a row's partition depends on its values, so that a correction can move it. */
  readonly hasValueKeys: boolean;
  /** The tags of the source on which a row's partition depends. */
  readonly keyTagIds: readonly number[];
  readonly hasSubtable: boolean;
  /**
   * Set only if `subtable` is string constants around at most one other expression, and there is at
   * most one key. That expression may then be the key itself.
   */
  readonly template: NameTemplate | undefined;
  /** The position of `group_id` among the tags, or -1. */
  readonly groupIdAt: number;
}

/** A tag of the result table. Only `group_id` has no expression. */
export interface TagValueOf {
  readonly name: string;
  readonly expression: Expression | undefined;
}

/** The partitions, with the expressions of their columns. */
export interface BoundPartitions extends StreamPartitions {
  readonly partitionBy: readonly Expression[];
  /** The keys, and `subtable`. */
  readonly identity: readonly Expression[];
  readonly tags: readonly TagValueOf[];
  /** The source's tags, if the result table copies them. */
  readonly copied: readonly Column[] | undefined;
}

/**
 * Binds `partition by`, `tags` and `subtable`. Returns undefined if the results go to a normal
 * table. Without `copiesTags`, the result tables get none of the source's tags.
 */
export function bindPartitions(
  form: StreamForm,
  scope: Scope,
  copiesTags: boolean,
): BoundPartitions | undefined {
  const { branch, options, dialect } = form;
  const written = branch.partitionBy;
  if (written.length === 0 && (options?.tags ?? options?.subtable) === undefined) return undefined;
  if (written.some((key) => key.kind === 'column' && key.isPosition))
    throw invalidOperation(NOT_A_KEY, 'a stream partitions by names or expressions, not positions');
  const tbname = written.find((key) => isColumn(key, 'tbname'));
  const hasValueKeys = !written.every((key) => usesOnlyTags(key, scope));
  const isByTable = tbname !== undefined && scope.isSupertable && !hasValueKeys;
  const keys = isByTable ? [tbname] : written;
  const sourceTags = copiesTags ? scope.table!.schema.tags : [];
  const copied = isByTable && options?.tags === undefined ? sourceTags : undefined;
  const tags =
    copied?.map(({ name }) => ({ name, expression: columnNamed(name, branch) })) ??
    ownTags(form, scope);
  const text = options?.subtable;
  const parsed = text === undefined ? undefined : parseExpressionText(text, { dialect });
  const subtable = parsed && withKeys(parsed, form, scope);
  const added = (copied ?? []).filter(({ name }) => !written.some((key) => isColumn(key, name)));
  return {
    kind: isByTable ? 'table' : 'keys',
    keyCount: keys.length,
    hasValueKeys,
    keyTagIds: sourceTags.filter(({ name }) => hasColumn(keys, name)).map(({ colId }) => colId),
    hasSubtable: subtable !== undefined,
    template: subtable && keys.length <= 1 ? templateOf(subtable, isByTable) : undefined,
    groupIdAt: tags.findIndex(({ expression }) => expression === undefined),
    partitionBy: [...written, ...added.map(({ name }) => columnNamed(name, branch))],
    identity: subtable === undefined ? keys : [...keys, subtable],
    tags,
    copied,
  };
}

const NOT_A_KEY = 'invalid column name';

/** The value that a name in `tags` or `subtable` stands for, if it is the same in a whole partition. */
export function keyNamed(
  name: string,
  { branch }: StreamForm,
  scope: Scope,
): Expression | undefined {
  const { partitionBy, partitionAliases = [] } = branch;
  const key =
    partitionBy[partitionAliases.indexOf(name)] ?? partitionBy.find((one) => isColumn(one, name));
  if (key !== undefined) return key;
  const hasOneTable = partitionBy.some((one) => isColumn(one, 'tbname'));
  const column = columnNamed(name, branch);
  return hasOneTable && scope.find(column)?.role === 'tag' ? column : undefined;
}

/** The tags that `tags` lists, or else the keys that have a name, or else `group_id`. */
function ownTags(form: StreamForm, scope: Scope): TagValueOf[] {
  const { partitionBy, partitionAliases } = form.branch;
  const { tags: listed, columns = [] } = form.options ?? {};
  // Without partitions, the listed tags stay NULL.
  if (listed !== undefined && partitionBy.length === 0) return [];
  const keyNames = partitionBy
    .map((key, at) => partitionAliases?.[at] ?? (key.kind === 'column' ? key.name : undefined))
    .filter((name) => name !== undefined)
    .filter((name) => name !== 'tbname' && !columns.includes(name));
  const names = listed ?? (keyNames.length > 0 ? [...new Set(keyNames)] : [GROUP_ID]);
  return names.map((name) => {
    const expression = keyNamed(name, form, scope);
    if (expression !== undefined || name === GROUP_ID) return { name, expression };
    throw invalidOperation(
      NOT_A_KEY,
      `tag ${name} has no value: give a key that name, as in partition by tbname as ${name}`,
    );
  });
}

/** Replaces the names in the expression of `subtable` with the keys that they stand for. */
function withKeys(part: Expression, form: StreamForm, scope: Scope): Expression {
  if (hasAggregate(part) || 'select' in part)
    throw invalidOperation(
      NOT_A_KEY,
      `subtable takes constants and the keys of partition by, not ${printExpression(part)}`,
    );
  if (part.kind !== 'column') return mapParts(part, (inner) => withKeys(inner, form, scope));
  const key = keyNamed(part.name, form, scope);
  if (key !== undefined) return key;
  throw invalidOperation(NOT_A_KEY, `subtable uses ${part.name}, which is no key of partition by`);
}

function templateOf(subtable: Expression, isByTable: boolean): NameTemplate | undefined {
  const parts = subtable.kind === 'call' && subtable.name === 'concat' ? subtable.args : [subtable];
  const [variable, another] = parts.filter(({ kind }) => kind !== 'string');
  if (another !== undefined) return undefined;
  // With a partition per table, a template must give the child table's name from `tbname` alone.
  if (isByTable && (variable === undefined || !isColumn(variable, 'tbname'))) return undefined;
  const at = variable === undefined ? parts.length : parts.indexOf(variable);
  const textOf = (some: readonly Expression[]): string =>
    some.map((part) => (part.kind === 'string' ? part.value : '')).join('');
  return { prefix: textOf(parts.slice(0, at)), suffix: textOf(parts.slice(at + 1)) };
}
