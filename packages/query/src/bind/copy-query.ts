/** Copies a bound query for another use. Uses cannot share fields, since they may be joined. */
import { SqlType, countWork } from '@tdnode/common';
import { newField, type Expr, type Exprs, type Field } from '../logical/expr.ts';
import { mapExpressions } from '../logical/map-expressions.ts';
import { mapInputs } from '../logical/nodes.ts';
import type * as plan from '../logical/nodes.ts';
import type { BoundQuery } from './context.ts';
import { SKIP_UNITS } from './demand.ts';

/** The work of binding, rewriting and lowering a select, and each of its columns. */
const SELECT_UNITS = 8000;
const COLUMN_UNITS = 600;

/** Counts the work of planning a select with this many columns. */
export function countSelect(columns: number): void {
  countWork(SELECT_UNITS + columns * COLUMN_UNITS);
}

/** The copy has new fields, and lacks the values that none of the query's `columns` needs. */
export function copyQuery(query: BoundQuery, exprs: Exprs): BoundQuery {
  const copier = new Copier(exprs);
  const columns = query.columns.map((one) => ({ ...one, field: copier.field(one.field) }));
  return { ...query, columns, node: copier.node(query.node) };
}

/** A copy of a plan with new fields, and the copies of those `fields` that the caller needs. */
export function copyPlan(
  node: plan.LogicalNode,
  fields: readonly Field[],
  exprs: Exprs,
): { readonly node: plan.LogicalNode; readonly fields: readonly Field[] } {
  const copier = new Copier(exprs);
  const copies = fields.map(copier.field);
  return { node: copier.node(node), fields: copies };
}

/** Works from the root down, so that a field is needed if it has been copied before its node is. */
class Copier {
  readonly #fields = new Map<Expr, Field>();
  readonly #expr: (expr: Expr) => Expr;

  constructor(exprs: Exprs) {
    this.#expr = exprs.mapper((part) => {
      if (part.kind === 'field') return this.field(part);
      if (part.kind !== 'call' || !part.isVolatile) return undefined;
      // Each use has its own `rand()`, although that reads no field.
      return exprs.call(part.name, part.args.map(this.#expr), part, part.zone);
    });
  }

  readonly field = (field: Field): Field =>
    this.#fields.getOrInsertComputed(field, () => newField(field.name, field));

  readonly node = (node: plan.LogicalNode): plan.LogicalNode =>
    mapInputs(this.#withoutInputs(node), this.node);

  /** Timestamps stay, because they decide the time axes. */
  #isNeeded(field: Expr): boolean {
    countWork(SKIP_UNITS);
    return field.type === SqlType.TIMESTAMP || this.#fields.has(field);
  }

  #withoutInputs(node: plan.LogicalNode): plan.LogicalNode {
    switch (node.kind) {
      case 'scan':
        return this.#scan(node);
      case 'values':
        return { ...node, fields: node.fields.map(this.field) };
      case 'project': {
        const outputs = node.outputs.filter(({ field }, at) => at === 0 || this.#isNeeded(field));
        countSelect(outputs.length);
        return mapExpressions({ ...node, outputs }, this.#expr, this.field)!;
      }
      // All calls of an aggregate stay, because they decide which rows there are.
      case 'aggregate':
      case 'window':
      case 'filter':
      case 'limit':
      case 'sort':
        return mapExpressions(node, this.#expr, this.field)!;
      case 'fill':
        return this.#fill(node);
      case 'sequence':
        return this.#sequence(node);
      case 'join':
        return this.#join(node);
      case 'set':
        return this.#set(node);
    }
  }

  /** No rule has run, so it has no filter or order. The table's name tells series apart. */
  #scan(node: plan.ScanNode): plan.ScanNode {
    const sources = new Map<Expr, plan.Source>();
    node.sources.forEach((source, field) => {
      if (source.kind === 'tbname' || this.#isNeeded(field)) sources.set(this.#expr(field), source);
    });
    return { ...node, sources };
  }

  #fill(node: plan.FillNode): plan.FillNode {
    const { window } = node;
    return {
      ...node,
      keys: node.keys.map(this.field),
      window: { ...window, start: this.field(window.start), end: this.field(window.end) },
      filled: new Map(Array.from(node.filled, ([field, how]) => [this.field(field), how])),
    };
  }

  #sequence(node: plan.SequenceNode): plan.SequenceNode {
    const expr = this.#expr;
    const { step } = node;
    return {
      ...node,
      field: this.field(node.field),
      start: expr(node.start),
      stop: expr(node.stop),
      step: 'next' in step ? { next: expr(step.next) } : { amount: expr(step.amount) },
    };
  }

  #join(node: plan.JoinNode): plan.JoinNode {
    const expr = this.#expr;
    const { condition, near, mark, rowNumber } = node;
    return {
      ...node,
      condition: condition && expr(condition),
      near: near && { ...near, left: expr(near.left), right: expr(near.right) },
      mark: mark && { field: this.field(mark.field), test: mark.test && expr(mark.test) },
      rowNumber: rowNumber && this.field(rowNumber),
    };
  }

  /** `except` and `intersect` compare all columns. */
  #set(node: plan.SetNode): plan.SetNode {
    const kept = [...node.fields.keys()].filter(
      (at) => at === 0 || node.operator !== 'union' || this.#isNeeded(node.fields[at]!),
    );
    return {
      ...node,
      fields: kept.map((at) => this.field(node.fields[at]!)),
      inputs: node.inputs.map((input) => ({
        node: input.node,
        columns: kept.map((at) => this.#expr(input.columns[at]!)),
      })),
    };
  }
}
