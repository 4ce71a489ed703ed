import {
  allFrom,
  type Delete,
  type DropTables,
  type SelectStatement,
  type Update,
} from '@tdnode/sql';

/** The statements whose expressions can be bound without running them. */
export type Describable = SelectStatement | Delete | Update | DropTables;

/** A select with all expressions of the statement. */
export function describedSelect(statement: Describable): SelectStatement {
  if (statement.kind === 'select') return statement;
  const { table, where, start, end } = statement;
  const all = allFrom({ ...table, kind: 'table', alias: undefined });
  const items =
    statement.kind !== 'update'
      ? all.items
      : statement.assignments.map(({ name, expression }) => ({
          expression,
          alias: undefined,
          text: name,
          start,
          end,
        }));
  return { kind: 'select', branches: [{ ...all, items, where }], start, end };
}
