/**
 * Small random databases for the differential test: a few child tables of one supertable on two
 * vgroups, with rows clustered in time, at millisecond, microsecond or nanosecond precision.
 */
import type { Precision, Random } from '@tdnode/common';

/** A row's values, by column. */
export interface Values {
  readonly i: number | null;
  readonly d: number | null;
  readonly b: bigint | null;
  readonly s: string | null;
  /** Never NULL; used for `state_window`. */
  readonly k: number;
  /** 0 or 1. */
  readonly o: number | null;
  readonly x: number | null;
  readonly f: number | null;
  readonly u: bigint | null;
  readonly n: string | null;
  /** Ticks. */
  readonly w: bigint | null;
}

/** A row as the evaluator sees it. */
export interface Row extends Values {
  readonly table: Table;
  /** Ticks. */
  readonly ts: bigint;
}

/** A child table; `g` and `p` are its tags. */
export interface Table {
  readonly name: string;
  readonly uid: number;
  readonly vgId: number;
  readonly g: number | null;
  readonly p: string | null;
}

/** A database and its rows. Each table's rows are in time order. */
export interface Sample {
  readonly precision: Precision;
  /** The statements' time zone, for day boundaries and time strings. */
  readonly zone: string;
  /** The spacing of the grid on which rows lie, in ticks. */
  readonly step: bigint;
  /** The first timestamp of the grid. */
  readonly base: bigint;
  readonly tables: readonly Table[];
  readonly rows: readonly Row[];
  /** The rows that are written and then removed by `deletes`. */
  readonly deleted: readonly Row[];
  readonly deletes: readonly Deletion[];
}

/** An inclusive time range of a table. */
export interface Deletion {
  readonly table: Table;
  readonly from: bigint;
  readonly to: bigint;
}

/** Milliseconds since 1970 around which all rows lie. */
export const BEGIN_MS = 1_600_000_000_000;
/** The number of points on the grid. */
export const GRID_POINTS = 60;

/**
 * The last three have a daylight saving change within 60 days of `BEGIN_MS`, each on a different
 * day.
 */
const ZONES = ['UTC', 'America/New_York', 'Europe/Berlin', 'Australia/Sydney'] as const;

/** Ticks per millisecond. */
export const TICKS_PER_MS: Readonly<Record<Precision, bigint>> = {
  ms: 1n,
  us: 1000n,
  ns: 1_000_000n,
};

/** A random integer in [0, n). */
export function below(random: Random, n: number): number {
  return Math.floor(random.next() * n);
}

/** A random element of `list`. */
export function oneOf<V>(random: Random, list: readonly V[]): V {
  return list[below(random, list.length)]!;
}

/** A value, or NULL one time in five. */
function maybe<V>(random: Random, make: () => V): V | null {
  return below(random, 5) === 0 ? null : make();
}

/**
 * Generates a random database. A fleet has so many tables, with so few rows each, that they are
 * scanned in batches.
 */
export function makeSample(random: Random, isFleet = false): Sample {
  const precision = oneOf<Precision>(random, ['ms', 'us', 'ns']);
  const zone = oneOf(random, ZONES);
  const perMs = TICKS_PER_MS[precision];
  const step = oneOf(random, [
    1n,
    10n,
    700n,
    1000n * perMs,
    18_000_000n * perMs,
    86_400_000n * perMs,
  ]);
  const odd = precision === 'ms' ? 0n : BigInt(below(random, Number(perMs)));
  const base = BigInt(BEGIN_MS) * perMs + odd;
  const tables = Array.from({ length: (isFleet ? 50 : 2) + below(random, 3) }, (_, n): Table => ({
    name: `t${n}`,
    uid: 2000 + n,
    vgId: 2 + below(random, 2),
    g: maybe(random, () => below(random, 3)),
    p: maybe(random, () => oneOf(random, ['x', 'yy', ''])),
  }));
  const written = tables.flatMap((table) =>
    rowsOf(random, table, { base, step }, isFleet ? 6 : 40),
  );
  const deletes = Array.from({ length: below(random, 3) }, (): Deletion => {
    const from = base + BigInt(below(random, GRID_POINTS)) * step + BigInt(below(random, 3) - 1);
    return { table: oneOf(random, tables), from, to: from + BigInt(below(random, 12)) * step };
  });
  const isDeleted = (row: Row): boolean =>
    deletes.some(({ table, from, to }) => row.table === table && row.ts >= from && row.ts <= to);
  const rows = written.filter((row) => !isDeleted(row));
  return { precision, zone, step, base, tables, rows, deleted: written.filter(isDeleted), deletes };
}

function rowsOf(
  random: Random,
  table: Table,
  { base, step }: { readonly base: bigint; readonly step: bigint },
  most: number,
): Row[] {
  const places = new Set<number>();
  for (let n = below(random, most); n > 0; n--) places.add(below(random, GRID_POINTS));
  return [...places]
    .sort((a, b) => a - b)
    .map((place) => ({
      table,
      ts: base + BigInt(place) * step,
      i: maybe(random, () => below(random, 41) - 20),
      d: maybe(random, () => (below(random, 81) - 40) / 4),
      b: maybe(random, () => wide(random)),
      s: maybe(random, () => oneOf(random, ['', 'a', 'ab', 'B'])),
      k: 1 + below(random, 3),
      o: maybe(random, () => below(random, 2)),
      x: maybe(random, () => below(random, 255)),
      f: maybe(random, () => (below(random, 81) - 40) / 4),
      u: maybe(
        random,
        () => oneOf(random, [0n, 2n ** 53n, 2n ** 64n - 9n]) + BigInt(below(random, 7)),
      ),
      n: maybe(random, () => oneOf(random, ['', 'é', '电表', 'a b'])),
      w: maybe(random, () => base + BigInt(below(random, GRID_POINTS)) * step),
    }));
}

/** A 64-bit integer, mostly around or beyond ±2⁵³, where doubles lose precision. */
function wide(random: Random): bigint {
  const centre = oneOf(random, [0n, 2n ** 53n, -(2n ** 53n), 2n ** 62n]);
  return centre + BigInt(below(random, 7) - 3);
}
