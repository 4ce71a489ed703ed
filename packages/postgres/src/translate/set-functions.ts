/** Functions that return rows. Their arguments are known before planning, so they become `values`. */
import { POSTGRES_RESERVED, type Call, type Expression } from '@tdnode/sql';
import { requireArray } from './arrays.ts';
import { checkCall } from './functions.ts';
import { hasParameter, literal, refusal, requireInteger } from './nodes.ts';
import type { Scope } from './scope.ts';

/** Each row is planned as a select. */
const MAX_ROWS = 1000;

const FUNCTIONS: ReadonlyMap<string, (call: Call, scope: Scope) => readonly Expression[]> = new Map(
  Object.entries({
    generate_subscripts: (call: Call, scope: Scope) => {
      const items = itemsOf(call, 2, scope);
      return hasParameter(call) || requireInteger(scope.translate(call.args[1]!), call.name) === 1
        ? items.map((_, i) => literal(i + 1, call))
        : [];
    },
    pg_get_keywords: (call: Call) => POSTGRES_RESERVED.map((word) => literal(word, call)),
    unnest: (call: Call, scope: Scope) => itemsOf(call, 1, scope),
    _pg_expandarray: (call: Call, scope: Scope) => {
      if (itemsOf(call, 1, scope).length > 0) throw refusal('there are no composite values', call);
      return [];
    },
  }),
);

/** Whether an expression is the call of such a function. `generate_series` is none, since the binder has it. */
export function returnsRows(expression: Expression): boolean {
  return expression.kind === 'call' && FUNCTIONS.has(expression.name);
}

/** The translated value of each row. */
export function rowsOf(call: Call, scope: Scope): readonly Expression[] {
  return FUNCTIONS.get(call.name)!(call, scope);
}

function itemsOf(call: Call, argumentCount: number, scope: Scope): readonly Expression[] {
  checkCall(call, argumentCount, argumentCount);
  const items = requireArray(call.args[0]!, scope) ?? [];
  if (items.length > MAX_ROWS)
    throw refusal(`${call.name} has ${items.length} rows, the limit is ${MAX_ROWS}`, call);
  return items;
}
