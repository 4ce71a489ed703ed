/** One item of the `from` clause: a stored table, a table of `information_schema`, or a subquery. */
import { ErrorCode, invalidOperation, SqlType, TaosError, ticksPerSecond } from '@tdnode/common';
import type { FromItem, FromSelect, FromTable } from '@tdnode/sql';
import { newField } from '../logical/expr.ts';
import type { Expr, Exprs } from '../logical/expr.ts';
import type { LogicalNode, ScanNode, Source } from '../logical/nodes.ts';
import { fieldsOf, isNeverNull } from '../logical/properties.ts';
import { firstTimeOf } from '../logical/time-axes.ts';
import { BOOL } from '../scalar/value-types.ts';
import type { Listing, PlanEnvironment, PlanTable } from '../types/metadata.ts';
import type { BindContext, BoundQuery, ResultField } from './context.ts';
import { isDemanded, type Demand } from './demand.ts';
import { shownAsDouble, withExactColumns } from './exact-integers.ts';
import { Scope } from './scope.ts';
import type { ScopeColumn, ScopeMember } from './scope.ts';
import { withStorageTypes } from './storage-types.ts';

/** A plan node and the scope through which a select refers to its columns. */
export interface Relation<Node extends LogicalNode = LogicalNode> {
  readonly node: Node;
  readonly scope: Scope;
}

/** The width of `tbname` in a result's column metadata. */
const TBNAME_BYTES = 193;

/** `isJoined`: the `from` clause has other items too. */
export function bindSource(
  item: FromItem,
  context: BindContext,
  isJoined: boolean,
  demand: Demand,
): Relation {
  if (item.kind === 'subquery') return bindSubquery(item, context, isJoined, demand);
  const { environment } = context;
  const listing = environment.listing?.(item.db, item.name);
  return listing === undefined
    ? bindTable(item, environment, demand)
    : bindListing(listing, item.alias ?? item.name, environment);
}

/** Sets `presence` for the one member of a source: its time if every row has one, or else a new field. */
export function withPresence({ node, scope }: Relation, exprs: Exprs): Relation {
  const scopeWith = (presence: Expr): Scope =>
    new Scope([{ ...scope.members[0]!, presence }], scope.table);
  const time = scope.times[0]?.expr;
  if (time !== undefined && isNeverNull(node, time)) return { node, scope: scopeWith(time) };
  const marker = { field: newField('matched', BOOL), expr: exprs.boolean(true) };
  const outputs = [...fieldsOf(node).map((field) => ({ field, expr: field })), marker];
  return { node: { kind: 'project', input: node, outputs }, scope: scopeWith(marker.field) };
}

/** The scan of a stored table. Throws TaosError 866 if the table does not exist. */
export function bindTable(
  from: Pick<FromTable, 'db' | 'name' | 'alias' | 'start' | 'readers'>,
  environment: PlanEnvironment,
  demand?: Demand,
): Relation<ScanNode> {
  const table = environment.table(from.db, from.name, from.readers);
  if (table === undefined) {
    // The database is named, since a wrong one in a URL is the likelier mistake.
    const db = from.db ?? environment.db;
    throw new TaosError(ErrorCode.MND_INVALID_TABLE_NAME, undefined, {
      detail: `there is no table ${db === undefined ? '' : `${db}.`}${from.name}`,
      position: from.start,
    });
  }
  const sources = new Map<Expr, Source>();
  const member = tableMember(table, from.alias, sources, demand);
  const node: ScanNode = {
    kind: 'scan',
    table,
    sources,
    tagsOnly: false,
    filter: undefined,
    order: undefined,
    limit: undefined,
    tableLimit: undefined,
  };
  return { node, scope: new Scope([member], table) };
}

function tableMember(
  table: PlanTable,
  alias: string | undefined,
  sources: Map<Expr, Source>,
  demand: Demand,
): ScopeMember {
  const names = new Map<string, ScopeColumn>();
  const add = (head: Listing['columns'][number], source: Source): ScopeColumn => {
    const column = { name: head.name, expr: newField(head.name, head), role: source.kind };
    sources.set(column.expr, source);
    names.set(head.name, column);
    return column;
  };
  const { schema, kind } = table;
  const isBound = ({ name, type }: Listing['columns'][number], at: number): boolean =>
    isDemanded(demand, name, type, at);
  add({ name: 'tbname', type: SqlType.BINARY, bytes: TBNAME_BYTES }, { kind: 'tbname' });
  const tags =
    kind === 'normal'
      ? []
      : schema.tags.filter(isBound).map((tag) => add(tag, { kind: 'tag', colId: tag.colId }));
  const columns = schema.columns
    .filter(isBound)
    .map((column, i) =>
      add(column, i === 0 ? { kind: 'time' } : { kind: 'column', colId: column.colId }),
    );
  nameTime(names, columns[0]!);
  const db = alias === undefined ? table.db : undefined;
  return {
    qualifier: alias ?? table.name,
    db,
    names,
    star: kind === 'stable' ? [...columns, ...tags] : columns,
  };
}

function nameTime(names: Map<string, ScopeColumn>, time: ScopeColumn): void {
  names.set('_c0', time);
  if (!names.has('_rowts')) names.set('_rowts', time);
}

function bindListing(
  { columns, rows }: Listing,
  qualifier: string,
  { precision }: PlanEnvironment,
): Relation {
  const fields = columns.map((column) => newField(column.name, column));
  const perMs = ticksPerSecond(precision) / 1000;
  const inTicks = (value: Listing['rows'][number][number], i: number): typeof value | bigint =>
    fields[i]!.type === SqlType.TIMESTAMP && typeof value === 'number'
      ? BigInt(value) * BigInt(perMs)
      : value;
  const node: LogicalNode = {
    kind: 'values',
    fields,
    rows: perMs === 1 ? rows : rows.map((row) => row.map(inTicks)),
  };
  const results = fields.map((field) => ({
    field,
    name: field.name,
    visibility: 'listed' as const,
  }));
  const member = resultMember(node, results, qualifier, false);
  const star = member.star.filter((_, i) => columns[i]!.isHidden !== true);
  return { node, scope: new Scope([{ ...member, star }]) };
}

function bindSubquery(
  item: FromSelect,
  context: BindContext,
  isJoined: boolean,
  demand: Demand,
): Relation {
  const query = context.sources.bind(item, demand, context);
  // A view may have types that its reader's dialect lacks.
  const readable = context.dialect.typing === undefined ? withStorageTypes(query, context) : query;
  return relationOf(item, withExactColumns(readable), isJoined, context.exprs);
}

/** The result of an item's select, under the item's alias and column names. Throws TaosError. */
export function relationOf(
  { alias, db, columns: names = [] }: FromSelect,
  { node, columns }: Pick<BoundQuery, 'node' | 'columns'>,
  isJoined: boolean,
  exprs: Exprs,
): Relation {
  if (names.length > columns.length)
    throw invalidOperation(
      'invalid column name',
      `${alias} has ${columns.length} columns, and ${names.length} names are given`,
    );
  const named = columns.map((column, i) =>
    i < names.length ? { ...column, name: names[i]!, visibility: 'listed' as const } : column,
  );
  const values = columns.map(({ field, isShownAsDouble }) =>
    isShownAsDouble ? shownAsDouble(field, exprs) : field,
  );
  const member = resultMember(node, named, alias, isJoined, values);
  return { node, scope: new Scope([{ ...member, db }]) };
}

/**
 * The scope member for a query's result. The first of equal names wins; joins match on a window's
 * start even if it is `weak`.
 */
export function resultMember(
  node: LogicalNode,
  columns: readonly Omit<ResultField, 'isComputed'>[],
  qualifier: string | undefined,
  isJoined: boolean,
  values: readonly Expr[] = columns.map(({ field }) => field),
): ScopeMember {
  const time = firstTimeOf(node);
  const timeAt = columns.findIndex(({ field }) => field === time);
  const star = columns.map(({ name, visibility }, i): ScopeColumn => ({
    name: visibility === 'nameless' ? '' : name,
    expr: values[i]!,
    role: i === timeAt ? 'time' : 'column',
  }));
  const isWeak = (i: number): boolean => columns[i]!.visibility === 'weak' && !isJoined;
  const byRank = [
    ...star.filter((_, i) => !isWeak(i)),
    ...star.filter((_, i) => isWeak(i)),
  ].reverse();
  // Unquoted names are lowercased, so a column is also found by its lowercase name.
  const names = new Map(byRank.map((column) => [column.name.toLowerCase(), column]));
  for (const column of byRank) names.set(column.name, column);
  names.delete('_c0');
  if (timeAt >= 0) nameTime(names, star[timeAt]!);
  return { qualifier, names, star };
}
