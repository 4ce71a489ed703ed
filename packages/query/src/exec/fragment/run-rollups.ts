/**
 * Runs an aggregate fragment that names rollups. For each table, the coarsest rollup answers what
 * it can, each finer one gets the times that remain, and raw rows are read for the rest. So a state
 * that is missing or outdated costs time, and does not change the result.
 *
 * For example, with rollups by hour and by minute, a query from 09:58:30 to 12:00 reads:
 *
 *     09:58:30 to 09:59    raw rows
 *     09:59    to 10:00    one state of a minute
 *     10:00    to 12:00    two states of an hour
 *
 * States and rows are added in the order of their times, which counters and `twa` need.
 */
import { prefetchedInGroups, type TablePrefetch, type Vector } from '@tdnode/common';
import type { AggregateFragment, LookBackRange, Program, TimeRange } from '@tdnode/contracts';
import { grownInts } from '../../functions/aggregator.ts';
import { NO_INTS } from '../../functions/short-arrays.ts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { programsOfKeys } from '../../rollup/computed-keys.ts';
import { valuesAtTimes } from '../../scalar/evaluate.ts';
import type { LatestSpec, Scan, ScanBlock, ScanTable } from '../../scan.ts';
import { MIN_TIME } from '../../types/all-time.ts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import { ConsecutiveRows } from '../aggregate/consecutive-rows.ts';
import {
  LatestInput,
  hasFoundAllRows,
  latestSpecOf,
  readLatest,
} from '../aggregate/latest-rows.ts';
import { emitPartials } from '../aggregate/partials.ts';
import { RollupStates, type StateWindow } from '../aggregate/rollup-states.ts';
import { StateBlock } from '../aggregate/state-block.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { RangeBlocks, type ColumnSpec } from '../scan/range-blocks.ts';
import { prefetchTables } from '../scan/prefetched-tables.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';
import { ROLLUP_CHUNK_TABLES } from '../../tuning/thresholds.ts';

/** The cost of merging one state of one call, in slice units. */
const STATE_UNITS = 10;

type Steps<Result = void> = Generator<Uint8Array | undefined, Result>;

/** `rows` also serves the fragment's computed columns, which tables of states lack. */
export interface RollupScans {
  readonly rows: Scan;
  readonly states: Scan;
}

/** One rollup's states of the current table. */
interface Tier {
  readonly source: RollupStates;
  readonly table: ScanTable;
  readonly blocks: RangeBlocks;
  current?: StateBlock;
  /** For each key that is computed, its value for each state of the current block. */
  keys?: readonly (Vector | undefined)[] | undefined;
}

/** The table that is being read. */
interface TableRead extends FilteredTable {
  /** The coarsest first. */
  readonly tiers: readonly Tier[];
  readonly rows: RangeBlocks;
  readonly consecutive: ConsecutiveRows | undefined;
}

/**
 * Like `runAggregate`. The only condition on rows that it supports is that some call has a value.
 */
export function* runRollups(
  fragment: AggregateFragment,
  scans: RollupScans,
  memory: QueryMemory,
): Steps {
  const reader = new RollupReader(fragment, scans, memory);
  const chunk: FilteredTable[] = [];
  for (const filtered of tablesOfFragment(fragment, scans.rows, reader.slice)) {
    if (filtered === undefined) yield undefined;
    else if (chunk.push(filtered) === ROLLUP_CHUNK_TABLES.value) yield* reader.add(chunk.splice(0));
  }
  yield* reader.add(chunk);
  yield* reader.finish();
}

class RollupReader {
  readonly slice = new Slice();
  readonly #scan: Scan;
  readonly #stateScan: Scan;
  readonly #sources: readonly RollupStates[];
  readonly #finder: BlockRowsFinder;
  readonly #range: TimeRange;
  readonly #lookBack: LookBackRange | undefined;
  readonly #rawSpec: ColumnSpec;
  readonly #latestSpec: LatestSpec | undefined;
  readonly #keyPrograms: readonly (Program | undefined)[];
  #run: AggregateRun;
  /** The group of each state of a block, if keys are computed. */
  #stateGroups = NO_INTS;
  #hasSentPieces = false;

  constructor(
    fragment: AggregateFragment,
    { rows: scan, states }: RollupScans,
    memory: QueryMemory,
  ) {
    const { rollups = [], scan: part, lookBack } = fragment;
    const cutoffOf = (uid: number): number => scan.retention?.(uid).cutoff ?? -Infinity;
    const keptFrom = Math.min(...rollups.flatMap((one) => [one.sourceUid, one.uid]).map(cutoffOf));
    this.#scan = scan;
    this.#stateScan = states;
    this.#sources = rollups.map((rollup) => new RollupStates(fragment, rollup, states));
    this.#finder = new BlockRowsFinder(part);
    this.#run = new AggregateRun(fragment, memory.claim());
    this.#keyPrograms = programsOfKeys(fragment);
    // Expired rows stay until a rollup has their windows. Until then, they stand in for its states.
    this.#range = { from: Math.max(part.from, keptFrom), to: part.to };
    this.#lookBack = lookBack && { ...lookBack, from: Math.max(lookBack.from, keptFrom) };
    this.#rawSpec = { colIds: this.#run.colIds, columns: part.columns, readsExpired: true };
    // Only the newest row is looked at. If it has a NULL, the states find an older value faster
    // than a search of the raw rows would.
    const latest = latestSpecOf(this.#run);
    this.#latestSpec = latest && { ...latest, skipsNulls: latest.skipsNulls.map(() => false) };
  }

  *add(chunk: readonly FilteredTable[]): Steps {
    if (this.#range.from > this.#range.to) return;
    let stateTables: ReadonlyMap<number, ScanTable>[] | undefined;
    const all = chunk.map(({ table }) => table);
    const statesOfAll = (): ReadonlyMap<number, ScanTable>[] =>
      (stateTables ??= this.#sources.map((source) => source.tablesOf(all)));
    const tables = prefetchedInGroups(chunk, (group) => this.#prefetch(group, statesOfAll));
    for (const filtered of tables) {
      if (filtered === undefined) {
        yield undefined;
        continue;
      }
      const isAnswered =
        this.#run.edge === 'newest' &&
        ((yield* this.#addLatest(filtered.table)) || this.#addNewestRows(filtered));
      if (!isAnswered) yield* this.#addTable(filtered, statesOfAll());
      yield* this.#spend(BLOCK_UNITS);
    }
  }

  /** Loads the newest raw rows if those are likely to answer, and otherwise the states. */
  #prefetch(
    group: readonly FilteredTable[],
    statesOfAll: () => readonly ReadonlyMap<number, ScanTable>[],
  ): TablePrefetch[] {
    const tables = group.map(({ table }) => table);
    if (this.#run.edge === 'newest') {
      const spec = { ...this.#rawSpec, ...this.#range, descending: true };
      return prefetchTables(tables, this.#scan, { spec, reach: 'start' });
    }
    return this.#sources.flatMap((source, i) => {
      const states = tables.flatMap(({ uid }) => statesOfAll()[i]!.get(uid) ?? []);
      const spec = { ...source.spec, ...this.#range, descending: false };
      return prefetchTables(states, this.#stateScan, { spec, reach: 'all' });
    });
  }

  *finish(): Steps {
    yield* emitPartials(this.#run, this.#hasSentPieces);
  }

  /** Answers `last` from the table's newest row, if that has a value for every call. */
  *#addLatest({ tid }: ScanTable): Steps<boolean> {
    const { sets } = this.#scan;
    const spec = this.#latestSpec;
    const tids = Uint32Array.of(tid);
    const rows = spec && sets && (yield* readLatest(tids, spec, sets, this.slice));
    if (rows === undefined) return false;
    const input = new LatestInput(this.#run, rows, tids, sets!);
    if (!input.isComplete(0)) return false;
    input.add(this.#run, 0, 1);
    return true;
  }

  /** Answers `last` from the newest block of raw rows, if they have a value for every call. */
  #addNewestRows({ table, condition }: FilteredTable): boolean {
    const run = this.#run;
    const cursor = this.#scan.open(table, { ...this.#rawSpec, ...this.#range, descending: true });
    try {
      const block = cursor.next();
      if (block === undefined || !hasFoundAllRows(run, block)) return false;
      this.#finder.switchTable({ ...this.#range, columns: run.fragment.scan.columns }, condition);
      const rows = this.#finder.find(block);
      if (rows.count > 0) run.addBlock(block, rows, run.groupOf(table), run.originOf(table));
      return true;
    } finally {
      cursor.close();
    }
  }

  *#addTable(
    filtered: FilteredTable,
    stateTables: readonly ReadonlyMap<number, ScanTable>[],
  ): Steps {
    const { to } = this.#range;
    const tiers = this.#sources.flatMap((source, i): Tier[] => {
      const table = stateTables[i]!.get(filtered.table.uid);
      if (table === undefined) return [];
      return [{ source, table, blocks: new RangeBlocks(this.#stateScan, table, source.spec, to) }];
    });
    const rows = new RangeBlocks(this.#scan, filtered.table, this.#rawSpec, to);
    const lookBack = this.#lookBack;
    const consecutive =
      lookBack && new ConsecutiveRows(this.#run.fragment, lookBack, filtered, this.slice);
    if (consecutive !== undefined) {
      yield* consecutive.begin(this.#scan, true);
      for (const tier of tiers) yield* this.#lookBackInStates(tier, consecutive);
    }
    try {
      yield* this.#addRange({ ...filtered, tiers, rows, consecutive }, 0, this.#range);
    } finally {
      rows.close();
      for (const { blocks } of tiers) blocks.close();
    }
  }

  /** Finds the values before the range in the final states, from the newest back. */
  *#lookBackInStates({ source, table }: Tier, consecutive: ConsecutiveRows): Steps {
    const before = Math.min(source.finalBefore, this.#range.from);
    if (before <= Math.max(consecutive.wantedFrom, MIN_TIME)) return;
    const times = { from: MIN_TIME, to: source.times.add(before, -1) };
    const cursor = this.#stateScan.open(table, { ...source.spec, ...times, descending: true });
    try {
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const starts = block.ts();
        const partials = source.partialsOf(block);
        for (let row = block.rows - 1; row >= 0; row--) {
          if (starts[row]! > times.to) continue;
          consecutive.beginAfterState(partials, row);
          if (starts[row]! <= consecutive.wantedFrom) return;
        }
        yield* this.#spend(block.rows * STATE_UNITS);
      }
    } finally {
      cursor.close();
    }
  }

  /** Adds the usable states of a tier within a range, and what the finer tiers have between them. */
  *#addRange(read: TableRead, tierAt: number, range: TimeRange): Steps {
    const tier = read.tiers[tierAt];
    if (tier === undefined) return yield* this.#addRows(read, range);
    const { source, blocks } = tier;
    const { to } = range;
    let { from } = range;
    blocks.begin(range);
    while (blocks.block !== undefined && blocks.block.tsFirst <= to) {
      const { block } = blocks;
      const states = block.tsLast < from ? undefined : this.#statesOf(block, tier, read.table);
      for (let next = states?.seek(from, to); next !== undefined; next = states!.seek(from, to)) {
        if (from < next.start)
          yield* this.#addRange(read, tierAt + 1, { from, to: source.times.add(next.start, -1) });
        from = this.#mergeStates(read, tier, next, to);
      }
      // A later range may need the rest of the block.
      if (block.tsLast > to) break;
      yield* this.#spend(BLOCK_UNITS + block.rows * this.#run.calls.length * STATE_UNITS);
      blocks.advance();
    }
    if (from <= to) yield* this.#addRange(read, tierAt + 1, { from, to });
  }

  /** The tier's current block, which is converted when it is first needed. */
  #statesOf(block: ScanBlock, tier: Tier, table: ScanTable): StateBlock {
    if (tier.current?.position === tier.blocks.position) return tier.current;
    tier.current = new StateBlock(block, tier.source, tier.blocks.position);
    if (!this.#run.groupsByColumn) return tier.current;
    const starts = block.ts().subarray(0, block.rows);
    const { from, to } = this.#range;
    const isInRange = (row: number): boolean => starts[row]! >= from && starts[row]! <= to;
    tier.keys = this.#keyPrograms.map((key) => key && valuesAtTimes(key, table, starts, isInRange));
    return tier.current;
  }

  /** Merges a state and those that follow it without a gap, up to `to`. Returns the end of the last. */
  #mergeStates(read: TableRead, tier: Tier, first: StateWindow, to: number): number {
    const run = this.#run;
    const { aggregators } = run;
    const states = tier.current!;
    const { partials } = states;
    const origin = run.originOf(read.table);
    const tableGroup = run.groupOf(read.table);
    let end = first.start;
    for (
      let window: StateWindow | undefined = first;
      window?.start === end;
      window = states.seek(end, to)
    ) {
      const { row } = states;
      ({ end } = window);
      if (read.condition !== undefined && !states.hasValue) continue;
      read.consecutive?.stepIntoState(partials, row);
      const group =
        tier.keys === undefined ? tableGroup : this.#groupAt(tier.keys, row, tableGroup);
      for (const target of window.targets) {
        const slot = run.slot(group, target);
        for (const call of window.calls)
          aggregators[call]!.merge(slot, partials[call]!, row, origin);
      }
    }
    return end;
  }

  #groupAt(keys: readonly (Vector | undefined)[], row: number, tableGroup: number): number {
    this.#stateGroups = grownInts(this.#stateGroups, row + 1);
    this.#run.groups.groupAll(keys, row, row + 1, this.#stateGroups, tableGroup);
    return this.#stateGroups[row]!;
  }

  *#addRows({ table, condition, rows: blocks, consecutive }: TableRead, range: TimeRange): Steps {
    const { columns } = this.#run.fragment.scan;
    blocks.begin(range);
    while (blocks.block !== undefined && blocks.block.tsFirst <= range.to) {
      const { block } = blocks;
      const run = this.#run;
      this.#finder.switchTable({ from: range.from, to: range.to, columns }, condition);
      const rows = block.tsLast < range.from ? undefined : this.#finder.find(block);
      let units = BLOCK_UNITS;
      if (rows !== undefined && rows.count > 0) {
        const whole = consecutive === undefined ? block : yield* consecutive.add(run, block, rows);
        units += run.addBlock(whole, rows, run.groupOf(table), run.originOf(table));
      }
      yield* this.#spend(units);
      // A later range may need the rest of the block.
      if (block.tsLast > range.to) return;
      blocks.advance();
    }
  }

  /** Ends the time slice, and sends the partial states, if either is due. */
  *#spend(units: number): Steps {
    if (this.slice.spend(units)) yield undefined;
    this.#run.updateHeldBytes();
    if (!this.#run.isFull) return;
    yield* emitPartials(this.#run, true);
    this.#run = this.#run.next();
    this.#hasSentPieces = true;
  }
}
