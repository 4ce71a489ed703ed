/**
 * Expands the select list to one named item per result column, and resolves keys that refer to
 * items.
 */
import { SCHEMALESS_TIME, invalidOperation } from '@tdnode/common';
import { asLiterals, printExpression, someExpression } from '@tdnode/sql';
import type { Call, Expression, SelectBranch, SelectItem, Star } from '@tdnode/sql';
import { isDemanded, type Demand } from './demand.ts';
import type { ExplicitItem, ExplicitSelect } from './explicit-select.ts';
import { bareInvalid } from './refuse.ts';
import type { Scope, ScopeColumn } from './scope.ts';
import {
  bareName,
  definitionOf,
  isAggregated,
  mentionsColumns,
  ordinalOf,
  windowPartOf,
} from './syntax.ts';

/** The select as written, with its items expanded. This is the input of a dialect's rewrite. */
export function expandedSelect(
  branch: SelectBranch,
  scope: Scope,
  keepColumnName: boolean,
  isValue: boolean,
  ofStars?: Demand,
): ExplicitSelect {
  scope.noteAliases(branch.items);
  const isGrouped = branch.distinct || isAggregated(branch);
  const items = branch.items.flatMap((item) =>
    item.expression.kind === 'star'
      ? expandStar(item, item.expression, scope, ofStars)
      : expand(item, scope, keepColumnName, isGrouped),
  );
  const keysOf = (keys: readonly Expression[]): Expression[] =>
    keys.map((key) => keyOf(key, items, scope));
  return {
    limitKeys: [],
    groupOrder: [],
    groupLimit: undefined,
    dropsEmptyRows: false,
    needsInput: false,
    hasEmptyGroups: false,
    isValue,
    ...branch,
    items,
    groupBy: isGroupByAll(branch, scope) ? allKeys(items) : keysOf(branch.groupBy),
    partitionBy: keysOf(branch.partitionBy),
  };
}

function isGroupByAll({ groupBy: [key, other] }: SelectBranch, scope: Scope): boolean {
  return (
    key?.kind === 'column' && other === undefined && bareName(key) === 'all' && !scope.has(key)
  );
}

/** `group by all`: the items that have columns and no aggregate. */
function allKeys(items: readonly ExplicitItem[]): Expression[] {
  const isLater = (part: Expression): boolean =>
    definitionOf(part) !== undefined ||
    windowPartOf(part) !== undefined ||
    (part.kind === 'call' && part.over !== undefined);
  return items
    .map(({ expression }) => expression)
    .filter((expression) => mentionsColumns(expression) && !someExpression(expression, isLater));
}

/** In `group by` and `partition by`, a column takes precedence over an alias of the same name. */
function keyOf(key: Expression, items: readonly ExplicitItem[], scope: Scope): Expression {
  if (key.kind !== 'column' || scope.has(key)) return key;
  const at = ordinalOf(key);
  const item =
    at === undefined
      ? items.find(({ alias }) => alias !== undefined && alias === bareName(key))
      : items[at];
  return item?.expression ?? key;
}

/**
 * The item that an `order by` key refers to by position or name. Here a result column takes
 * precedence over an input column.
 */
export function itemOfKey(
  key: Expression,
  items: readonly ExplicitItem[],
): ExplicitItem | undefined {
  const at = ordinalOf(key);
  if (at === undefined) {
    const name = bareName(key);
    if (name === undefined) return undefined;
    return (
      items.find(({ alias }) => alias === name) ??
      items.find((item) => item.name === name && item.expression.kind !== 'string')
    );
  }
  return items.filter(({ visibility }) => visibility === 'listed')[at] ?? items[at];
}

function expandStar(item: SelectItem, star: Star, scope: Scope, demand: Demand): ExplicitItem[] {
  return starOf(star, scope)
    .filter((column, at) => isDemanded(demand, shortened(column.name), column.expr.type, at))
    .map((column) => explicit(item, scope.pin(column, item), column.name, column.role === 'tag'));
}

function expand(
  item: SelectItem,
  scope: Scope,
  keepColumnName: boolean,
  isGrouped: boolean,
): ExplicitItem[] {
  const { expression, alias, text } = item;
  if (expression.kind === 'call' && definitionOf(expression)?.isExpandable === true)
    return expandCall(item, expression, scope, keepColumnName);
  if (expression.kind === 'call' && expression.name === 'cols' && expression.args.length > 1)
    return expandCols(item, expression, scope);
  const column = scope.find(expression);
  const own = column === undefined || column.role === 'tbname' ? text : column.name;
  const isTs = expression.kind === 'column' && expression.name === SCHEMALESS_TIME;
  const name = alias ?? (isTs ? SCHEMALESS_TIME : own);
  return [
    explicit(
      item,
      expression,
      name,
      column === undefined ? isComputed(expression, isGrouped) : column.role === 'tag',
    ),
  ];
}

function starOf(expression: Star, scope: Scope): readonly ScopeColumn[] {
  const { db, table } = expression;
  const qualifier = db === undefined ? table : `${db}.${table}`;
  const star = scope.hasDatabaseOf(expression) ? scope.star(table) : undefined;
  if (star !== undefined) return star;
  if (qualifier === undefined)
    throw invalidOperation(
      'invalid expression in select clause',
      'columns require a from clause: select * from ...',
    );
  throw invalidOperation('invalid column name', `${qualifier} is not in the from clause`);
}

/** `last(*)` and `last(a, b)` are one call per column. */
function expandCall(
  item: SelectItem,
  call: Call,
  scope: Scope,
  keepColumnName: boolean,
): ExplicitItem[] {
  const hasFlag = definitionOf(call)!.parameters.length > 0 && call.args[1]?.kind === 'number';
  const constants = hasFlag ? call.args.slice(1) : [];
  const listed = hasFlag ? call.args.slice(0, 1) : call.args;
  const [first, second] = listed;
  if (first === undefined) throw invalidOperation('illegal column name');
  const computed = definitionOf(call)?.isSelector !== true;
  if (second === undefined && first.kind !== 'star') {
    const bare = keepColumnName ? scope.find(first)?.name : undefined;
    return [explicit(item, call, item.alias ?? bare ?? item.text, computed)];
  }
  if (item.alias !== undefined)
    throw invalidOperation('multi-columns selection does not support alias column name');
  const args = listed.flatMap((argument) => withoutStar(argument, scope));
  return args.map((argument) => {
    if (argument.kind !== 'column' && !someExpression(argument, ({ kind }) => kind === 'column'))
      throw bareInvalid(`${call.name} takes columns`);
    const column = scope.find(argument)?.name ?? '';
    return explicit(
      item,
      { ...call, args: [argument, ...constants] },
      keepColumnName ? column : `${call.name}(${column})`,
      computed,
    );
  });
}

/** As an argument, `*` leaves out the tags of a stored table. */
function withoutStar(argument: Expression, scope: Scope): Expression[] {
  if (argument.kind !== 'star') return [argument];
  const columns = starOf(argument, scope).filter(
    ({ role }) => role !== 'tag' || scope.table === undefined,
  );
  return columns.map((column) => scope.pin(column, argument));
}

/** `cols(max(v), a, b)` is one call per value. */
function expandCols(item: SelectItem, call: Call, scope: Scope): ExplicitItem[] {
  const [selector, ...values] = call.args;
  const items = values.flatMap((written, at) =>
    withoutStar(written, scope).map((value) => {
      const alias = item.alias ?? call.aliases?.[at + 1];
      const name = alias ?? scope.find(value)?.name ?? printExpression(asLiterals(value));
      const single = { ...call, args: [selector!, value], aliases: [undefined, undefined] };
      return explicit({ ...item, alias }, single, name, false);
    }),
  );
  if (item.alias === undefined || items.length === 1) return items;
  throw invalidOperation(
    'multi-columns selection does not support alias column name',
    'name each value, as in cols(max(v), ts as a, v as b)',
  );
}

/** Results of arithmetic and of aggregates, as opposed to values that a selector or a scalar function passes on. */
function isComputed(expression: Expression, isGrouped: boolean): boolean {
  const definition = definitionOf(expression);
  if (definition !== undefined) return !definition.isSelector;
  return (
    isGrouped ||
    !someExpression(
      expression,
      ({ kind }) => kind === 'call' || kind === 'cast' || kind === 'case' || kind === 'subquery',
    )
  );
}

function explicit(
  item: SelectItem,
  expression: Expression,
  name: string,
  computed: boolean,
): ExplicitItem {
  const { alias, text, start, end } = item;
  return {
    expression,
    alias,
    text,
    start,
    end,
    name: shortened(name),
    visibility: 'listed',
    isComputed: computed,
  };
}

/** The longest column name; 2.1.2 truncates longer ones. */
export const NAME_BYTES_MAX = 64;
/** The most UTF-8 bytes per UTF-16 code unit. */
const UNIT_BYTES_MAX = 3;

/** Cuts a name so that it fits the limit of a column's name, with `spareBytes` left over. */
export function shortened(name: string, spareBytes = 0): string {
  let end = NAME_BYTES_MAX - spareBytes;
  if (name.length * UNIT_BYTES_MAX <= end) return name;
  const bytes = new TextEncoder().encode(name);
  if (bytes.length <= end) return name;
  while ((bytes[end]! & 0xc0) === 0x80) end--; // Never cut inside a character.
  return new TextDecoder().decode(bytes.subarray(0, end));
}
