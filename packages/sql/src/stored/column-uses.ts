import { SCHEMALESS_TIME, countWork } from '@tdnode/common';
import { expressionsOf, someExpression } from '../ast/map-parts.ts';
import type {
  Expression,
  FromItem,
  FromSelect,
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

/** The columns of a table, view or subquery. It holds no syntax tree, so many can be kept. */
export interface ColumnSource<Column> {
  /** The levels of `*` through which it passes columns. */
  readonly depth: number;
  find(name: string): ColumnUse<Column>;
}

/** Undefined if there is no such table or view. */
export type SourceOf<Column> = (table: FromTable) => ColumnSource<Column> | undefined;

/** What the names in a select stand for, and what it offers to its readers. */
export interface ResolvedColumns<Column> {
  readonly uses: readonly ColumnUse<Column>[];
  readonly results: ColumnSource<Column>;
}

/** Stands for all columns. No column has this name. */
const ALL = '';
/** The work of looking for a name in one source. */
const FIND_UNITS = 10;

/**
 * Resolves each name in a select to stored columns, without planning it. The number and order of
 * the uses do not depend on the schemas, so the results for two schemas can be compared. A `*`
 * counts only where the number or positions of its columns matter.
 */
export function resolveColumns<Column>(
  query: Pick<FromSelect, 'select' | 'columns'>,
  sourceOf: SourceOf<Column>,
): ResolvedColumns<Column> {
  const resolver = new Resolver(sourceOf);
  resolver.visit(query.select, [], query.columns !== undefined);
  return { uses: resolver.uses, results: resolver.resultsOf(query) };
}

/** A table with these columns and tags, the time first. */
export function tableSource<Column extends { readonly name: string }>(
  columns: readonly Column[],
): ColumnSource<Column> {
  const byName = new Map<string, ColumnUse<Column>>(columns.map((one) => [one.name, [one]]));
  byName.set(ALL, columns);
  if (!byName.has(SCHEMALESS_TIME)) byName.set(SCHEMALESS_TIME, byName.get('ts'));
  return { depth: 0, find: (name) => byName.get(name) };
}

class Resolver<Column> {
  readonly uses: ColumnUse<Column>[] = [];
  readonly #sourceOf: SourceOf<Column>;
  /** These keep the work linear in the text, however often a common table expression is used. */
  readonly #visited = new Set<SelectStatement>();
  readonly #byPosition = new Set<SelectBranch>();
  readonly #results = new Map<SelectBranch, Results<Column>>();
  readonly #sources = new Map<FromItem, ColumnSource<Column> | undefined>();

  constructor(sourceOf: SourceOf<Column>) {
    this.#sourceOf = sourceOf;
  }

  /** `outer` are the enclosing selects, innermost first. */
  visit(select: SelectStatement, outer: readonly SelectBranch[], isByPosition: boolean): void {
    const { branches, tail } = select;
    const keys = tail?.orderBy.map(({ expression }) => expression) ?? [];
    const areByPosition = isByPosition || branches.length > 1 || keys.some(isOrdinal);
    for (const branch of branches) {
      if (this.#byPosition.has(branch) || !(areByPosition || hasOrdinal(branch))) continue;
      this.#byPosition.add(branch);
      this.uses.push(this.#resultsOfBranch(branch).find(ALL));
    }
    if (this.#visited.has(select)) return;
    this.#visited.add(select);
    for (const branch of branches) {
      // A pivot without `group by` groups by all columns that it does not mention, so it uses all.
      if (branch.pivot?.keys.length === 0)
        this.uses.push(findIn(this.#sourcesOf(branch.from, undefined), ALL));
      for (const [at, item] of branch.from.entries()) {
        if (item.kind === 'subquery') {
          const before = item.isLateral ? [{ ...branch, from: branch.from.slice(0, at) }] : [];
          this.visit(item.select, [...before, ...outer], item.columns !== undefined);
        }
        const joined = branch.from.slice(0, at + (item.join?.sources ?? 1));
        for (const name of item.join?.using ?? [])
          this.uses.push(findIn(this.#sourcesOf(joined, undefined), name));
      }
      for (const expression of [...expressionsOf(branch), ...(branch === branches[0] ? keys : [])])
        this.#visitExpression(expression, [branch, ...outer]);
    }
  }

  resultsOf({ select, columns }: Pick<FromSelect, 'select' | 'columns'>): ColumnSource<Column> {
    const results = this.#resultsOfBranch(select.branches[0]!);
    return columns === undefined ? results : renamed(results, new Set(columns));
  }

  #visitExpression(whole: Expression, scopes: readonly SelectBranch[]): void {
    someExpression(whole, (part) => {
      if ('select' in part) this.visit(part.select, scopes, part.kind !== 'exists');
      if (part.kind !== 'column') return false;
      let use: ColumnUse<Column>;
      for (const { from } of scopes) use ??= findIn(this.#sourcesOf(from, part.table), part.name);
      const isAlias = (): boolean =>
        scopes[0]!.items.some(
          ({ alias, expression }) =>
            expression !== whole &&
            (isNamed(alias, part.name) ||
              namesOfCols(expression).some((one) => isNamed(one, part.name))),
        );
      this.uses.push(use ?? (isAlias() ? [] : undefined));
      return false;
    });
  }

  #sourcesOf(from: readonly FromItem[], qualifier: string | undefined): ColumnSource<Column>[] {
    return from.flatMap((item) => {
      const own = item.alias ?? (item.kind === 'table' ? item.name : undefined);
      if (qualifier !== undefined && qualifier !== own) return [];
      if (!this.#sources.has(item))
        this.#sources.set(
          item,
          item.kind === 'table' ? this.#sourceOf(item) : this.resultsOf(item),
        );
      return this.#sources.get(item) ?? [];
    });
  }

  #resultsOfBranch(branch: SelectBranch): Results<Column> {
    let results = this.#results.get(branch);
    if (results !== undefined) return results;
    this.#results.set(branch, (results = new Results()));
    // A pivot passes no source column through, and only the binder knows its results' names.
    if (branch.pivot !== undefined) return results;
    for (const { expression, alias, text } of branch.items) {
      if (alias === undefined) for (const name of namesOfCols(expression)) results.addName(name);
      const star = expandedStar(expression);
      const call = expression.kind === 'call' ? expression.name : undefined;
      if (star !== undefined) results.addStar(this.#sourcesOf(branch.from, star.table), call);
      else results.addName(alias ?? (expression.kind === 'column' ? expression.name : text));
    }
    return results;
  }
}

/** The results of a select. Only a `*` passes columns through: other items have their own uses. */
class Results<Column> implements ColumnSource<Column> {
  depth = 0;
  readonly #names = new Set<string>();
  readonly #stars: { sources: readonly ColumnSource<Column>[]; call: string | undefined }[] = [];
  /** The search for one name may come here by many paths. */
  #last: { readonly name: string; readonly use: ColumnUse<Column> } | undefined;

  addName(name: string): void {
    this.#names.add(name).add(name.toLowerCase());
  }

  /** `call` is the function of an item such as `last(*)`. */
  addStar(sources: readonly ColumnSource<Column>[], call: string | undefined): void {
    this.#stars.push({ sources, call });
    for (const { depth } of sources) this.depth = Math.max(this.depth, depth + 1);
  }

  find(name: string): ColumnUse<Column> {
    if (this.#last?.name === name) return this.#last.use;
    const passed = this.#stars.map(({ sources, call }) => {
      const isCall = call !== undefined && name.startsWith(`${call}(`);
      return findIn(sources, isCall ? name.slice(call.length + 1, -1) : name);
    });
    this.#last = { name, use: union(passed) ?? (this.#names.has(name) ? [] : undefined) };
    return this.#last.use;
  }
}

function renamed<Column>(
  source: ColumnSource<Column>,
  names: ReadonlySet<string>,
): ColumnSource<Column> {
  return { depth: source.depth, find: (name) => (names.has(name) ? [] : source.find(name)) };
}

function findIn<Column>(sources: readonly ColumnSource<Column>[], name: string): ColumnUse<Column> {
  countWork(sources.length * FIND_UNITS);
  return union(sources.map((source) => source.find(name)));
}

/** The `*` of a select item that has a result for each column, such as `t.*` or `last(*)`. */
export function expandedStar(item: Expression): Star | undefined {
  const parts = item.kind === 'call' && item.name !== 'count' ? item.args : [item];
  return parts.find((part) => part.kind === 'star');
}

function union<Column>(uses: readonly ColumnUse<Column>[]): ColumnUse<Column> {
  const found = uses.filter((use) => use !== undefined);
  if (found.length <= 1) return found[0];
  for (const use of found) countWork(use.length * FIND_UNITS);
  return [...new Set(found.flatMap((use) => use))];
}

function isNamed(alias: string | undefined, name: string): boolean {
  return alias === name || alias?.toLowerCase() === name;
}

/** The names of the results, if the item is a call of `cols`. */
function namesOfCols(item: Expression): string[] {
  if (item.kind !== 'call' || item.aliases === undefined) return [];
  const { args, aliases } = item;
  return args.flatMap((arg, at) => aliases[at] ?? (arg.kind === 'column' ? arg.name : []));
}

function hasOrdinal({ orderBy, groupBy, partitionBy, distinctOn = [] }: SelectBranch): boolean {
  const sorted = orderBy.map(({ expression }) => expression);
  return [...sorted, ...groupBy, ...partitionBy, ...distinctOn].some(isOrdinal);
}

/** The parser reads a number in `order by` or `group by` as a name. */
function isOrdinal(key: Expression): boolean {
  return key.kind === 'number' || (key.kind === 'column' && key.isPosition === true);
}
