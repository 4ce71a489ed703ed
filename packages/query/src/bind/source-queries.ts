import type { FromItem, FromSelect, SelectBranch, SelectStatement } from '@tdnode/sql';
import type { PlanEnvironment, PlanTable } from '../types/metadata.ts';
import type { BindContext, BoundQuery, Sources } from './context.ts';
import { copyQuery } from './copy-query.ts';
import { demandOfStars, hasOptionalStars, isDemanded, type Demand } from './demand.ts';

/**
 * Binds the subqueries, views and common table expressions of one statement's `from` clauses. Each is
 * bound once, and further uses copy the part of its plan that they need. One with a `*` is instead
 * bound at each use, for only that use's columns.
 *
 * A *layout* is a number that two sources share only if their columns have the same names and types.
 */
export class SourceQueries implements Sources {
  readonly #environment: PlanEnvironment;
  readonly #bound = new Map<SelectStatement, BoundQuery>();
  /** By schema, by its description, and by select. */
  readonly #layouts = new Map<object | string, number>();

  constructor(environment: PlanEnvironment) {
    this.#environment = environment;
  }

  bind({ select, columns: names }: FromSelect, demand: Demand, context: BindContext): BoundQuery {
    const known = this.#bound.get(select);
    // New names go by position, so the stars must be whole.
    const ofStars = (known ?? names) === undefined ? this.starsOf(select, demand) : undefined;
    const query = known ?? context.bindQuery(select, undefined, ofStars);
    if (ofStars === undefined) this.#bound.set(select, query);
    const columns = query.columns.filter(
      (column, at) =>
        at < (names?.length ?? 0) || isDemanded(demand, column.name, column.field.type, at),
    );
    const narrow = { ...query, columns };
    return known === undefined ? narrow : copyQuery(narrow, context.exprs);
  }

  starsOf(select: SelectStatement, demand: Demand): Demand {
    if (demand === undefined || !hasOptionalStars(select)) return undefined;
    // A union matches columns by position, so all its selects must leave out the same ones.
    const { branches } = select;
    if (branches.length > 1 && new Set(branches.map((one) => this.#describe(one))).size > 1)
      return undefined;
    return demandOfStars(select, demand);
  }

  /** Describes where a select has stars, and what they stand for. */
  #describe({ items, from }: SelectBranch): string {
    const described = items.map(({ expression }) => {
      if (expression.kind !== 'star') return 'value';
      const { table } = expression;
      return from
        .filter((item) => table === undefined || table === qualifierOf(item))
        .map((item) => [this.#layoutOf(item), table === undefined && mergedBy(item)]);
    });
    return JSON.stringify(described);
  }

  #layoutOf(item: FromItem): number {
    if (item.kind === 'table') {
      const table = this.#environment.table(item.db, item.name, item.readers);
      if (table === undefined) return this.#numberOf(item);
      return this.#layouts.getOrInsertComputed(table, () => this.#numberOf(columnsOf(table)));
    }
    if (item.columns !== undefined) return this.#numberOf(item);
    const source = passedOn(item.select);
    return source === undefined ? this.#numberOf(item.select) : this.#layoutOf(source);
  }

  #numberOf(key: object | string): number {
    return this.#layouts.getOrInsert(key, this.#layouts.size);
  }
}

function qualifierOf(item: FromItem): string | undefined {
  return item.alias ?? (item.kind === 'table' ? item.name : undefined);
}

/** What decides the place and type of the columns that `using` merges. */
function mergedBy({ join }: FromItem): unknown {
  return join && [join.using, join.side, join.sources];
}

function columnsOf({ kind, schema }: PlanTable): string {
  const columns = kind === 'stable' ? [...schema.columns, ...schema.tags] : schema.columns;
  return JSON.stringify(columns.map(({ name, type }) => [name, type]));
}

/** The source of `select * from source`. */
function passedOn(select: SelectStatement): FromItem | undefined {
  const { items, from } = select.branches[0]!;
  const isSingle = select.branches.length === 1 && items.length === 1 && from.length === 1;
  return isSingle && hasOptionalStars(select) ? from[0] : undefined;
}
