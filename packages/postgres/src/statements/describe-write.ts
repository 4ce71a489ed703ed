import { postgresTypeOf, type Column } from '@tdnode/common';
import type { Expression, InsertSelect, ParameterTypes, Update } from '@tdnode/sql';
import { Targets, columnsOf } from '../insert/target.ts';
import type { StatementHost } from './statement.ts';

/** A parameter that is a whole value has the type of its column. Rejects with TaosError. */
export async function inferFromColumns(
  statement: Update | InsertSelect,
  types: ParameterTypes,
  host: StatementHost,
): Promise<void> {
  const target = await Targets.current(statement.table, host);
  const infer = (value: Expression, column: Column | undefined): void => {
    if (value.kind === 'parameter' && column !== undefined)
      types.infer(value, postgresTypeOf(column.type).name);
  };
  if (statement.kind === 'update') {
    const { columns, tags } = target.schema;
    const byName = new Map([...columns, ...tags].map((column) => [column.name, column]));
    for (const { name, expression } of statement.assignments) infer(expression, byName.get(name));
    return;
  }
  const columns = columnsOf(target, statement.columns);
  for (const { items } of statement.select.branches) {
    // After `*`, only the position from the end is known.
    const star = items.findIndex(({ expression }) => expression.kind === 'star');
    for (const [i, { expression }] of items.entries())
      infer(expression, columns.at(star >= 0 && i > star ? i - items.length : i));
  }
}
