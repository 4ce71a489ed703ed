/**
 * What a scalar function is: one declaration (its arguments, its result, its page in the reference) and one evaluation,
 * which takes and gives whole vectors. Operators (`+`, `and`, `like`, …) are functions without a page.
 *
 * `evaluate` reads rows `[from, to)` of its arguments and gives a vector that is good for the same rows. Loops over
 * numbers and bytes allocate nothing a value.
 */
import type { Precision, SqlType, TagValue, TimeZone, Vector } from '@tdnode/common';

/** What is known of a value before anything runs; of the literal NULL `bytes` is 0. */
export interface ValueType {
  readonly type: SqlType;
  /** As in a column's head: of BINARY bytes, of NCHAR characters. */
  readonly bytes: number;
}

/** What planning knows of an argument. */
export interface ArgumentType extends ValueType {
  /** The value of a literal, strings as UTF-8. Undefined for any other expression. */
  readonly value?: TagValue;
}

export interface Argument {
  readonly type: SqlType;
  readonly vector: Vector;
  /** The value where it is the same in all rows and was written so; else undefined. */
  readonly constant: TagValue | undefined;
}

/** Which rows are wanted, and what a result depends on besides its arguments. */
export interface Evaluation extends ValueType {
  readonly from: number;
  readonly to: number;
  readonly precision: Precision;
  readonly zone: TimeZone;
  /** What `make` gives, made once for this place in the program: sets and patterns out of constant arguments. */
  readonly compiled: <T extends object>(make: () => T) => T;
}

export interface ScalarDoc {
  readonly usage: string;
  readonly says: string;
  /** A statement over the reference's example tables; tests run it. */
  readonly example: string;
}

export interface ScalarFunction {
  readonly name: string;
  /** Other names for the same function. */
  readonly aliases?: readonly string[];
  /** Undefined: an operator. */
  readonly doc?: ScalarDoc;
  /** Least and greatest number of arguments. */
  readonly arity: readonly [least: number, most: number];
  /** From this argument on all are literals: they count for all rows alike. Undefined: none need be. */
  readonly literalsFrom?: number;
  /** Equal arguments may give different results: calls must not be folded, shared, or kept in a cached plan. */
  readonly isVolatile?: true;
  /** The result type, or undefined if it does not take these types. Throws TaosError for an invalid literal. */
  result(args: readonly ArgumentType[]): ValueType | undefined;
  evaluate(args: readonly Argument[], evaluation: Evaluation): Vector;
}
