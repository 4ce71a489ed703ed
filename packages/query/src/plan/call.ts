/** Function calls of the select list: which function, over which columns, with which constants. */
import { invalidOperation, syntaxError } from '@tdnode/common';
import type { Call, Expression, SelectItem } from '@tdnode/sql';
import type { FunctionDefinition } from '../functions/aggregator.ts';
import { findFunction } from '../functions/table.ts';
import type { BindContext, BoundItem, CallInput } from './bound-item.ts';
import { computedColumn } from './computed.ts';
import { foldNumber } from './constant.ts';
import { isAggregate, mentionsColumns } from './expression-parts.ts';
import type { PlanColumn } from './metadata.ts';
import { bindParameters, checkCount } from './parameters.ts';
import { bareInvalid } from './refuse.ts';
import { noFunction } from './other-names.ts';
import type { Resolved } from './scope.ts';

/** Binds a call; `last(*)` and `last(a, b)` become one item a column. */
export function bindCall(item: SelectItem, call: Call, context: BindContext): BoundItem[] {
  const definition = findFunction(call.name);
  if (definition === undefined) {
    throw bareInvalid(noFunction(call.name));
  }
  if (call.distinct) return [bindDistinct(item, call, context)];
  if (definition.name === 'count') return [bindCount(item, call, { definition, ...context })];
  if (definition.isExpandable) return bindExpandable(item, call, { definition, ...context });
  const [argument, ...constants] = call.args;
  checkCount(definition, constants.length);
  if (argument === undefined)
    throw invalidOperation('invalid parameters', `${definition.name} requires a column`);
  const { parameters: kinds, optional = 0 } = definition;
  if (argument.kind === 'star' && kinds.length > optional)
    throw syntaxError('* is not a column here', argument.start);
  const input = bindArgument(argument, { definition, ...context });
  const parameters = bindParameters(definition, constants, context.environment);
  return [callItem(functionHead(item), definition, input, parameters)];
}

interface CallContext extends BindContext {
  readonly definition: FunctionDefinition;
}

function callItem(
  name: string,
  definition: FunctionDefinition,
  input: CallInput,
  parameters: readonly number[],
): BoundItem {
  const from = input.kind === 'none' ? { type: 5 as const, bytes: 8 } : input.column;
  const head: PlanColumn = { name, ...definition.result(from.type, from.bytes) };
  return { kind: 'call', call: { definition, input, parameters }, head };
}

/** A call's head. */
function functionHead(item: SelectItem): string {
  return item.alias ?? item.text;
}

function bindCount(item: SelectItem, call: Call, context: CallContext): BoundItem {
  const [argument, ...more] = call.args;
  if (argument === undefined || more.length > 0)
    throw invalidOperation('invalid parameters', 'use count(*) or count(column)');
  const name = functionHead(item);
  if (argument.kind === 'star' && context.scope.star(argument.table) === undefined)
    throw invalidOperation('illegal column name', `${argument.table} is not in the from clause`);
  if (argument.kind === 'star' || foldNumber(argument) !== undefined) {
    return callItem(name, context.definition, { kind: 'none' }, []);
  }
  if (argument.kind !== 'column') {
    const isLiteral =
      argument.kind === 'string' || argument.kind === 'null' || argument.kind === 'bool';
    const reason = isLiteral ? 'illegal column name' : 'invalid parameters';
    throw invalidOperation(
      reason,
      context.scope.quotedName(argument) ?? 'count takes * or a column',
    );
  }
  const resolved = context.scope.resolve(argument, 'illegal column name');
  if (resolved.kind === 'tag' || resolved.kind === 'tbname') {
    return { kind: 'count-tables', head: { name, type: 5, bytes: 8 } };
  }
  return callItem(name, context.definition, { kind: resolved.kind, column: resolved.column }, []);
}

function bindArgument(argument: Expression, context: CallContext): CallInput {
  if (argument.kind !== 'column') return computedArgument(argument, context);
  const resolved = context.scope.resolve(argument, 'illegal column name');
  if (resolved.kind === 'tag' || resolved.kind === 'tbname') {
    throw invalidOperation('function applied to tags not allowed');
  }
  checkType(resolved, argument.name, context);
  return { kind: resolved.kind, column: resolved.column };
}

function checkType(
  { kind, column }: Extract<Resolved, { kind: 'time' | 'column' }>,
  name: string,
  { definition }: CallContext,
): void {
  if (definition.accepts(column.type, kind === 'time')) return;
  throw invalidOperation(
    definition.refusal?.(column.type) ?? 'not support column types',
    `${definition.name} does not take ${name}`,
  );
}

/** An expression that is computed for each row. */
function computedArgument(argument: Expression, context: CallContext): CallInput {
  if (isAggregate(argument))
    throw invalidOperation('not support column types', 'aggregates cannot be nested');
  if (!mentionsColumns(argument) || argument.kind === 'star')
    throw invalidOperation(
      'invalid parameters',
      context.scope.quotedName(argument) ?? `${context.definition.name} requires a column`,
    );
  const column = computedColumn(argument, context);
  checkType({ kind: 'column', column }, 'this expression', context);
  return { kind: 'column', column };
}

/** `count(distinct x)`: of a column, tag, name or expression. */
function bindDistinct(item: SelectItem, call: Call, context: BindContext): BoundItem {
  const definition = findFunction('count distinct')!;
  const [argument, ...more] = call.args;
  if (call.name !== 'count' || argument === undefined || more.length > 0)
    throw invalidOperation('invalid parameters', 'only count takes distinct, of one expression');
  const column = computedColumn(argument, context);
  return callItem(functionHead(item), definition, { kind: 'column', column }, []);
}

function bindExpandable(item: SelectItem, call: Call, context: CallContext): BoundItem[] {
  const { definition, environment } = context;
  if (call.args.length === 0) throw invalidOperation('illegal column name');
  const inputs = call.args.flatMap((argument) =>
    argument.kind === 'star'
      ? allColumns(argument.table, context)
      : [bindArgument(argument, context)],
  );
  const isSingle = call.args.length === 1 && call.args[0]!.kind !== 'star';
  if (isSingle) {
    const input = inputs[0]!;
    const bare = environment.keepColumnName && item.alias === undefined && input.kind !== 'none';
    const name = bare ? input.column.name : functionHead(item);
    return [callItem(name, definition, input, [])];
  }
  if (item.alias !== undefined) {
    throw invalidOperation('multi-columns selection does not support alias column name');
  }
  return inputs.map((input) => {
    const column = input.kind === 'none' ? '*' : input.column.name;
    const name = environment.keepColumnName ? column : `${definition.name}(${column})`;
    return callItem(name, definition, input, []);
  });
}

function allColumns(qualifier: string | undefined, context: CallContext): CallInput[] {
  const star = context.scope.star(qualifier);
  if (star === undefined) throw invalidOperation('illegal column name');
  return star.flatMap((resolved): CallInput[] =>
    resolved.kind === 'time' || resolved.kind === 'column' ? [resolved] : [],
  );
}
