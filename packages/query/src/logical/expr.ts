/**
 * The planner's one form of expression: typed trees over the fields of plan nodes. Equal
 * expressions of one statement are the same object, so they are compared with `===` and used as
 * keys of maps.
 */
import {
  SqlType,
  countWork,
  invalidOperation,
  type Precision,
  type TagValue,
} from '@tdnode/common';
import {
  ALL_SCALARS_LEVEL,
  BUILD_LEVEL,
  Level,
  scalarName,
  type Program,
  type Step,
} from '@tdnode/contracts';
import { keyOf, type Key } from '../functions/value-key.ts';
import type { ParameterReference } from '@tdnode/sql';
import { asDouble, cast } from '../scalar/cast.ts';
import { constantValue } from '../scalar/evaluate.ts';
import { plannedName } from '../scalar/json-comparisons.ts';
import type { ScalarFunction, ValueType } from '../scalar/scalar-function.ts';
import { findScalar } from '../scalar/table.ts';
import { BOOL, isText, NULL } from '../scalar/value-types.ts';

export type Expr = Field | Constant | Call;

/** A column that a plan node produces. It keeps its identity through all nodes that pass it on. */
export interface Field extends ValueType {
  readonly kind: 'field';
  readonly id: number;
  /** For `explain` and messages only. */
  readonly name: string;
  /** For the binder only. */
  readonly meaning: TimeMeaning | undefined;
}

/**
 * What the dialects without logical types must know of a value beyond its storage type. A `date` is a
 * TIMESTAMP at midnight, a `duration` a number of ticks, and `days` the difference of two dates.
 */
export type TimeMeaning = 'date' | 'duration' | 'days';

/** Times are ticks, also in nanoseconds. */
export interface Constant extends ValueType {
  readonly kind: 'constant';
  readonly id: number;
  readonly value: TagValue;
  /** See `bind/open-parameters.ts`. */
  readonly parameter?: ParameterReference;
}

/** A scalar function or an operator. */
export interface Call extends ValueType {
  readonly kind: 'call';
  readonly id: number;
  readonly name: string;
  readonly args: readonly Expr[];
  /** The time zone that it is evaluated in: the statement's, or that of the view that it is part of. */
  readonly zone: string;
  readonly height: number;
  /** Two evaluations may differ, so the expression must not be duplicated. */
  readonly isVolatile: boolean;
  /** See `canFail`. */
  readonly canFail: boolean;
}

/** An expression and the field that holds its value. */
export interface Named {
  readonly field: Field;
  readonly expr: Expr;
}

/** Ids are unique in the thread, because cached plans keep their fields. */
let lastId = 0;

/** The work of planning a field or a call; see `countWork`. */
const EXPR_UNITS = 100;
/** The same per byte of a constant, which is interned and copied into the plan. */
const CONSTANT_BYTE_UNITS = 4;

/** A field that no other node has. If it is made like another field, it has that one's meaning. */
export function newField(
  name: string,
  like: ValueType & Partial<Pick<Field, 'meaning'>>,
  meaning = like.meaning,
): Field {
  const { type, bytes, logical } = like;
  countWork(EXPR_UNITS);
  // A literal that has found no type is a string from here on.
  const own = logical === 'unknown' ? undefined : logical;
  return { kind: 'field', id: ++lastId, name, type, bytes, logical: own, meaning };
}

/**
 * The longest string that an expression may compute. A computed column is materialized for a whole
 * block, so longer ones would take hundreds of MB.
 */
const MAX_TEXT_BYTES = 65_536;

const MAY_HOLD = 'may hold';

/** An interned call, and the expression that represents it: itself or its folded value. */
interface InternedCall {
  readonly call: Call;
  readonly result: Expr;
}

/**
 * Creates and interns the expressions of one statement. Calls are type-checked, and folded if their
 * arguments are constant.
 */
export class Exprs {
  readonly precision: Precision;
  readonly zone: string;
  /** Whether any expression of the statement is volatile. */
  hasVolatile = false;
  /** Whether any computes an interval from fields. */
  hasIntervals = false;
  /**
   * Constants are interned by value and calls by a hash of their arguments; string keys would add a
   * third to the time of binding a condition.
   */
  readonly #constants = new Map<Key | null, Constant[]>();
  readonly #calls = new Map<number, InternedCall[]>();
  #parameters: Constant[] | undefined;
  /** Calls over constants that fail. They stay calls, since no row may reach them. */
  #failed: Set<Expr> | undefined;
  #weakened: Set<Expr> | undefined;

  readonly featureLevel: number;
  #callZone: string;

  constructor(precision: Precision, zone: string, featureLevel = BUILD_LEVEL) {
    this.featureLevel = featureLevel;
    this.precision = precision;
    this.zone = zone;
    this.#callZone = zone;
  }

  /** Runs `bind`, whose calls get this time zone. */
  inZone<T>(zone: string, bind: () => T): T {
    const outer = this.#callZone;
    this.#callZone = zone;
    try {
      return bind();
    } finally {
      this.#callZone = outer;
    }
  }

  constant(value: TagValue, { type, bytes, logical }: ValueType): Expr {
    if (value instanceof Uint8Array) countWork(value.length * CONSTANT_BYTE_UNITS);
    const known = listAt(this.#constants, value instanceof Uint8Array ? keyOf(value) : value);
    for (let i = 0; i < known.length; i++)
      if (known[i]!.type === type && known[i]!.bytes === bytes && known[i]!.logical === logical)
        return known[i]!;
    const constant: Constant = { kind: 'constant', id: ++lastId, type, bytes, logical, value };
    known.push(constant);
    return constant;
  }

  /** A string without a type or a value, which remembers the parameter that it stands for. */
  openParameter(parameter: ParameterReference): Expr {
    const untyped = this.constant(null, { type: SqlType.BINARY, bytes: 1, logical: 'unknown' });
    const known = (this.#parameters ??= []);
    return (known[parameter.index] ??= { ...(untyped as Constant), id: ++lastId, parameter });
  }

  boolean(value: boolean): Expr {
    return this.constant(value ? 1 : 0, BOOL);
  }

  /** With `wanted` the result has that type and the arguments are not checked. Throws TaosError. */
  call(written: string, args: readonly Expr[], wanted?: ValueType, zone = this.#callZone): Expr {
    countWork(EXPR_UNITS + args.length);
    const name = plannedName(written, args);
    const { type, bytes, logical } = wanted ?? resultOf(written, args);
    let hash = 0;
    let height = 1;
    let hasVolatile = false;
    let isConstant = true;
    for (let i = 0; i < args.length; i++) {
      const arg = args[i]!;
      hash = (Math.imul(hash, 0x01000193) + arg.id) & 0x3fffffff;
      isConstant &&= arg.kind === 'constant' || this.#failed?.has(arg) === true;
      if (arg.kind !== 'call') continue;
      height = Math.max(height, arg.height + 1);
      hasVolatile ||= arg.isVolatile;
    }
    const known = listAt(this.#calls, hash);
    for (let i = 0; i < known.length; i++) {
      const { call: other, result } = known[i]!;
      const isAlike = other.name === name && other.type === type && other.bytes === bytes;
      if (isAlike && other.logical === logical && other.zone === zone && areSame(other.args, args))
        return result;
    }
    const definition = findScalar(name);
    const isOwnVolatile = definition?.isVolatile === true;
    const call: Call = {
      kind: 'call',
      id: ++lastId,
      name,
      args,
      type,
      bytes,
      logical,
      zone,
      height,
      isVolatile: isOwnVolatile || hasVolatile,
      canFail: name !== MAY_HOLD && (args.some(canFail) || !neverFails(definition, args)),
    };
    this.hasIntervals ||= logical === 'interval' && !isConstant;
    this.hasVolatile ||= isOwnVolatile;
    if (isOwnVolatile) return call;
    const result = isConstant ? this.#folded(call) : call;
    known.push({ call, result });
    return result;
  }

  #folded(call: Call): Expr {
    const value = constantValue(this.program(call, noLeaf));
    if (value !== undefined) return this.constant(value, call);
    const failed = { ...call, canFail: true };
    (this.#failed ??= new Set()).add(failed);
    return failed;
  }

  /** A condition that cannot fail, and keeps the rows for which this one is true or fails. */
  weakened(condition: Expr): Expr {
    if (!canFail(condition)) return condition;
    if (!isJunction('and', condition) && !isJunction('or', condition))
      return this.call(MAY_HOLD, [condition]);
    const { name, args } = condition as Call;
    return this.call(
      name,
      args.map((arg) => this.weakened(arg)),
    );
  }

  /** `weakened`, but only the first time: rules are applied until they find nothing more to move. */
  weakenedOnce(condition: Expr): Expr | undefined {
    if (this.#weakened?.has(condition) === true) return undefined;
    (this.#weakened ??= new Set()).add(condition);
    return this.weakened(condition);
  }

  /** The conjunction as a balanced tree; undefined if there are no conditions. */
  and(conditions: readonly Expr[]): Expr | undefined {
    return this.junction('and', conditions);
  }

  /** The disjunction as a balanced tree; false if there are no conditions. */
  or(conditions: readonly Expr[]): Expr {
    return this.junction('or', conditions) ?? this.boolean(false);
  }

  /** A balanced tree of either operator; undefined if there are no conditions. */
  junction(name: 'and' | 'or', conditions: readonly Expr[]): Expr | undefined {
    if (conditions.length <= 1) return conditions[0];
    const middle = (conditions.length + 1) >> 1;
    const halves = [conditions.slice(0, middle), conditions.slice(middle)];
    return this.call(
      name,
      halves.map((half) => this.junction(name, half)!),
      BOOL,
    );
  }

  /** Whether every dnode of the cluster has the functions of an expression. */
  runsInVnodes(expr: Expr): boolean {
    if (this.featureLevel >= ALL_SCALARS_LEVEL) return true;
    const parts = new Set([expr]);
    for (const part of parts) {
      if (part.kind !== 'call') continue;
      if (scalarName.levelOf(this.#stepName(part)) > this.featureLevel) return false;
      for (const arg of part.args) parts.add(arg);
    }
    return true;
  }

  /** Below its level, `as double` is a plain cast, which differs only in that an overflow fails. */
  #stepName({ name }: Call): string {
    return name === asDouble.name && this.featureLevel < Level.integersAsDoubles ? cast.name : name;
  }

  /** `case when test then value else otherwise end`, of the value's type. */
  when(test: Expr, value: Expr, otherwise: Expr = this.constant(null, NULL)): Expr {
    return this.call('case', [test, value, otherwise], value);
  }

  isNotNull(expr: Expr): Expr {
    return this.call('not', [this.call('is null', [expr])]);
  }

  /** A function that rebuilds expressions from the top down, with `replace(part)` wherever that gives a replacement. */
  mapper(replace: (part: Expr) => Expr | undefined): (expr: Expr) => Expr {
    const done = new Map<Expr, Expr>();
    const map = (expr: Expr): Expr => {
      let mapped = done.get(expr) ?? replace(expr);
      if (mapped === undefined && expr.kind === 'call') {
        const args = expr.args.map(map);
        if (args.some((arg, i) => arg !== expr.args[i]))
          mapped = this.call(expr.name, args, expr, expr.zone);
      }
      done.set(expr, mapped ?? expr);
      return mapped ?? expr;
    };
    return map;
  }

  /** A function that replaces these fields by their expressions. */
  inliner(definitions: readonly Named[]): (expr: Expr) => Expr {
    const byField = new Map<Expr, Expr>(definitions.map(({ field, expr }) => [field, expr]));
    return this.mapper((part) => byField.get(part));
  }

  /**
   * Compiles an expression. `leafOf` returns the step for each part that is read instead of
   * computed, and must cover every field.
   */
  program(expr: Expr, leafOf: (part: Expr) => Step | undefined): Program {
    const steps: Step[] = [];
    const positions = new Map<Expr, number>();
    const add = (part: Expr): number => {
      countWork(EXPR_UNITS / 4);
      let at = positions.get(part);
      if (at === undefined)
        positions.set(part, (at = steps.push(leafOf(part) ?? stepOf(part)) - 1));
      return at;
    };
    const stepOf = (part: Expr): Step => {
      const { type, bytes } = part;
      if (part.kind === 'constant') return { kind: 'constant', type, value: part.value };
      if (part.kind === 'field') throw new Error(`assertion failed: no input has ${part.name}`);
      const step = {
        kind: 'call',
        name: this.#stepName(part),
        args: part.args.map(add),
        type,
        bytes,
      } as const;
      return part.zone === this.zone ? step : { ...step, zone: part.zone };
    };
    add(expr);
    return { steps, precision: this.precision, zone: this.zone };
  }
}

function listAt<K, T>(lists: Map<K, T[]>, key: K): T[] {
  let list = lists.get(key);
  if (list === undefined) lists.set(key, (list = []));
  return list;
}

function areSame(a: readonly Expr[], b: readonly Expr[]): boolean {
  return a.length === b.length && a.every((expr, i) => expr === b[i]);
}

function neverFails(definition: ScalarFunction | undefined, args: readonly Expr[]): boolean {
  const declared = definition?.neverFails;
  return declared === true || declared?.(args) === true;
}

function noLeaf(): undefined {
  return undefined;
}

function resultOf(name: string, args: readonly Expr[]): ValueType {
  const definition = findScalar(name);
  if (definition === undefined) throw new Error(`assertion failed: there is no function ${name}`);
  const { arity, literalsFrom } = definition;
  const areLiterals =
    literalsFrom === undefined || args.slice(literalsFrom).every(({ kind }) => kind === 'constant');
  if (args.length < arity[0] || args.length > arity[1] || !areLiterals)
    throw invalidOperation('invalid parameters', `usage: ${definition.doc?.usage ?? name}`);
  const result = definition.result(args);
  if (result === undefined)
    throw invalidOperation(
      'not support column types',
      `${name} does not accept these argument types`,
    );
  return checkTextWidth(name, result);
}

/** Returns the type of a function's result. Throws TaosError if it is too long a string. */
export function checkTextWidth(name: string, result: ValueType): ValueType {
  if (isText(result) && result.bytes > MAX_TEXT_BYTES)
    throw invalidOperation(
      'invalid parameters',
      `the result of ${name} can have ${result.bytes} bytes, the limit is ${MAX_TEXT_BYTES}`,
    );
  return result;
}

export function isVolatile(expr: Expr): boolean {
  return expr.kind === 'call' && expr.isVolatile;
}

/**
 * Whether some row can make the expression an error, so that it must not be evaluated for rows that
 * do not reach it.
 */
export function canFail(expr: Expr): boolean {
  return expr.kind === 'call' && expr.canFail;
}

/** The fields that the expressions read, each once, in order of appearance. */
export function fieldsIn(exprs: readonly Expr[]): Field[] {
  const seen = new Set<Expr>();
  const fields: Field[] = [];
  const visit = (expr: Expr): void => {
    if (seen.has(expr)) return;
    seen.add(expr);
    if (expr.kind === 'field') fields.push(expr);
    else if (expr.kind === 'call') expr.args.forEach(visit);
  };
  exprs.forEach(visit);
  return fields;
}

/** Whether the expression reads no other fields than these. */
export function readsOnly(expr: Expr, fields: { has(field: Field): boolean }): boolean {
  return fieldsIn([expr]).every((field) => fields.has(field));
}

/** The operands of a run of `and` (or `or`), each once. */
export function operandsOf(name: 'and' | 'or', expr: Expr | undefined): Expr[] {
  if (expr === undefined) return [];
  if (!isJunction(name, expr)) return [expr];
  const operands = new Set<Expr>();
  addOperands(name, expr, operands);
  return [...operands];
}

function addOperands(name: 'and' | 'or', expr: Expr, operands: Set<Expr>): void {
  if (!isJunction(name, expr)) operands.add(expr);
  else for (let i = 0; i < 2; i++) addOperands(name, (expr as Call).args[i]!, operands);
}

/** Whether the expression is `and` (or `or`) of two conditions; the operators take numbers too. */
export function isJunction(name: 'and' | 'or', expr: Expr): boolean {
  return (
    expr.kind === 'call' &&
    expr.name === name &&
    expr.args[0]!.type === SqlType.BOOL &&
    expr.args[1]!.type === SqlType.BOOL
  );
}

/** The conjuncts of a condition. */
export function conjunctsOf(expr: Expr | undefined): Expr[] {
  return operandsOf('and', expr);
}

/** The operand of `x is not null`. */
export function notNullOperand(expr: Expr): Expr | undefined {
  const inner = expr.kind === 'call' && expr.name === 'not' ? expr.args[0] : undefined;
  return inner?.kind === 'call' && inner.name === 'is null' ? inner.args[0] : undefined;
}
