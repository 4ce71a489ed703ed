/**
 * Building blocks of generated queries: SQL fragments with one text for TDnode and one for DuckDB,
 * and seeded random choices.
 */
import { seededRandom, type Random } from '@tdnode/common';

export interface Sql {
  readonly td: string;
  readonly duck: string;
}

/** A `float` is a small multiple of a power of two, so sums are exact in any order. An `inexact` value is only ever passed on. */
export type Type = 'int' | 'float' | 'text' | 'bool' | 'time' | 'inexact';
export const EXACT_TYPES: readonly Type[] = [
  'int',
  'int',
  'int',
  'float',
  'text',
  'text',
  'bool',
  'time',
];

export interface Value extends Sql {
  readonly type: Type;
  /** A tag, or `tbname`. */
  readonly isTag?: boolean;
}

/** The known properties of a set of rows. */
export interface Shape {
  readonly columns: readonly Value[];
  /** No two rows have the same values in these. */
  readonly key: readonly Value[] | undefined;
  /** The column that time windows use. It is never NULL, unless a relation's `axis` says so. */
  readonly time: Value | undefined;
  /** The estimated row count, used to keep joins small. */
  readonly size: number;
}

/** A `from` clause. DuckDB knows each column by a name that is unique in the query, so its rows can be wrapped in `select *`. */
export interface Relation extends Shape, Sql {
  /** For a supertable: a DuckDB clause that yields one row per child table. */
  readonly tables?: string;
  /** An integer column without duplicates. */
  readonly id?: Value | undefined;
  readonly isJoin?: boolean;
  /** For a join: what belongs to `time`. */
  readonly axis?: Axis | undefined;
}

/** The tables of a join that share a time. */
export interface Axis {
  readonly columns: readonly Value[];
  /** Their timestamps. A bound on any of them bounds the time. */
  readonly times: readonly Value[];
  /** Rows with the same values in these have the same values in `columns`. */
  readonly key: readonly Value[] | undefined;
  readonly isNullable: boolean;
}

export function axisOf({ axis, columns, time, key }: Relation): Axis {
  return axis ?? { columns, times: time ? [time] : [], key, isNullable: false };
}

/** A select or a set operation. The columns' texts are their names. */
export interface Query extends Shape, Sql {
  /** The columns whose sequence of values the query specifies. */
  readonly orderedBy: readonly number[];
}

/** Constraints on a query to be generated. */
export interface Wanted {
  /** The maximum subquery depth. */
  readonly depth: number;
  readonly types?: readonly Type[];
  /** Columns of the enclosing select, which it may use. */
  readonly outer?: readonly Value[];
  readonly atMostOneRow?: boolean;
}

type Part = Sql | string | number;

/** A template whose parts may differ between the two systems. */
export function sql(texts: TemplateStringsArray, ...parts: readonly Part[]): Sql {
  const print = (side: keyof Sql): string =>
    String.raw(
      { raw: texts },
      ...parts.map((part) => (typeof part === 'object' ? part[side] : part)),
    );
  return { td: print('td'), duck: print('duck') };
}

export function list(parts: readonly Sql[], separator = ', '): Sql {
  return {
    td: parts.map(({ td }) => td).join(separator),
    duck: parts.map(({ duck }) => duck).join(separator),
  };
}

/** ` keyword a, b`, or nothing without parts. */
export function clause(keyword: string, parts: readonly Sql[], separator = ', '): Sql {
  return parts.length === 0 ? sql`` : sql` ${keyword} ${list(parts, separator)}`;
}

export function typed(type: Type, { td, duck }: Sql): Value {
  return { type, td, duck };
}

/** Values of one type whose texts are the same in both systems. */
export function values(type: Type, ...texts: string[]): Value[] {
  return texts.map((text) => typed(type, sql`${text}`));
}

export function isExact({ type }: Value): boolean {
  return type !== 'inexact';
}

/** Whether rows with equal `keys` all have different times. */
export function hasUniqueTimes(
  { key, time }: Pick<Shape, 'key' | 'time'>,
  keys: readonly Value[],
): boolean {
  return time !== undefined && key?.every((one) => one === time || keys.includes(one)) === true;
}

export class Dice {
  readonly #random: Random;

  constructor(seed: number) {
    this.#random = seededRandom(Math.imul(seed, 0x9e3779b1));
  }

  chance(probability: number): boolean {
    return this.#random.next() < probability;
  }

  /** Both ends are included. */
  between(low: number, high: number): number {
    return low + Math.floor(this.#random.next() * (high - low + 1));
  }

  pick<T>(items: readonly T[]): T {
    return items[this.between(0, items.length - 1)]!;
  }

  shuffled<T>(items: readonly T[]): T[] {
    const rest = [...items];
    return items.map(() => rest.splice(this.between(0, rest.length - 1), 1)[0]!);
  }

  /** Calls one of the functions at random. */
  either<T>(...makers: readonly (() => T)[]): T {
    return this.pick(makers)();
  }

  several<T>(low: number, high: number, make: () => T): T[] {
    return Array.from({ length: this.between(low, high) }, make);
  }
}

/** The state of generating one case. */
export interface Maker {
  readonly dice: Dice;
  /** Queries in dialect 2 avoid most constructs that it interprets differently. */
  readonly dialect: 2 | 3;
  /** What the case favors: `time` is time-series clauses over joins, and `size` the largest table. */
  readonly theme: 'any' | 'time' | 'size';
  /** The common table expressions that only the rewritten query has. */
  readonly wrappers: string[];
  /** The common table expressions so far. */
  readonly named: Map<string, Query>;
  /** Returns a name that this case has not used yet. */
  readonly name: (prefix: string) => string;
  readonly query: (wanted: Wanted) => Query;
}
