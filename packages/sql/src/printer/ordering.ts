/** Prints sort keys and the windows of window functions, which both calls and selects have. */
import type { Expression, FrameBound, OrderItem, Over } from '../ast/query.ts';
import { quoteName } from '../lexer/quoted.ts';
import { printName } from './name.ts';

/** Prints an expression. It is passed in, because expressions and these clauses contain each other. */
export type Print = (expression: Expression) => string;

/** `order by …` */
export function printOrderBy(items: readonly OrderItem[], print: Print): string {
  const keys = items.map(({ expression, descending, nulls }) => {
    const text = descending ? `${print(expression)} desc` : print(expression);
    return nulls === undefined ? text : `${text} nulls ${nulls}`;
  });
  return `order by ${keys.join(', ')}`;
}

/** The window of a window function, in parentheses. */
export function printOver({ base, partitionBy, orderBy, frame }: Over, print: Print): string {
  const parts = base === undefined ? [] : [printBase(base)];
  if (partitionBy.length > 0) parts.push(`partition by ${partitionBy.map(print).join(', ')}`);
  if (orderBy.length > 0) parts.push(printOrderBy(orderBy, print));
  if (frame !== undefined) {
    const [from, to] = [printBound(frame.from, print), printBound(frame.to, print)];
    parts.push(`${frame.unit} between ${from} and ${to}`);
  }
  return `(${parts.join(' ')})`;
}

/** Without quotes, these names would begin a clause. */
function printBase(name: string): string {
  return ['partition', 'rows', 'range'].includes(name) ? quoteName(name) : printName(name);
}

function printBound({ side, offset }: FrameBound, print: Print): string {
  if (side === 'current') return 'current row';
  return `${offset === undefined ? 'unbounded' : print(offset)} ${side}`;
}
