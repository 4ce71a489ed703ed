/** The fill clause: how it fills, over which times, and with which values. */
import {
  invalidOperation,
  isFloatType,
  isStringType,
  SqlType,
  storedNanoseconds,
  ticksPerSecond,
  timeArithmetic,
  type Precision,
  type TaosError,
} from '@tdnode/common';
import { convertLiteral, type Expression, type FillClause } from '@tdnode/sql';
import type { Branch } from './branch.ts';
import { foldNumber } from './constant.ts';
import type { FilledValue, FillMode, IntervalWindow } from './fragment.ts';
import type { AggregateOutput, FillSpec, PlanColumn, PlanEnvironment } from './metadata.ts';
import { MAX_TIME, MIN_TIME } from './where.ts';
import type { Where } from './where.ts';

/** More windows than this are refused, as in TDengine. */
const WINDOWS_MAX = 1_000_000;
/** Ticks of a day in milliseconds: what a month has at least is 28 of them. */
const SHORTEST_MONTH_MS = 28 * 86_400_000;

/** What numbers have at most; their range is that of their type. */
const NUMBER_BYTES = 8;
const encoder = new TextEncoder();
const MODES: ReadonlySet<string> = new Set(['none', 'null', 'value', 'prev', 'next', 'linear']);

/** How an output column may be filled. */
export interface FillTarget {
  readonly output: AggregateOutput;
  readonly head: PlanColumn;
}

/** The mode, refused when there is none such; `none` without a clause. */
export function fillModeOf(clause: FillClause | undefined): FillMode {
  if (clause === undefined) return 'none';
  const mode = clause.mode.toLowerCase();
  if (!MODES.has(mode))
    throw invalidOperation(
      'invalid fill option',
      'use fill(none), fill(null), fill(prev), fill(next), fill(linear) or fill(value, 0)',
    );
  if (mode === 'value' && clause.values.length === 0)
    throw invalidOperation('value is expected', 'use fill(value, 0)');
  return mode as FillMode;
}

/** Binds the clause of a query with an interval; undefined where nothing is to be filled. Surplus values are ignored. */
export function bindFill(
  branch: Branch,
  window: IntervalWindow,
  targets: readonly FillTarget[],
): FillSpec | undefined {
  const { fill } = branch.clauses;
  const mode = fillModeOf(fill);
  if (fill === undefined || mode === 'none') return undefined;
  const range = filledRange(branch.where, window, branch.environment);
  let next = 0;
  const values = targets.map(({ output, head }) => {
    if (mode !== 'value' || output.kind === 'window' || output.kind === 'group') return null;
    const value = fill.values[Math.min(next++, fill.values.length - 1)]!;
    return fillValue(value, head.type, window.precision);
  });
  return { mode, ...range, values };
}

/** Where windows are filled in: in the time that the where clause leaves, up to now where that has no end. */
export function filledRange(
  where: Pick<Where, 'from' | 'to'>,
  window: IntervalWindow,
  { now }: Pick<PlanEnvironment, 'now'>,
): Pick<FillSpec, 'from' | 'to' | 'isOpen'> {
  const { from } = where;
  const isOpen = where.to === MAX_TIME;
  const to = isOpen ? now : where.to;
  if (!isSmallRange(from, to, window))
    throw invalidOperation('start(end) time of query range required or time range too large');
  return { from, to, isOpen };
}

function isSmallRange(from: number, to: number, window: IntervalWindow): boolean {
  if (from > to) return true; // nothing will be found, and nothing filled
  if (from === MIN_TIME || from === to) return false;
  const { precision } = window;
  const width =
    window.kind !== 'calendar'
      ? window.width
      : (window.months * SHORTEST_MONTH_MS * ticksPerSecond(precision)) / 1000;
  return Math.floor(timeArithmetic(precision).between(from, to) / width) < WINDOWS_MAX;
}

/**
 * A value of the clause in a column of a type, as the answer holds it; refused where the type does not hold it. A text
 * fills columns of texts; numbers leave them NULL, since one number often stands for columns of both kinds.
 */
export function fillValue(
  expression: Expression,
  type: SqlType,
  precision: Precision,
): FilledValue | null {
  if (expression.kind === 'null') return null;
  if (isStringType(type))
    return expression.kind === 'string' ? encoder.encode(expression.value) : null;
  if (type === SqlType.BOOL) return boolOf(expression);
  const number = numberOf(expression);
  if (isFloatType(type)) return inRange(String(number), 'float', type);
  // Whatever stands behind the point is cut off, as in 2.1.2.
  const whole = typeof number === 'bigint' ? number : BigInt(Math.trunc(number));
  if (type !== SqlType.TIMESTAMP) return inRange(String(whole), 'integer', type);
  return precision === 'ns' ? storedNanoseconds(whole) : Number(whole);
}

function boolOf(expression: Expression): number {
  const text = expression.kind === 'string' ? expression.value.toLowerCase() : '';
  if (text === 'true' || text === 'false') return text === 'true' ? 1 : 0;
  return Number(numberOf(expression)) === 0 ? 0 : 1;
}

/** A finite number, exact where it is whole. */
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
