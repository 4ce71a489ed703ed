/**
 * Expressions as programs: names and literals become steps, operators and functions calls of steps. A literal is read as
 * what it stands beside: a text beside a time is a time, a number beside a text its digits.
 */
import {
  durationTicks,
  invalidOperation,
  isCalendarUnit,
  isStringType,
  localToUtcMs,
  MS_PER_DAY,
  SqlType,
  ticksOfStored,
  ticksPerSecond,
  timeArithmetic,
} from '@tdnode/common';
import type { TagValue } from '@tdnode/common';
import type { Case, Cast, Expression } from '@tdnode/sql';
import { castType } from '../scalar/cast.ts';
import { keyOfStep } from '../scalar/program.ts';
import type { Program, Step } from '../scalar/program.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import { findScalar } from '../scalar/table.ts';
import { BIGINT, BOOL, DOUBLE, isNumber, isText, NULL, TIMESTAMP } from '../scalar/value-types.ts';
import { foldNumber } from './constant.ts';
import type { PlanEnvironment } from './metadata.ts';
import { bareInvalid } from './refuse.ts';
import type { Resolved } from './scope.ts';
import { TBNAME_BYTES } from './scope.ts';
import { noFunction } from './other-names.ts';
import { timeTicks } from './time-value.ts';

/** A step of the program under way, and what its value is. */
export interface Value extends ValueType {
  readonly at: number;
}

/** A step that is there already, with its type. */
export interface Leaf extends ValueType {
  readonly step: Step;
}

/** What the expression's surroundings say of a part of it; undefined: nothing, it is taken apart. */
export type LeafOf = (expression: Expression) => Leaf | undefined;

const encoder = new TextEncoder();
const ORDERED: ReadonlySet<string> = new Set(['<', '<=', '>', '>=']);
const COMPARED: ReadonlySet<string> = new Set(['=', '<>', ...ORDERED]);

/** The program of an expression; throws TaosError for what makes no sense. */
export function programOf(
  expression: Expression,
  leafOf: LeafOf,
  environment: PlanEnvironment,
): ValueType & { readonly program: Program } {
  const builder = new ProgramBuilder(leafOf, environment);
  const { at, type, bytes } = builder.add(expression);
  return { type, bytes, program: builder.finish(at) };
}

/** The leaf of a name. */
export function leafOfName(resolved: Resolved): Leaf {
  if (resolved.kind === 'tbname')
    return { step: { kind: 'tbname' }, type: SqlType.BINARY, bytes: TBNAME_BYTES };
  const { type, bytes, colId } = resolved.column;
  if (resolved.kind === 'time') return { step: { kind: 'time' }, type, bytes };
  return { step: { kind: resolved.kind, colId, type }, type, bytes };
}

/** A computed column is made for a whole block of rows: a longer text in each would take hundreds of MB. */
const MAX_TEXT_BYTES = 65_536;

class ProgramBuilder {
  readonly #leafOf: LeafOf;
  readonly #environment: PlanEnvironment;
  readonly #steps: Step[] = [];
  readonly #known = new Map<string, number>();

  constructor(leafOf: LeafOf, environment: PlanEnvironment) {
    this.#leafOf = leafOf;
    this.#environment = environment;
  }

  /** The program whose result is step `at`. */
  finish(at: number): Program {
    const { precision, timeZone } = this.#environment;
    return { steps: this.#steps.slice(0, at + 1), precision, zone: timeZone.name };
  }

  add(expression: Expression): Value {
    const leaf = this.#leafOf(expression);
    if (leaf !== undefined) return { ...leaf, at: this.#step(leaf.step) };
    switch (expression.kind) {
      case 'number': {
        const { value, isInteger } = foldNumber(expression)!;
        return isInteger ? this.#constant(value, BIGINT) : this.#constant(Number(value), DOUBLE);
      }
      case 'string': {
        const bytes = encoder.encode(expression.value);
        return this.#constant(bytes, { type: SqlType.BINARY, bytes: Math.max(1, bytes.length) });
      }
      case 'bool':
        return this.#constant(expression.value ? 1 : 0, BOOL);
      case 'null':
        return this.#constant(null, NULL);
      case 'now':
        return this.#constant(this.#ticks(this.#environment.now), TIMESTAMP);
      case 'duration':
        return this.#constant(this.#duration(expression), BIGINT);
      case 'unary':
        return this.#unary(expression.op, this.add(expression.operand));
      case 'binary':
        return this.#binary(expression);
      case 'between':
        return this.#between(expression);
      case 'in':
        return this.#in(expression);
      case 'isNull': {
        const test = this.#call('is null', [this.add(expression.operand)]);
        return expression.negated ? this.#call('not', [test]) : test;
      }
      case 'cast':
        return this.#cast(expression);
      case 'case':
        return this.#case(expression);
      case 'call':
        return this.#function(expression);
      case 'column':
        throw invalidOperation('invalid column name', `there is no column ${expression.name}`);
      case 'star':
        throw bareInvalid('* is not a value');
    }
  }

  #step(step: Step): number {
    const key = keyOfStep(step);
    const known = this.#known.get(key);
    if (known !== undefined) return known;
    const at = this.#steps.push(step) - 1;
    this.#known.set(key, at);
    return at;
  }

  #constant(value: TagValue, { type, bytes }: ValueType): Value {
    return { type, bytes, at: this.#step({ kind: 'constant', type, value }) };
  }

  #call(name: string, args: readonly Value[], wanted?: ValueType): Value {
    const definition = findScalar(name)!;
    const { arity, literalsFrom = Infinity } = definition;
    const isLiterals = args
      .slice(literalsFrom)
      .every(({ at }) => this.#steps[at]!.kind === 'constant');
    if (args.length < arity[0] || args.length > arity[1] || !isLiterals)
      throw invalidOperation('invalid parameters', `usage: ${definition.doc?.usage ?? name}`);
    const result = wanted ?? definition.result(args);
    if (result === undefined)
      throw invalidOperation(
        'not support column types',
        `${name} does not accept these argument types`,
      );
    const { type, bytes } = result;
    if (isText(result) && bytes > MAX_TEXT_BYTES)
      throw invalidOperation(
        'invalid parameters',
        `the result of ${name} can have ${bytes} bytes, the limit is ${MAX_TEXT_BYTES}`,
      );
    const step: Step = { kind: 'call', name, args: args.map(({ at }) => at), type, bytes };
    return { type, bytes, at: this.#step(step) };
  }

  #ticks(stored: number): number | bigint {
    return this.#environment.precision === 'ns' ? ticksOfStored(stored) : stored;
  }

  #duration({ amount, unit }: Extract<Expression, { kind: 'duration' }>): number {
    if (isCalendarUnit(unit))
      throw invalidOperation('invalid parameters', 'months and years have no fixed length');
    return durationTicks(amount, unit, this.#environment.precision);
  }

  #unary(op: '-' | '+' | 'not', operand: Value): Value {
    if (op === 'not') return this.#call('not', [operand]);
    if (op === '+') return operand;
    const step = this.#steps[operand.at]!;
    if (step.kind === 'constant' && isNumber(operand) && !(step.value instanceof Uint8Array))
      return this.#constant(step.value === null ? null : -step.value, operand);
    return this.#call('negative', [operand]);
  }

  #binary({ op, left, right }: Extract<Expression, { kind: 'binary' }>): Value {
    if (op === 'nmatch') return this.#call('not', [this.#form('match', left, right)]);
    if (op === 'like' || op === 'match') return this.#form(op, left, right);
    if (!COMPARED.has(op)) return this.#call(op, [this.add(left), this.add(right)]);
    if (ORDERED.has(op) && left.kind === 'binary' && COMPARED.has(left.op))
      throw invalidOperation('invalid expression', 'a < b < c is written a < b and b < c');
    return this.#call(op, this.#alike(left, right));
  }

  /** The pattern is a literal, and no pattern is refused before anything runs. */
  #form(op: 'like' | 'match', left: Expression, right: Expression): Value {
    if (right.kind !== 'string')
      throw invalidOperation('invalid parameters', `${op} requires a string`);
    return this.#call(op, [this.add(left), this.add(right)]);
  }

  /** Two expressions that are compared: a literal takes the type of the other side. */
  #alike(left: Expression, right: Expression): [Value, Value] {
    if (isLiteral(left) && !isLiteral(right)) {
      const value = this.add(right);
      return [this.#literalAs(left, value), value];
    }
    const value = this.add(left);
    return [value, isLiteral(right) ? this.#literalAs(right, value) : this.add(right)];
  }

  #literalAs(literal: Expression, beside: ValueType): Value {
    const { type } = beside;
    if (literal.kind === 'null') return this.add(literal);
    if (type === SqlType.TIMESTAMP)
      return this.#constant(timeTicks(literal, this.#environment), TIMESTAMP);
    const number = foldNumber(literal);
    if (isStringType(type)) {
      if (literal.kind === 'string' || number === undefined) return this.add(literal);
      return this.#constant(encoder.encode(String(number.value)), beside);
    }
    if (type === SqlType.FLOAT && number !== undefined)
      return this.#constant(Math.fround(Number(number.value)), DOUBLE);
    if (literal.kind !== 'string') return this.add(literal);
    const text = literal.value.trim().toLowerCase();
    if (type === SqlType.BOOL && (text === 'true' || text === 'false'))
      return this.#constant(text === 'true' ? 1 : 0, BOOL);
    if (text === '' || Number.isNaN(Number(text)))
      throw invalidOperation(
        'not supported filter condition',
        `'${literal.value}' is not a number`,
      );
    const value = Number(text);
    return this.#constant(type === SqlType.FLOAT ? Math.fround(value) : value, DOUBLE);
  }

  #between({ operand, low, high }: Extract<Expression, { kind: 'between' }>): Value {
    const value = this.add(operand);
    const bound = (one: Expression): Value =>
      isLiteral(one) ? this.#literalAs(one, value) : this.add(one);
    const above = this.#call('>=', [value, bound(low)]);
    return this.#call('and', [above, this.#call('<=', [value, bound(high)])]);
  }

  #in({ operand, items }: Extract<Expression, { kind: 'in' }>): Value {
    const value = this.add(operand);
    if (items.every(isLiteral))
      return this.#call('in', [value, ...items.map((item) => this.#literalAs(item, value))]);
    const tests = items.map((item) => this.#call('=', this.#alike(operand, item)));
    return tests.reduce((left, right) => this.#call('or', [left, right]));
  }

  #cast({ operand, type, length }: Cast): Value {
    const value = this.add(operand);
    const wanted = castType(type, length, value);
    if (wanted === undefined)
      throw invalidOperation('invalid parameters', `cast to ${type} is not supported`);
    return this.#call('cast', [value], wanted);
  }

  #case({ subject, branches, otherwise }: Case): Value {
    const args = branches.flatMap(({ when, result }) => [
      subject === undefined ? this.add(when) : this.#call('=', this.#alike(subject, when)),
      this.add(result),
    ]);
    args.push(otherwise === undefined ? this.#constant(null, NULL) : this.add(otherwise));
    return this.#call('case', args);
  }

  #function({ name, args }: Extract<Expression, { kind: 'call' }>): Value {
    const { timeZone, now, precision } = this.#environment;
    if (name === 'today' && args.length === 0) {
      const ms = timeArithmetic(precision).toMs(now);
      const local = ms + timeZone.offsetMs(ms);
      const midnight = localToUtcMs(timeZone, Math.floor(local / MS_PER_DAY) * MS_PER_DAY);
      const perMs = ticksPerSecond(precision) / 1000;
      const ticks = precision === 'ns' ? BigInt(midnight) * BigInt(perMs) : midnight * perMs;
      return this.#constant(ticks, TIMESTAMP);
    }
    if (name === 'timezone' && args.length === 0) {
      const text = encoder.encode(timeZone.name);
      return this.#constant(text, { type: SqlType.BINARY, bytes: text.length });
    }
    if (findScalar(name)?.doc === undefined) throw bareInvalid(noFunction(name));
    return this.#call(
      name,
      args.map((arg) => this.add(arg)),
    );
  }
}

/** Whether the expression is written out, so that it may be read as what it stands beside. */
function isLiteral(expression: Expression): boolean {
  switch (expression.kind) {
    case 'string':
    case 'bool':
    case 'null':
    case 'now':
      return true;
    case 'binary':
      return isLiteral(expression.left) && expression.right.kind === 'duration';
    default:
      return foldNumber(expression) !== undefined;
  }
}
