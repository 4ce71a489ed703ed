/** Computes the expressions of an INSERT as the items of selects, so that they mean the same in both. */
import {
  TaosError,
  assert,
  vectorValue,
  type Claim,
  type Precision,
  type StopSignal,
} from '@tdnode/common';
import {
  partsOf,
  someExpression,
  type Expression,
  type Parameter,
  type ParameterTypes,
} from '@tdnode/sql';
import { prepareOrdinary } from '../statements/ordinary.ts';
import type { StatementHost } from '../statements/statement.ts';
import type { Computed } from './column-input.ts';
import { isNow } from './direct-values.ts';
import { unsupported } from './syntax.ts';
import { reworded } from './steps.ts';

/** One execution of an INSERT. */
export interface Execution {
  readonly text: string;
  readonly parameters: readonly Parameter[];
  readonly host: StatementHost;
  readonly signal: StopSignal;
  readonly nowMs: number;
  readonly memory: Claim;
}

/** Expressions, by the precision of the database that gets their values. */
export type ByPrecision = Readonly<Record<Precision, Expression[]>>;

type Computation = Execution & { readonly precision: Precision };

/** With two characters or more per item and operator, such a select is within a statement's limits. */
const SELECT_LENGTH = 2000;

/** Returns the value of each expression. Throws TaosError. */
export async function computeValues(
  expressions: ByPrecision,
  execution: Execution,
): Promise<Map<Expression, Computed>> {
  const values = new Map<Expression, Computed>();
  const { host, nowMs } = execution;
  // The time is one more parameter, so that it is the same in all the selects.
  const now: Parameter = { type: 'timestamp', text: new Date(nowMs).toISOString() };
  for (const precision of ['ms', 'us', 'ns'] as const)
    for (const group of groupsOf(expressions[precision])) {
      const withNow = { ...execution, precision, parameters: [...execution.parameters, now] };
      const row = await select(group, withNow).catch((error: unknown) =>
        locate(group, error, withNow),
      );
      group.forEach((expression, i) => values.set(expression, row[i]!));
      if (host.account.isDue()) await host.account.pause();
    }
  return values;
}

/** Infers the types of the parameters in the expressions. Throws TaosError. */
export async function describeValues(
  expressions: readonly Expression[],
  types: ParameterTypes,
  { text, host, signal }: Pick<Execution, 'text' | 'host' | 'signal'>,
): Promise<void> {
  const mayBeParameter = (part: Expression): boolean =>
    part.kind === 'parameter' || 'select' in part;
  for (const group of groupsOf(expressions.filter((one) => someExpression(one, mayBeParameter)))) {
    const list = group.map(({ start, end }) => text.slice(start, end)).join(', ');
    try {
      await prepareOrdinary(`select ${list}`, host).describe(types, signal);
    } catch (error) {
      throw reworded(error, (message) => message);
    }
    if (host.account.isDue()) await host.account.pause();
  }
}

function* groupsOf(expressions: readonly Expression[]): Generator<Expression[]> {
  let group: Expression[] = [];
  let length = 0;
  for (const expression of expressions) {
    const own = expression.end - expression.start + 1;
    if (group.length > 0 && length + own > SELECT_LENGTH) {
      yield group;
      [group, length] = [[], 0];
    }
    group.push(expression);
    length += own;
  }
  if (group.length > 0) yield group;
}

/** Throws the error of a group at the position of the first expression that fails alone. */
async function locate(
  group: readonly Expression[],
  error: unknown,
  execution: Computation,
): Promise<never> {
  if (!(error instanceof TaosError) || execution.signal.aborted) throw error;
  for (const expression of group)
    await select([expression], execution).catch((own: unknown) => {
      throw reworded(own, (message) => message, expression.start);
    });
  throw reworded(error, (message) => message);
}

async function select(items: readonly Expression[], execution: Computation): Promise<Computed[]> {
  const { text, parameters, host, signal, memory } = execution;
  signal.throwIfAborted();
  const list = items.map((item) => itemText(item, text, parameters.length)).join(', ');
  const outcome = await prepareOrdinary(`select ${list}`, host, {
    precision: execution.precision,
  }).execute(parameters, signal);
  assert(outcome.kind === 'rows', 'a select returns rows');
  const { columns, precision, batches } = outcome.result;
  let row: Computed[] = [];
  let rows = 0;
  for await (const batch of batches) {
    if (batch.rows === 0) continue;
    if ((rows += batch.rows) > 1) break;
    row = columns.map((column, i) => {
      const given = vectorValue(batch.columns[i]!, 0);
      if (given instanceof Uint8Array) memory.set(memory.bytes + given.length);
      const value = given instanceof Uint8Array ? new Uint8Array(given) : given;
      return { value, type: column.type, precision: column.precision ?? precision };
    });
  }
  if (rows === 1 && row.length === items.length) return row;
  throw unsupported(items[0]!, 'a set in place of a value', 'use insert … select');
}

/** The expression as it was written, but with the parameter `now` for the current time. */
function itemText(item: Expression, text: string, now: number): string {
  let result = '';
  let at = item.start;
  for (const { start, end } of nowsIn(item).sort((a, b) => a.start - b.start)) {
    result += `${text.slice(at, start)}($${now})`;
    at = end;
  }
  return result + text.slice(at, item.end);
}

function nowsIn(expression: Expression): Expression[] {
  return isNow(expression) ? [expression] : partsOf(expression).flatMap(nowsIn);
}
