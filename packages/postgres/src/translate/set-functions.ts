/** Functions that return rows. Their arguments are known before planning, so they become `values`. */
import { POSTGRES_DIALECT } from '@tdnode/common';
import { POSTGRES_RESERVED, type Call, type Expression } from '@tdnode/sql';
import { requireArray } from './arrays.ts';
import { checkCall } from './functions.ts';
import { castTo, hasParameter, literal, refusal, requireInteger } from './nodes.ts';
import type { Scope } from './scope.ts';

/** Each row is planned as a select. */
const MAX_ROWS = 1000;

const FUNCTIONS: ReadonlyMap<string, (call: Call, scope: Scope) => readonly Expression[]> = new Map(
  Object.entries({
    generate_series: series,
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

/** Whether an expression is the call of such a function. PostgreSQL's dialect has its own `generate_series`. */
export function returnsRows(expression: Expression, { session }: Scope): boolean {
  if (expression.kind !== 'call' || !FUNCTIONS.has(expression.name)) return false;
  return expression.name !== 'generate_series' || session.dialect !== POSTGRES_DIALECT;
}

/** The translated value of each row. */
export function rowsOf(call: Call, scope: Scope): readonly Expression[] {
  return FUNCTIONS.get(call.name)!(call, scope);
}

function itemsOf(call: Call, argumentCount: number, scope: Scope): readonly Expression[] {
  checkCall(call, argumentCount, argumentCount);
  const items = requireArray(call.args[0]!, scope) ?? [];
  checkCount(items.length, call);
  return items;
}

function series(call: Call, scope: Scope): readonly Expression[] {
  checkCall(call, 2, 3);
  if (hasParameter(call)) return [castTo('int', literal(null, call))];
  const [from = null, to = null, step = 1] = call.args.map((arg) =>
    requireInteger(scope.translate(arg), call.name),
  );
  if (from === null || to === null || step === null) return [];
  if (step === 0) throw refusal('the step of generate_series is 0', call);
  const length = Math.floor((to - from) / step) + 1;
  checkCount(length, call);
  return Array.from({ length }, (_, i) => literal(from + i * step, call));
}

function checkCount(count: number, call: Call): void {
  if (count > MAX_ROWS)
    throw refusal(`${call.name} has ${count} rows, the limit is ${MAX_ROWS}`, call);
}
