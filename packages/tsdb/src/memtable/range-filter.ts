/**
 * Evaluates a range filter on a memtable's native arrays, without converting them to doubles.
 *
 * One function per type is generated on first use, as in `codec/packers.ts`, because a loop that
 * has seen several array types is three times slower.
 */
import {
  SqlType,
  isExtreme,
  isStringType,
  isWideType,
  sqlTypes,
  typeWidth,
  type ValueRange,
} from '@tdnode/common';
import { compileFunction } from '../compile-function.ts';
import type { GatherColumn } from './gather.ts';
import type { BufferViews } from './buffer-views.ts';
import { arrayType, type GroupPool } from './group-pool.ts';
import type { RunRange } from './run-list.ts';

/** Tests `count` values from `source[at]` on against `[low, high]`, and writes the bits of the rows from `row` on. */
type Tester = (
  source: ArrayLike<number>,
  at: number,
  count: number,
  row: number,
  range: ValueRange,
  bits: Int32Array,
) => void;

/** By type. */
const testers: Tester[] = [];

/**
 * Sets bit `row & 31` of `bits[row >> 5]` for the rows of `range` whose value is within `values`,
 * and clears it for the others. Returns false if the caller must gather the column instead.
 */
export function testRuns(
  pool: GroupPool,
  range: RunRange,
  column: GatherColumn,
  values: ValueRange,
  bits: Int32Array,
): boolean {
  if (isStringType(column.type)) return false;
  const { runBegin, runLast } = range;
  let row = 0;
  for (let run = runBegin; run <= runLast; run++) {
    const group = range.group[run]!;
    const from = run === runBegin ? range.rowBegin : range.from[run]!;
    const count = (run === runLast ? range.rowEnd : range.to[run]!) - from;
    const layout = pool.layoutId(group);
    const index = column.indexOf[layout]!;
    if (index < 0) return false;
    const type = arrayType(pool.layout(layout), index);
    if (isWideType(type)) return false;
    const test = (testers[type] ??= makeTester());
    const at = pool.columnAt(group, index) / typeWidth(type) + from;
    test(arrayOf(type, pool.views(group)), at, count, row, withoutNull(type, values), bits);
    row += count;
  }
  return true;
}

/** Generates a tester that handles 32 rows at a time, and unaligned ends row by row. */
function makeTester(): Tester {
  const passes = '(+(x >= low) & +(x <= high))';
  const lines = ['const end = row + count, { low, high } = range; let i = at, word = 0, x = 0;'];
  lines.push('while (row < end) {');
  lines.push('if ((row & 31) !== 0 || row + 32 > end) {');
  lines.push('if ((row & 31) === 0) bits[row >> 5] = 0;');
  lines.push(`x = source[i++]; bits[row >> 5] |= ${passes} << row++; continue; }`);
  lines.push('word = 0;');
  for (let b = 0; b < 32; b++) lines.push(`x = source[i + ${b}]; word |= ${passes} << ${b};`);
  lines.push('bits[row >> 5] = word; i += 32; row += 32; }');
  return compileFunction(['source', 'at', 'count', 'row', 'range', 'bits'], lines) as Tester;
}

function arrayOf(type: SqlType, views: BufferViews): ArrayLike<number> {
  switch (type) {
    case SqlType.BOOL:
    case SqlType.UTINYINT:
      return views.u8;
    case SqlType.TINYINT:
      return views.i8;
    case SqlType.SMALLINT:
      return views.i16;
    case SqlType.USMALLINT:
      return views.u16;
    case SqlType.INT:
      return views.i32;
    case SqlType.UINT:
      return views.u32;
    case SqlType.FLOAT:
      return views.f32;
    case SqlType.DOUBLE:
    case SqlType.BIGINT:
    case SqlType.UBIGINT:
    case SqlType.TIMESTAMP:
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.VARBINARY:
    case SqlType.JSON:
      return views.f64;
  }
}

/**
 * Clips a range to the type's valid values, which excludes its reserved NULL. For FLOAT and DOUBLE,
 * NULL is NaN and is in no range.
 */
function withoutNull(type: SqlType, range: ValueRange): ValueRange {
  const bounds = boundsByType[type];
  if (bounds === undefined) return range;
  return { low: Math.max(range.low, bounds.low), high: Math.min(range.high, bounds.high) };
}

/** The values that each type has in an array of its own width, as doubles. */
const boundsByType: (ValueRange | undefined)[] = [];
for (const type of Object.values(SqlType)) {
  const { range } = sqlTypes[type];
  if (range === undefined) continue;
  const low = Number(range[0]);
  const high = Number(range[1]);
  boundsByType[type] = {
    low: isExtreme(type, low) ? low + 1 : low,
    high: isExtreme(type, high) ? high - 1 : high,
  };
}
