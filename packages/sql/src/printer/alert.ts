/** Alert rules as SQL. */
import type * as ast from '../ast/alert.ts';
import { printExpression, printSelect } from './expression.ts';
import { printLiteral, printName, printTableName } from './name.ts';
import { printOrigin } from './origin.ts';

/** SQL of a statement about an alert rule. */
export function printAlertStatement(statement: ast.AlertStatement): string {
  const name = printName(statement.name);
  if (statement.kind === 'alterAlert')
    return `${statement.isPaused ? 'pause' : 'resume'} alert ${name}`;
  if (statement.kind === 'dropAlert')
    return `drop alert ${statement.ifExists ? 'if exists ' : ''}${name}`;
  const { ifNotExists, every, pendingFor, labels, annotations, targets, source } = statement;
  return [
    printOrigin(statement.origin),
    `create alert ${ifNotExists ? 'if not exists ' : ''}${name} every ${printExpression(every)}`,
    pendingFor === undefined ? '' : ` for ${printExpression(pendingFor)}`,
    printPairs('labels', labels),
    printPairs('annotations', annotations),
    targets.length === 0 ? '' : ` notify ${targets.map(printName).join(', ')}`,
    ` as ${printSource(source)}`,
  ].join('');
}

function printPairs(clause: string, pairs: readonly ast.AlertPair[]): string {
  const printed = pairs.map(
    ({ name, value }) => `${name} ${printLiteral({ form: 'string', text: value })}`,
  );
  return pairs.length === 0 ? '' : ` ${clause} (${printed.join(', ')})`;
}

function printSource(source: ast.AlertSource): string {
  if (source.what === 'select') return printSelect(source.select);
  const { table, where, silence } = source;
  const filter = where === undefined ? '' : ` where ${printExpression(where.condition)}`;
  return `no data from ${printTableName(table)}${filter} for ${printExpression(silence)}`;
}
