/** Arithmetic, math functions and casts of InfluxQL as SQL expressions. Pure. */
import { printLiteral } from '@tdnode/sql';
import type { FieldKind } from '@tdnode/coordinator';
import { familyOf, type Operand } from '../functions.ts';
import { InfluxQueryError } from '../query-error.ts';
import type { Binary, Call, Expression } from '../syntax.ts';

/** A SQL expression that can be an operand without parentheses, and its type in InfluxQL. */
export interface Value {
  readonly sql: string;
  /** Undefined for a name that does not exist, and for what is computed from it. */
  readonly kind: FieldKind | undefined;
  /** In conditions, a tag that a series lacks is the empty string. */
  readonly isTag?: boolean;
  /** In conditions, the string that a name stands for in all rows. */
  readonly constant?: string;
  /** `fill(number)` is already applied, and the remaining NULLs stay. */
  readonly isFilled?: boolean;
  /**
   * The column itself, if InfluxDB has no such type: a TIMESTAMP field, or a tag that is not a
   * string. It is compared by SQL's rules.
   */
  readonly native?: string | undefined;
}

/** The value that is NULL in every row. */
export const NULL: Value = { sql: 'null', kind: undefined };

/** Whether no row has a value. Such a value needs no column. */
export function isNull({ sql }: Value): boolean {
  return sql === NULL.sql;
}

/** Whether arithmetic takes values of this kind. */
export function isNumeric(kind: FieldKind | undefined): boolean {
  return kind === 'float' || isInteger(kind);
}

function isInteger(kind: FieldKind | undefined): boolean {
  return kind === 'integer' || kind === 'unsigned';
}

/** A string literal. */
export function quoted(text: string): string {
  return printLiteral({ form: 'string', text });
}

/** A tag as the string that InfluxQL shows. */
export function tagText({ sql, kind }: Value): string {
  return kind === 'string' || kind === undefined ? sql : `cast(${sql} as varchar(64))`;
}

/** `value::cast`. Numbers convert into each other; any other mismatch has no value. */
export function castValue(value: Value, cast: string | undefined): Value {
  const { sql, kind } = value;
  if (cast === kind || !['integer', 'float', 'string', 'boolean'].includes(cast ?? ''))
    return value;
  if (!isNumeric(kind) || cast === 'string' || cast === 'boolean') return NULL;
  if (cast === 'float') return { sql: `cast(${sql} as double)`, kind: cast };
  return kind === 'unsigned' ? value : { sql: `cast(${sql} as bigint)`, kind: 'integer' };
}

/** Compiles an expression, given the values of its operands. Throws InfluxQueryError. */
export function valueOf(expression: Expression, operand: (part: Operand) => Value): Value {
  switch (expression.kind) {
    case 'number': {
      const { text } = expression;
      const kind = /^-?\d+$/u.test(text) && Math.abs(expression.value) <= 2 ** 64;
      return { sql: text.startsWith('-') ? `(${text})` : text, kind: kind ? 'integer' : 'float' };
    }
    case 'string':
      return { sql: quoted(expression.text), kind: 'string' };
    case 'boolean':
      return { sql: String(expression.value), kind: 'boolean' };
    case 'reference':
      return operand(expression);
    case 'call':
      return familyOf(expression) === 'math' ? math(expression, operand) : operand(expression);
    case 'binary':
      return arithmetic(expression, operand);
    default:
      throw new InfluxQueryError(`invalid expression: ${expression.kind}`);
  }
}

const KEEPS_KIND: ReadonlySet<string> = new Set(['abs', 'ceil', 'floor', 'round']);
const TAKES_TWO: ReadonlySet<string> = new Set(['atan2', 'log', 'pow']);

function math({ name, args }: Call, operand: (part: Operand) => Value): Value {
  const count = TAKES_TWO.has(name) ? 2 : 1;
  if (args.length < count) throw new InfluxQueryError(`${name}() needs two arguments`);
  const values = args.slice(0, count).map((one) => valueOf(one, operand));
  if (values.some((one) => isNull(one) || !isNumeric(one.kind))) return NULL;
  return {
    sql: `${name}(${values.map(({ sql }) => sql).join(', ')})`,
    kind: KEEPS_KIND.has(name) ? values[0]!.kind : 'float',
  };
}

const LOGICAL: Readonly<Record<string, string>> = { '&': 'and', '|': 'or', '^': '<>' };
const LEVELS: Readonly<Record<string, number>> = { '+': 1, '-': 1, '*': 2, '%': 2, '/': 3 };

function arithmetic({ operator, left, right }: Binary, operand: (part: Operand) => Value): Value {
  const isBitwise = Object.hasOwn(LOGICAL, operator);
  if (!isBitwise && !Object.hasOwn(LEVELS, operator))
    throw new InfluxQueryError(`invalid operator ${operator}`);
  const [a, b] = [valueOf(left, operand), valueOf(right, operand)];
  if (isNull(a) || isNull(b)) return NULL;
  if (isBitwise && a.kind === 'boolean' && b.kind === 'boolean')
    return { sql: `(${a.sql} ${LOGICAL[operator]} ${b.sql})`, kind: 'boolean' };
  const areIntegers = isInteger(a.kind) && isInteger(b.kind);
  if (isBitwise ? !areIntegers : !isNumeric(a.kind) || !isNumeric(b.kind)) return NULL;
  if (operator === '/') return { sql: `div0(${a.sql}, ${b.sql})`, kind: 'float' };
  // SQL limits the nesting of parentheses, so a long sum must not nest.
  const isChain =
    left.kind === 'binary' && !isBitwise && LEVELS[left.operator] === LEVELS[operator];
  const kind = !areIntegers ? 'float' : a.kind === 'unsigned' ? a.kind : b.kind;
  return { sql: `(${isChain ? a.sql.slice(1, -1) : a.sql} ${operator} ${b.sql})`, kind };
}
