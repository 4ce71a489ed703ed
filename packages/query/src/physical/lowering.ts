/** Types and helpers shared by the lowering of all nodes. */
import { SqlType, type Precision } from '@tdnode/common';
import type { Fragment, Program, TableSelector } from '@tdnode/contracts';
import { fieldsIn, type Expr, type Exprs } from '../logical/expr.ts';
import type { LogicalNode, ScanNode, SortKey } from '../logical/nodes.ts';
import { orderOf } from '../logical/properties.ts';
import { withinPermitted } from '../operators/tag-filter.ts';
import type { PlanColumn, PlanEnvironment, PlanTable } from '../types/metadata.ts';
import type { Gather, Partitioning, PhysicalNode, PlanTarget, SortColumn } from './nodes.ts';

/** The context of one statement's physical planning. */
export interface Lowering {
  readonly environment: PlanEnvironment;
  readonly exprs: Exprs;
  /**
   * The operators that produce these values for each row of a node. Nothing else is read or
   * computed.
   */
  readonly lower: (node: LogicalNode, wanted: readonly Expr[]) => PhysicalNode;
}

/** Runs a subtree in the vnodes, if it has the shape that this rule knows. */
export type PushDown = (
  node: LogicalNode,
  wanted: readonly Expr[],
  lowering: Lowering,
) => PhysicalNode | undefined;

/** The columns of an operator's input: each expression once, in order of first use. */
export class Layout {
  readonly exprs: Expr[] = [];
  readonly #positions = new Map<Expr, number>();

  constructor(exprs: readonly Expr[] = []) {
    for (const expr of exprs) this.add(expr);
  }

  add(expr: Expr): number {
    return this.#positions.getOrInsertComputed(expr, () => this.exprs.push(expr) - 1);
  }

  find(expr: Expr): number | undefined {
    return this.#positions.get(expr);
  }

  sortColumns(keys: readonly SortKey[]): SortColumn[] {
    return keys.map(({ expr, descending }) => ({ column: this.add(expr), descending }));
  }

  /** The program of an expression over these columns. */
  program(expr: Expr, exprs: Exprs): Program {
    return exprs.program(expr, (part) => {
      const colId = this.#positions.get(part);
      return colId === undefined ? undefined : { kind: 'column', colId, type: part.type };
    });
  }
}

export function columnsOf(exprs: readonly Expr[]): PlanColumn[] {
  return exprs.map((expr) => ({
    name: expr.kind === 'field' ? expr.name : '',
    type: expr.type,
    bytes: expr.bytes,
  }));
}

/** The wanted values, computed from an operator whose columns are `layout`. */
export function projected(
  input: PhysicalNode,
  layout: Layout,
  wanted: readonly Expr[],
  exprs: Exprs,
): PhysicalNode {
  if (wanted.length === input.columns.length && wanted.every((expr, i) => layout.find(expr) === i))
    return input;
  const outputs = wanted.map((expr) => layout.find(expr) ?? layout.program(expr, exprs));
  return { kind: 'project', input, outputs, columns: columnsOf(wanted) };
}

/**
 * For an operator that produces fields only: builds it for the fields that `wanted` reads, and
 * computes `wanted` above it.
 */
export function overFields(
  wanted: readonly Expr[],
  exprs: Exprs,
  build: (fields: readonly Expr[]) => PhysicalNode,
): PhysicalNode {
  const layout = new Layout(fieldsIn(wanted));
  return projected(build([...layout.exprs]), layout, wanted, exprs);
}

/** The partitioning that presents each partition of `input` complete and in order. */
export function partitioningOf(
  input: LogicalNode,
  keys: readonly Expr[],
  order: readonly SortKey[],
  layout: Layout,
): Partitioning {
  const { groups, keys: sortKeys } = orderOf(input);
  const together = groups.length > 0 ? groups : sortKeys.slice(0, 1).map(({ expr }) => expr);
  const contiguous = together.every((expr) => keys.includes(expr)) ? together : [];
  const isArranged =
    groups.every((expr) => keys.includes(expr)) &&
    keys.every((expr) => groups.includes(expr)) &&
    order.every(
      ({ expr, descending }, i) =>
        expr === sortKeys[i]?.expr && descending === sortKeys[i].descending,
    );
  return {
    isArranged,
    keys: keys.map((key) => layout.add(key)),
    order: layout.sortColumns(order),
    contiguous: contiguous.map((key) => layout.add(key)),
  };
}

export function selectorOf({ kind, uid }: PlanTable): TableSelector {
  return kind === 'stable' ? { kind: 'children', stableUid: uid } : { kind: 'one', uid };
}

/**
 * The same fragment for every vgroup that holds rows of the table. All fragments of all plans pass
 * through here, also those of cached plans, so this is where a user's grants limit them.
 */
export function targetsOf(
  table: PlanTable,
  environment: PlanEnvironment,
  fragment: Fragment,
): PlanTarget[] {
  const vgIds = table.kind === 'stable' ? environment.vgroups(table.db) : [table.vgId];
  const { permitted } = table;
  const limited =
    permitted === undefined
      ? fragment
      : { ...fragment, filter: withinPermitted(fragment.filter, permitted) };
  const own = inPrecision(limited, table, environment.precision);
  return vgIds.map((vgId) => ({ vgId, fragment: own }));
}

/** The fragment with the conversion that it needs if its table has a coarser precision than the statement. */
function inPrecision(fragment: Fragment, table: PlanTable, wanted: Precision): Fragment {
  const { coarserPrecision: stored, schema } = table;
  if (stored === undefined) return fragment;
  const timeTags = schema.tags.filter(({ type }) => type === SqlType.TIMESTAMP);
  return {
    ...fragment,
    rescaling: { stored, wanted, timeTags: timeTags.map(({ colId }) => colId) },
  };
}

export function gathered(
  { table }: ScanNode,
  fragment: Fragment,
  merge: Gather['merge'],
  wanted: readonly Expr[],
  { environment }: Lowering,
): Gather {
  return {
    kind: 'gather',
    table,
    targets: targetsOf(table, environment, fragment),
    merge,
    columns: columnsOf(wanted),
  };
}
