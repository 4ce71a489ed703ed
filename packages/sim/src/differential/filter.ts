/** Random WHERE conditions, as SQL and as predicates on a row. */
import { formatTimestamp, timeZone, type Random } from '@tdnode/common';
import {
  BEGIN_MS,
  GRID_POINTS,
  TICKS_PER_MS,
  below,
  oneOf,
  type Row,
  type Sample,
} from './sample.ts';

/** A condition. */
export interface Filter {
  /** Without the `where` keyword. Empty if every row passes. */
  readonly sql: string;
  readonly passes: (row: Row) => boolean;
}

const comparisons: Readonly<Record<string, (a: number | bigint, b: number | bigint) => boolean>> = {
  // A number and a bigint may be equal.
  '=': (a, b) => String(a) === String(b),
  '<>': (a, b) => String(a) !== String(b),
  '<': (a, b) => a < b,
  '<=': (a, b) => a <= b,
  '>': (a, b) => a > b,
  '>=': (a, b) => a >= b,
};
const OPERATORS = Object.keys(comparisons);
const EVERYTHING: Filter = { sql: '', passes: () => true };

/** What a filter may refer to. */
export interface FilterSubjects {
  /** Tags and table names. */
  readonly tags: boolean;
  readonly times: boolean;
  /** The qualifier of every column name, including its dot. */
  readonly prefix: string;
}

/** Generates a conjunction of up to four random conditions. */
export function makeFilter(random: Random, sample: Sample, subjects: FilterSubjects): Filter {
  const parts: Filter[] = [];
  if (subjects.times && below(random, 2) === 0) parts.push(timeRange(random, sample, subjects));
  if (below(random, 2) === 0) parts.push(ofColumns(random, subjects.prefix, 2));
  if (below(random, 8) === 0) parts.push(ofOtherTime(random, sample, subjects.prefix));
  if (subjects.tags && below(random, 3) === 0) parts.push(ofTags(random, sample));
  return allOf(parts);
}

/** The conjunction of `filters`. */
export function allOf(filters: readonly Filter[]): Filter {
  const parts = filters.filter(({ sql }) => sql !== '');
  if (parts.length === 0) return EVERYTHING;
  return {
    sql: parts.map(({ sql }) => sql).join(' and '),
    passes: (row) => parts.every(({ passes }) => passes(row)),
  };
}

/** The filter as a WHERE clause, or an empty string. */
export function whereOf({ sql }: Filter): string {
  return sql === '' ? '' : ` where ${sql}`;
}

/** Formats a timestamp as an integer or, if that is unambiguous, as a local time string. */
export function timeLiteral(random: Random, { precision, zone }: Sample, ticks: bigint): string {
  if (below(random, 2) === 0) return String(ticks);
  const textOf = (time: bigint): string =>
    formatTimestamp(precision === 'ns' ? time : Number(time), precision, timeZone(zone));
  const hour = 3_600_000n * TICKS_PER_MS[precision];
  const text = textOf(ticks);
  const isTwice = textOf(ticks - hour) === text || textOf(ticks + hour) === text;
  return isTwice ? String(ticks) : `'${text}'`;
}

/** A random timestamp on the sample's grid, or one tick off it. */
export function someTime(random: Random, { base, step }: Sample): bigint {
  return base + BigInt(below(random, GRID_POINTS)) * step + BigInt(below(random, 3) - 1);
}

function timeRange(random: Random, sample: Sample, { prefix }: FilterSubjects): Filter {
  const parts: Filter[] = [];
  for (const op of [oneOf(random, ['>', '>=', '=', '<=']), oneOf(random, ['<', '<='])]) {
    const bound = someTime(random, sample);
    const compare = comparisons[op]!;
    parts.push({
      sql: `${prefix}ts ${op} ${timeLiteral(random, sample, bound)}`,
      passes: ({ ts }) => compare(ts, bound),
    });
    if (op === '=' || below(random, 3) === 0) break;
  }
  if (below(random, 6) === 0) parts.push(sinceNow(random, sample, prefix));
  return allOf(parts);
}

/** A condition on the timestamp column that is not the primary key. */
function ofOtherTime(random: Random, sample: Sample, prefix: string): Filter {
  const op = oneOf(random, OPERATORS);
  const compare = comparisons[op]!;
  const bound = someTime(random, sample);
  return {
    sql: `${prefix}w ${op} ${timeLiteral(random, sample, bound)}`,
    passes: ({ w }) => w !== null && compare(w, bound),
  };
}

/** A condition relative to `now`, which is `BEGIN_MS` in these tests. */
function sinceNow(random: Random, { precision }: Sample, prefix: string): Filter {
  const perMs = TICKS_PER_MS[precision];
  const ms = below(random, 100_000);
  const bound = (BigInt(BEGIN_MS) + BigInt(ms)) * perMs;
  return { sql: `${prefix}ts >= now + ${ms}a`, passes: ({ ts }) => ts >= bound };
}

function ofColumns(random: Random, prefix: string, depth: number): Filter {
  if (depth === 0 || below(random, 2) === 0) return ofColumn(random, prefix);
  const [left, right] = [
    ofColumns(random, prefix, depth - 1),
    ofColumns(random, prefix, depth - 1),
  ];
  const isAnd = below(random, 2) === 0;
  return {
    sql: `(${left.sql} ${isAnd ? 'and' : 'or'} ${right.sql})`,
    passes: (row) =>
      isAnd ? left.passes(row) && right.passes(row) : left.passes(row) || right.passes(row),
  };
}

function ofColumn(random: Random, prefix: string): Filter {
  const op = oneOf(random, OPERATORS);
  const compare = comparisons[op]!;
  switch (below(random, 10)) {
    case 0:
      return ofNumber(`${prefix}i`, op, below(random, 41) - 20, ({ i }) => i);
    case 1:
      return ofNumber(`${prefix}d`, op, (below(random, 81) - 40) / 4, ({ d }) => d);
    case 2: {
      const bound = oneOf(random, [2n ** 53n, -(2n ** 53n), 2n ** 62n]) + BigInt(below(random, 5));
      return {
        sql: `${prefix}b ${op} ${bound}`,
        passes: ({ b }) => b !== null && compare(b, bound),
      };
    }
    case 3: {
      const [low, high] = [below(random, 20) - 20, below(random, 20)];
      return {
        sql: `${prefix}i between ${low} and ${high}`,
        passes: ({ i }) => i !== null && i >= low && i <= high,
      };
    }
    case 4:
      return ofString(random, prefix);
    case 5:
      return ofNumber(`${prefix}f`, op, (below(random, 81) - 40) / 4, ({ f }) => f);
    case 6:
      return ofNumber(`${prefix}x`, op, below(random, 300) - 20.5, ({ x }) => x);
    case 7: {
      const bound = oneOf(random, [-3n, 2n ** 53n, 2n ** 64n - 9n]) + BigInt(below(random, 5));
      return {
        sql: `${prefix}u ${op} ${bound}`,
        passes: ({ u }) => u !== null && compare(u, bound),
      };
    }
    case 8: {
      const isNot = below(random, 2) === 0;
      return {
        sql: isNot ? `not ${prefix}o` : `${prefix}o = true`,
        passes: ({ o }) => o === (isNot ? 0 : 1),
      };
    }
    default: {
      const isNot = below(random, 2) === 0;
      return {
        sql: `${prefix}d is ${isNot ? 'not ' : ''}null`,
        passes: ({ d }) => (d === null) !== isNot,
      };
    }
  }
}

function ofNumber(
  name: string,
  op: string,
  bound: number,
  read: (row: Row) => number | null,
): Filter {
  const compare = comparisons[op]!;
  return {
    sql: `${name} ${op} ${bound}`,
    passes: (row) => {
      const value = read(row);
      return value !== null && compare(value, bound);
    },
  };
}

function ofString(random: Random, prefix: string): Filter {
  if (below(random, 3) === 0) return ofPattern(random, prefix);
  const value = oneOf(random, ['', 'a', 'ab', 'B']);
  const isNot = below(random, 2) === 0;
  return {
    sql: `${prefix}s ${isNot ? '<>' : '='} '${value}'`,
    passes: ({ s }) => s !== null && (s === value) !== isNot,
  };
}

/** `like` is case-insensitive. */
function ofPattern(random: Random, prefix: string): Filter {
  const pattern = oneOf(random, ['%', 'a%', '%B', '_', '%a_', '_%b%']);
  const name = oneOf(random, ['s', 'n'] as const);
  const regular = new RegExp(`^${pattern.replaceAll('%', '.*').replaceAll('_', '.')}$`, 'isu');
  return {
    sql: `${prefix}${name} like '${pattern}'`,
    passes: ({ [name]: text }) => text !== null && regular.test(text),
  };
}

function ofTags(random: Random, { tables }: Sample): Filter {
  if (below(random, 3) === 0) {
    const names = tables.filter(() => below(random, 2) === 0).map(({ name }) => name);
    if (names.length === 0) return EVERYTHING;
    return {
      sql: `tbname in (${names.map((name) => `'${name}'`).join(', ')})`,
      passes: ({ table }) => names.includes(table.name),
    };
  }
  const op = oneOf(random, OPERATORS);
  const bound = below(random, 4);
  // As in TDengine, a NULL tag is unequal to every value.
  return {
    sql: `g ${op} ${bound}`,
    passes: ({ table: { g } }) => (g === null ? op === '<>' : comparisons[op]!(g, bound)),
  };
}
