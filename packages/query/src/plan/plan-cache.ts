import { boundedStep } from '@tdnode/common';
import type { AggregateFragment, RowsFragment } from '@tdnode/contracts';
import type { Expression, SelectStatement } from '@tdnode/sql';
import { plainSite } from '../bind/context.ts';
import { bindConjuncts } from '../bind/expression.ts';
import { fillRangeOf } from '../bind/fill.ts';
import { bindTable, type Relation } from '../bind/from.ts';
import { bindContext } from '../bind/query.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { isVolatile } from '../logical/expr.ts';
import type { ScanNode } from '../logical/nodes.ts';
import { withinPermitted } from '../operators/tag-filter.ts';
import { FragmentColumns } from '../physical/fragment-columns.ts';
import { selectorOf, targetsOf } from '../physical/lowering.ts';
import { inputsOf, mapGathers } from '../physical/nodes.ts';
import type { Gather, PhysicalNode, QueryPlan } from '../physical/nodes.ts';
import { scanFilterOf, type ScanFilter } from '../physical/scan-filter.ts';
import type { PlanEnvironment, PlanTable } from '../types/metadata.ts';
import { PreparedFilter } from './prepared-filter.ts';

/** One read of the table. A pivot has several, and each series check has its own. */
interface CachedLeaf {
  readonly gather: Gather;
  readonly fragment: RowsFragment | AggregateFragment;
  readonly filter: PreparedFilter;
}

interface CachedPlan {
  readonly plan: QueryPlan;
  readonly leaves: readonly CachedLeaf[];
  readonly relation: Relation<ScanNode>;
  readonly settings: Pick<PlanEnvironment, 'precision' | 'dialect' | 'timeZone' | 'historyDays'>;
}

/**
 * The plan cache, keyed by a statement's `shape`. If a select recurs with other literals in its
 * where clause, or for another child table, only that clause is bound again. A change to the
 * table's schema is a cache miss.
 */
export class PlanCache {
  readonly #plans = new WeakMap<object, CachedPlan>();

  /**
   * The plan that `planSelect` would return, or undefined on a cache miss. Throws TaosError if the
   * where clause is invalid, or binding it takes more than `maxUnits` of work.
   */
  find(
    { shape, branches }: SelectStatement,
    environment: PlanEnvironment,
    maxUnits?: number,
  ): QueryPlan | undefined {
    const cached = shape && this.#plans.get(shape);
    const branch = branches[0];
    const from = branch?.from[0];
    if (cached === undefined || from?.kind !== 'table') return undefined;
    const table = environment.table(from.db, from.name);
    if (table === undefined || !isValid(cached, table, environment)) return undefined;
    const { where } = branch!;
    const { plan, leaves } = cached;
    const gathers: Gather[] = [];
    let filter: ScanFilter | undefined;
    for (const leaf of leaves) {
      filter =
        leaf.filter.bind(where, environment) ??
        boundedStep(
          'planning a select',
          () => boundFilter(cached, leaf, where, environment),
          maxUnits,
        );
      if (filter === undefined) return undefined;
      const { gather, fragment } = leaf;
      const { addedFilter } = gather;
      const targets = targetsOf(table, environment, {
        ...fragment,
        tables: selectorOf(table),
        filter: addedFilter ? withinPermitted(filter.condition, addedFilter) : filter.condition,
        scan: { columns: fragment.scan.columns, from: filter.from, to: filter.to },
      });
      gathers.push({ ...gather, table, targets });
    }
    const rebound = (one: QueryPlan): QueryPlan => ({
      ...one,
      root: withGathers(one.root, gathers, filter!, environment.now),
    });
    const found = rebound(plan);
    if (plan.seriesChecks === undefined) return found;
    const seriesChecks = plan.seriesChecks.map((one) => ({ ...one, plan: rebound(one.plan) }));
    return { ...found, seriesChecks };
  }

  /** Caches the plan of a select, if the planner has found it reusable. */
  add({ shape, branches }: SelectStatement, environment: PlanEnvironment, plan: QueryPlan): void {
    const [branch] = branches;
    const [from] = branch?.from ?? [];
    if (shape === undefined || branch === undefined || from?.kind !== 'table') return;
    const plans = [plan, ...(plan.seriesChecks ?? []).map((check) => check.plan)];
    const gathers = plan.isReusable === true ? plans.flatMap(({ root }) => gathersOf(root)) : [];
    const fragments = gathers.map(({ targets }) => targets[0]?.fragment);
    if (
      gathers.length === 0 ||
      !fragments.every((one) => one?.kind === 'rows' || one?.kind === 'aggregate')
    )
      return;
    const relation = bindTable(from, environment);
    const { precision, dialect, timeZone, historyDays } = environment;
    const leaves = fragments.map((fragment, at) => ({
      gather: gathers[at]!,
      fragment: { ...fragment, shape: {} },
      filter: new PreparedFilter(branch.where, relation, fragment.scan.columns, DIALECTS[dialect]),
    }));
    const settings = { precision, dialect, timeZone, historyDays };
    this.#plans.set(shape, { plan, leaves, relation, settings });
  }
}

/** Whether the settings are the same, and the table has the same schema or supertable, unchanged. */
function isValid(
  { relation, settings }: CachedPlan,
  table: PlanTable,
  { precision, dialect, timeZone, historyDays }: PlanEnvironment,
): boolean {
  const planned = relation.node.table;
  return (
    table.kind === planned.kind &&
    table.db === planned.db &&
    (table.schemaUid ?? table.uid) === (planned.schemaUid ?? planned.uid) &&
    table.schema.version === planned.schema.version &&
    table.rollupIntervals?.join() === planned.rollupIntervals?.join() &&
    precision === settings.precision &&
    dialect === settings.dialect &&
    historyDays === settings.historyDays &&
    timeZone.name === settings.timeZone.name
  );
}

/** Binds any where clause. Undefined if the cached fragment cannot take it. */
function boundFilter(
  { relation: { node, scope } }: CachedPlan,
  { fragment }: CachedLeaf,
  written: Expression | undefined,
  environment: PlanEnvironment,
): ScanFilter | undefined {
  const context = bindContext(environment, DIALECTS);
  const where = written && context.dialect.condition(written, scope);
  const site = plainSite(context, scope, 'illegal column name');
  const conditions = bindConjuncts(where, site, 'where');
  if (!conditions.every((one) => context.exprs.runsInVnodes(one))) return undefined;
  const { columns: read } = fragment.scan;
  const columns = new FragmentColumns(node.sources, context.exprs, read);
  const filter = scanFilterOf(conditions, scope.time?.expr, columns);
  // A condition that is computed per row embeds its literals in a scan column.
  return columns.list.length > read.length || conditions.some(isVolatile) ? undefined : filter;
}

/**
 * Copies a plan with new leaves and a new time range for its fills. The leaves are removed from
 * `gathers`, in order.
 */
function withGathers(
  node: PhysicalNode,
  gathers: Gather[],
  filter: ScanFilter,
  now: number,
): PhysicalNode {
  if (node.kind === 'gather') return gathers.shift()!;
  if (!('input' in node)) return mapGathers(node, () => gathers.shift()!);
  const input = withGathers(node.input, gathers, filter, now);
  if (node.kind !== 'fill') return { ...node, input };
  return { ...node, input, range: fillRangeOf(filter, node.window, now, node.range.reachesNow) };
}

function gathersOf(node: PhysicalNode): Gather[] {
  return node.kind === 'gather' ? [node] : inputsOf(node).flatMap(gathersOf);
}
