/** Prints statements on inflows, and the clause that limits a token to one. */
import type * as ast from '../ast/inflow.ts';
import { printName } from './name.ts';
import { printPipeNaming } from './transfer.ts';

/** SQL of a statement on an inflow. */
export function printInflowStatement(statement: ast.InflowStatement): string {
  const name = printName(statement.name);
  if (statement.kind === 'dropInflow')
    return `drop inflow ${statement.ifExists ? 'if exists ' : ''}${name}`;
  return `${statement.isPaused ? 'pause' : 'resume'} inflow ${name}`;
}

/** What follows `for inflow`. */
export function printInflowClause(clause: ast.InflowClause): string {
  return `into ${printName(clause.db)}${printPipeNaming(clause)}`;
}
