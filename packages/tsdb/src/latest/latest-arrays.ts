import { isStringType, type SqlType, type PayloadGroup, f64Vector } from '@tdnode/common';
import { ColumnScratch } from '../codec/column-scratch.ts';
import { TIME_COL_ID } from '../cursor/blocks.ts';
import type { LatestRows, LatestSpec } from '../cursor/scan.ts';
import { lastValueRow } from '../cursor/vectors.ts';
import { gatherColumn, type GatherColumn } from '../memtable/gather.ts';
import type { GroupPool } from '../memtable/group-pool.ts';
import { grownInt32 } from '../memtable/grow.ts';
import type { RunList, RunRange } from '../memtable/run-list.ts';
import { NO_SLOT } from '../tid-slots.ts';
import { LatestColumn, NO_VALUE, TimesByTable } from './latest-column.ts';
import { rowsOfGroup, type NewestRow } from './newest-row.ts';

/** Used within one call only. */
const lastRowsScratch = new ColumnScratch();
const segmentScratch = new ColumnScratch();
let slots = new Int32Array(0);
let segments = new Int32Array(0);
let groups = new Int32Array(0);
let starts = new Int32Array(0);
let ends = new Int32Array(0);

/**
 * The latest values of some tables and columns. Schemas share the arrays of a colId, so that many
 * small supertables cost no more than a large one.
 *
 * Invariant: a column knows a table only if `rowTimes` does.
 */
export class LatestArrays {
  /** The time of each table's newest row; -Infinity if it has none. */
  readonly rowTimes = new TimesByTable();
  /** Counts the calls of `forget`. A search that sees it change may have read outdated rows. */
  forgotten = 0;
  readonly #columns = new Map<number, LatestColumn>();

  get byteSize(): number {
    let bytes = this.rowTimes.byteSize;
    for (const column of this.#columns.values()) bytes += column.byteSize;
    return bytes;
  }

  /** The columns of a query, which are created as needed. The time column needs none. */
  columnsOf({ colIds, types }: LatestSpec): (LatestColumn | undefined)[] {
    const columns: (LatestColumn | undefined)[] = [];
    for (let i = 0; i < colIds.length; i++)
      columns.push(colIds[i] === TIME_COL_ID ? undefined : this.#columnOf(colIds[i]!, types[i]!));
    return columns;
  }

  #columnOf(colId: number, type: SqlType): LatestColumn {
    const key = keyOf(colId, type);
    let column = this.#columns.get(key);
    if (column === undefined)
      this.#columns.set(key, (column = new LatestColumn(isStringType(type))));
    return column;
  }

  /** Takes from a table's newest row what these columns do not know yet. */
  load(
    tid: number,
    newest: NewestRow,
    spec: LatestSpec,
    columns: readonly (LatestColumn | undefined)[],
  ): void {
    this.rowTimes.set(tid, newest.ts);
    for (let i = 0; i < columns.length; i++) {
      const column = columns[i];
      if (column === undefined || column.valueTimes.has(tid)) continue;
      const { vector, row } = newest.value(spec.colIds[i]!, spec.types[i]!);
      if (lastValueRow(vector, row, row + 1) < 0) column.setNullSince(tid, newest.ts);
      else column.setValue(tid, newest.ts, vector, row);
    }
  }

  forget(tid: number): void {
    if (!this.rowTimes.has(tid)) return;
    this.forgotten++;
    this.rowTimes.remove(tid);
    for (const column of this.#columns.values()) column.remove(tid);
  }

  /**
   * Updates the latest values after a write. A segment is one table's rows in `group`. `tids[i]` is
   * the table of segment i, and run i of `copies` says where that segment lies in `pool`.
   */
  append(group: PayloadGroup, tids: Uint32Array, pool: GroupPool, copies: RunList): void {
    const count = this.#extendTables(group, tids);
    if (count === 0) return;
    const lastRows = lastRowsOf(copies, count);
    // A column that the group lacks is NULL in its rows, which changes nothing that is known.
    for (const { colId, type } of group.columns) {
      const column = this.#columns.get(keyOf(colId, type));
      if (column === undefined) continue;
      const gathered = { type, indexOf: pool.locate(colId) };
      const vector = gatherColumn(pool, lastRows, gathered, count, lastRowsScratch);
      const known = column.valueTimes.slots;
      for (let k = 0; k < count; k++) {
        const tid = tids[segments[k]!]!;
        const slot = known.of(tid);
        if (slot === NO_SLOT) continue;
        const isNull =
          vector.kind === 'f64' ? Number.isNaN(vector.data[k]) : lastValueRow(vector, k, k + 1) < 0;
        if (isNull) takeEarlierValue({ copies, pool, gathered }, segments[k]!, column, tid);
        else column.replaceValue(slot, pool.ts(groups[k]!, starts[k]!), vector, k);
      }
    }
  }

  /**
   * Advances `rowTimes` for each known table whose new rows all come after its newest row. Lists
   * the indexes of those segments in `segments`, and returns their number.
   */
  #extendTables({ ts, rowFrom }: PayloadGroup, tids: Uint32Array): number {
    if (segments.length < tids.length) segments = grownInt32(segments, tids.length);
    const { slots: known, times } = this.rowTimes;
    let count = 0;
    for (let i = 0; i < tids.length; i++) {
      const tid = tids[i]!;
      const slot = known.of(tid);
      if (slot === NO_SLOT) continue;
      // A late row may replace or hide any cached value, and only a read of the table can resolve
      // that. So forget the table, and let the next query load it again.
      if (ts[rowFrom[i]!]! <= times[slot]!) this.forget(tid);
      else {
        times[slot] = ts[rowFrom[i + 1]! - 1]!;
        segments[count++] = i;
      }
    }
    return count;
  }

  /** Copies out what is known of these tables. */
  read(tids: Uint32Array, spec: LatestSpec): LatestRows {
    const times = new Float64Array(tids.length);
    for (let row = 0; row < tids.length; row++) {
      const time = this.rowTimes.of(tids[row]!);
      times[row] = time < spec.from ? -Infinity : time > spec.to ? NaN : time;
    }
    const columns: LatestRows['columns'][number][] = [];
    for (let i = 0; i < spec.colIds.length; i++)
      columns.push(this.#readColumn(tids, times, spec, i));
    return { times, columns };
  }

  #readColumn(
    tids: Uint32Array,
    rowTimes: Float64Array,
    spec: LatestSpec,
    i: number,
  ): LatestRows['columns'][number] {
    if (spec.colIds[i] === TIME_COL_ID) {
      const times = rowTimes.map((time) => (time === -Infinity ? NaN : time));
      return { times, values: f64Vector(times) };
    }
    const type = spec.types[i]!;
    const column = this.#columnOf(spec.colIds[i]!, type);
    const times = findValues(column, tids, rowTimes, spec.skipsNulls[i]! ? spec.from : undefined);
    return { times, values: column.values(slots, tids.length, type) };
  }
}

/** A column keeps its colId when its type is widened, and its values stay valid. */
function keyOf(colId: number, type: SqlType): number {
  return 2 * colId + (isStringType(type) ? 1 : 0);
}

/**
 * Writes the slot of each table's value to `slots`, and returns the values' times. With `from`,
 * that is the newest non-NULL value at or after that time; without it, the value in the newest row.
 * Sets `rowTimes` to NaN for a table whose value is not known.
 */
function findValues(
  column: LatestColumn,
  tids: Uint32Array,
  rowTimes: Float64Array,
  from: number | undefined,
): Float64Array {
  if (slots.length < tids.length) slots = grownInt32(slots, tids.length);
  const { valueTimes } = column;
  const times = new Float64Array(tids.length);
  for (let row = 0; row < tids.length; row++) {
    const slot = valueTimes.slots.of(tids[row]!);
    const time = valueTimes.times[slot]!;
    const isFound = Number.isFinite(rowTimes[row]) && time >= (from ?? rowTimes[row]!);
    times[row] = isFound ? time : NaN;
    slots[row] = isFound ? slot : NO_VALUE;
    if (time === time || rowTimes[row] === -Infinity) continue;
    if (slot === NO_SLOT || (from !== undefined && column.nullSince(slot) > from))
      rowTimes[row] = NaN;
  }
  return times;
}

/**
 * Returns the last row of each of the first `count` entries of `segments`, as a range of one-row
 * runs. The rows' locations also stay in the module's arrays `groups` and `starts`.
 */
function lastRowsOf(copies: RunList, count: number): RunRange {
  if (groups.length < count) {
    groups = grownInt32(groups, count);
    starts = new Int32Array(groups.length);
    ends = new Int32Array(groups.length);
  }
  for (let k = 0; k < count; k++) {
    groups[k] = copies.group[segments[k]!]!;
    ends[k] = copies.to[segments[k]!]!;
    starts[k] = ends[k]! - 1;
  }
  return {
    group: groups,
    from: starts,
    to: ends,
    runBegin: 0,
    rowBegin: starts[0]!,
    runLast: count - 1,
    rowEnd: ends[count - 1]!,
  };
}

/** For a segment whose last row is NULL in the column: stores its last non-NULL value, if any. */
function takeEarlierValue(
  {
    copies,
    pool,
    gathered,
  }: { readonly copies: RunList; readonly pool: GroupPool; readonly gathered: GatherColumn },
  segment: number,
  column: LatestColumn,
  tid: number,
): void {
  const group = copies.group[segment]!;
  const from = copies.from[segment]!;
  const rows = copies.to[segment]! - 1 - from;
  if (rows === 0) return;
  const vector = gatherColumn(
    pool,
    rowsOfGroup(group, from, from + rows),
    gathered,
    rows,
    segmentScratch,
  );
  const row = lastValueRow(vector, 0, rows);
  if (row >= 0) column.setValue(tid, pool.ts(group, from + row), vector, row);
}
