/** The names that PostgreSQL gives to select items without an alias. */
import type { Cast, Expression } from '@tdnode/sql';

/** Undefined for an item that needs no alias, or stands for several columns, as `last(*)` does. */
export function defaultAlias(expression: Expression): string | undefined {
  if (expression.kind === 'star' || expression.kind === 'column') return undefined;
  if (expression.kind === 'call' && /^(?:first|last|last_row|interp)$/.test(expression.name)) {
    const { args } = expression;
    if (args.length > 1 || args[0]?.kind === 'star') return undefined;
  }
  return (
    nameOf(expression) ??
    (expression.kind === 'cast' && !isParameter(expression)
      ? typeName(expression.type.replace('[]', ''))
      : expression.kind === 'case'
        ? 'case'
        : '?column?')
  );
}

const SHORT_NAMES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    bigint: 'int8',
    boolean: 'bool',
    double: 'float8',
    float: 'float8',
    int: 'int4',
    integer: 'int4',
    real: 'float4',
    smallint: 'int2',
  }),
);

/** The cast that gives a parameter its type has no text of its own. */
function isParameter({ operand, start, end }: Cast): boolean {
  return operand.start === start && operand.end === end;
}

function typeName(written: string): string {
  return SHORT_NAMES.get(written) ?? written;
}

function nameOf(expression: Expression): string | undefined {
  switch (expression.kind) {
    case 'column':
      return expression.name;
    case 'call':
      if (expression.name === '[]') return nameOf(expression.args[0]!);
      if (expression.name === 'trim') return 'btrim';
      return /^\w+(?=$|\[)/.exec(expression.name)?.[0];
    case 'case':
      return expression.otherwise && nameOf(expression.otherwise);
    case 'cast':
      return nameOf(expression.operand);
    case 'now':
    case 'exists':
      return expression.kind;
    case 'subquery': {
      const item = expression.select.branches[0]!.items[0]!;
      return item.alias ?? nameOf(item.expression);
    }
    default:
      return undefined;
  }
}
