/** A supertable whose values repeat, for tests of dictionaries in an `ArrayScan`. */
import { SqlType, seededRandom, type TagValue } from '@tdnode/common';
import type { ArrayScanOptions } from './array-scan.ts';
import { column, text, type World } from './world.ts';

export const FIRST_TIME = Date.UTC(2021, 0, 1);
const ROWS = 330;

/** Longer than the part of a literal that a search compares. */
export const LONG_PATH = '/api/v1/orders/with-a-very-long-name';
const PATHS = ['', '/', '/API/v2/Cart', '/api/v1/中/7', `${LONG_PATH}/1`, `${LONG_PATH}/2`];

/**
 * Columns `side` and `path` are strings, `q` and `n` integers, and `x` a decimal. Table `t0` has no
 * NULL. Only its row 100 has an `n` that overflows if it is doubled, and only that row has a `q` of 9.
 */
export function codedWorld(options: Pick<ArrayScanOptions, 'blockRows' | 'dictionaries'>): World {
  const random = seededRandom(3);
  const below = (count: number): number => Math.floor(random.next() * count);
  const valuesOf = (table: number, row: number): TagValue[] => {
    const isSpecial = table === 0 && row === 100;
    const values = [
      text(['buy', 'sell', 'Hold'][below(3)]!),
      text(PATHS[below(40)] ?? `/api/v${1 + below(2)}/orders/${below(90)}`),
      isSpecial ? 9 : below(7) - 2,
      isSpecial ? 2n ** 62n + 1n : below(5),
      (below(40) - 10) / 4,
    ];
    return values.map((value) => (table > 0 && below(8) === 0 ? null : value));
  };
  return {
    columns: [
      column('ts', SqlType.TIMESTAMP, 1),
      column('side', SqlType.BINARY, 2, 4),
      column('path', SqlType.NCHAR, 3, 40),
      column('q', SqlType.INT, 4, 4),
      column('n', SqlType.BIGINT, 5),
      column('x', SqlType.DOUBLE, 6),
    ],
    tags: [column('g', SqlType.INT, 1, 4)],
    tables: [0, 1, 2].map((table) => ({
      name: `t${table}`,
      tags: [table],
      vgId: 2,
      rows: Array.from({ length: ROWS }, (_, row) => ({
        ts: FIRST_TIME + row * 40_000,
        values: valuesOf(table, row),
      })),
    })),
    options: { ...options, hasStats: true, hasNewestRow: false },
    environment: { dialect: 3 },
  };
}
