/** Groups for the tables that have no matching rows, so that `having count(*) = 0` finds silent devices. */
import { findFunction } from '../functions/table.ts';
import { newField, readsOnly, type Expr, type Exprs, type Field } from '../logical/expr.ts';
import { aggregated, filtered, limited, NO_LIMIT, sorted } from '../logical/nodes.ts';
import type { AggregateNode, LogicalNode, SetInput, SortKey } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { BOOL } from '../scalar/value-types.ts';
import type { Relation } from './from.ts';
import { copyPlan } from './copy-query.ts';
import { tagScan } from './grouping.ts';
import type { Subqueries } from './subquery.ts';

/**
 * Adds the empty groups to an aggregate whose keys are tags. An empty group consists of tables that
 * meet the conditions on tags, which may use `subqueries`, but have no matching rows. The result
 * has the aggregate's fields. It is ordered by the keys, but with the empty groups last, as in
 * TDengine.
 *
 * ```
 * first row of each key ─ sort by keys, isEmpty ─ union ─┬─ aggregate ─ rows
 *                                                        └─ distinct keys ─ tables
 * ```
 */
export function withEmptyGroups(
  aggregate: AggregateNode,
  from: Relation,
  subqueries: Subqueries,
  conditions: readonly Expr[],
  exprs: Exprs,
): LogicalNode {
  if (from.node.kind !== 'scan') return aggregate;
  const tables = subqueries.joinedTo(tagScan(from), from.node);
  const ofTables = new Set(fieldsOf(tables));
  const isOfTables = (expr: Expr): boolean => readsOnly(expr, ofTables);
  if (!aggregate.keys.every(({ expr }) => isOfTables(expr))) return aggregate;

  // Only one node of a plan may produce a given field, so each input of the union gets new fields.
  const fields = fieldsOf(aggregate);
  const own = new Map<Expr, Field>(fields.map((one) => [one, newField(one.name, one)]));
  const keys = aggregate.keys.map(({ field }) => field);
  const chosen = filtered(tables, conditions.filter(isOfTables), exprs);
  const allGroups = copyPlan(aggregated(chosen, aggregate.keys, []), keys, exprs);
  const ofNoRows = (field: Field): Expr => {
    const call = aggregate.calls.find((one) => one.field === field);
    const value = call === undefined ? null : findFunction(call.name)!.ofNoRows;
    return allGroups.fields[keys.indexOf(field)] ?? exprs.constant(value, field);
  };
  const renamed = <T extends { readonly field: Field }>(part: T): T => ({
    ...part,
    field: own.get(part.field)!,
  });
  const inputs: SetInput[] = [
    {
      node: {
        ...aggregate,
        keys: aggregate.keys.map(renamed),
        calls: aggregate.calls.map(renamed),
        companions: aggregate.companions.map(renamed),
      },
      columns: [...fields.map((field) => own.get(field)!), exprs.boolean(false)],
    },
    {
      node: allGroups.node,
      columns: [...fields.map(ofNoRows), exprs.boolean(true)],
    },
  ];
  const isEmpty = newField('empty', BOOL);
  const both = sorted(
    { kind: 'set', operator: 'union', all: true, fields: [...fields, isEmpty], inputs },
    ascending([...keys, isEmpty]),
  );
  const groups = limited(both, keys, { ...NO_LIMIT, limit: 1 });
  return sorted(groups, ascending([isEmpty, ...keys]));
}

function ascending(keys: readonly Expr[]): SortKey[] {
  return keys.map((expr) => ({ expr, descending: false }));
}
