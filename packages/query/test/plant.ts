/**
 * A small data set of plant sensors for end-to-end query tests. Times in results are seconds after
 * `T`.
 */
import { SqlType, ticksPerSecond, timeArithmetic } from '@tdnode/common';
import type { Precision, SqlDialect } from '@tdnode/common';
import { column, query, text, type Value, type World } from './world.ts';

export const T = 1_600_000_020_000;

type Row = readonly [second: number, v: number | null, kwh: number | null, mode: string | null];

const TABLES: readonly (readonly [name: string, site: string | null, rows: readonly Row[]])[] = [
  [
    'a',
    'x',
    [
      [0, 1, 100, 'on'],
      [10, 5, 110, 'on'],
      [20, null, 125, 'off'],
      [50, 3, 4, 'on'],
      [55, 9, 10, 'off'],
    ],
  ],
  [
    'b',
    'x',
    [
      [5, 2, 50, 'off'],
      [20, 8, 57, 'on'],
      [41, 8, null, null],
    ],
  ],
  ['c', null, [[-100, 7, 1, 'on']]],
  ['e', 'y', []],
];

export function plant(dialect: SqlDialect, blockRows = 2, precision: Precision = 'ms'): World {
  return {
    columns: [
      column('ts', SqlType.TIMESTAMP, 1),
      column('v', SqlType.INT, 2, 4),
      column('kwh', SqlType.BIGINT, 3),
      column('mode', SqlType.BINARY, 4),
    ],
    tags: [column('site', SqlType.BINARY, 1)],
    tables: TABLES.map(([name, site, rows], i) => ({
      name,
      tags: [site === null ? null : text(site)],
      vgId: 2 + (i % 2),
      rows: rows.map(([second, v, kwh, mode]) => ({
        ts: stored(T + second * 1000, precision),
        values: [v, kwh, mode === null ? null : text(mode)],
      })),
    })),
    options: { blockRows, hasStats: true, hasNewestRow: true },
    environment: { dialect, precision, now: stored(T + 1_000_000, precision) },
  };
}

function stored(ms: number, precision: Precision): number {
  return timeArithmetic(precision).fromMs(ms);
}

/** The rows of a query in which `@12` is the time 12 seconds after `T`, as `1,x;2,null`. */
export async function resultOf(sql: string, world: World): Promise<string> {
  const perMs = ticksPerSecond(world.environment!.precision!) / 1000;
  const timed = sql.replaceAll(
    /@(-?\d+)/g,
    (_, second) => `'${new Date(T + Number(second) * 1000).toISOString()}'`,
  );
  const { columns, rows } = await query(timed, world);
  const printed = (value: Value, i: number): string => {
    if (value !== null && columns[i]!.type === SqlType.TIMESTAMP)
      return `@${(Number(BigInt(value) / BigInt(perMs)) - T) / 1000}`;
    return String(typeof value === 'number' ? Number(value.toFixed(3)) : value);
  };
  return rows.map((row) => row.map(printed).join()).join(';');
}
