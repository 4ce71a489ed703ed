import type { AggregateFragment, RowsFragment } from '@tdnode/contracts';
import type { Expression, SelectStatement } from '@tdnode/sql';
import { plainSite } from '../bind/context.ts';
import { bindConjuncts } from '../bind/expression.ts';
import { fillRangeOf } from '../bind/fill.ts';
import { bindTable, type Relation } from '../bind/from.ts';
import { expandedSelect } from '../bind/items.ts';
import { bindContext } from '../bind/query.ts';
import { DIALECTS } from '../dialect/dialects.ts';
import { isSeries } from '../dialect/shared.ts';
import { isVolatile } from '../logical/expr.ts';
import type { ScanNode } from '../logical/nodes.ts';
import { FragmentColumns } from '../physical/fragment-columns.ts';
import { selectorOf, targetsOf } from '../physical/lowering.ts';
import type { Gather, PhysicalNode, QueryPlan } from '../physical/nodes.ts';
import { scanFilterOf } from '../physical/scan-filter.ts';
import type { PlanEnvironment, PlanTable } from '../types/metadata.ts';

interface CachedPlan {
  readonly plan: QueryPlan;
  readonly fragment: RowsFragment | AggregateFragment;
  readonly relation: Relation<ScanNode>;
  /** With positions and aliases resolved. */
  readonly groupBy: readonly Expression[];
  readonly settings: string;
}

/**
 * The plan cache, keyed by a statement's `shape`. If a select recurs with other literals in its
 * where clause, or for another child table, only that clause is planned again. A change to the
 * table's schema is a cache miss.
 */
export class PlanCache {
  readonly #plans = new WeakMap<object, CachedPlan>();

  /**
   * The plan that `planSelect` would return, or undefined on a cache miss. Throws TaosError if the
   * where clause is invalid.
   */
  find({ shape, branches }: SelectStatement, environment: PlanEnvironment): QueryPlan | undefined {
    const cached = shape && this.#plans.get(shape);
    const branch = branches[0];
    const from = branch?.from[0];
    if (cached === undefined || from?.kind !== 'table') return undefined;
    const { plan, fragment, relation, groupBy, settings } = cached;
    const { node, scope } = relation;
    const table = environment.table(from.db, from.name);
    if (
      table === undefined ||
      !isCompatibleTable(table, node.table) ||
      settings !== settingsOf(environment)
    )
      return undefined;
    const context = bindContext(environment, DIALECTS[environment.dialect]);
    const where = context.dialect.where({ where: branch!.where, groupBy }, scope);
    const conditions = bindConjuncts(
      where,
      plainSite(context, scope, 'illegal column name'),
      'where',
    );
    if (!conditions.every((one) => context.exprs.runsInVnodes(one))) return undefined;
    const { columns: read } = fragment.scan;
    const columns = new FragmentColumns(node.sources, context.exprs, read);
    const filter = scanFilterOf(conditions, scope.time?.expr, columns);
    // A condition that is computed per row embeds its literals in a scan column, so the plan cannot
    // be reused.
    if (columns.list.length > read.length || conditions.some(isVolatile)) return undefined;
    const scan = { columns: read, from: filter.from, to: filter.to };
    const targets = targetsOf(table, environment, {
      ...fragment,
      tables: selectorOf(table),
      filter: filter.condition,
      scan,
    });
    const refreshed = (old: PhysicalNode): PhysicalNode => {
      if (old.kind === 'gather') return { ...old, targets };
      if (old.kind === 'fill')
        return {
          ...old,
          input: refreshed(old.input),
          range: fillRangeOf(filter, old.window, environment.now, old.range.reachesNow),
        };
      return 'input' in old ? { ...old, input: refreshed(old.input) } : old;
    };
    return { ...plan, root: refreshed(plan.root) };
  }

  /** Caches the plan of a select, if the planner has found it reusable. */
  add({ shape, branches }: SelectStatement, environment: PlanEnvironment, plan: QueryPlan): void {
    const [branch] = branches;
    const [from] = branch?.from ?? [];
    if (shape === undefined || branch === undefined || from?.kind !== 'table') return;
    const fragment = onlyGather(plan.root)?.targets[0]?.fragment;
    if (plan.isReusable !== true || (fragment?.kind !== 'rows' && fragment?.kind !== 'aggregate'))
      return;
    const relation = bindTable(from, environment);
    const select = expandedSelect(branch, relation.scope, environment.keepColumnName, false);
    const groupBy = isSeries(select) ? [] : select.groupBy;
    this.#plans.set(shape, {
      plan,
      fragment: { ...fragment, shape: {} },
      relation,
      groupBy,
      settings: settingsOf(environment),
    });
  }
}

function settingsOf({ precision, timeZone, dialect }: PlanEnvironment): string {
  return precision + dialect + timeZone.name;
}

/**
 * Whether it is the same table with an unchanged schema, or another child table of the same
 * supertable.
 */
function isCompatibleTable(table: PlanTable, cached: PlanTable): boolean {
  if (table.uid === cached.uid)
    return table.vgId === cached.vgId && table.schema.version === cached.schema.version;
  return table.kind === 'child' && cached.kind === 'child' && table.schema === cached.schema;
}

/** The leaf of a plan without branches. */
function onlyGather(node: PhysicalNode): Gather | undefined {
  if (node.kind === 'gather') return node;
  return 'input' in node ? onlyGather(node.input) : undefined;
}
