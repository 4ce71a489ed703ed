import { encodeBatch } from '@tdnode/common';
import type { AggregateFragment } from '@tdnode/contracts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { filterOfTable } from '../../operators/tag-filter.ts';
import type { LatestSpec, Scan, TableSets } from '../../scan.ts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import { BatchAggregate, isSameCondition, takesBatches } from '../aggregate/batch-aggregate.ts';
import { ConsecutiveRows } from '../aggregate/consecutive-rows.ts';
import {
  LatestInput,
  hasFoundAllRows,
  latestSpecOf,
  readLatest,
} from '../aggregate/latest-rows.ts';
import { latestByTable } from '../aggregate/latest-by-table.ts';
import { emitInOrder, emitPartials } from '../aggregate/partials.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { BLOCK_UNITS, STEP_UNITS, Slice } from '../host/slice.ts';
import { prefetchedTables } from '../scan/prefetched-tables.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';
import { TableSet, setsOfFragment } from '../scan/table-sets.ts';
import { needsRowsOf } from '../aggregate/row-needs.ts';
import { cursorSpecOf, readsOf } from '../aggregate/table-reads.ts';
import { tablesByKey } from '../aggregate/tables-by-key.ts';
import { findFunction } from '../../functions/table.ts';
import {
  FEW_GROUPS,
  MIN_BATCH_TABLES,
  STEP_TABLES,
  WHOLE_TABLES_BYTES,
} from '../../tuning/thresholds.ts';

/**
 * Runs an aggregate fragment, table by table or for sets of many tables. Yields encoded partial
 * states, and undefined at the end of each time slice. Large states are sent before all rows are
 * read.
 */
export function* runAggregate(
  fragment: AggregateFragment,
  scan: Scan,
  memory: QueryMemory,
): Generator<Uint8Array | undefined> {
  const context = newContext(fragment, scan, memory);
  const order = fragment.pieces?.order;
  const isByKey = order !== undefined && !sortsAtEnd(fragment);
  yield* isByKey ? runByKey(context, memory) : runByTid(context);
  const { run, hasSentPiece } = context;
  const canSort = order !== undefined && !isByKey && !hasSentPiece;
  yield* canSort && run.groups.slots > FEW_GROUPS.value
    ? emitInOrder(run, order)
    : emitPartials(run, hasSentPiece);
  run.close();
}

/** Whether each group has one small state, so that all can be put in order at the end. */
function sortsAtEnd({ window, functions }: AggregateFragment): boolean {
  return (
    window === undefined &&
    functions.every(({ name }) => findFunction(name)!.resultOf !== undefined)
  );
}

/** Reads the tables in the order of their groups, if that is cheap, so that every piece of states is in order. */
function* runByKey(context: TableContext, memory: QueryMemory): Generator<Uint8Array | undefined> {
  const { scan, slice } = context;
  const tables = tablesOfFragment(context.run.fragment, scan, slice);
  const sorted = yield* tablesByKey(context.run, tables, scan, memory);
  context.isOrdered = sorted !== undefined;
  if (sorted === undefined) yield* runByTid(context);
  else if (context.run.fragment.window === undefined) yield* runWholeTables(sorted, context);
  else yield* runTables(sorted, context);
}

/**
 * For fragments in which each table is one group. It sends the states of a few tables at a time. A
 * state then covers its whole group (`isWhole`), so a function may send its result instead.
 */
function* runWholeTables(
  tables: Iterable<FilteredTable | undefined>,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const { fragment, claim } = context.run;
  const functions = fragment.functions.map((call) => ({ ...call, isWhole: true }));
  context.run = new AggregateRun({ ...fragment, functions }, claim);
  for (const filtered of prefetched(tables, context)) {
    yield* runPrefetched([filtered], context);
    // If a piece of this table's state has been sent, the run has only the rest of the table. That
    // must be sent now, and as a piece too.
    if (!context.hasSentPiece && claim.bytes < WHOLE_TABLES_BYTES.value) continue;
    yield* emitAndRestart(context, undefined, context.hasSentPiece);
    context.hasSentPiece = false;
  }
}

/** Reads sets of tables if the scan and the functions allow it, and otherwise one table after another. */
function runByTid(context: TableContext): Generator<Uint8Array | undefined> {
  const { scan, slice } = context;
  const { fragment } = context.run;
  const { tables, filter } = fragment;
  const { sets } = scan;
  const spec = sets && latestSpecOf(context.run);
  if (
    sets !== undefined &&
    tables.kind === 'children' &&
    (spec !== undefined || takesBatches(fragment))
  ) {
    const listing = setsOfFragment(tables.stableUid, filter, sets, slice);
    return spec === undefined
      ? runSets(listing, sets, context)
      : runLatestOfSets(listing, sets, spec, context);
  }
  const only = spec !== undefined && tables.kind === 'one' ? scan.table(tables.uid) : undefined;
  if (only === undefined || filterOfTable(filter, only) !== true)
    return runTables(tablesOfFragment(fragment, scan, slice), context);
  return runLatest(new TableSet(Uint32Array.of(only.tid), [undefined]), sets!, spec!, context);
}

function* runSets(
  listing: Iterable<TableSet | undefined>,
  sets: TableSets,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  for (const set of listing)
    if (set === undefined) yield undefined;
    else
      yield* set.tids.length < MIN_BATCH_TABLES.value
        ? runTables(set.tables(sets), context)
        : runBatches(set, sets, context);
}

function* runLatestOfSets(
  listing: Iterable<TableSet | undefined>,
  sets: TableSets,
  spec: LatestSpec,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const listed: TableSet[] = [];
  for (const set of listing)
    if (set === undefined) yield undefined;
    else listed.push(set);
  if (yield* tryLatestByTable(listed, sets, spec, context)) return;
  for (const set of listed)
    for (let from = 0; from < set.tids.length; from += STEP_TABLES.value)
      yield* runLatest(set.slice(from, from + STEP_TABLES.value), sets, spec, context);
}

/**
 * The fast path for latest values if there are many tables and each is its own group. Returns false
 * if it does not apply, and has then sent nothing.
 */
function* tryLatestByTable(
  listed: readonly TableSet[],
  sets: TableSets,
  spec: LatestSpec,
  { run: { fragment, claim }, slice }: TableContext,
): Generator<Uint8Array | undefined, boolean> {
  const { pieces } = fragment;
  const count = listed.reduce((sum, { tids }) => sum + tids.length, 0);
  if (
    pieces?.order === undefined ||
    count <= FEW_GROUPS.value ||
    !listed.every((set) => set.isUnfiltered)
  )
    return false;
  const tids = new Uint32Array(count);
  let end = 0;
  for (const set of listed) {
    tids.set(set.tids, end);
    end += set.tids.length;
  }
  const reserve = (bytes: number): boolean => bytes <= pieces.bytes && claim.trySet(bytes);
  const batches = yield* latestByTable(tids, spec, { fragment, sets, slice, reserve });
  if (batches !== undefined) yield encodeBatch({ rows: 0, columns: [] });
  for (const batch of batches ?? []) yield encodeBatch(batch);
  claim.set(0);
  return batches !== undefined;
}

function newContext(fragment: AggregateFragment, scan: Scan, memory: QueryMemory): TableContext {
  const run = new AggregateRun(fragment, memory.claim());
  const finder = new BlockRowsFinder(fragment.scan, undefined, run.countsOnly);
  return { run, scan, slice: new Slice(), finder, isOrdered: false, hasSentPiece: false };
}

/** Reads the tables one by one. */
function runTables(
  tables: Iterable<FilteredTable | undefined>,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  return runPrefetched(prefetched(tables, context), context);
}

function prefetched(
  tables: Iterable<FilteredTable | undefined>,
  context: TableContext,
): Iterable<FilteredTable | undefined> {
  return prefetchedTables(tables, context.scan, (group) => readsOf(context.run, group));
}

function* runPrefetched(
  tables: Iterable<FilteredTable | undefined>,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  for (const filtered of tables)
    if (filtered === undefined) yield undefined;
    else if (!tryAddCount(context.run, filtered, context.scan)) yield* runTable(filtered, context);
    else {
      if (context.slice.spend(BLOCK_UNITS)) yield undefined;
      if (context.run.isFull) yield* emitAndRestart(context);
    }
}

/** Aggregates the latest values of up to `STEP_TABLES` tables. They keep their order, which decides ties. */
function* runLatest(
  set: TableSet,
  sets: TableSets,
  spec: LatestSpec,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const { tids } = set;
  const needsRows = set.isUniform && !set.isUnfiltered;
  const rows = needsRows ? undefined : yield* readLatest(tids, spec, sets, context.slice);
  const input = rows && new LatestInput(context.run, rows, tids, sets);
  for (let at = 0; at < tids.length; at++) {
    let end = at;
    while (end < tids.length && set.conditionAt(end) === undefined) end++;
    at = input?.add(context.run, at, end) ?? at;
    if (at < tids.length)
      yield* runTable({ table: sets.tableAt(tids[at]!), condition: set.conditionAt(at) }, context);
  }
  if (context.slice.spend(tids.length * BLOCK_UNITS)) yield undefined;
  context.run.updateHeldBytes();
  if (context.run.isFull) yield* emitAndRestart(context);
}

/**
 * Reads the tables that share the first one's condition in batches, if the scan offers that, and
 * the others one by one.
 */
function* runBatches(
  set: TableSet,
  sets: TableSets,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const condition = set.conditionAt(0);
  const isAlike = (at: number): boolean => isSameCondition(set.conditionAt(at), condition);
  const tids = set.isUniform ? set.tids : set.tids.filter((_, at) => isAlike(at));
  const { fragment, colIds, nullsOnly } = context.run;
  const { columns, from, to } = fragment.scan;
  const needsRows = needsRowsOf(fragment, condition);
  const spec = { colIds, columns, from, to, descending: false, nullsOnly, needsRows };
  const batches = tids.length < MIN_BATCH_TABLES.value ? undefined : sets.openBatches(tids, spec);
  if (batches === undefined) return yield* runTables(set.tables(sets), context);
  const aggregate = new BatchAggregate(fragment, tids, condition, sets);
  for (const batch of batches) {
    const units = batch === undefined ? STEP_UNITS : aggregate.add(context.run, batch);
    if (context.slice.spend(units)) yield undefined;
    context.run.updateHeldBytes();
    if (context.run.isFull) yield* emitAndRestart(context);
  }
  if (tids.length < set.tids.length)
    yield* runTables(
      set.tables(sets).filter((_, at) => !isAlike(at)),
      context,
    );
}

/** Aggregates a table from its number of rows, without opening a cursor. Returns false if it must be read. */
function tryAddCount(run: AggregateRun, { table, condition }: FilteredTable, scan: Scan): boolean {
  if (condition !== undefined) return false;
  if (!run.countsOnly || run.bound !== undefined) return false;
  const { from, to } = run.fragment.scan;
  const rows = scan.countRows(table, from, to);
  if (rows === undefined) return false;
  if (rows > 0) run.addCount(rows, run.groupOf(table));
  return true;
}

interface TableContext {
  /**
   * Replaced when it is full. No generator may keep a reference to an earlier run, whose memory is
   * no longer charged to the query.
   */
  run: AggregateRun;
  hasSentPiece: boolean;
  readonly scan: Scan;
  readonly slice: Slice;
  readonly finder: BlockRowsFinder;
  /**
   * Whether the tables are read in the order of their groups, and the empty batch that tells the
   * coordinator so has yet to be sent.
   */
  isOrdered: boolean;
}

/** Reads one table. */
function* runTable(
  filtered: FilteredTable,
  context: TableContext,
): Generator<Uint8Array | undefined> {
  const { scan, slice, finder } = context;
  let { run } = context;
  let origin = run.startTable(filtered.table);
  const reading = filtered.condition === undefined ? run.edge : undefined;
  const scanned = run.wantedPart(filtered.table);
  const { lookBack } = run.fragment;
  const consecutive = lookBack && new ConsecutiveRows(run.fragment, lookBack, filtered, slice);
  if (consecutive !== undefined) yield* consecutive.begin(scan);
  finder.switchTable(scanned, filtered.condition);
  const cursor = scan.open(filtered.table, cursorSpecOf(run, filtered.condition, scanned));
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
      origin = run.startTable(filtered.table);
      group = undefined;
    }
  } finally {
    cursor.close();
  }
  if (consecutive !== undefined) yield* consecutive.end(run);
  // A table without rows in the range has cost something too.
  if (slice.spend(BLOCK_UNITS)) yield undefined;
  if (run.isFull) yield* emitAndRestart(context);
}

/** Sends the partial states, and starts a new run for the remaining rows. */
function* emitAndRestart(
  context: TableContext,
  tableGroup?: number,
  isPiece = true,
): Generator<Uint8Array> {
  if (context.isOrdered) yield encodeBatch({ rows: 0, columns: [] });
  context.isOrdered = false;
  yield* emitPartials(context.run, isPiece);
  context.run = context.run.next(tableGroup);
  context.hasSentPiece = true;
}
