/**
 * Chooses the order of inner joins. An input is joined once a condition ties it to those before it,
 * so that no cross product is made if it can be avoided. If sizes are known, the largest input
 * streams through the others, smallest first.
 */
import { SqlType } from '@tdnode/common';
import { conjunctsOf, fieldsIn, isVolatile, type Expr, type Exprs } from '../logical/expr.ts';
import { joinKeysOf } from '../logical/join-keys.ts';
import { joinPeriodsOf } from '../logical/join-periods.ts';
import { joined, mapInputs, type JoinNode, type LogicalNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { unlessOff } from '../tuning/rule-switches.ts';
import { LARGER_INPUT_FACTOR } from '../tuning/thresholds.ts';
import { partition } from './rule.ts';

/** How closely an input is tied to those before it. A join on time merges, and so goes first. */
const Link = { none: 0, condition: 1, period: 2, key: 3, time: 4 } as const;

/** The expected rows of a node. */
type RowsOf = (node: LogicalNode) => number;

/** A condition, and the inputs whose fields it reads. */
interface Tie {
  readonly condition: Expr;
  readonly inputs: readonly LogicalNode[];
}

/** Some inputs, joined. */
interface Tree {
  readonly node: LogicalNode;
  readonly inputs: ReadonlySet<LogicalNode>;
}

/**
 * The plan with each tree of inner joins in a good order. Without `rowsOf`, inputs keep their
 * written order as far as their conditions allow.
 */
export function orderJoins(
  root: LogicalNode,
  rowsOf: RowsOf | undefined,
  exprs: Exprs,
): LogicalNode {
  const ordered = (node: LogicalNode): LogicalNode => {
    if (!isExchangeable(node)) return mapInputs(node, ordered);
    const written = withinTree(node);
    return unlessOff('orderJoins', new JoinOrder(written, rowsOf, exprs).build()) ?? written;
  };
  const withinTree = (node: LogicalNode): LogicalNode =>
    isExchangeable(node) ? mapInputs(node, withinTree) : ordered(node);
  return ordered(root);
}

/** Whether the node is an inner join whose inputs play the same role. */
export function isExchangeable(node: LogicalNode): node is JoinNode & { readonly type: 'inner' } {
  return (
    node.kind === 'join' &&
    node.type === 'inner' &&
    (node.near ?? node.limit ?? node.rowNumber) === undefined &&
    !(node.condition !== undefined && isVolatile(node.condition))
  );
}

/** The search for the order of one tree of inner joins. */
class JoinOrder {
  readonly #inputs: LogicalNode[] = [];
  /** The conditions that no join has taken yet. */
  #ties: readonly Tie[];
  readonly #links = new Map<Expr, number>();
  readonly #rowsOf: RowsOf | undefined;
  readonly #exprs: Exprs;

  constructor(root: LogicalNode, rowsOf: RowsOf | undefined, exprs: Exprs) {
    this.#rowsOf = rowsOf;
    this.#exprs = exprs;
    const conditions = this.#flatten(root);
    const inputOf = new Map(
      this.#inputs.flatMap((input) => fieldsOf(input).map((field) => [field, input] as const)),
    );
    this.#ties = conditions.map((condition) => ({
      condition,
      inputs: [...new Set(fieldsIn([condition]).map((field) => inputOf.get(field)!))],
    }));
  }

  /** Undefined if the written order is as good. */
  build(): LogicalNode | undefined {
    if (this.#rowsOf === undefined && this.#inputs.length === 2) return undefined;
    // Each set of tied inputs is joined by itself, because a cross product multiplies all later work.
    const sets: Tree[] = [];
    let rest: readonly Tree[] = this.#inputs.map((node) => ({ node, inputs: new Set([node]) }));
    while (rest.length > 0) {
      const grown = this.#grow(rest, Link.condition);
      sets.push(grown.tree);
      rest = grown.rest;
    }
    const { node, inputs } = this.#grow(sets, Link.none).tree;
    const isAsWritten = [...inputs].every((input, i) => input === this.#inputs[i]);
    return isAsWritten && sets.length === 1 && this.#rowsOf === undefined ? undefined : node;
  }

  /** Collects the inputs, and returns the conditions. */
  #flatten(node: LogicalNode): Expr[] {
    if (isExchangeable(node))
      return [
        ...this.#flatten(node.left),
        ...this.#flatten(node.right),
        ...conjunctsOf(node.condition),
      ];
    this.#inputs.push(node);
    return [];
  }

  /** Starts with one of the trees, and joins the others for as long as one has `leastLink`. */
  #grow(trees: readonly Tree[], leastLink: number): { tree: Tree; rest: readonly Tree[] } {
    let tree = this.#startOf(trees);
    const rest = trees.filter((one) => one !== tree);
    while (rest.length > 0) {
      const links = this.#linksTo(tree, rest);
      const closest = Math.max(...links);
      if (closest < leastLink) break;
      const next = this.#smallest(rest.filter((_, i) => links[i] === closest));
      rest.splice(rest.indexOf(next), 1);
      tree = this.#join(tree, next);
    }
    return { tree, rest };
  }

  #startOf(trees: readonly Tree[]): Tree {
    const first = trees[0]!;
    const rowsOf = this.#rowsOf;
    if (rowsOf === undefined) return first;
    const largest = trees.reduce((a, b) =>
      rowsOf(b.node) > LARGER_INPUT_FACTOR.value * rowsOf(a.node) ? b : a,
    );
    // A join on time is a merge join, which holds neither side in memory, so its inputs stay as
    // written.
    return largest === first || this.#linksTo(first, [largest])[0] === Link.time ? first : largest;
  }

  #smallest(trees: readonly Tree[]): Tree {
    const rowsOf = this.#rowsOf;
    if (rowsOf === undefined) return trees[0]!;
    return trees.reduce((a, b) => (rowsOf(b.node) < rowsOf(a.node) ? b : a));
  }

  /** The link of each of the others to the tree. */
  #linksTo(tree: Tree, others: readonly Tree[]): number[] {
    const ownerOf = new Map(others.flatMap((one) => [...one.inputs].map((node) => [node, one])));
    const conditions = new Map<Tree | undefined, Expr[]>(others.map((one) => [one, []]));
    for (const { condition, inputs } of this.#ties) {
      const missing = inputs.filter((input) => !tree.inputs.has(input));
      const [owner, second] = new Set(missing.map((input) => ownerOf.get(input)));
      if (missing.length < inputs.length && second === undefined)
        conditions.get(owner)?.push(condition);
    }
    return others.map((other) => this.#linkOf(tree, other, conditions.get(other)!));
  }

  #linkOf(tree: Tree, other: Tree, conditions: readonly Expr[]): number {
    const condition = this.#exprs.and(conditions);
    if (condition === undefined) return Link.none;
    const link = this.#links.getOrInsertComputed(condition, () =>
      linkOf(joined('inner', tree.node, other.node, condition), this.#exprs),
    );
    // Without sizes, the inputs are small. All joins but nested loops are fast on those, so all
    // links from `period` on count as equal.
    return this.#rowsOf === undefined ? Math.min(link, Link.period) : link;
  }

  #join(left: Tree, right: Tree): Tree {
    const inputs = new Set([...left.inputs, ...right.inputs]);
    const [own, rest] = partition(this.#ties, (tie) => tie.inputs.every((one) => inputs.has(one)));
    this.#ties = rest;
    const condition = this.#exprs.and(own.map((tie) => tie.condition));
    return { node: joined('inner', left.node, right.node, condition), inputs };
  }
}

function linkOf(join: JoinNode, exprs: Exprs): number {
  const { keys } = joinKeysOf(join);
  if (keys.length === 0)
    return joinPeriodsOf(join, exprs) === undefined ? Link.condition : Link.period;
  const isOnTime = keys.some(
    ({ left, right }) =>
      left.type === SqlType.TIMESTAMP && left.kind === 'field' && right.kind === 'field',
  );
  return isOnTime ? Link.time : Link.key;
}
