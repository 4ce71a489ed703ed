/** A join as a merge of two sorted streams, or as look-ups in the hashed right input. */
import { fieldsIn } from '../logical/expr.ts';
import type { Expr } from '../logical/expr.ts';
import { joinKeysOf } from '../logical/join-keys.ts';
import type { JoinKey } from '../logical/join-keys.ts';
import { joinPeriodsOf, type JoinPeriods } from '../logical/join-periods.ts';
import type { JoinNode } from '../logical/nodes.ts';
import { fieldsOf, isSortedBy, isUniqueBy } from '../logical/properties.ts';
import { BOOL } from '../scalar/value-types.ts';
import { offsetsOf } from '../types/time-match.ts';
import { columnsOf, Layout } from './lowering.ts';
import type { Lowering } from './lowering.ts';
import type { HashJoin, MergeJoin, PhysicalNode } from './nodes.ts';
import { FEW_LEFT_ROWS } from '../tuning/thresholds.ts';

/** The columns of both inputs. */
class Sides {
  readonly left = new Layout();
  readonly right = new Layout();
  readonly #node: JoinNode;
  readonly #rightFields: ReadonlySet<Expr>;

  constructor(node: JoinNode) {
    this.#node = node;
    this.#rightFields = new Set(fieldsOf(node.right));
  }

  addPeriods({ left, right }: JoinPeriods): JoinPeriods<number> {
    return {
      left: { start: this.left.add(left.start), end: this.left.add(left.end) },
      right: { start: this.right.add(right.start), end: this.right.add(right.end) },
    };
  }

  /** Adds the keys and the fields, and lowers the inputs. */
  lower(
    keys: readonly JoinKey[],
    fields: readonly Expr[],
    { lower }: Lowering,
  ): Pick<HashJoin, 'left' | 'right' | 'leftKeys' | 'rightKeys'> {
    const leftKeys = keys.map(({ left }) => this.left.add(left));
    const rightKeys = keys.map(({ right }) => this.right.add(right));
    for (const field of fields) (this.#rightFields.has(field) ? this.right : this.left).add(field);
    return {
      left: lower(this.#node.left, this.left.exprs),
      right: lower(this.#node.right, this.right.exprs),
      leftKeys,
      rightKeys,
    };
  }

  /** The left columns followed by the right ones. */
  both(): Layout {
    return new Layout([...this.left.exprs, ...this.right.exprs]);
  }
}

export function lowerJoin(
  node: JoinNode,
  fields: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  return node.merge === undefined
    ? hashJoinOf(node, fields, lowering)
    : mergeJoinOf(node, node.merge, fields, lowering);
}

function mergeJoinOf(
  node: JoinNode,
  merge: NonNullable<JoinNode['merge']>,
  fields: readonly Expr[],
  lowering: Lowering,
): PhysicalNode {
  const { keys, rest } = joinKeysOf(node);
  const sides = new Sides(node);
  sides.left.add(merge.left);
  sides.right.add(merge.right);
  const layout = new Layout([...fields, ...fieldsIn(rest)]);
  const others = keys.filter(({ left, right }) => left !== merge.left || right !== merge.right);
  const inputs = sides.lower(others, layout.exprs, lowering);
  const both = sides.both();
  const join: MergeJoin = {
    kind: 'mergeJoin',
    outputs: layout.exprs.map((field) => both.add(field)),
    descending: merge.descending,
    areUnique: [isUniqueBy(node.left, merge.left), isUniqueBy(node.right, merge.right)],
    columns: columnsOf(layout.exprs),
    ...inputs,
  };
  const condition = lowering.exprs.and(rest);
  if (condition === undefined) return join;
  return {
    kind: 'filter',
    input: join,
    condition: layout.program(condition, lowering.exprs),
    shown: fields.map((_, i) => i),
    columns: columnsOf(fields),
  };
}

function hashJoinOf(node: JoinNode, fields: readonly Expr[], lowering: Lowering): HashJoin {
  const { exprs } = lowering;
  const { type, near, limit, mark, rowNumber } = node;
  const test = mark?.test;
  const asKey =
    test !== undefined && node.condition === undefined ? joinKeysOf(node, test) : undefined;
  const isNullAware = asKey?.keys.length === 1 && asKey.rest.length === 0;
  const { keys, rest } = isNullAware ? asKey : joinKeysOf(node);
  let condition = exprs.and(rest);
  if (mark !== undefined && !isNullAware) {
    // Only the test may make the mark NULL.
    const value = test ?? exprs.boolean(true);
    condition =
      condition === undefined
        ? test
        : exprs.call('case', [condition, value, exprs.boolean(false)], BOOL);
  }
  const sides = new Sides(node);
  const times = near && {
    left: sides.left.add(near.left),
    right: sides.right.add(near.right),
    match: near.match,
  };
  const implied = sortsRightRows(node, fields) ? joinPeriodsOf(node, exprs) : undefined;
  const periods = implied && sides.addPeriods(implied);
  const read = [
    ...fields.filter((field) => field !== mark?.field && field !== rowNumber),
    ...fieldsIn(condition === undefined ? [] : [condition]),
  ];
  const inputs = sides.lower(keys, read, lowering);
  const both = sides.both();
  return {
    kind: 'hashJoin',
    holds: movesThroughTime(node) ? 'nearby' : node.isLeftSmall ? 'left' : 'right',
    type,
    outputs: fields.map((field) =>
      field === mark?.field ? 'mark' : field === rowNumber ? 'rowNumber' : both.add(field),
    ),
    condition: condition && both.program(condition, exprs),
    near: times,
    periods,
    limit,
    isNullAware,
    columns: columnsOf(fields),
    ...inputs,
  };
}

/** Whether a range condition should be searched in right rows that are sorted for it. */
function sortsRightRows({ left, right, limit }: JoinNode, fields: readonly Expr[]): boolean {
  if (left.kind === 'values' && left.rows.length <= FEW_LEFT_ROWS.value) return false;
  // A semi join shows the first match, which a sort could change.
  return limit === undefined || !fieldsOf(right).some((field) => fields.includes(field));
}

/** Whether both inputs ascend in time, and the matches of a row are within a known reach of it. */
function movesThroughTime({ left, right, near, condition }: JoinNode): boolean {
  if (near === undefined) return false;
  const { from, to } = offsetsOf(near.match);
  return (
    (condition === undefined || Number.isFinite(to - from)) &&
    isSortedBy(left, [{ expr: near.left, descending: false }]) &&
    isSortedBy(right, [{ expr: near.right, descending: false }])
  );
}
