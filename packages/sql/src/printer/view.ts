/** Statements on views as SQL. */
import type * as ast from '../ast/view.ts';
import { printName, printTableName } from './name.ts';
import { printOrigin } from './origin.ts';
import { printSelect } from './expression.ts';

/** SQL of one of these statements. */
export function printViewStatement(statement: ast.ViewStatement): string {
  switch (statement.kind) {
    case 'createView': {
      const { origin, orReplace, ifNotExists, table, columns, security, select } = statement;
      const verb = `create ${orReplace ? 'or replace ' : ''}view ${ifNotExists ? 'if not exists ' : ''}`;
      return `${printOrigin(origin)}${verb}${printTableName(table)}${printColumns(columns)}${printSecurity(security)} as ${printSelect(select)}`;
    }
    case 'dropView':
      return `drop view ${statement.ifExists ? 'if exists ' : ''}${printTableName(statement.table)}`;
    case 'showCreateView':
      return `show create view ${printTableName(statement.table)}`;
  }
}

/** The text that is stored for a view of `db`: a plain `create view`, with the select as it is in `text`. */
export function printStoredView(
  { table, columns, security, select }: ast.CreateView,
  db: string,
  text: string,
): string {
  const name = printTableName({ db, name: table.name });
  const clause = security === 'invoker' ? printSecurity(security) : '';
  return `create view ${name}${printColumns(columns)}${clause} as ${text.slice(select.start, select.end)}`;
}

function printColumns(columns: ast.CreateView['columns']): string {
  return columns === undefined ? '' : ` (${columns.map(printName).join(', ')})`;
}

function printSecurity(security: ast.CreateView['security']): string {
  return security === undefined ? '' : ` sql security ${security}`;
}
