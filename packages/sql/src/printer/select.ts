/** Prints the clauses of a select. */
import type * as ast from '../ast/query.ts';
import type { ColumnReference, DurationLiteral, Expression, WindowDuration } from '../ast/query.ts';
import { isValidQuotedName } from '../insert/name-token.ts';
import { isIdentifier } from '../lexer/identifier.ts';
import { quote, quoteEscaped, quoteName } from '../lexer/quoted.ts';
import { printName, printTableName, printWordName } from './name.ts';
import { printOrderBy, printOver, type Print } from './ordering.ts';

/** SQL of a select with all its branches. */
export function printQuery(
  { branches, operators, tail }: ast.SelectStatement,
  print: Print,
): string {
  const parts = branches.map((branch, i) => {
    const isEnclosed = branch.enclosed ?? (tail !== undefined && i === branches.length - 1);
    const text = isEnclosed ? `(${printBranch(branch, print)})` : printBranch(branch, print);
    if (i === 0) return text;
    const { name, all } = operators?.[i - 1] ?? { name: 'union', all: true };
    return `${name}${all ? ' all' : ''} ${text}`;
  });
  const limit = tail?.limit && printLimit('limit', 'offset', tail.limit);
  return joined([...parts, tail && printOrder(tail.orderBy, print), limit]);
}

function joined(clauses: readonly (string | false | undefined)[]): string {
  return clauses.filter((clause) => typeof clause === 'string').join(' ');
}

function printBranch(branch: ast.SelectBranch, print: Print): string {
  const keys = (list: readonly Expression[]): string =>
    list.map((key) => printKey(key, print)).join(', ');
  return joined([
    'select',
    branch.skipsRollups && '/*+ skip_tsma() */',
    branch.distinct && 'distinct',
    branch.distinctOn && `distinct on (${keys(branch.distinctOn)})`,
    branch.tagsOnly && 'tags',
    branch.items.map((item) => printItem(item, print)).join(', '),
    branch.from.length > 0 && `from ${printFrom(branch.from, print)}`,
    branch.where && `where ${print(branch.where)}`,
    branch.window && printWindow(branch.window, print),
    branch.fill && printFill(branch.fill, print),
    branch.sliding && `sliding(${printDuration(branch.sliding)})`,
    branch.partitionBy.length > 0 && printPartition(branch, print),
    branch.groupBy.length > 0 && `group by ${keys(branch.groupBy)}`,
    branch.range && `range(${branch.range.map(print).join(', ')})`,
    branch.every && `every(${printDuration(branch.every)})`,
    printOrder(branch.orderBy, print),
    branch.having && `having ${print(branch.having)}`,
    branch.namedWindows &&
      `window ${branch.namedWindows.map(({ name, over }) => `${printName(name)} as ${printOver(over, print)}`).join(', ')}`,
    branch.qualify && `qualify ${print(branch.qualify)}`,
    branch.slimit && printLimit('slimit', 'soffset', branch.slimit),
    branch.limit && printLimit('limit', 'offset', branch.limit),
  ]);
}

function printPartition({ partitionBy, partitionAliases }: ast.SelectBranch, print: Print): string {
  const keys = partitionBy.map((key, at) => {
    const alias = partitionAliases?.[at];
    return alias === undefined
      ? printKey(key, print)
      : `${printKey(key, print)} as ${printName(alias)}`;
  });
  return `partition by ${keys.join(', ')}`;
}

function printItem(
  { expression, text, alias }: Omit<ast.SelectItem, 'start' | 'end'>,
  print: Print,
): string {
  const printed = print(expression);
  // Spaces mean nothing, but are a part of the column's name, so the item keeps its own.
  const isRespaced = text !== printed && withoutSpaces(text) === withoutSpaces(printed);
  const value = isRespaced ? text : printed;
  return alias === undefined ? value : `${value} as ${printAlias(alias)}`;
}

/** Removes white space, except inside strings and quoted names. */
function withoutSpaces(sql: string): string {
  return sql.replaceAll(/'[^']*'?|`[^`]*`?|\s+/gu, (part) => part.trim());
}

function printAlias(alias: string): string {
  if (isIdentifier(alias) && alias === alias.toLowerCase()) return alias;
  // In a string, a backslash would hide the quote after it.
  return alias.includes('\\') && isQuotable(alias) ? quoteName(alias) : quote(alias);
}

function isQuotable(name: string): boolean {
  return isValidQuotedName(new TextEncoder().encode(name));
}

/** The join clause of the first item is the caller's. */
function printFrom(items: readonly ast.FromItem[], print: Print): string {
  let text = printSource(items[0]!, print);
  for (let at = 1; at < items.length;) {
    const { join } = items[at]!;
    const count = join?.sources ?? 1;
    const operand =
      count === 1
        ? printSource(items[at]!, print)
        : `(${printFrom(items.slice(at, at + count), print)})`;
    text += join === undefined ? `, ${operand}` : printJoin(join, operand, print);
    at += count;
  }
  return text;
}

function printSource(item: ast.FromItem, print: Print): string {
  return joined([
    item.kind === 'subquery' && item.isLateral === true && 'lateral',
    item.kind === 'table' ? printTableName(item) : printNested(item.select, print),
    item.alias !== undefined && `as ${printName(item.alias)}`,
    item.kind === 'subquery' && item.columns && printNames(item.columns),
  ]);
}

function printNested(select: ast.SelectStatement, print: Print): string {
  const { from, pivot } = select.branches[0]!;
  if (pivot === undefined) return `(${printQuery(select, print)})`;
  const source = printFrom(from, print);
  return `${from.length === 1 ? source : `(${source})`} pivot (${printPivot(pivot, print)})`;
}

function printPivot({ aggregates, lists, keys }: ast.PivotClause, print: Print): string {
  const items = (list: readonly ast.PivotItem[]): string =>
    list.map((item) => printItem({ ...item, text: '' }, print)).join(', ');
  const printList = ({ subject, values, query }: ast.PivotList): string => {
    const operand = subject.kind === 'column' ? print(subject) : `(${print(subject)})`;
    return `${operand} in (${query ? printQuery(query.select, print) : items(values)})`;
  };
  return joined([
    items(aggregates),
    'for',
    ...lists.map(printList),
    keys.length > 0 && `group by ${items(keys)}`,
  ]);
}

function printJoin(join: ast.JoinClause, source: string, print: Print): string {
  const { side, mode, on, using, offsets, limit } = join;
  return ` ${joined([
    side !== 'inner' && side,
    mode,
    `join ${source}`,
    on && `on ${print(on)}`,
    using.length > 0 && `using ${printNames(using)}`,
    offsets.length > 0 && `window_offset(${offsets.map(print).join(', ')})`,
    limit !== undefined && `jlimit ${limit}`,
  ])}`;
}

function printNames(names: readonly string[]): string {
  return `(${names.map((name) => printName(name)).join(', ')})`;
}

function printWindow(window: ast.WindowClause, print: Print): string {
  switch (window.kind) {
    case 'interval': {
      const offset = window.offset === undefined ? '' : `, ${printDuration(window.offset)}`;
      return `interval(${printDuration(window.width)}${window.isAuto ? ', auto' : offset}${window.isLocal ? ', local' : ''})`;
    }
    case 'session':
      return `session(${printReference(window.column)}, ${printDuration(window.gap)})`;
    case 'state':
      return `state_window(${printKey(window.state, print)})${printTrueFor(window.trueFor)}`;
    case 'event': {
      const [opens, closes] = [window.opens, window.closes].map(print);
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

function printFill({ mode, values }: ast.FillClause, print: Print): string {
  const name = mode === 'null' ? mode : printWordName(mode);
  return values.length === 0 ? `fill(${name})` : `fill(${name}, ${values.map(print).join(', ')})`;
}

function printReference({ table, name }: ColumnReference): string {
  return printTableName({ db: table, name });
}

function printKey(expression: Expression, print: Print): string {
  // A bare literal would be a position or a name.
  if (['number', 'string', 'bool', 'now'].includes(expression.kind))
    return `(${print(expression)})`;
  if (expression.kind !== 'column') return print(expression);
  if (expression.isPosition) return expression.name;
  // Only a string, as in `group by ''`, can spell such a name.
  if (!isQuotable(expression.name)) return quoteEscaped(expression.name);
  return print(expression);
}

function printOrder(items: readonly ast.OrderItem[], print: Print): string | false {
  return items.length > 0 && printOrderBy(items, (key) => printKey(key, print));
}

function printLimit(word: string, offsetWord: string, { limit, offset }: ast.LimitClause): string {
  return offset === 0 ? `${word} ${limit}` : `${word} ${limit} ${offsetWord} ${offset}`;
}
