/** Groups for the tables that have no matching rows, so that `having count(*) = 0` finds silent devices. */
import { findFunction } from '../functions/table.ts';
import { newField, readsOnly, type Expr, type Exprs, type Field } from '../logical/expr.ts';
import { aggregated, filtered, limited, NO_LIMIT, sorted } from '../logical/nodes.ts';
import type { AggregateNode, LogicalNode, SetInput, SortKey } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { BOOL } from '../scalar/value-types.ts';
import type { Relation } from './from.ts';
import { tagsOf } from './grouping.ts';

/**
 * The rows of an aggregate whose keys are tags, and a row for each other group of the tables that
 * meet the conditions on tags. It has the aggregate's fields, in the order of the keys, but with
 * the empty groups last, as in TDengine.
 *
 * ```
 * first row of each key ─ sort by keys, isEmpty ─ union ─┬─ aggregate ─ rows
 *                                                        └─ distinct keys ─ tables
 * ```
 */
export function withEmptyGroups(
  aggregate: AggregateNode,
  { node: scan, scope }: Relation,
  conditions: readonly Expr[],
  exprs: Exprs,
): LogicalNode {
  const tags = tagsOf(scope);
  if (scan.kind !== 'scan' || tags === undefined) return aggregate;
  const stored = new Set(fieldsOf(scan));
  // A condition on a subquery may choose among the tables, and is not known without the rows.
  if (!conditions.every((condition) => readsOnly(condition, stored))) return aggregate;
  if (!aggregate.keys.every(({ expr }) => readsOnly(expr, tags))) return aggregate;

  // A field has one origin in a plan, so both inputs of the union get their own.
  const fields = fieldsOf(aggregate);
  const own = new Map<Expr, Field>(
    [...tags, ...fields].map((one) => [one, newField(one.name, one)]),
  );
  const ofTables = exprs.mapper((part) => own.get(part));
  const sources = [...scan.sources].filter(([field]) => own.has(field));
  const tables = filtered(
    {
      ...scan,
      sources: new Map(sources.map(([field, source]) => [own.get(field)!, source])),
      filter: scan.filter && ofTables(scan.filter),
      tagsOnly: true,
    },
    conditions.filter((condition) => readsOnly(condition, tags)).map(ofTables),
    exprs,
  );
  const keys = aggregate.keys.map(({ field }) => field);
  const emptyKeys = aggregate.keys.map(({ field, expr }) => ({
    field: newField(field.name, field),
    expr: ofTables(expr),
  }));
  const ofNoRows = (field: Field): Expr => {
    const call = aggregate.calls.find((one) => one.field === field);
    const value = call === undefined ? null : findFunction(call.name)!.ofNoRows;
    return emptyKeys[keys.indexOf(field)]?.field ?? exprs.constant(value, field);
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
      node: aggregated(tables, emptyKeys, []),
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
