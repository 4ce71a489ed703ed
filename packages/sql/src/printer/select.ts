/**
 * Prints SELECT. A select item prints as its `text`, because that is also its column name, so code
 * that builds an item must keep `text` and `expression` consistent.
 */
import type * as ast from '../ast/query.ts';
import type { ColumnReference, DurationLiteral, Expression, WindowDuration } from '../ast/query.ts';
import { isValidQuotedName } from '../insert/name-token.ts';
import { isIdentifier } from '../lexer/identifier.ts';
import { quote, quoteEscaped } from '../lexer/quoted.ts';
import { printExpression, printList, printOrderItem, printOver } from './expression.ts';
import { printName, printTableName, printWordName } from './name.ts';

/** SQL of a select with all its branches. */
export function printSelect({ branches, operators, tail }: ast.SelectStatement): string {
  const parts = branches.map((branch, i) => {
    const isEnclosed = branch.enclosed ?? (tail !== undefined && i === branches.length - 1);
    const text = isEnclosed ? `(${printBranch(branch)})` : printBranch(branch);
    if (i === 0) return text;
    const { name, all } = operators?.[i - 1] ?? { name: 'union', all: true };
    return `${name}${all ? ' all' : ''} ${text}`;
  });
  const limit = tail?.limit && printLimit('limit', 'offset', tail.limit);
  return joined([...parts, tail && printOrder(tail.orderBy), limit]);
}

function joined(clauses: readonly (string | false | undefined)[]): string {
  return clauses.filter((clause) => typeof clause === 'string').join(' ');
}

function printBranch(branch: ast.SelectBranch): string {
  return joined([
    'select',
    branch.skipsRollups && '/*+ skip_tsma() */',
    branch.distinct && 'distinct',
    branch.distinctOn && `distinct on (${branch.distinctOn.map(printKey).join(', ')})`,
    branch.tagsOnly && 'tags',
    branch.items.map(printItem).join(', '),
    branch.from.length > 0 && `from ${printFrom(branch.from)}`,
    branch.where && `where ${printExpression(branch.where)}`,
    branch.window && printWindow(branch.window),
    branch.fill && printFill(branch.fill),
    branch.sliding && `sliding(${printDuration(branch.sliding)})`,
    branch.partitionBy.length > 0 && printPartition(branch),
    branch.groupBy.length > 0 && `group by ${branch.groupBy.map(printKey).join(', ')}`,
    branch.range && `range(${printList(branch.range)})`,
    branch.every && `every(${printDuration(branch.every)})`,
    printOrder(branch.orderBy),
    branch.having && `having ${printExpression(branch.having)}`,
    branch.namedWindows &&
      `window ${branch.namedWindows.map(({ name, over }) => `${printName(name)} as ${printOver(over)}`).join(', ')}`,
    branch.qualify && `qualify ${printExpression(branch.qualify)}`,
    branch.slimit && printLimit('slimit', 'soffset', branch.slimit),
    branch.limit && printLimit('limit', 'offset', branch.limit),
  ]);
}

function printPartition({ partitionBy, partitionAliases }: ast.SelectBranch): string {
  const keys = partitionBy.map((key, at) => {
    const alias = partitionAliases?.[at];
    return alias === undefined ? printKey(key) : `${printKey(key)} as ${printName(alias)}`;
  });
  return `partition by ${keys.join(', ')}`;
}

function printItem({ expression, text, alias }: ast.SelectItem): string {
  const value = expression.kind === 'string' ? quoteEscaped(expression.value) : text;
  return alias === undefined ? value : `${value} as ${printAlias(alias)}`;
}

function printAlias(alias: string): string {
  return isIdentifier(alias) && alias === alias.toLowerCase() ? alias : quote(alias);
}

/** The join clause of the first item is the caller's. */
function printFrom(items: readonly ast.FromItem[]): string {
  let text = printSource(items[0]!);
  for (let at = 1; at < items.length;) {
    const { join } = items[at]!;
    const count = join?.sources ?? 1;
    const operand =
      count === 1 ? printSource(items[at]!) : `(${printFrom(items.slice(at, at + count))})`;
    text += join === undefined ? `, ${operand}` : printJoin(join, operand);
    at += count;
  }
  return text;
}

function printSource(item: ast.FromItem): string {
  return joined([
    item.kind === 'table' ? printTableName(item) : `(${printSelect(item.select)})`,
    item.alias !== undefined && `as ${printName(item.alias)}`,
    item.kind === 'subquery' && item.columns && printNames(item.columns),
  ]);
}

function printJoin(join: ast.JoinClause, source: string): string {
  const { side, mode, on, using, offsets, limit } = join;
  return ` ${joined([
    side !== 'inner' && side,
    mode,
    `join ${source}`,
    on && `on ${printExpression(on)}`,
    using.length > 0 && `using ${printNames(using)}`,
    offsets.length > 0 && `window_offset(${printList(offsets)})`,
    limit !== undefined && `jlimit ${limit}`,
  ])}`;
}

function printNames(names: readonly string[]): string {
  return `(${names.map((name) => printName(name)).join(', ')})`;
}

function printWindow(window: ast.WindowClause): string {
  switch (window.kind) {
    case 'interval': {
      const offset = window.offset === undefined ? '' : `, ${printDuration(window.offset)}`;
      return `interval(${printDuration(window.width)}${window.isAuto ? ', auto' : offset}${window.isLocal ? ', local' : ''})`;
    }
    case 'session':
      return `session(${printReference(window.column)}, ${printDuration(window.gap)})`;
    case 'state':
      return `state_window(${printKey(window.state)})${printTrueFor(window.trueFor)}`;
    case 'event': {
      const [opens, closes] = [window.opens, window.closes].map(printExpression);
      return `event_window start with ${opens} end with ${closes}${printTrueFor(window.trueFor)}`;
    }
    case 'count':
      return `count_window(${window.rows}, ${window.step})`;
  }
}

function printTrueFor(duration: DurationLiteral | undefined): string {
  return duration === undefined ? '' : ` true_for(${printDuration(duration)})`;
}

function printDuration({ amount, unit }: WindowDuration): string {
  return `${amount}${unit}`;
}

function printFill({ mode, values }: ast.FillClause): string {
  const name = mode === 'null' ? mode : printWordName(mode);
  return values.length === 0 ? `fill(${name})` : `fill(${name}, ${printList(values)})`;
}

function printReference({ table, name }: ColumnReference): string {
  return printTableName({ db: table, name });
}

function printKey(expression: Expression): string {
  if (expression.kind !== 'column') return printExpression(expression);
  if (expression.isPosition) return expression.name;
  // Only a string, as in `group by ''`, can spell such a name.
  if (!isValidQuotedName(new TextEncoder().encode(expression.name)))
    return quoteEscaped(expression.name);
  return printExpression(expression);
}

function printOrder(items: readonly ast.OrderItem[]): string | false {
  return (
    items.length > 0 && `order by ${items.map((item) => printOrderItem(item, printKey)).join(', ')}`
  );
}

function printLimit(word: string, offsetWord: string, { limit, offset }: ast.LimitClause): string {
  return offset === 0 ? `${word} ${limit}` : `${word} ${limit} ${offsetWord} ${offset}`;
}
