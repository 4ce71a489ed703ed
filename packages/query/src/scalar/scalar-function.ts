/**
 * The contract of scalar functions: a declaration (arguments, result, entry in the SQL reference)
 * and a vectorized evaluation. Operators (`+`, `and`, `like`, …) are functions without a reference
 * entry.
 *
 * `evaluate` reads rows `[from, to)` of its arguments and returns a vector that is valid for the
 * same rows. Loops over numbers and bytes do not allocate per value.
 */
import type {
  Claim,
  LogicalType,
  Precision,
  SqlType,
  TagValue,
  TaosError,
  TimeZone,
  Vector,
} from '@tdnode/common';
import type { Temporaries } from './temporaries.ts';
import type { ShapeRule } from './time-shape.ts';
import type { Trend } from './trend.ts';
import type { ValueList } from './value-list.ts';

/** The static type of a value. The literal NULL has `bytes` 0. */
export interface ValueType {
  readonly type: SqlType;
  /** The declared width: bytes for BINARY, characters for NCHAR. */
  readonly bytes: number;
  /** Known only while planning: a program has the storage types. */
  readonly logical?: LogicalType | undefined;
}

/** An argument as the planner sees it. */
export interface ArgumentType extends ValueType {
  /** The value of a literal, strings as UTF-8. Undefined for any other expression. */
  readonly value?: TagValue;
}

/** Why a row has no value. The error is created only if the row's value is needed. */
export type Failure = () => TaosError;

/** By row; undefined for a row that has a value. */
export type Failures = readonly (Failure | undefined)[];

export interface Argument {
  readonly type: SqlType;
  readonly vector: Vector;
  /** The value if the argument is a literal; otherwise undefined. */
  readonly constant: TagValue | undefined;
  /** Undefined if every row has a value. */
  readonly failures?: Failures | undefined;
  /** The items of `in`, which it gets as one argument. */
  readonly list?: ValueList;
}

/** The rows to evaluate, and what the result depends on besides the arguments. */
export interface Evaluation extends ValueType {
  readonly from: number;
  readonly to: number;
  readonly precision: Precision;
  readonly zone: TimeZone;
  /** Memory for numeric results. Like the arguments, it must not be read after the call, even by a `Failure`. */
  readonly temporaries: Temporaries;
  /**
   * Memoizes `make` for this step of the program. For formats built from constant
   * arguments.
   */
  readonly compiled: <T extends object>(make: () => T) => T;
  /** The same for a regular expression, which may take far more memory than its text. */
  readonly compiledPattern: <T extends object>(compile: (memory: Claim) => T) => T;
  /** Reports a row that has no value. The function gives it any value and goes on. */
  readonly fail: (row: number, failure: Failure) => void;
}

export interface ScalarDoc {
  readonly usage: string;
  readonly description: string;
  /** A statement over the reference's example tables; tests run it. */
  readonly example: string;
}

/** What an argument is to its function. It decides how the binder converts it, and what it costs. */
export type ArgumentRole =
  /** It is taken as it is. */
  | 'value'
  /** A time, which may be written as a string. */
  | 'time'
  /** A time of which, in dialect 3, an integer's digits tell the unit. */
  | 'epoch'
  /** A duration that may count months. */
  | 'width'
  | 'condition'
  /** One of several values that get a common type. */
  | 'alternative'
  /** The pattern that the first argument is matched against: of `like`, or a regular expression. */
  | 'wildcards'
  | 'regex';

export interface ScalarFunction {
  readonly name: string;
  /** Other names for the same function. */
  readonly aliases?: readonly string[];
  /** Undefined for operators. */
  readonly doc?: ScalarDoc;
  /** The minimum and maximum number of arguments. */
  readonly arity: readonly [least: number, most: number];
  /** The role of each argument. The last one also stands for those that follow. */
  readonly roles: readonly [ArgumentRole, ...ArgumentRole[]];
  /** The arguments for which NULL always makes the result NULL. */
  readonly strictIn: 'all' | 'first' | 'none';
  /** The trend in the argument `at`, while the others are constant. */
  readonly trend: Trend | ((args: readonly ArgumentType[], at: number, result: ValueType) => Trend);
  /** How the result follows the row's time, if the arguments do; see `time-shape.ts`. */
  readonly overTime?: ShapeRule;
  /** The index from which all arguments must be literals. Undefined if none must be. */
  readonly literalsFrom?: number;
  /** Equal arguments may give different results: calls must not be folded, shared, or kept in a cached plan. */
  readonly isVolatile?: true;
  /**
   * Kernels compute the function on doubles, so running it on a dictionary of numbers would save
   * nothing.
   */
  readonly isVectorized?: boolean;
  /** No row fails: at all, or with such arguments. */
  readonly neverFails?: true | ((args: readonly ArgumentType[]) => boolean);
  /**
   * For a function that does not need all of its arguments: the failure of the first one that it needs in
   * this row. Other functions fail wherever an argument does.
   */
  readonly failureAt?: (args: readonly Argument[], row: number) => Failure | undefined;
  /**
   * Why these constants give a meaningless result, although `evaluate` takes them. The binder refuses
   * them, except in a stored statement. It asks before `result` has checked the arguments.
   */
  readonly misuse?: (args: readonly ArgumentType[]) => string | undefined;
  /** It compares its arguments with each other, as `<` does. */
  readonly ordersArguments?: true;
  /** The result type, or undefined if it does not take these types. Throws TaosError for an invalid literal. */
  result(args: readonly ArgumentType[]): ValueType | undefined;
  evaluate(args: readonly Argument[], evaluation: Evaluation): Vector;
}

export function roleAt({ roles }: ScalarFunction, position: number): ArgumentRole {
  return roles[Math.min(position, roles.length - 1)]!;
}
