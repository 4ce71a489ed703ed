/** Arrays as text: in a result, and through `array_to_string`. Only here can their items come from rows. */
import type { Call, Expression, SelectBranch, Subquery } from '@tdnode/sql';
import { requireArray } from './arrays.ts';
import { checkCall } from './functions.ts';
import { literal, refusal } from './nodes.ts';
import { arrayInColumn, type Scope } from './scope.ts';

/** The call that joins the texts of an untranslated item over rows. */
type Aggregate = (item: Expression) => Expression;

const ARRAY_FUNCTIONS: ReadonlySet<string> = new Set([
  'array[]',
  'array[] of',
  'array_agg',
  'current_schemas',
  'parse_ident',
  'string_to_array',
]);

/** Whether an untranslated expression is an array by its own form. */
export function isArray(expression: Expression): boolean {
  if (expression.kind === 'cast') return expression.type.endsWith('[]');
  return expression.kind === 'call' && ARRAY_FUNCTIONS.has(expression.name);
}

/** PostgreSQL's text of an array, such as `{a,"b c",NULL}`. */
export function arrayText(array: Expression, scope: Scope): Expression {
  return scope.expand("'{' || _1 || '}'", [
    joined(array, literal(',', array), '_array_item', scope),
  ]);
}

/** Translates `array_to_string(array, separator)`, which leaves out NULLs. */
export function arrayToString(call: Call, scope: Scope): Expression {
  checkCall(call, 2, 2);
  return joined(call.args[0]!, call.args[1]!, '_text', scope);
}

/** `convert` names the function that gives an item's text. */
function joined(
  array: Expression,
  separator: Expression,
  convert: string,
  scope: Scope,
): Expression {
  const { start, end } = array;
  const aggregate: Aggregate = (item) => ({
    kind: 'call',
    name: 'string_agg',
    args: [{ kind: 'call', name: convert, args: [item], start, end }, separator],
    start,
    end,
  });
  const isAfterNull =
    array.kind === 'binary' &&
    array.op === '||' &&
    array.left.kind === 'column' &&
    arrayInColumn(array.left, scope) === null;
  if (isAfterNull) return joined(array.right, separator, convert, scope);
  if (array.kind === 'call' && array.name === 'array_agg' && array.args.length === 1)
    return scope.translate({ ...inValueOrder(array), ...aggregate(array.args[0]!) });
  if (array.kind === 'call' && array.name === 'array[] of')
    return scope.expand("coalesce(_1, '')", [
      scope.translate(aggregated(array.args[0] as Subquery, aggregate)),
    ]);
  const items = requireArray(array, scope);
  if (items === null || items.length === 0) return literal(items && '', array);
  const between = scope.translate(separator);
  const texts = items.map((item) =>
    scope.expand(`coalesce(_2 || ${convert}(_1), '')`, [item, between]),
  );
  const all: Expression = {
    kind: 'call',
    name: 'concat',
    args: [literal('', array), ...texts],
    start,
    end,
  };
  return scope.expand('substr(_1, char_length(_2) + 1)', [all, between]);
}

/** PostgreSQL sorts distinct items, by their values and not their texts. */
function inValueOrder(call: Call): Call {
  const { distinct, args, start, end } = call;
  if (!distinct) return call;
  return { within: [{ expression: args[0]!, descending: false, start, end }], ...call };
}

/** `(select x from … order by k)` becomes `(select string_agg(x order by k) from …)`. */
function aggregated(query: Subquery, aggregate: Aggregate): Expression {
  const { select } = query;
  const branch = select.branches[0]!;
  const [item] = branch.items;
  if (select.branches.length > 1 || select.tail !== undefined || !isPlain(branch))
    throw refusal('array(…) takes a select of one column, with only where and order by', query);
  const isItem = (key: Expression): boolean =>
    key.kind === 'column' &&
    key.table === undefined &&
    ((key.isPosition === true && key.name === '1') || key.name === item!.alias);
  const within = branch.orderBy.map((key) =>
    isItem(key.expression) ? { ...key, expression: item!.expression } : key,
  );
  const expression = { ...aggregate(item!.expression), ...(within.length > 0 && { within }) };
  const items = [{ ...item!, alias: undefined, expression }];
  return { ...query, select: { ...select, branches: [{ ...branch, items, orderBy: [] }] } };
}

function isPlain(branch: SelectBranch): boolean {
  const { items, distinct, groupBy, partitionBy } = branch;
  const other =
    branch.limit ?? branch.window ?? branch.having ?? branch.qualify ?? branch.distinctOn;
  return (
    items.length === 1 &&
    !distinct &&
    groupBy.length + partitionBy.length === 0 &&
    other === undefined
  );
}
