/**
 * Prepares the where clause of a cached plan, so that each run only converts its literals. That
 * covers comparisons of a column with a literal of its own kind, joined by `and` and `or`.
 */
import { SqlType, isTextType, sqlTypes } from '@tdnode/common';
import type { Condition, Operand, ScanColumn, Test } from '@tdnode/contracts';
import type { Binary, Cast, Expression, InList } from '@tdnode/sql';
import { utf8Of } from '../bind/comparison.ts';
import type { Dialect, Typing } from '../bind/context.ts';
import type { Relation } from '../bind/from.ts';
import { timeTicks } from '../bind/time-value.ts';
import type { Expr } from '../logical/expr.ts';
import type { ScanNode } from '../logical/nodes.ts';
import { comparisonRange, storedOf } from '../logical/ranges.ts';
import { allOf, filterOf, type ScanFilter } from '../physical/scan-filter.ts';
import { MAX_TIME, MIN_TIME } from '../types/all-time.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import { MIN_LISTED_TAG_VALUES } from '../tuning/thresholds.ts';

/** A column, a tag, or without `operand` the time. */
interface Subject {
  readonly expr: Expr;
  readonly operand: Operand | undefined;
}

const COMPARISONS: ReadonlySet<string> = new Set(['=', '<', '<=', '>', '>=']);

/** The filter of the selects of one shape. */
export class PreparedFilter {
  readonly #subjects = new Map<string, Subject>();
  readonly #typing: Typing | undefined;
  #from = MIN_TIME;
  #to = MAX_TIME;

  /** `read` are the columns of the fragment's scan. */
  constructor(
    where: Expression | undefined,
    { scope, node }: Relation<ScanNode>,
    read: readonly ScanColumn[],
    { typing }: Dialect,
  ) {
    this.#typing = typing;
    const resolve = (part: Expression): void => {
      if (part.kind === 'binary') [part.left, part.right].forEach(resolve);
      if (part.kind === 'between' || part.kind === 'in') resolve(part.operand);
      if (part.kind !== 'column') return;
      const expr = scope.find(part)?.expr;
      const source = expr && node.sources.get(expr);
      if (expr === undefined || source === undefined) return;
      if (source.kind === 'time') this.#subjects.set(part.name, { expr, operand: undefined });
      if (source.kind === 'tag')
        this.#subjects.set(part.name, { expr, operand: { source: 'tag', colId: source.colId } });
      if (source.kind !== 'column') return;
      const index = read.findIndex(({ colId }) => colId === source.colId);
      if (index >= 0) this.#subjects.set(part.name, { expr, operand: { source: 'column', index } });
    };
    if (where !== undefined) resolve(where);
  }

  /**
   * The filter for one select's where clause, or undefined if that needs the binder. Throws
   * TaosError for an invalid time.
   */
  bind(where: Expression | undefined, environment: PlanEnvironment): ScanFilter | undefined {
    this.#from = MIN_TIME;
    this.#to = MAX_TIME;
    const parts: Condition[] = [];
    if (where !== undefined && !this.#addAll(where, parts, environment)) return undefined;
    return filterOf(this.#from, this.#to, parts);
  }

  /** Adds the operands of `and`. Only those of the whole clause, with `environment`, bound the time. */
  #addAll(condition: Expression, parts: Condition[], environment?: PlanEnvironment): boolean {
    if (condition.kind === 'between')
      return (
        this.#compare(condition.operand, '>=', condition.low, parts, environment) &&
        this.#compare(condition.operand, '<=', condition.high, parts, environment)
      );
    if (condition.kind === 'in') return this.#addList(condition, parts);
    if (condition.kind !== 'binary') return false;
    const { op, left, right } = condition;
    if (op === 'and')
      return this.#addAll(left, parts, environment) && this.#addAll(right, parts, environment);
    if (op !== 'or') return this.#compare(left, op, right, parts, environment);
    const alternatives: Condition[] = [];
    parts.push({ kind: 'or', parts: alternatives });
    return this.#addAny(condition, alternatives);
  }

  #addAny(condition: Expression, alternatives: Condition[]): boolean {
    if (condition.kind === 'binary' && condition.op === 'or')
      return (
        this.#addAny(condition.left, alternatives) && this.#addAny(condition.right, alternatives)
      );
    const parts: Condition[] = [];
    if (!this.#addAll(condition, parts)) return false;
    alternatives.push(allOf(parts));
    return true;
  }

  /** Whether it is a `timestamptz` parameter, whose cast reads it as the comparison would. */
  #isSentInstant(literal: Expression): literal is Cast {
    return (
      literal.kind === 'cast' &&
      literal.sentAs === 'timestamptz' &&
      literal.operand.kind === 'string'
    );
  }

  #subjectOf(column: Expression): Subject | undefined {
    return column.kind === 'column' ? this.#subjects.get(column.name) : undefined;
  }

  #addList({ operand, items }: InList, parts: Condition[]): boolean {
    const isTag = this.#subjectOf(operand)?.operand?.source === 'tag';
    if (!isTag || items.length === 0 || items.length >= MIN_LISTED_TAG_VALUES.value) return false;
    const alternatives: Condition[] = [];
    parts.push({ kind: 'or', parts: alternatives });
    return items.every((item) => this.#compare(operand, '=', item, alternatives));
  }

  #compare(
    column: Expression,
    op: Binary['op'],
    literal: Expression,
    parts: Condition[],
    environment?: PlanEnvironment,
  ): boolean {
    const subject = this.#subjectOf(column);
    if (subject === undefined || !COMPARISONS.has(op)) return false;
    const { expr, operand } = subject;
    if (operand !== undefined) {
      const test = testOf(expr, op, literal, this.#typing === undefined);
      if (test !== undefined) parts.push({ kind: 'test', operand, test });
      return test !== undefined;
    }
    const time = this.#isSentInstant(literal) ? literal.operand : literal;
    if (environment === undefined || !isTime(time)) return false;
    const ticks = this.#typing
      ? this.#typing.writtenTicks(time, op, environment)
      : timeTicks(time, environment);
    if (ticks === undefined) return false;
    const { low, high } = comparisonRange(expr, op, ticks);
    this.#from = Math.max(this.#from, storedOf(low, environment.precision));
    this.#to = Math.min(this.#to, storedOf(high, environment.precision));
    return true;
  }
}

/** Whether it is a date, a number of ticks or `now`, plus or minus durations. */
function isTime(literal: Expression): boolean {
  if (literal.kind === 'number') return literal.form !== 'float';
  if (literal.kind === 'string') return /^\d/u.test(literal.value);
  if (literal.kind !== 'binary') return literal.kind === 'now';
  const { op, left, right } = literal;
  return (op === '+' || op === '-') && right.kind === 'duration' && isTime(left);
}

/** The value of a number, or of a parameter without a type that spells one; otherwise NaN. */
function plainNumber(literal: Expression): number {
  if (literal.kind === 'number') return Number(literal.text);
  const isUntyped = literal.kind === 'string' && literal.isUntyped === true;
  return isUntyped && /^\d{1,15}(?:\.\d{1,15})?$/.test(literal.value) ? Number(literal.value) : NaN;
}

/** `isRounded`: beside a FLOAT, a number is the FLOAT that it would be stored as. */
function testOf(expr: Expr, op: string, literal: Expression, isRounded: boolean): Test | undefined {
  const { type } = expr;
  if (literal.kind === 'string' && op === '=' && isTextType(type))
    return { kind: 'text', bytes: utf8Of(literal.value), negated: false };
  const { family } = sqlTypes[type];
  const isNumeric = family === 'signed' || family === 'unsigned' || family === 'float';
  const value = isNumeric ? plainNumber(literal) : NaN;
  if (!(value <= Number.MAX_SAFE_INTEGER)) return undefined;
  const stored =
    type === SqlType.FLOAT && (isRounded || literal.kind === 'string') ? Math.fround(value) : value;
  const { low, high } = comparisonRange(expr, op, stored);
  return { kind: 'range', low, high, negated: false };
}
