/**
 * The functions that act on the session. Each must run exactly once, so it must be a whole item of a
 * select that has nothing but items.
 */
import { readBoolean } from '@tdnode/query';
import { invalidInput } from '@tdnode/query';
import {
  mapParts,
  type Call,
  type Expression,
  type ParameterTypes,
  type SelectItem,
  type SelectStatement,
  type Statement,
} from '@tdnode/sql';
import { defaultAlias } from '../translate/column-names.ts';
import { checkCall } from '../translate/functions.ts';
import { castTo, literal, refusal, requireText } from '../translate/nodes.ts';
import type { TranslationSession } from '../translate/scope.ts';
import { translateExpression } from '../translate/translate.ts';
import type { StatementHost } from './statement.ts';

interface SessionFunction {
  readonly argumentTypes: readonly ('text' | 'bool')[];
  run(call: Call, host: StatementHost): Promise<string> | string;
}

const FUNCTIONS = new Map<string, SessionFunction>([
  ['set_config', { argumentTypes: ['text', 'text', 'bool'], run: setConfig }],
  // A session cannot take a lock. PostgreSQL's result is void, which is sent as an empty string.
  ['pg_advisory_unlock_all', { argumentTypes: [], run: () => '' }],
]);

/** Whether it is a select with such calls. Throws PostgresError if it might not have exactly one row. */
export function hasSessionCalls(statement: Statement): statement is SelectStatement {
  if (statement.kind !== 'select') return false;
  const { branches, tail } = statement;
  const { items, from, where, having, limit } = branches[0]!;
  const call = items.map(({ expression }) => expression).find(isSessionCall);
  if (call === undefined) return false;
  if (branches.length > 1 || (from[0] ?? where ?? having ?? limit ?? tail) !== undefined)
    throw refusal(`${call.name} needs a select without clauses`, call);
  return true;
}

/** Runs the calls in order, and returns the select with their results. */
export function runSessionCalls(
  select: SelectStatement,
  host: StatementHost,
  session: TranslationSession,
): Promise<SelectStatement> {
  // An item must not see what a later one sets.
  const withSettings = (part: Expression): Expression =>
    part.kind === 'call' && part.name === 'current_setting'
      ? translateExpression(part, session)
      : mapParts(part, withSettings);
  const ofOther = (item: SelectItem): SelectItem => ({
    ...item,
    expression: withSettings(item.expression),
    alias: item.alias ?? defaultAlias(item.expression),
  });
  return withResults(select, (call, definition) => definition.run(call, host), ofOther);
}

/** Infers the types of the calls' parameters, and returns a select with the same columns. */
export function describeSessionCalls(
  select: SelectStatement,
  types: ParameterTypes,
): Promise<SelectStatement> {
  return withResults(select, ({ args }, { argumentTypes }) => {
    for (const [i, argument] of args.entries())
      if (argument.kind === 'parameter') types.infer(argument, argumentTypes[i]!);
    return null;
  });
}

async function withResults(
  select: SelectStatement,
  resultOf: (call: Call, definition: SessionFunction) => Promise<string> | string | null,
  ofOther: (item: SelectItem) => SelectItem = (item) => item,
): Promise<SelectStatement> {
  const branch = select.branches[0]!;
  const items: SelectItem[] = [...branch.items];
  for (const [i, item] of branch.items.entries()) {
    const call = item.expression;
    if (!isSessionCall(call)) {
      items[i] = ofOther(item);
      continue;
    }
    const definition = FUNCTIONS.get(call.name)!;
    checkCall(call, definition.argumentTypes.length, definition.argumentTypes.length);
    const result = literal(await resultOf(call, definition), call);
    items[i] = { ...item, expression: castTo('text', result), alias: item.alias ?? call.name };
  }
  return { ...select, branches: [{ ...branch, items }] };
}

function isSessionCall(expression: Expression): expression is Call {
  return expression.kind === 'call' && FUNCTIONS.has(expression.name);
}

function setConfig(call: Call, host: StatementHost): Promise<string> {
  const [name, value, local] = call.args.map((argument) => {
    const isTyped = argument.kind === 'cast' && argument.type === 'text';
    return requireText(isTyped ? argument.operand : argument, call.name) ?? undefined;
  });
  if (name === undefined) throw refusal('set_config needs the name of a setting', call);
  const isLocal = readBoolean(local ?? 'false');
  if (isLocal === undefined) throw invalidInput(local!, 'boolean');
  return host.assign(name.toLowerCase(), value, isLocal);
}
