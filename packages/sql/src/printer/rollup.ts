/** Statements on rollups as SQL. */
import type { TableName } from '../ast/name.ts';
import type * as ast from '../ast/rollup.ts';
import { printName, printTableName } from './name.ts';
import { printOrigin } from './origin.ts';

/** SQL of one of these statements. */
export function printRollupStatement(statement: ast.RollupStatement): string {
  switch (statement.kind) {
    case 'createRollup':
      return printOrigin(statement.origin) + printCreateRollup(statement);
    case 'alterRollup':
      return `alter tsma ${printTableName(statement.rollup)} ${printChange(statement.change)}`;
    case 'dropRollup':
      return `drop tsma ${statement.ifExists ? 'if exists ' : ''}${printTableName(statement.rollup)}`;
    case 'showCreateRollup':
      return `show create tsma ${printTableName(statement.rollup)}`;
  }
}

function printChange(change: ast.AlterRollup['change']): string {
  return change.kind === 'keep' ? `keep ${change.days}` : `add ${printFunctions(change.functions)}`;
}

function printFunctions(functions: readonly ast.RollupFunction[]): string {
  const texts = functions.map((one) =>
    one.from === undefined
      ? printRollupFunction(one)
      : `${printRollupFunction(one)} from ${one.from}`,
  );
  return `function(${texts.join(', ')})`;
}

interface RollupParts extends Omit<ast.CreateRollup, 'kind' | 'on' | 'start' | 'end'> {
  readonly on: Pick<TableName, 'db' | 'name'>;
}

/** `create tsma …`, without its origin. */
export function printCreateRollup(parts: RollupParts): string {
  const { ifNotExists, name, on, functions, interval, keep, since, from } = parts;
  const words = [functions === undefined ? 'create recursive tsma' : 'create tsma'];
  if (ifNotExists) words.push('if not exists');
  words.push(printName(name), 'on', printTableName(on));
  if (functions !== undefined) words.push(printFunctions(functions));
  words.push(`interval(${interval.amount}${interval.unit})`);
  if (keep !== undefined) words.push(`keep ${keep}`);
  if (since !== undefined) words.push(`since ${since}`);
  if (from !== undefined) words.push(`from ${from}`);
  return words.join(' ');
}

/** `avg(v)` or `count(*)`. */
export function printRollupFunction({ name, column }: ast.RollupFunction): string {
  return `${printName(name)}(${column === undefined ? '*' : printName(column)})`;
}
