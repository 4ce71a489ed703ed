/**
 * A correlated aggregate without groups. It has one row per outer row, even if no input row
 * matches.
 */
import { invalidOperation } from '@tdnode/common';
import { findFunction } from '../functions/table.ts';
import { newField } from '../logical/expr.ts';
import type { Expr, Field } from '../logical/expr.ts';
import { joined } from '../logical/nodes.ts';
import type { AggregateNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { BOOL } from '../scalar/value-types.ts';
import type { OnlyRow } from './context.ts';
import { rowLimitOf } from './explicit-select.ts';
import type { ExplicitSelect } from './explicit-select.ts';
import type { SelectParts } from './grouping.ts';

/** Whether the aggregate by itself would have exactly one row, whatever its input. */
export function hasOneRow(
  { groupBy, partitionBy }: ExplicitSelect,
  { input, window, calls, dropsEmptyRows }: AggregateNode,
): boolean {
  if (dropsEmptyRows || window !== undefined || groupBy.length + partitionBy.length > 0)
    return false;
  let rows = input;
  while (rows.kind === 'filter') rows = rows.input;
  if (rows.kind === 'join' && rows.rowNumber !== undefined) return false;
  return calls.every(({ name }) => findFunction(name)!.family !== 'entries');
}

export function onlyRowOf(
  { select, binder, context: { exprs } }: SelectParts,
  aggregate: AggregateNode,
  values: readonly Expr[],
  having: readonly Expr[],
): OnlyRow {
  if (!binder.windows.isEmpty)
    throw invalidOperation(
      'invalid expression',
      'an aggregate without group by that uses outer columns takes no window functions',
    );
  const { limit, offset } = rowLimitOf(select.limit);
  const kept = exprs.and([...having, ...binder.conditions(select.qualify, 'qualify')]);
  const exists =
    limit === 0 || offset > 0
      ? exprs.boolean(false)
      : exprs.call('coalesce', [kept ?? exprs.boolean(true), exprs.boolean(false)], BOOL);
  // The join gives NULL where nothing matches, and a count must be 0 there.
  const counts = new Map<Field, Field>();
  const calls = aggregate.calls.map((call) => {
    if (findFunction(call.name)!.ofNoRows === null) return call;
    const field = newField(call.field.name, call.field);
    counts.set(field, call.field);
    return { ...call, field };
  });
  const joinSubqueries = binder.resultSubqueries.pending();
  const join: OnlyRow['join'] = (outer, condition) => {
    const input = joined('single', outer, { ...aggregate, calls }, condition);
    const outputs = fieldsOf(input).map((field) => ({
      field: counts.get(field) ?? field,
      expr: counts.has(field)
        ? exprs.call('coalesce', [field, exprs.constant(0, field)], field)
        : field,
    }));
    return joinSubqueries(counts.size === 0 ? input : { kind: 'project', input, outputs });
  };
  return { join, values, exists };
}
