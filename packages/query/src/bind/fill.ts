/** The fill clause: how it fills, over which times, and with which values. */
import {
  SqlType,
  invalidOperation,
  isNumberType,
  isStringType,
  isTextType,
  sqlTypes,
  ticksPerSecond,
  timeArithmetic,
  type TagValue,
  type TaosError,
} from '@tdnode/common';
import type { FillMode, FilledValue, IntervalWindow, TimeRange } from '@tdnode/contracts';
import { convertLiteral, type Expression, type FillClause } from '@tdnode/sql';
import {
  fieldsIn,
  newField,
  readsOnly,
  type Expr,
  type Field,
  type Named,
} from '../logical/expr.ts';
import type { AggregateNode, FillNode } from '../logical/nodes.ts';
import { fieldsOf } from '../logical/properties.ts';
import { narrowed } from '../logical/ranges.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { FillMethod, FillRange } from '../types/metadata.ts';
import { varbinaryLiteral } from '../scalar/cast.ts';
import { leadingNumber, spellingOf } from './comparison.ts';
import { foldNumber } from './constant.ts';
import type { BindContext, Dialect } from './context.ts';
import { isTemporal } from '../scalar/value-types.ts';

/** The most windows that a query may fill, as in TDengine. */
export const WINDOWS_MAX = 1_000_000;
const SHORTEST_MONTH_MS = 28 * 86_400_000;
/** The width of the widest numeric type. The range is checked per type. */
const NUMBER_BYTES = 8;
const encoder = new TextEncoder();

/** The options of a fill clause. */
export interface FillOptions {
  readonly mode: FillMode | 'near';
  /** `null_f` and `value_f`: a range without rows is filled too. */
  readonly isForced: boolean;
  /** `locf`: a window without a value takes the last known one, also from before the range. */
  readonly carries: boolean;
  /** `null_open`, `prev_open` and so on: a query without any bound is filled up to now. */
  readonly reachesNow: boolean;
  readonly values: readonly Expression[];
}

const MODES = ['none', 'null', 'value', 'prev', 'next', 'near', 'linear'] as const;

export function fillOptionsOf(clause: FillClause | undefined): FillOptions {
  const written = clause?.mode.toLowerCase() ?? 'none';
  const isForced = written === 'null_f' || written === 'value_f';
  const reachesNow = written.endsWith('_open');
  const name =
    written === 'locf' ? 'null' : isForced ? written.slice(0, -2) : written.replace(/_open$/u, '');
  const values = clause?.values ?? [];
  const mode = MODES.find((one) => one === name);
  if (mode === undefined)
    throw invalidOperation(
      'invalid fill option',
      'use fill(none), fill(null), fill(prev), fill(next), fill(near), fill(linear), fill(locf) or fill(value, 0)',
    );
  if (mode === 'value' && values.length === 0)
    throw invalidOperation('value is expected', 'use fill(value, 0)');
  return { mode, isForced, carries: written === 'locf', reachesNow, values };
}

/**
 * The range in which windows are filled: the time range of the where clause, up to now if it has only a
 * lower bound.
 */
export function fillRangeOf(
  range: TimeRange,
  window: IntervalWindow,
  now: number,
  reachesNow: boolean,
): FillRange {
  const { from } = range;
  const isOpen = range.to === MAX_TIME && (from !== MIN_TIME || reachesNow);
  const to = isOpen ? now : range.to;
  if (from !== MIN_TIME && !isSmallRange(from, to, window))
    throw invalidOperation('start(end) time of query range required or time range too large');
  return { from, to, isOpen, reachesNow };
}

function isSmallRange(from: number, to: number, window: IntervalWindow): boolean {
  if (from > to) return true; // The range is empty, so nothing is filled.
  const { precision } = window;
  const width =
    window.kind !== 'calendar'
      ? window.width
      : (window.months * SHORTEST_MONTH_MS * ticksPerSecond(precision)) / 1000;
  return Math.floor(timeArithmetic(precision).between(from, to) / width) < WINDOWS_MAX;
}

/**
 * Builds the fill node of one aggregate. Whole result columns are filled, not the calls in them:
 * `avg(a) + 1` under `fill(value, 0)` is 0. Expressions that depend only on the window and the
 * group are computed after the fill.
 */
export class Filling {
  /** Restates an expression over the aggregate in terms of the filled rows. */
  readonly lift: (expr: Expr) => Expr;
  /** Like `lift`, but a condition is never filled itself: it tests the filled items and calls. */
  readonly liftCondition: (condition: Expr) => Expr;
  readonly #method: FillMethod;
  readonly #dialect: Dialect;
  readonly #aggregate: AggregateNode;
  readonly #options: FillOptions;
  readonly #fields: ReadonlySet<Field>;
  readonly #fixed: ReadonlySet<Field>;
  readonly #outputs: Named[] = [];
  readonly #filled = new Map<Field, { mode: FillMethod; value: TagValue }>();
  readonly #byExpr = new Map<Expr, Field>();

  constructor(aggregate: AggregateNode, options: FillOptions, { exprs, dialect }: BindContext) {
    const { keys, window } = aggregate;
    const { mode } = options;
    this.#method = mode === 'linear' && !dialect.interpolatesNulls ? 'linear between rows' : mode;
    this.#dialect = dialect;
    this.#aggregate = aggregate;
    this.#options = options;
    this.#fields = new Set(fieldsOf(aggregate));
    this.#fixed = new Set([...keys.map(({ field }) => field), window!.start, window!.end]);
    this.lift = exprs.mapper((part) => {
      if (readsOnly(part, this.#fixed)) return part;
      if (!readsOnly(part, this.#fields)) return undefined;
      // `nulls first` and `nulls last` ask whether the filled value is NULL.
      if (part.kind === 'call' && part.name === 'is null') return undefined;
      const { values } = options;
      // A value that was written for a column of another type must not fail here.
      const isNumeric = values.length > 0 && !isStringType(part.type) && !isTemporal(part);
      return this.#byExpr.get(part) ?? this.#add(part, isNumeric ? values.at(-1) : undefined);
    });
    this.liftCondition = exprs.mapper(
      (part) => this.#byExpr.get(part) ?? (part.kind === 'field' ? this.lift(part) : undefined),
    );
  }

  /**
   * Returns the filled select list. Items take the clause's values by position, and the last value
   * repeats for the remaining items.
   */
  items(items: readonly Expr[], written: ReadonlySet<Expr>): Expr[] {
    const { values } = this.#options;
    const isFixed = (item: Expr): boolean => readsOnly(item, this.#fixed);
    const listed = items.flatMap((item, i) => (written.has(item) ? [] : [i]));
    // Expressions that need no value take one only if the clause has a value for them too.
    const needing = listed.filter((i) => items[i]!.kind !== 'call' || !isFixed(items[i]!));
    const takers = values.length < listed.length ? needing : listed;
    const own = items.map((item, i) =>
      isFixed(item) || !readsOnly(item, this.#fields)
        ? undefined
        : this.#add(item, values[Math.min(takers.indexOf(i), values.length - 1)]),
    );
    return items.map((item, i) => own[i] ?? this.lift(item));
  }

  /** Builds the node, after all expressions are lifted. */
  build(range: FillRange, shape: IntervalWindow): FillNode {
    const aggregate = this.#aggregate;
    const passed = [...this.#fields].map((field) => ({ field, expr: field }));
    return {
      kind: 'fill',
      input: { kind: 'project', input: aggregate, outputs: [...passed, ...this.#outputs] },
      keys: aggregate.keys.map(({ field }) => field),
      window: { ...aggregate.window!, shape },
      range,
      isForced: this.#options.isForced,
      filled: this.#filled,
    };
  }

  #add(expr: Expr, written: Expression | undefined): Field {
    const field = newField(fieldsIn([expr])[0]!.name, expr);
    const dialect = this.#dialect;
    const isCompanion = this.#aggregate.companions.some((companion) => companion.field === expr);
    const mode = isCompanion && !dialect.fillsCompanions ? 'null' : this.#method;
    if (mode === 'value' && written !== undefined && written.kind !== 'null' && isTemporal(expr))
      throw invalidOperation(
        'invalid parameters',
        `fill has no value of type ${expr.logical}: fill with null, and use coalesce in an outer query`,
      );
    const value =
      mode === 'value' && written !== undefined ? fillValue(written, expr.type, dialect) : null;
    this.#outputs.push({ field, expr });
    this.#filled.set(field, { mode, value });
    if (!this.#byExpr.has(expr)) this.#byExpr.set(expr, field);
    return field;
  }
}

/**
 * Converts a value of the fill clause to a column's type, in the result's representation. Throws if
 * the type cannot represent it. String columns are filled only by strings; a number leaves them
 * NULL, since one number often serves columns of both kinds. A lenient dialect converts between them.
 */
export function fillValue(
  written: Expression,
  type: SqlType,
  { isLenient }: Dialect,
): FilledValue | null {
  if (written.kind === 'null') return null;
  const expression = isLenient ? inKindOf(type, written) : written;
  switch (sqlTypes[type].family) {
    case 'bytes':
      return expression.kind === 'string'
        ? varbinaryLiteral(encoder.encode(expression.value))
        : null;
    case 'json':
      return expression.kind === 'string' ? encoder.encode(JSON.stringify(expression.value)) : null;
    case 'string':
      return expression.kind === 'string' ? encoder.encode(expression.value) : null;
    case 'bool':
      return boolOf(expression);
    case 'float':
      return inRange(String(numberOf(expression)), 'float', type);
    case 'signed':
    case 'unsigned':
      return inRange(String(integerOf(expression)), 'integer', type);
    case 'timestamp':
      return narrowed(integerOf(expression));
  }
}

/** A number or a BOOL as a string, or a string as a number, if the type is of that kind. */
function inKindOf(type: SqlType, value: Expression): Expression {
  const { start, end } = value;
  const takesNumber = isNumberType(type) || type === SqlType.BOOL;
  if (takesNumber && value.kind === 'string' && !isTruthText(value.value, type))
    return { ...value, value: leadingNumber(value.value) };
  const spelling = isTextType(type) ? spellingOf(value) : undefined;
  return spelling === undefined ? value : { kind: 'string', value: spelling, start, end };
}

function isTruthText(text: string, type: SqlType): boolean {
  return type === SqlType.BOOL && /^(?:true|false)$/iu.test(text);
}

/** A fraction is truncated, as in 2.1.2. */
function integerOf(expression: Expression): bigint {
  const number = numberOf(expression);
  return typeof number === 'bigint' ? number : BigInt(Math.trunc(number));
}

function boolOf(expression: Expression): number {
  const text = expression.kind === 'string' ? expression.value.toLowerCase() : '';
  if (text === 'true' || text === 'false') return text === 'true' ? 1 : 0;
  return Number(numberOf(expression)) === 0 ? 0 : 1;
}

/** A finite number; exact if it is an integer. */
function numberOf(expression: Expression): number | bigint {
  if (expression.kind === 'bool') return expression.value ? 1 : 0;
  const text = expression.kind === 'string' ? expression.value.trim() : undefined;
  if (text !== undefined && /^[+-]?\d+$/.test(text)) return BigInt(text.replace('+', ''));
  const value = text === undefined ? foldNumber(expression)?.value : Number(text);
  if (text === '' || value === undefined || !Number.isFinite(Number(value))) throw overflow();
  return value;
}

function inRange(text: string, form: 'integer' | 'float', type: SqlType): FilledValue {
  const literal = { kind: 'literal', form, text, start: 0, end: 0 } as const;
  const converted = convertLiteral(literal, { type, bytes: NUMBER_BYTES });
  if (converted.reason !== undefined || converted.value === null) throw overflow();
  return converted.value;
}

function overflow(): TaosError {
  return invalidOperation('illegal value or data overflow');
}
