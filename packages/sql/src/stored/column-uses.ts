import { SCHEMALESS_TIME } from '@tdnode/common';
import { expressionsOf, someExpression } from '../ast/map-parts.ts';
import type {
  Expression,
  FromItem,
  FromTable,
  SelectBranch,
  SelectStatement,
  Star,
} from '../ast/query.ts';

/**
 * The stored columns that one name or `*` stands for. Empty if it is a computed value, and
 * undefined if it is unknown.
 */
export type ColumnUse<Column> = readonly Column[] | undefined;

/** Gives a table's columns and tags by name, the time first; undefined if there is no such table. */
export type ColumnsOf<Column> = (table: FromTable) => ReadonlyMap<string, Column> | undefined;

/**
 * Resolves each name in a select to stored columns, without planning it. The number and order of
 * the uses do not depend on the schemas, so the results for two schemas can be compared. A `*`
 * counts only where the number or positions of its columns matter.
 */
export function columnUses<Column>(
  select: SelectStatement,
  columnsOf: ColumnsOf<Column>,
): ColumnUse<Column>[] {
  const resolver = new Resolver(columnsOf);
  resolver.visit(select, [], false);
  return resolver.uses;
}

/** Stands for all columns. No column has this name. */
const ALL = '';

class Resolver<Column> {
  readonly uses: ColumnUse<Column>[] = [];
  readonly #columnsOf: ColumnsOf<Column>;
  /** Both keep the work linear in the text, however often a common table expression is used. */
  readonly #visited = new Set<SelectStatement>();
  readonly #results = new Map<SelectBranch, Map<string, ColumnUse<Column>>>();

  constructor(columnsOf: ColumnsOf<Column>) {
    this.#columnsOf = columnsOf;
  }

  /** `outer` are the enclosing selects, innermost first. */
  visit(select: SelectStatement, outer: readonly SelectBranch[], isByPosition: boolean): void {
    const { branches, tail } = select;
    const keys = tail?.orderBy.map(({ expression }) => expression) ?? [];
    for (const branch of branches)
      if (isByPosition || branches.length > 1 || hasOrdinal(branch) || keys.some(isOrdinal))
        this.uses.push(this.#result(branch, ALL));
    if (this.#visited.has(select)) return;
    this.#visited.add(select);
    for (const branch of branches) {
      for (const [at, item] of branch.from.entries()) {
        if (item.kind === 'subquery') this.visit(item.select, outer, item.columns !== undefined);
        for (const name of item.join?.using ?? [])
          this.uses.push(
            this.#find(branch.from.slice(0, at + (item.join?.sources ?? 1)), undefined, name),
          );
      }
      for (const expression of [...expressionsOf(branch), ...(branch === branches[0] ? keys : [])])
        this.#visitExpression(expression, [branch, ...outer]);
    }
  }

  #visitExpression(whole: Expression, scopes: readonly SelectBranch[]): void {
    someExpression(whole, (part) => {
      if ('select' in part) this.visit(part.select, scopes, part.kind !== 'exists');
      if (part.kind !== 'column') return false;
      let use: ColumnUse<Column>;
      for (const { from } of scopes) use ??= this.#find(from, part.table, part.name);
      const isAlias = (): boolean =>
        scopes[0]!.items.some(
          ({ alias, expression }) =>
            expression !== whole &&
            (isNamed(alias, part.name) || isNamedByCols(expression, part.name)),
        );
      this.uses.push(use ?? (isAlias() ? [] : undefined));
      return false;
    });
  }

  #find(from: readonly FromItem[], qualifier: string | undefined, name: string): ColumnUse<Column> {
    const items = from.filter(
      (item) =>
        qualifier === undefined ||
        qualifier === (item.alias ?? (item.kind === 'table' ? item.name : undefined)),
    );
    return union(items.map((item) => this.#findIn(item, name)));
  }

  #findIn(item: FromItem, name: string): ColumnUse<Column> {
    if (item.kind === 'subquery')
      return item.columns?.includes(name) ? [] : this.#result(item.select.branches[0]!, name);
    const columns = this.#columnsOf(item);
    if (name === ALL) return columns && [...columns.values()];
    const column = columns?.get(name === SCHEMALESS_TIME && !columns.has(name) ? 'ts' : name);
    return column === undefined ? undefined : [column];
  }

  /** A result of a subquery. Only a `*` passes columns through: other items have their own uses. */
  #result(branch: SelectBranch, name: string): ColumnUse<Column> {
    const known = this.#results.get(branch) ?? new Map<string, ColumnUse<Column>>();
    this.#results.set(branch, known);
    if (known.has(name)) return known.get(name);
    const uses = branch.items.map(({ expression, alias, text }) => {
      if (alias === undefined && isNamedByCols(expression, name)) return [];
      const star = expandedStar(expression);
      const own = alias ?? (expression.kind === 'column' ? expression.name : text);
      if (star === undefined) return isNamed(own, name) ? [] : undefined;
      const isCall = expression.kind === 'call' && name.startsWith(`${expression.name}(`);
      const column = isCall ? name.slice(name.indexOf('(') + 1, -1) : name;
      return this.#find(branch.from, star.table, column);
    });
    return known.set(name, union(uses)).get(name);
  }
}

/** The `*` of a select item that has a result for each column, such as `t.*` or `last(*)`. */
export function expandedStar(item: Expression): Star | undefined {
  const parts = item.kind === 'call' && item.name !== 'count' ? item.args : [item];
  return parts.find((part) => part.kind === 'star');
}

function union<Column>(uses: readonly ColumnUse<Column>[]): ColumnUse<Column> {
  const found = uses.filter((use) => use !== undefined);
  return found.length <= 1 ? found[0] : [...new Set(found.flatMap((use) => use))];
}

function isNamed(alias: string | undefined, name: string): boolean {
  return alias === name || alias?.toLowerCase() === name;
}

/** Whether the item is a call of `cols` with a result of this name. */
function isNamedByCols(item: Expression, name: string): boolean {
  if (item.kind !== 'call' || item.aliases === undefined) return false;
  const { args, aliases } = item;
  return args.some((arg, at) =>
    isNamed(aliases[at] ?? (arg.kind === 'column' ? arg.name : undefined), name),
  );
}

function hasOrdinal({ orderBy, groupBy, partitionBy, distinctOn = [] }: SelectBranch): boolean {
  const sorted = orderBy.map(({ expression }) => expression);
  return [...sorted, ...groupBy, ...partitionBy, ...distinctOn].some(isOrdinal);
}

/** The parser reads a number in `order by` or `group by` as a name. */
function isOrdinal(key: Expression): boolean {
  return key.kind === 'number' || (key.kind === 'column' && key.isPosition === true);
}
