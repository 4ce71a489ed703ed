import { SqlType, type TagValue } from '@tdnode/common';
import type { RowsFragment } from '@tdnode/contracts';
import { BlockRowsFinder, type SelectedRows } from '../../operators/block-rows.ts';
import { Projector } from '../../operators/project.ts';
import type { Scan, ScanBlock, ScanSpec } from '../../scan.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { NearSearch } from '../scan/near-ranges.ts';
import { prefetchedTables } from '../scan/prefetched-tables.ts';
import { orderedTables, type FilteredTable } from '../scan/table-list.ts';

interface Run {
  readonly fragment: RowsFragment;
  readonly projector: Projector;
  readonly slice: Slice;
  readonly finder: BlockRowsFinder;
  readonly spec: ScanSpec;
  readonly near: NearSearch | undefined;
  /** Rows remaining under the limits: in total, and for the current table. */
  left: number;
  leftOfTable: number;
}

/**
 * Runs a rows fragment table by table: unordered, ordered by table name, or a single table in time
 * order. Yields encoded batches, and undefined at the end of each time slice.
 */
export function* runRows(
  fragment: RowsFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  const { columns, from, to } = fragment.scan;
  const descending = fragment.descending && fragment.order !== 'name';
  const run: Run = {
    fragment,
    projector: new Projector(fragment.outputs, fragment.scan.columns, scan.maxRows),
    slice: new Slice(),
    finder: new BlockRowsFinder(fragment.scan),
    spec: { colIds: columns.map(({ colId }) => colId), columns, from, to, descending },
    near: fragment.near && new NearSearch(fragment.near, fragment.scan),
    left: fragment.limit ?? Infinity,
    leftOfTable: 0,
  };
  const tables = orderedTables(fragment, scan, { memory, slice: run.slice });
  const endsEarly = (fragment.limit ?? fragment.tableLimit ?? fragment.near) !== undefined;
  const read = { spec: run.spec, reach: endsEarly ? 'start' : 'all' } as const;
  for (const table of prefetchedTables(tables, scan, () => [read])) {
    if (run.left <= 0) break;
    if (table === undefined) yield undefined;
    else yield* runTable(run, table, scan);
  }
  if (run.projector.rows > 0) yield run.projector.take();
}

function* runTable(
  run: Run,
  filtered: FilteredTable,
  scan: Scan,
): Generator<Uint8Array | undefined> {
  const { fragment, projector, slice, finder, spec } = run;
  const ranges = run.near?.rangesOf(filtered.table, scan) ?? 'all';
  if (ranges === 'none') return;
  finder.switchTable(fragment.scan, filtered.condition);
  const cursor = scan.open(filtered.table, spec);
  const values = projector.valuesOf(filtered.table);
  run.leftOfTable = Math.min(run.left, fragment.tableLimit ?? Infinity);
  try {
    if (ranges !== 'all') yield* run.near!.narrow(ranges, filtered, scan, spec, slice);
    while (run.leftOfTable > 0) {
      const block = cursor.next();
      if (block === undefined) break;
      if (ranges !== 'all' && !ranges.overlaps(block)) {
        if (slice.spend(BLOCK_UNITS)) yield undefined;
        continue;
      }
      const passing = finder.find(block);
      const rows =
        ranges === 'all' || passing.count === 0 ? passing : ranges.select(block, passing);
      const edge = run.leftOfTable === 1 && rows.isWhole ? edgeRow(run, block, values) : undefined;
      if (edge !== undefined) {
        projector.append({ selection: undefined, from: 0, to: 1 }, [], edge);
        run.left--;
        if (projector.remainingCapacity === 0) yield projector.take();
        return;
      }
      if (rows.count > 0) yield* appendRows(run, block, rows, values);
      if (slice.spend(rows.units + block.rows * (spec.colIds.length + 1))) yield undefined;
    }
  } finally {
    cursor.close();
  }
}

/** The outputs of the block's first row in the order of reading, if its statistics have them all. */
function edgeRow(
  { fragment: { outputs, scan }, spec: { descending } }: Run,
  block: ScanBlock,
  values: readonly TagValue[],
): TagValue[] | undefined {
  const row = [...values];
  for (const [at, output] of outputs.entries()) {
    if (output.kind === 'time') row[at] = descending ? block.tsLast : block.tsFirst;
    if (output.kind !== 'column') continue;
    const stats = block.stats(output.index);
    // A double in a column of nanoseconds would be taken for a stored time.
    if (stats?.nullCount !== 0 || scan.columns[output.index]!.type === SqlType.TIMESTAMP)
      return undefined;
    row[at] = descending ? stats.last : stats.first;
  }
  return row;
}

function* appendRows(
  run: Run,
  block: ScanBlock,
  rows: SelectedRows,
  values: readonly TagValue[],
): Generator<Uint8Array | undefined> {
  const { projector } = run;
  const vectors = projector.vectorsOf(block, Math.min(rows.count, run.leftOfTable));
  const selection = run.spec.descending ? reversed(rows) : rows.selection;
  const base = selection === undefined ? rows.from : 0;
  let at = 0;
  while (at < rows.count && run.leftOfTable > 0) {
    const take = Math.min(projector.remainingCapacity, rows.count - at, run.leftOfTable);
    projector.append({ selection, from: base + at, to: base + at + take }, vectors, values);
    at += take;
    run.left -= take;
    run.leftOfTable -= take;
    if (projector.remainingCapacity === 0) yield projector.take();
  }
}

/** The selected rows, in reverse order. */
function reversed(rows: SelectedRows): Uint32Array {
  const { count, from, selection } = rows;
  const backward = new Uint32Array(count);
  for (let i = 0; i < count; i++) {
    backward[count - 1 - i] = selection === undefined ? from + i : selection[i]!;
  }
  return backward;
}
