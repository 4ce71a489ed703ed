/** Rows of series as parts of a SQL query, and the query that collects its steps as common table expressions. Pure. */
import type { Fill } from '../syntax.ts';
import type { TimeRange } from '../time-range.ts';
import { allOf, NEVER, whereClause } from './condition.ts';
import type { Windows } from './timeline.ts';
import { isNull, type Value } from './values.ts';

/**
 * Expressions over the rows of `from` that meet `where`. Arithmetic and conditions only change
 * these, and add no step.
 */
export interface Rows {
  readonly from: string;
  readonly where: readonly string[];
  readonly time: string;
  /** The tags that distinguish the series. */
  readonly keys: readonly Value[];
  readonly values: readonly Value[];
  /** Whether `from` is a measurement. */
  readonly isStored: boolean;
  /** Whether no two rows of a series have the same time. */
  readonly hasUniqueTimes: boolean;
  /** The time of all rows, in nanoseconds, where it is a constant. It can lie between two ticks. */
  readonly fixedTime: bigint | undefined;
}

/** What the calls of one select share. */
export interface Scope {
  readonly query: QueryBuilder;
  /** Nanoseconds per tick. */
  readonly tick: bigint;
  readonly range: TimeRange;
  /** What the outermost select reads. A transformation looks no further beyond `range`. */
  readonly readable: TimeRange;
  readonly windows: Windows | undefined;
  readonly fill: Fill;
  readonly isDescending: boolean;
}

/** The SQL of the values that are not NULL in every row. */
export function columnsSql(values: readonly Value[]): string[] {
  return values.flatMap((one) => (isNull(one) ? [] : one.sql));
}

/** ` partition by …`, or nothing without keys. */
export function partitionBy(keys: readonly string[]): string {
  return keys.length === 0 ? '' : ` partition by ${[...new Set(keys)].join(', ')}`;
}

/** `over (…)` for the rows of each series, or of each part of it. */
export function over({ keys }: Rows, rest: string, parts: readonly string[] = []): string {
  return `over (${`${partitionBy([...columnsSql(keys), ...parts])} ${rest}`.trim()})`;
}

/** The rows that also meet a condition. */
export function filtered(rows: Rows, ...conditions: readonly string[]): Rows {
  return { ...rows, where: [...rows.where, ...conditions] };
}

/** Whether it is known that there are no rows. */
export function isEmpty({ where }: Rows): boolean {
  return allOf(where) === NEVER;
}

/** Collects the steps of one query, and generates unique names for them and their columns. */
export class QueryBuilder {
  readonly #steps: string[] = [];
  #columns = 0;

  /** Evaluates the expressions of `rows` with further clauses, such as `interval` or `qualify`. */
  step(rows: Rows, clauses = ''): Rows {
    return this.#add(rows, (items) => select(items, rows) + clauses);
  }

  /** The rows of all parts, which have the same keys and values. A value that no part has stays NULL. */
  union(parts: readonly Rows[]): Rows {
    const first = parts[0]!;
    const present = (list: 'keys' | 'values'): Value[] =>
      first[list].map((one, i) => parts.find((part) => !isNull(part[list][i]!))?.[list][i] ?? one);
    const [keys, values] = [present('keys'), present('values')];
    const isColumn = [...keys, ...values].map((one) => !isNull(one));
    const union = { ...first, keys, values, where: parts.every(isEmpty) ? [NEVER] : [] };
    const rows = this.#add(union, (_, names) =>
      parts
        .map((part) => {
          const own = [...part.keys, ...part.values].filter((_one, i) => isColumn[i]);
          const items = [part.time, ...own.map(({ sql }) => sql)];
          return select(named(items, names), part);
        })
        .join(' union all '),
    );
    const isFixed = parts.every(({ fixedTime }) => fixedTime === first.fixedTime);
    return { ...rows, hasUniqueTimes: false, fixedTime: isFixed ? first.fixedTime : undefined };
  }

  /** The whole query: the time, then the keys and values that are not NULL in every row. */
  finish(rows: Rows, clauses: string): string {
    const steps = this.#steps.length === 0 ? '' : `with ${this.#steps.join(', ')} `;
    const items = itemsOf(rows);
    return steps + select(named(items, this.#newNames(items)), rows) + clauses;
  }

  #newNames(items: readonly string[]): string[] {
    return items.map(() => `c${this.#columns++}`);
  }

  /** The time comes first, which makes it the time of the step's rows. */
  #add(rows: Rows, body: (items: readonly string[], names: readonly string[]) => string): Rows {
    const items = itemsOf(rows);
    const names = this.#newNames(items);
    const from = `q${this.#steps.length}`;
    this.#steps.push(`${from} as (${body(named(items, names), names)})`);
    let at = 1;
    const column = (value: Value): Value =>
      isNull(value) ? value : { ...value, sql: names[at++]!, native: undefined };
    return {
      ...rows,
      from,
      where: isEmpty(rows) ? [NEVER] : [],
      time: names[0]!,
      keys: rows.keys.map(column),
      values: rows.values.map(column),
      isStored: false,
    };
  }
}

function itemsOf({ time, keys, values }: Rows): string[] {
  return [time, ...columnsSql([...keys, ...values])];
}

function named(items: readonly string[], names: readonly string[]): string[] {
  return items.map((item, i) => `${item} as ${names[i]}`);
}

function select(items: readonly string[], { from, where }: Rows): string {
  return `select ${items.join(', ')} from ${from}${whereClause(where)}`;
}
