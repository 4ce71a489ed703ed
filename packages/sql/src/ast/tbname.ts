/** Conditions on the names of child tables. */
import { partsOf } from './map-parts.ts';
import type { Expression } from './query.ts';

/** Whether it is the pseudo column `tbname`. */
export function isTbname(expression: Expression): boolean {
  return expression.kind === 'column' && expression.name === 'tbname';
}

/** Whether it is an `=` or an `in` that has `tbname` as an operand. */
export function comparesTbname(part: Expression): boolean {
  const isEquality = part.kind === 'in' || (part.kind === 'binary' && part.op === '=');
  return isEquality && partsOf(part).some(isTbname);
}
