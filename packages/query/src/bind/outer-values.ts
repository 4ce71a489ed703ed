/**
 * Outer columns in the select list of a subquery, as in `lateral (select v - d.zero from …)`. Such
 * values can be computed only after the subquery has been joined to the outer rows.
 */
import { invalidOperation } from '@tdnode/common';
import { fieldsIn, newField, type Exprs, type Field } from '../logical/expr.ts';
import { fieldsReadIn } from '../logical/properties.ts';
import { BOOL } from '../scalar/value-types.ts';
import type { BoundQuery } from './context.ts';

/**
 * Moves the computation of a query's columns out of its plan and into `afterJoin`. Throws TaosError
 * if the plan needs an outer column earlier.
 */
export function withValuesAfterJoin(
  query: BoundQuery,
  outerFields: ReadonlySet<Field>,
  exprs: Exprs,
): BoundQuery {
  const { node, columns } = query;
  const below = node.kind === 'project' ? node.input : node;
  const readBelow = fieldsReadIn(below);
  const early = [...outerFields].find((field) => readBelow.has(field));
  if (early !== undefined)
    throw invalidOperation(
      'invalid expression',
      `a subquery cannot order, group or aggregate its rows by the outer column ${early.name}`,
    );
  // Such a query's columns are evaluated over the joined rows anyway.
  if (node.kind !== 'project' || query.isDependent) return query;

  const values = node.outputs.slice(0, columns.length);
  const own = fieldsIn(values.map(({ expr }) => expr)).filter((field) => !outerFields.has(field));
  const isMatched = newField('matched', BOOL);
  const outputs = [
    ...own.map((field) => ({ field, expr: field })),
    ...node.outputs.slice(columns.length),
    { field: isMatched, expr: exprs.boolean(true) },
  ];
  return { ...query, node: { ...node, outputs }, afterJoin: { values, isMatched } };
}
