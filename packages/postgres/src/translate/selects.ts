/** Translates selects: their sources, items and clauses. */
import { hasAggregate } from '@tdnode/query';
import {
  allFrom,
  expressionsOf,
  mapClauses,
  printExpression,
  selectOfRows,
  someExpression,
  type Call,
  type Expression,
  type FromItem,
  type FromTable,
  type SelectBranch,
  type SelectItem,
  type SelectStatement,
  type Span,
} from '@tdnode/sql';
import { findCatalogTable, type CatalogEntry } from '@tdnode/coordinator';
import { SETTINGS } from '../session/setting-table.ts';
import { arrayOf } from './arrays.ts';
import { objectName } from './catalog-objects.ts';
import { defaultAlias } from './column-names.ts';
import { arrayText, isArray } from './joined-arrays.ts';
import { castTo, literal } from './nodes.ts';
import { arrayInColumn, type ArrayValue, type Member, type Scope } from './scope.ts';
import { returnsRows, rowsOf } from './set-functions.ts';

/** A translated node, and its columns whose value is a known array or NULL. */
interface Translated<T> {
  readonly node: T;
  readonly arrays: Member['arrays'];
}

const NO_ARRAYS: Member['arrays'] = new Map();

/** Translates a select with all that it contains. */
export function translateSelect(
  select: SelectStatement,
  scope: Scope,
): Translated<SelectStatement> {
  const branches = select.branches.map((branch) => translateBranch(branch, scope));
  const { tail } = select;
  const orderBy = tail?.orderBy.map((key) => ({
    ...key,
    expression: scope.translate(key.expression),
  }));
  return {
    node: {
      ...select,
      branches: branches.map(({ node }) => node),
      ...(orderBy && { tail: { orderBy, limit: tail!.limit } }),
    },
    arrays: branches.length === 1 ? branches[0]!.arrays : NO_ARRAYS,
  };
}

/** Gives a bare NULL in a result the type of a string, which a parameter without a value has been described as. */
export function withTypedNulls(select: SelectStatement): SelectStatement {
  const [branch, other] = select.branches;
  const hasNull = branch!.items.some(({ expression }) => expression.kind === 'null');
  if (other !== undefined || !hasNull) return select;
  const items = branch!.items.map((item) =>
    item.expression.kind === 'null'
      ? itemOf(castTo('nchar', item.expression), item.alias, item)
      : item,
  );
  return { ...select, branches: [{ ...branch!, items }] };
}

/** Whether an untranslated select reads objects that TDnode does not have, and so returns no row. */
export function isAlwaysEmpty({ branches }: SelectStatement, scope: Scope): boolean {
  const aggregates = (part: Expression): boolean =>
    hasAggregate(part) || someExpression(part, isArray);
  return branches.every((branch) => {
    const [first, ...others] = branch.from;
    return (
      first?.kind === 'table' &&
      catalogEntryOf(first, scope)?.isAlwaysEmpty === true &&
      others.every(({ join }) => join?.side !== 'right' && join?.side !== 'full') &&
      branch.having === undefined &&
      !expressionsOf(branch).some(aggregates)
    );
  });
}

function translateBranch(written: SelectBranch, outer: Scope): Translated<SelectBranch> {
  const { branch, scope } = withSources(written, outer);
  const clauses = mapClauses(branch, (part) => scope.translate(part));
  const isEmpty = hasNoRows(branch);
  const arrays = new Map<string, ArrayValue>();
  const items = branch.items.map((item) => {
    const value = valueOfItem(item.expression, scope);
    const alias = item.alias ?? defaultAlias(item.expression);
    const array =
      value.kind === 'null'
        ? null
        : value.kind === 'column'
          ? arrayInColumn(value, scope)
          : branch.from.length === 0
            ? arrayOf(item.expression, scope)
            : undefined;
    if (array !== undefined) arrays.set(alias ?? printExpression(value), array);
    return itemOf(value, alias, item);
  });
  const where = isEmpty ? literal(false, branch) : clauses.where;
  const needsRow =
    branch.from.length === 0 &&
    ((where ?? branch.having ?? branch.groupBy[0]) !== undefined ||
      items.some(({ expression }) => hasAggregate(expression)));
  const from = needsRow ? [sourceOfRows(['_one'], [[literal(1, branch)]], branch)] : clauses.from;
  return { node: { ...clauses, items, from, where }, arrays };
}

/** A function among the items that returns rows is refused unless it returns none. */
function hasNoRows({ items }: SelectBranch): boolean {
  return items.some(({ expression }) => someExpression(expression, (part) => returnsRows(part)));
}

function valueOfItem(expression: Expression, scope: Scope): Expression {
  if (isArray(expression)) return arrayText(expression, scope);
  return asInt4(objectName(expression, scope) ?? scope.translate(expression));
}

/** Clients such as node-postgres return an int8 as a string. */
function asInt4(value: Expression): Expression {
  const number = value.kind === 'unary' && value.op === '-' ? value.operand : value;
  const isSmall =
    number.kind === 'number' &&
    number.form === 'integer' &&
    !number.isBound &&
    Number(number.text) < 2 ** 31;
  return isSmall ? castTo('int', value) : value;
}

function itemOf(
  expression: Expression,
  alias: string | undefined,
  { start, end }: Span,
): SelectItem {
  return { expression, alias, text: printExpression(expression), start, end };
}

/** A subquery that returns rows of translated values. */
function sourceOfRows(
  names: readonly string[],
  rows: readonly (readonly Expression[])[],
  span: Span,
): FromItem {
  const { start, end } = span;
  const select = selectOfRows(
    names,
    rows.length > 0 ? rows : [names.map(() => literal(null, span))],
    span,
  );
  const limit = rows.length > 0 ? undefined : { limit: 0, offset: 0, start, end };
  const branches = select.branches.map((branch) => ({
    ...branch,
    limit,
    items: branch.items.map(({ expression, alias }) => itemOf(asInt4(expression), alias, span)),
  }));
  return { kind: 'subquery', select: { ...select, branches }, alias: undefined, start, end };
}

/**
 * Translates the sources, but not their join conditions. `select f(x)` of a function that returns
 * rows gets them as its source.
 */
function withSources(
  branch: SelectBranch,
  outer: Scope,
): { readonly branch: SelectBranch; readonly scope: Scope } {
  const { expression, alias } = branch.items[0]!;
  if (branch.from.length === 0 && branch.items.length === 1 && returnsRows(expression)) {
    const call = expression as Call;
    const values = rowsOf(call, outer);
    outer.charge(values);
    const name = call.name === 'pg_get_keywords' ? 'word' : (alias ?? call.name);
    const { items, from } = allFrom(
      sourceOfRows(
        [name],
        values.map((value) => [value]),
        call,
      ),
    );
    return { branch: { ...branch, items, from }, scope: outer };
  }
  const hasOuterJoin = branch.from.some(
    ({ join }) => join !== undefined && join.side !== 'inner' && join.side !== 'cross',
  );
  let scope = outer;
  const from = branch.from.map((item) => {
    const { node, arrays } = translateSource(item, branch, scope);
    scope = scope.within({
      alias: item.alias ?? (item.kind === 'table' ? item.name : undefined),
      catalogColumns:
        node.kind === 'table' && node.db === 'pg_catalog'
          ? findCatalogTable(node.db, node.name)?.columns
          : undefined,
      // Beside an outer join, only NULL is the same in every row.
      arrays: hasOuterJoin ? new Map([...arrays].filter(([, value]) => value === null)) : arrays,
    });
    return node;
  });
  return { branch: { ...branch, from }, scope };
}

function translateSource(item: FromItem, branch: SelectBranch, scope: Scope): Translated<FromItem> {
  if (item.kind === 'table') return translateTable(item, branch, scope);
  const { node, arrays } = translateSelect(item.select, scope);
  return {
    node: { ...item, select: node },
    arrays: item.columns === undefined ? arrays : NO_ARRAYS,
  };
}

function catalogEntryOf({ db, name }: FromTable, { session }: Scope): CatalogEntry | undefined {
  const isHidden = db === undefined && session.ownTables?.includes(name) === true;
  return isHidden ? undefined : findCatalogTable(db, name);
}

function translateTable(
  table: FromTable,
  branch: SelectBranch,
  scope: Scope,
): Translated<FromItem> {
  const { db, name, alias = name, join } = table;
  const { session } = scope;
  const found = catalogEntryOf(table, scope);
  if (found === undefined)
    return {
      node: db === 'public' ? { ...table, db: session.publicSchema } : table,
      arrays: NO_ARRAYS,
    };
  const arrayColumns = found.columns.filter(({ kind }) => kind === 'array');
  const source =
    name === 'pg_settings'
      ? settingsSource(found, table, wantedSetting(branch), scope)
      : { ...table, db: 'pg_catalog', name: found.name };
  return {
    node: { ...source, alias, ...(join && { join }) },
    arrays: new Map(arrayColumns.map((column) => [column.name, null])),
  };
}

/** The name in `from pg_settings where name = '…'`. */
function wantedSetting({ from, where }: SelectBranch): string | undefined {
  if (from.length > 1 || where?.kind !== 'binary' || where.op !== '=') return undefined;
  const { left, right } = where;
  const isName = left.kind === 'column' && left.table === undefined && left.name === 'name';
  return isName && right.kind === 'string' ? right.value : undefined;
}

/** `pg_settings` has the session's names and values, and NULL in its other columns. */
function settingsSource(
  { columns }: CatalogEntry,
  span: Span,
  wanted: string | undefined,
  scope: Scope,
): FromItem {
  const { start, end } = span;
  const known = ['name', 'setting'];
  const settings = Array.from(scope.session.settings(), ([key, value]) => [
    SETTINGS.get(key)!.name,
    value,
  ]);
  // Each row is planned as a select of its own, and drivers ask for one.
  const only = settings.find(([name]) => name === wanted);
  const rows = (only === undefined ? settings : [only]).map((row) =>
    row.map((text) => literal(text, span)),
  );
  scope.charge(rows.flat());
  const all = allFrom(sourceOfRows(known, rows, span));
  const others = columns
    .slice(known.length)
    .map(({ name, kind }) =>
      itemOf(scope.expand(`null::${kind === 'array' ? 'text' : kind}`, []), name, span),
    );
  const branches = [{ ...all, items: [...all.items, ...others] }];
  return {
    kind: 'subquery',
    select: { kind: 'select', branches, start, end },
    alias: undefined,
    start,
    end,
  };
}
