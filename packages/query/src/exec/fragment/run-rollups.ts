/**
 * Runs an aggregate fragment that names rollups. For each table, the coarsest rollup answers what
 * it can, each finer one gets the times that remain, and raw rows are read for the rest. So a state
 * that is missing or outdated costs time, and does not change the result.
 */
import type { TimeArithmetic } from '@tdnode/common';
import type { AggregateFragment, TimeRange } from '@tdnode/contracts';
import { AggregateRun } from '../aggregate/aggregate-run.ts';
import {
  LatestInput,
  hasFoundAllRows,
  latestSpecOf,
  readLatest,
} from '../aggregate/latest-rows.ts';
import { emitPartials } from '../aggregate/partials.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import type { LatestSpec, Scan, ScanBlock, ScanSpec, ScanTable } from '../../scan.ts';
import { RollupStates } from '../aggregate/rollup-states.ts';

/** The tables whose state tables are looked up together. */
const CHUNK_TABLES = 1024;
/** With more ranges than this, one cursor that skips blocks is cheaper than a cursor for each. */
const CURSORS_MAX = 16;
/** The cost of merging one state of one call, in slice units. */
const STATE_UNITS = 10;

type Steps<Result = void> = Generator<Uint8Array | undefined, Result>;

/** Takes a block that overlaps a range, and returns the work done. */
type AddBlock = (block: ScanBlock, range: TimeRange) => number;

/** Like `runAggregate`. A condition on rows can only ask that some call has a value. */
export function* runRollups(fragment: AggregateFragment, scan: Scan, memory: QueryMemory): Steps {
  const reader = new RollupReader(fragment, scan, memory);
  const chunk: FilteredTable[] = [];
  for (const filtered of tablesOfFragment(fragment, scan, reader.slice)) {
    if (filtered === undefined) yield undefined;
    else if (chunk.push(filtered) === CHUNK_TABLES) yield* reader.add(chunk.splice(0));
  }
  yield* reader.add(chunk);
  yield* reader.finish();
}

class RollupReader {
  readonly slice = new Slice();
  readonly #scan: Scan;
  readonly #sources: readonly RollupStates[];
  readonly #finder: BlockRowsFinder;
  readonly #range: TimeRange;
  readonly #rawSpec: Pick<ScanSpec, 'colIds' | 'columns' | 'readsExpired'>;
  readonly #latestSpec: LatestSpec | undefined;
  #run: AggregateRun;
  /** What is left of the filter for the current table. */
  #condition: FilteredTable['condition'];
  #hasSentPieces = false;

  constructor(fragment: AggregateFragment, scan: Scan, memory: QueryMemory) {
    const { rollups = [], scan: part } = fragment;
    const cutoffOf = (uid: number): number => scan.retention?.(uid).cutoff ?? -Infinity;
    const keptFrom = Math.min(...rollups.flatMap((one) => [one.sourceUid, one.uid]).map(cutoffOf));
    this.#scan = scan;
    this.#sources = rollups.map((rollup) => new RollupStates(fragment, rollup, scan));
    this.#finder = new BlockRowsFinder(part);
    this.#run = new AggregateRun(fragment, memory.claim());
    // Expired rows stay until a rollup has their windows. Until then, they stand in for its states.
    this.#range = { from: Math.max(part.from, keptFrom), to: part.to };
    this.#rawSpec = { colIds: this.#run.colIds, columns: part.columns, readsExpired: true };
    // The states find an older value faster than a search of the raw rows would.
    const latest = latestSpecOf(this.#run);
    this.#latestSpec = latest && { ...latest, skipsNulls: latest.skipsNulls.map(() => false) };
  }

  *add(chunk: readonly FilteredTable[]): Steps {
    if (this.#range.from > this.#range.to) return;
    let stateTables: ReadonlyMap<number, ScanTable>[] | undefined;
    const all = chunk.map(({ table }) => table);
    for (const { table, condition } of chunk) {
      this.#condition = condition;
      const isAnswered =
        this.#run.edge === 'newest' &&
        ((yield* this.#addLatest(table)) || this.#addNewestRows(table));
      if (!isAnswered) {
        stateTables ??= this.#sources.map((source) => source.tablesOf(all));
        yield* this.#addTable(table, stateTables);
      }
      yield* this.#spend(BLOCK_UNITS);
    }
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
  #addNewestRows(table: ScanTable): boolean {
    const run = this.#run;
    const cursor = this.#scan.open(table, { ...this.#rawSpec, ...this.#range, descending: true });
    try {
      const block = cursor.next();
      if (block === undefined || !hasFoundAllRows(run, block)) return false;
      this.#addRows(table, block, this.#range);
      return true;
    } finally {
      cursor.close();
    }
  }

  *#addTable(table: ScanTable, stateTables: readonly ReadonlyMap<number, ScanTable>[]): Steps {
    let ranges: readonly TimeRange[] = [this.#range];
    for (const [i, source] of this.#sources.entries()) {
      const states = stateTables[i]!.get(table.uid);
      if (states === undefined) continue;
      const covered: Covered[] = [];
      yield* this.#read(states, source.spec, ranges, (block, range) =>
        this.#addStates({ table, source, covered }, block, range),
      );
      ranges = uncovered(ranges, covered, source.times);
    }
    yield* this.#read(table, this.#rawSpec, ranges, (block, range) =>
      this.#addRows(table, block, range),
    );
  }

  /** Passes each block of a table to `add`, once for each of the ascending ranges that it overlaps. */
  *#read(
    table: ScanTable,
    {
      colIds,
      columns,
      readsExpired = false,
    }: Pick<ScanSpec, 'colIds' | 'columns' | 'readsExpired'>,
    all: readonly TimeRange[],
    add: AddBlock,
  ): Steps {
    for (const ranges of all.length > CURSORS_MAX ? [all] : all.map((range) => [range])) {
      const [from, to] = [ranges[0]!.from, ranges.at(-1)!.to];
      const spec = { colIds, columns, from, to, descending: false, readsExpired };
      const cursor = this.#scan.open(table, spec);
      try {
        let first = 0;
        for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
          let units = BLOCK_UNITS;
          while (first < ranges.length && ranges[first]!.to < block.tsFirst) first++;
          for (let at = first; at < ranges.length && ranges[at]!.from <= block.tsLast; at++)
            units += add(block, ranges[at]!);
          yield* this.#spend(units);
        }
      } finally {
        cursor.close();
      }
    }
  }

  #addRows(table: ScanTable, block: ScanBlock, { from, to }: TimeRange): number {
    const run = this.#run;
    this.#finder.switchTable({ from, to, columns: run.fragment.scan.columns }, this.#condition);
    const rows = this.#finder.find(block);
    if (rows.count === 0) return 0;
    return run.addBlock(block, rows, run.groupOf(table), run.originOf(table));
  }

  /** Merges the usable states whose windows lie within a range, and adds their times to `covered`. */
  #addStates(
    { table, source, covered }: { table: ScanTable; source: RollupStates; covered: Covered[] },
    block: ScanBlock,
    { from, to }: TimeRange,
  ): number {
    const run = this.#run;
    const { aggregators } = run;
    const starts = block.ts();
    const partials = source.partialsOf(block);
    const origin = run.originOf(table);
    const wanted = this.#condition && source.withValues(block);
    const overflows = source.overflowsIn(block);
    let group: number | undefined;
    let stretch = covered.at(-1);
    for (let row = 0; row < block.rows; row++) {
      if (starts[row]! < from) continue;
      const window = source.windowAt(starts[row]!);
      if (window.last > to) break;
      if (window.targets.length === 0) continue;
      if (overflows?.[row] === 1) {
        // Its rows may still add up to a sum that fits, together with those of other windows.
        source.requireFinerData(window);
        continue;
      }
      if (stretch?.end === window.start) stretch.end = window.end;
      else covered.push((stretch = { start: window.start, end: window.end }));
      if (wanted?.[row] === 0) continue;
      group ??= run.groupOf(table);
      for (const target of window.targets) {
        const slot = run.slot(group, target);
        for (const call of window.calls)
          aggregators[call]!.merge(slot, partials[call]!, row, origin);
      }
    }
    return block.rows * aggregators.length * STATE_UNITS;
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

/** Consecutive windows whose states were merged: the times `[start, end)`. */
interface Covered {
  readonly start: number;
  end: number;
}

/** The rest of the ranges. Both lists ascend, and each stretch lies within one range. */
function uncovered(
  ranges: readonly TimeRange[],
  covered: readonly Covered[],
  times: TimeArithmetic,
): TimeRange[] {
  const rest: TimeRange[] = [];
  let at = 0;
  for (const range of ranges) {
    let { from } = range;
    for (; at < covered.length && covered[at]!.start <= range.to; at++) {
      const { start, end } = covered[at]!;
      if (from < start) rest.push({ from, to: times.add(start, -1) });
      from = end;
    }
    if (from <= range.to) rest.push({ from, to: range.to });
  }
  return rest;
}
