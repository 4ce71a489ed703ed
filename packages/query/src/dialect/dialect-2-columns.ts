/** The result columns of dialect 2: those that it adds to the select list, and the types of constants. */
import { someExpression } from '@tdnode/sql';
import type { Expression } from '@tdnode/sql';
import { foldNumber } from '../bind/constant.ts';
import type { ExplicitItem, ExplicitSelect, Visibility } from '../bind/explicit-select.ts';
import { isTagOrName } from '../bind/scope.ts';
import type { Scope } from '../bind/scope.ts';
import { columnNamed, definitionOf, windowPartOf } from '../bind/syntax.ts';
import { isSeries } from './shared.ts';

/** `select 1` is `server_status()`. Beside a table, arithmetic on integer literals gives an integer. */
export function withFoldedItems(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  const fold = (item: ExplicitItem): ExplicitItem => {
    const { expression, alias, start, end } = item;
    if (scope.members.length === 0) {
      if (expression.kind !== 'number' || expression.text !== '1') return item;
      return {
        ...item,
        name: alias ?? 'server_status()',
        expression: { kind: 'call', name: 'server_status', args: [], start, end },
      };
    }
    const folded = expression.kind === 'binary' ? foldNumber(expression) : undefined;
    if (folded === undefined || Number.isNaN(folded.value)) return item;
    const { isInteger, value } = folded;
    const size = value < 0 ? -value : value;
    const text = String(isInteger ? BigInt(size) : size);
    const operand: Expression = {
      kind: 'number',
      form: isInteger ? 'integer' : 'float',
      text,
      start,
      end,
    };
    return {
      ...item,
      expression: value < 0 ? { kind: 'unary', op: '-', operand, start, end } : operand,
    };
  };
  const items = select.items.map(fold);
  return items.every((item, i) => item === select.items[i]) ? select : { ...select, items };
}

/**
 * The time of windows, series and ranked rows comes first, and the tags of `group by` last.
 * TDengine 3's clauses turn that off.
 */
export function withAddedColumns(select: ExplicitSelect, scope: Scope): ExplicitSelect {
  const { items, groupBy, partitionBy, window, distinct, range } = select;
  const namesWindow = [...items, ...select.orderBy].some(({ expression }) =>
    someExpression(expression, (part) => windowPartOf(part) !== undefined),
  );
  const isLater = window?.kind === 'event' || window?.kind === 'count' || range !== undefined;
  if (partitionBy.length > 0 || distinct || namesWindow || isLater) return select;
  const tags = groupBy.flatMap((key) => {
    const column = scope.find(key);
    if (column === undefined || scope.table === undefined || !isTagOrName(column)) return [];
    return [added(scope.pin(column, key), column.name, 'added', true)];
  });
  const time = timeColumnOf(select, scope);
  if (time === undefined && tags.length === 0) return select;
  return { ...select, items: [...(time === undefined ? [] : [time]), ...items, ...tags] };
}

function timeColumnOf(select: ExplicitSelect, scope: Scope): ExplicitItem | undefined {
  const { items, window } = select;
  if (scope.time === undefined) return undefined;
  const rowTime = scope.pin(scope.time, select);
  const definitions = items.map(({ expression }) => definitionOf(expression));
  const isTime = ({ expression }: ExplicitItem): boolean => scope.find(expression)?.role === 'time';
  const ranking = definitions.findIndex((one) => one?.family === 'entries' && one.isSelector);
  if (ranking >= 0)
    return items.slice(0, ranking).some(isTime)
      ? undefined
      : added(rowTime, 'ts', window === undefined ? 'added' : 'weak');
  if (window !== undefined)
    return window.kind === 'state'
      ? undefined
      : added(columnNamed('_wstart', select), 'ts', 'weak');
  if (
    !definitions.some((one) => one?.family === 'series') ||
    !isSeries(select) ||
    items.some(isTime)
  )
    return undefined;
  return items.length === 1 && definitions[0]?.name === 'diff'
    ? added(rowTime, 'ts_dummy', 'nameless')
    : added(rowTime, 'ts', 'added');
}

function added(
  expression: Expression,
  name: string,
  visibility: Visibility,
  isComputed = false,
): ExplicitItem {
  const { start, end } = expression;
  return { expression, alias: undefined, text: name, start, end, name, visibility, isComputed };
}
