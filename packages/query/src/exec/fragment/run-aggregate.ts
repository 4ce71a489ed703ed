import { encodeBatch } from '@tdnode/common';
import type { AggregateFragment } from '@tdnode/contracts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import type { Scan } from '../../scan.ts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import { BatchAggregate, isSameCondition, takesBatches } from '../aggregate/batch-aggregate.ts';
import { ConsecutiveRows } from '../aggregate/consecutive-rows.ts';
import { hasFoundAllRows, readNewestRow } from '../aggregate/edge-scan.ts';
import { emitPartials } from '../aggregate/partials.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';
import { tablesByKey } from '../aggregate/tables-by-key.ts';

/**
 * Bounds on the tables read together: enough to pay for the setup, and few enough to keep their
 * list small.
 */
const MIN_BATCH_TABLES = 16;
const CHUNK_TABLES = 16_384;
/** The cost of a scan step that returns no rows, such as reading an index page. */
const STEP_UNITS = 10_000;

/**
 * Runs an aggregate fragment, table by table or in batches of many tables. Yields encoded partial
 * states, and undefined at the end of each time slice. Large states are sent before all rows are
 * read.
 */
export function* runAggregate(
  fragment: AggregateFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  const context = newContext(fragment, scan, memory);
  const tables = tablesOfFragment(fragment, scan, context.slice);
  const sorted = fragment.pieces?.order && (yield* tablesByKey(context.run, tables, scan, memory));
  context.isOrdered = sorted?.isSorted === true;
  const read = takesBatches(fragment) && !context.isOrdered ? runInChunks : runTables;
  yield* read(sorted?.tables ?? tables, context);
  yield* emitPartials(context.run, context.hasSentPiece);
}

function newContext(fragment: AggregateFragment, scan: Scan, memory: QueryMemory): TableContext {
  const run = new AggregateRun(fragment, memory.claim());
  const finder = new BlockRowsFinder(fragment.scan, undefined, run.countsOnly);
  return { run, scan, slice: new Slice(), finder, isOrdered: false, hasSentPiece: false };
}

/** Reads the tables one by one. */
function* runTables(
  tables: Iterable<FilteredTable | undefined>,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  for (const filtered of tables)
    if (filtered === undefined) yield undefined;
    else if (!tryAddWithoutScan(context.run, filtered, context.scan))
      yield* runTable(filtered, context);
    else {
      if (context.slice.spend(BLOCK_UNITS)) yield undefined;
      if (context.run.isFull) yield* emitAndRestart(context);
    }
}

/** Passes the tables to the scan in chunks. */
function* runInChunks(
  tables: Iterable<FilteredTable | undefined>,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const chunk: FilteredTable[] = [];
  for (const filtered of tables)
    if (filtered === undefined) yield undefined;
    else if (chunk.push(filtered) === CHUNK_TABLES) yield* runChunk(chunk.splice(0), context);
  yield* (chunk.length < MIN_BATCH_TABLES ? runTables : runChunk)(chunk, context);
}

/**
 * Reads the tables that share the first one's condition in batches, if the scan offers that, and
 * the others one by one.
 */
function* runChunk(
  chunk: readonly FilteredTable[],
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const isAlike = ({ condition }: FilteredTable): boolean =>
    isSameCondition(condition, chunk[0]!.condition);
  const tables = chunk.filter(isAlike);
  const { fragment, colIds, nullsOnly } = context.run;
  const spec = {
    colIds,
    columns: fragment.scan.columns,
    from: fragment.scan.from,
    to: fragment.scan.to,
    descending: false,
    nullsOnly,
  };
  const tids = tables.map(({ table }) => table.tid);
  const batches =
    tids.length < MIN_BATCH_TABLES ? undefined : context.scan.openBatches?.(tids, spec);
  if (batches === undefined) {
    yield* runTables(chunk, context);
    return;
  }
  const aggregate = new BatchAggregate(fragment, tables);
  for (const batch of batches) {
    const units = batch === undefined ? STEP_UNITS : aggregate.add(context.run, batch);
    if (context.slice.spend(units)) yield undefined;
    context.run.updateHeldBytes();
    if (context.run.isFull) yield* emitAndRestart(context);
  }
  if (tables.length === chunk.length) return;
  yield* runTables(
    chunk.filter((table) => !isAlike(table)),
    context,
  );
}

/**
 * Aggregates a table without opening a cursor, from the cached newest row or a row count. Returns
 * false if it must be read. This is the hot path for millions of small tables.
 */
function tryAddWithoutScan(
  run: AggregateRun,
  { table, condition }: FilteredTable,
  scan: Scan,
): boolean {
  if (condition !== undefined) return false;
  if (run.edge === 'newest') return !run.origins.keepsRows && readNewestRow(run, table, scan);
  if (!run.countsOnly || run.bound !== undefined) return false;
  const { from, to } = run.fragment.scan;
  const rows = scan.countRows(table, from, to);
  if (rows === undefined) return false;
  if (rows > 0) run.addCount(rows, run.groupOf(table));
  return true;
}

interface TableContext {
  /** Replaced when it is full. No generator may keep an earlier one, whose memory no longer counts. */
  run: AggregateRun;
  hasSentPiece: boolean;
  readonly scan: Scan;
  readonly slice: Slice;
  readonly finder: BlockRowsFinder;
  /** Whether the tables come in the order of their groups, and the coordinator does not know yet. */
  isOrdered: boolean;
}

/** Reads one table. */
function* runTable(
  filtered: FilteredTable,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const { scan, slice, finder } = context;
  let { run } = context;
  let origin = run.originOf(filtered.table);
  const reading = filtered.condition === undefined ? run.edge : undefined;
  const scanned = run.wantedPart(filtered.table);
  const { lookBack } = run.fragment;
  const consecutive = lookBack && new ConsecutiveRows(run.fragment, lookBack, filtered, slice);
  if (consecutive !== undefined) yield* consecutive.begin(scan);
  finder.switchTable(scanned, filtered.condition);
  const cursor = scan.open(filtered.table, {
    colIds: run.colIds,
    columns: run.fragment.scan.columns,
    from: scanned.from,
    to: scanned.to,
    descending: reading === 'newest' || run.fragment.windowLimit?.descending === true,
    nullsOnly: run.nullsOnly,
  });
  let group: number | undefined;
  try {
    for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
      if (group !== undefined && run.bound?.isBeyondBound(block, group) === true) break;
      const rows = finder.find(block);
      let { units } = rows;
      if (rows.count > 0) {
        group ??= run.groupOf(filtered.table);
        const whole = consecutive === undefined ? block : yield* consecutive.add(run, block, rows);
        units += run.addBlock(whole, rows, group, origin);
        run.updateHeldBytes();
      }
      if (slice.spend(units + BLOCK_UNITS)) yield undefined;
      if (reading !== undefined && rows.count > 0 && hasFoundAllRows(run, block)) break;
      if (!run.isFull) continue;
      yield* emitAndRestart(context, group);
      run = context.run;
      origin = run.originOf(filtered.table);
      group = undefined;
    }
  } finally {
    cursor.close();
  }
  if (consecutive !== undefined) yield* consecutive.end(run);
  if (run.isFull) yield* emitAndRestart(context);
}

/** Sends the partial states, and starts a new run for the remaining rows. */
function* emitAndRestart(context: TableContext, tableGroup?: number): Generator<Uint8Array> {
  if (context.isOrdered) yield encodeBatch({ rows: 0, columns: [] });
  context.isOrdered = false;
  yield* emitPartials(context.run, true);
  context.run = context.run.next(tableGroup);
  context.hasSentPiece = true;
}
