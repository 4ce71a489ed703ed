/** The `from` clause as a tree of joins, in the order in which they are written. */
import { invalidOperation } from '@tdnode/common';
import {
  expressionsOf,
  someExpression,
  type Expression,
  type FromItem,
  type FromSelect,
  type JoinClause,
  type SelectBranch,
} from '@tdnode/sql';
import { joined } from '../logical/nodes.ts';
import type { BindContext, BoundQuery } from './context.ts';
import type { Demand } from './demand.ts';
import { withExactColumns } from './exact-integers.ts';
import { bindSource, relationOf, withPresence, type Relation } from './from.ts';
import { bindJoinCondition, usingColumns, type WrittenJoin } from './join-condition.ts';
import { isPerRow, joinPerRow, withLatestValues } from './lateral.ts';
import { Scope } from './scope.ts';
import { areInnerJoins, both, columnNamed } from './syntax.ts';
import { bindTimeJoin } from './time-join.ts';

/** The rows of a `from` clause. */
export interface BoundFrom extends Relation {
  /** The conditions of joins that are all inner. They are bound as part of `where`. */
  readonly on: Expression | undefined;
}

export function bindFrom(select: SelectBranch, context: BindContext, demand: Demand): BoundFrom {
  const { from } = select;
  if (from.length === 0)
    return {
      node: { kind: 'values', fields: [], rows: [[]] },
      scope: new Scope([]),
      on: undefined,
    };
  if (from.length === 1) {
    const { node, scope } = bindSource(from[0]!, context, false, demand);
    return { node, scope, on: undefined };
  }
  const tree = new JoinTree(select, context, demand);
  const { node, scope } = tree.bind(0, from.length - 1);
  return { node, scope, on: tree.on };
}

/** The right side of a join. */
interface Operand extends Relation {
  /** Of a lateral subquery that uses the columns of the left side. */
  readonly correlated?: BoundQuery;
}

class JoinTree {
  /** See `BoundFrom.on`. */
  on: Expression | undefined;
  readonly #select: SelectBranch;
  readonly #context: BindContext;
  readonly #areInner: boolean;
  /** Undefined for a lateral subquery, which is bound once its left side is. */
  readonly #sources: readonly (Relation | undefined)[];

  constructor(select: SelectBranch, context: BindContext, demand: Demand) {
    this.#select = select;
    this.#context = context;
    this.#areInner = areInnerJoins(select.from);
    this.#sources = select.from.map((item) =>
      isLateral(item) ? undefined : this.#counted(bindSource(item, context, true, demand)),
    );
  }

  /** The join of the items from `first` to `last`. */
  bind(first: number, last: number): Relation {
    const { from } = this.#select;
    const context = this.#context;
    let left: Relation = this.#sources[first] ?? this.#lateral(first, new Scope([]));
    /** The scope of the items since the last comma, if there is one. `using` looks there first. */
    let sinceComma: Scope | undefined;
    for (let at = first + 1; at <= last;) {
      const written = from[at]!.join;
      const clause = written ?? CROSS;
      const isPlain = this.#areInner || written !== undefined;
      const end = isPlain ? at + (clause.sources ?? 1) - 1 : ownJoinsEnd(from, this.#sources, at);
      const right =
        end === at && isLateral(from[at]!) ? this.#lateral(at, left.scope) : this.bind(at, end);
      const using = usingColumns(clause, [sinceComma, left.scope], right.scope, context);
      if (this.#areInner && clause.on !== undefined) this.on = both(this.on, clause.on);
      const own = this.#areInner ? { ...clause, on: undefined } : clause;
      const scope = Scope.ofJoin(left.scope, right.scope, using, sinceComma);
      left = bindJoin(left, right, { clause: own, using, scope }, context);
      sinceComma =
        written === undefined
          ? right.scope
          : sinceComma && Scope.ofJoin(sinceComma, right.scope, using);
      at = end + 1;
    }
    return left;
  }

  #lateral(at: number, left: Scope): Operand {
    const item = this.#select.from[at] as FromSelect;
    const query = withLatestValues(withExactColumns(this.#context.bindQuery(item.select, left)));
    const relation = relationOf(item, query, true, this.#context.exprs);
    if (query.correlation.length === 0 && !isPerRow(query)) return this.#counted(relation);
    if (isCounted(relation, this.#select))
      throw invalidOperation(
        'invalid expression',
        `count(${item.alias}.*) does not take a lateral subquery: count one of its columns`,
      );
    return { ...relation, correlated: query };
  }

  #counted(source: Relation): Relation {
    return isCounted(source, this.#select) ? withPresence(source, this.#context.exprs) : source;
  }
}

function isLateral(item: FromItem): boolean {
  return item.kind === 'subquery' && item.isLateral === true;
}

/** Whether the select has `count(source.*)`. */
function isCounted({ scope }: Relation, select: SelectBranch): boolean {
  const { qualifier } = scope.members[0]!;
  const isOwnStar = (part: Expression): boolean => part.kind === 'star' && part.table === qualifier;
  const isCount = (part: Expression): boolean =>
    part.kind === 'call' && part.name === 'count' && part.args.some(isOwnStar);
  return (
    qualifier !== undefined && expressionsOf(select).some((one) => someExpression(one, isCount))
  );
}

/**
 * The last item of the joins that follow a comma, if they must be joined first; otherwise `first`.
 * A comma binds less tightly than `join`, which matters only to right and full joins. Joins that
 * name a table before the comma stay in the written order.
 */
function ownJoinsEnd(
  from: readonly FromItem[],
  sources: readonly (Relation | undefined)[],
  first: number,
): number {
  const clauses: JoinClause[] = [];
  for (
    let next = from[first + 1]?.join;
    next !== undefined;
    next = from[first + 1 + clauses.length]?.join
  )
    clauses.push(next);
  if (!clauses.some(({ side }) => side === 'right' || side === 'full')) return first;
  const own = sources.slice(first, first + 1 + clauses.length);
  // A lateral subquery may use the tables before the comma, so neither order of the joins is right.
  if (own.includes(undefined))
    throw invalidOperation(
      'invalid expression',
      'after a comma, a right or full join cannot be combined with lateral: write cross join',
    );
  const scopeOf = (count: number): Scope =>
    new Scope(own.slice(0, count).flatMap((source) => source!.scope.members));
  const isOwn = ({ on, using, sources: count = 1 }: JoinClause, i: number): boolean => {
    const [before, scope] = [scopeOf(i + 1), scopeOf(i + 1 + count)];
    const isForeign = (part: Expression): boolean => part.kind === 'column' && !scope.has(part);
    return (
      using.every((name) => before.has(columnNamed(name, NOWHERE))) &&
      (on === undefined || !someExpression(on, isForeign))
    );
  };
  return clauses.every(isOwn) ? first + clauses.length : first;
}

const NOWHERE = { start: 0, end: 0 };

const CROSS: JoinClause = {
  side: 'cross',
  mode: undefined,
  on: undefined,
  using: [],
  offsets: [],
  limit: undefined,
};

function bindJoin(
  left: Relation,
  right: Operand,
  written: WrittenJoin,
  context: BindContext,
): Relation {
  const { clause, scope } = written;
  const { exprs } = context;
  const { side, mode } = clause;
  const { correlated } = right;
  for (const { qualifier } of right.scope.members)
    if (qualifier !== undefined && left.scope.star(qualifier) !== undefined)
      throw invalidOperation(
        'self join not allowed',
        `${qualifier} is named twice: give each an alias of its own`,
      );
  const isOfTime = mode === 'asof' || mode === 'window';
  if (correlated !== undefined && (isOfTime || side === 'right' || side === 'full'))
    throw invalidOperation(
      'invalid expression',
      `a lateral subquery cannot use the left side of ${isOfTime ? mode : side} joins`,
    );
  if (correlated !== undefined && isPerRow(correlated))
    return { node: joinPerRow(left.node, correlated, written, context), scope };
  const bound = bindJoinCondition(left, right, written, context);
  const conditions = [...(correlated?.correlation ?? []), ...bound.conditions];
  // A right join is a left join with the inputs swapped.
  const [kept, other] = side === 'right' ? [bound.right, bound.left] : [bound.left, bound.right];
  if (isOfTime) return { node: bindTimeJoin(kept, other, clause, conditions, context), scope };
  const outer = side === 'full' ? 'full' : 'left';
  const type =
    mode === 'anti'
      ? 'anti'
      : mode === 'semi' || side === 'inner' || side === 'cross'
        ? 'inner'
        : outer;
  const node = joined(type, kept.node, other.node, exprs.and(conditions));
  return { node: mode === 'semi' ? { ...node, limit: 1 } : node, scope };
}
