/**
 * The defaults of an insert run: a supertable `meters (ts, current, voltage, phase)` with tags
 * `groupid` and `location`, and child tables `d0`, `d1`, … With `-b` or `-l`, the columns are
 * `col0`, `col1`, … and the tags `t0 int, t1 binary`, as in 2.1.2.
 */
import type { ColumnSpec, ColumnType, TableJob } from './job.ts';

/** 2017-07-14 02:40:00.000 UTC, the first timestamp in 2.1.2. */
export const FIRST_MS = 1_500_000_000_000;
/** The statement size limit: the server's `maxSQLLength`. */
export const MAX_SQL_BYTES = 1_048_576;
/** Maximum rows per statement. */
export const MAX_ROWS_PER_REQUEST = 32_766;
/** Maximum columns per table, including the timestamp. */
export const MAX_COLUMNS = 1023;

/** The data columns of the `meters` supertable. */
const METER_COLUMNS: readonly ColumnSpec[] = [
  { name: 'current', type: 'FLOAT', width: 0, meaning: 'current' },
  { name: 'voltage', type: 'INT', width: 0, meaning: 'voltage' },
  { name: 'phase', type: 'FLOAT', width: 0, meaning: 'phase' },
];

/** The tags of the `meters` supertable. */
export function meterTags(width: number): readonly ColumnSpec[] {
  return [
    { name: 'groupid', type: 'INT', width: 0, meaning: 'groupid' },
    { name: 'location', type: 'BINARY', width, meaning: 'location' },
  ];
}

/** Returns `count` columns `col0`, `col1`, … of the given types, padded with INT. */
export function plainColumns(
  types: readonly ColumnType[],
  count: number,
  width: number,
): readonly ColumnSpec[] {
  return Array.from({ length: count }, (_, i) => ({
    name: `col${i}`,
    type: types[i] ?? 'INT',
    width,
  }));
}

/** The tags that go with `plainColumns`. */
export function plainTags(width: number): readonly ColumnSpec[] {
  return [
    { name: 't0', type: 'INT', width: 0, meaning: 'number' },
    { name: 't1', type: 'BINARY', width, meaning: 'location' },
  ];
}

/** The default job for one supertable; callers override the fields that the user sets. */
export const DEFAULT_TABLES: TableJob = {
  supertable: 'meters',
  isNormal: false,
  prefix: 'd',
  childCount: 10_000,
  childTablesExist: false,
  autoCreate: false,
  createBatch: 1000,
  childLimit: -1,
  childOffset: 0,
  insertRows: 10_000,
  interlaceRows: 0,
  intervalMs: 0,
  timestampStep: 1,
  startMs: FIRST_MS,
  disorderRatio: 0,
  disorderRange: 1000,
  maxSqlBytes: MAX_SQL_BYTES,
  columns: METER_COLUMNS,
  tags: meterTags(16),
  sampleFile: undefined,
  tagsFile: undefined,
  via: 'taosc',
};
