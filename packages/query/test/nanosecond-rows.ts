/** The database `n`, whose times differ in their last digits, and queries that need each digit. */
import { sql as run, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';

export const DAY = '2021-01-01 00:00:00.';
const ROWS_OF_T1 = [
  [`${DAY}000000001`, 1, `${DAY}987654321`],
  [`${DAY}000000002`, 2, `${DAY}123456789`],
  [`${DAY}000000008`, 3, null],
];

const queries: readonly [sql: string, rows: readonly (readonly unknown[])[]][] = [
  ['select * from n.t1', ROWS_OF_T1],
  ['select * from n.t1 order by ts desc', [...ROWS_OF_T1].reverse()],
  ['select v from n.t1 where ts = 1609459200000000008', [[3]]],
  [`select v from n.t1 where ts > '${DAY}000000001' and ts <= '${DAY}000000002'`, [[2]]],
  ['select v from n.st where ts < 0', [[10]]],
  ["select v from n.st where at = '2021-01-01 00:00:00.123456789'", [[2]]],
  ['select v from n.st where ts > now - 1d', []],
  [
    'select first(ts), last(ts), spread(ts), count(*) from n.t1',
    [[`${DAY}000000001`, `${DAY}000000008`, 7, 3]],
  ],
  [
    'select count(*), sum(v) from n.t1 interval(20b) sliding(10b)',
    [
      ['2020-12-31 23:59:59.999999990', 3, 6],
      [`${DAY}000000000`, 3, 6],
    ],
  ],
  [
    'select count(*) from n.st interval(1n)',
    [
      ['1969-12-01 00:00:00.000000000', 1],
      ['2020-12-01 00:00:00.000000000', 1],
      [`${DAY}000000000`, 4],
    ],
  ],
  [
    'select sum(v) from n.t1 where ts >= 1609459200000000000 and ts <= 1609459200000000025 interval(10b) fill(value, -1)',
    [
      [`${DAY}000000000`, 6],
      [`${DAY}000000010`, -1],
      [`${DAY}000000020`, -1],
    ],
  ],
  ['select x.ts, y.v from n.t1 x, n.t2 y where x.ts = y.ts', [[`${DAY}000000002`, 20]]],
  ['select last_row(ts), last_row(v) from n.st', [[`${DAY}000000008`, 3]]],
  ['select diff(v) from n.t1', ROWS_OF_T1.slice(1).map(([ts]) => [ts, 1])],
  ['select interp(v) from n.t1 where ts = 1609459200000000005 fill(linear)', [[2]]],
  [
    'select count(*) from n.t1 session(ts, 1b)',
    [
      [`${DAY}000000001`, 2],
      [`${DAY}000000008`, 1],
    ],
  ],
];

export async function createNanosecondRows(server: ServerClient): Promise<void> {
  const statements = [
    "create database n precision 'ns' keep 36500",
    'create table n.st (ts timestamp, v int, at timestamp) tags (g int)',
    "insert into n.t1 using n.st tags (1) values (1609459200000000001, 1, '2021-01-01 00:00:00.987654321') ('2021-01-01 00:00:00.000000002', 2, 1609459200123456789) (1609459200000000003 + 5b, 3, null)",
    "insert into n.t2 using n.st tags (2) values ('2021-01-01T08:00:00.000000002+08:00', 20, 5) ('1969-12-31 23:59:59.999999999', 10, -1) (1609459200000000001 - 1u, 0, 0)",
  ];
  for (const statement of statements) await run(server, statement);
}

export async function expectEveryDigit(server: ServerClient): Promise<void> {
  for (const [sql, rows] of queries) expect(await run(server, sql), sql).toEqual(rows);
}
