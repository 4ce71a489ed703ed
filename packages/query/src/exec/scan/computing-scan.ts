import type { Reach, TablePrefetch } from '@tdnode/common';
import type { Condition, Program, ScanColumn } from '@tdnode/contracts';
import { readsTable, storedColumns } from '../../scalar/program.ts';
import { Temporaries } from '../../scalar/temporaries.ts';
import type {
  BatchRuns,
  BlockCursor,
  RunBatch,
  Scan,
  ScanSpec,
  ScanTable,
  TableSets,
} from '../../scan.ts';
import { BlockPrograms } from './block-programs.ts';
import { ComputedBlock, type BlockContext, type TableRows } from './computed-block.ts';
import { ForwardingScan, withOwnBatches } from './forwarding-scan.ts';

/**
 * Wraps a scan so that it also serves computed columns; returns it unchanged if there are none. A
 * fragment's filter, groups, functions and outputs can thus read expressions like stored columns. A
 * computed column is evaluated at most once per block, on first use. A row for which it fails is an
 * error only if it is in the time range and passes the filter.
 *
 * With `closesCursors`, the caller promises to close each cursor on every path. Computed numbers then
 * stay in borrowed memory until the next block, and are not copied.
 */
export function withComputed(
  scan: Scan,
  columns: readonly ScanColumn[],
  filter: Condition | undefined,
  closesCursors = false,
): Scan {
  return columns.some(({ program }) => program !== undefined)
    ? new ComputingScan(scan, columns, filter, closesCursors)
    : scan;
}

class ComputingScan extends ForwardingScan {
  readonly #programs: ReadonlyMap<number, Program>;
  readonly #runner = new BlockPrograms();
  /** The stored columns that must be read. */
  readonly #stored: Pick<ScanSpec, 'colIds' | 'columns'>;
  readonly #columns: readonly ScanColumn[];
  readonly #filter: Condition | undefined;
  readonly #closesCursors: boolean;

  constructor(
    scan: Scan,
    columns: readonly ScanColumn[],
    filter: Condition | undefined,
    closesCursors: boolean,
  ) {
    super(scan);
    this.#columns = columns;
    this.#filter = filter;
    this.#closesCursors = closesCursors;
    const stored = storedColumns(columns);
    this.#stored = { colIds: stored.map(({ colId }) => colId), columns: stored };
    this.#programs = new Map(
      columns.flatMap(({ colId, program }) => (program === undefined ? [] : [[colId, program]])),
    );
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const cursor = this.scan.open(table, this.#storedSpec(spec));
    const context = this.#contextOf(table, spec);
    return {
      next: () => {
        context.keeper?.release();
        const block = cursor.next();
        return block && new ComputedBlock(block, context);
      },
      close: () => {
        context.keeper?.release();
        cursor.close();
      },
    };
  }

  override prefetch(tids: Uint32Array, spec: ScanSpec, reach: Reach): TablePrefetch | undefined {
    return super.prefetch(tids, this.#storedSpec(spec), reach);
  }

  /** Undefined if a program reads tags or the name, which differ within a block of many tables. */
  get sets(): TableSets | undefined {
    const { sets } = this.scan;
    if (sets === undefined || [...this.#programs.values()].some(readsTable)) return undefined;
    return withOwnBatches(sets, (tids, spec) => {
      const batches = sets.openBatches(tids, this.#storedSpec(spec));
      return batches && this.#computedBatches(batches, spec, (at) => sets.tableAt(tids[at]!));
    });
  }

  *#computedBatches(
    batches: Iterable<RunBatch | undefined>,
    spec: ScanSpec,
    tableAt: (position: number) => ScanTable,
  ): Generator<RunBatch | undefined> {
    // No program reads the table, so any will do.
    const context = this.#contextOf(tableAt(0), spec);
    try {
      for (const batch of batches) {
        yield batch && computedBatch(batch, context, tableAt);
        context.keeper?.release();
      }
    } finally {
      context.keeper?.release();
    }
  }

  #storedSpec(spec: ScanSpec): ScanSpec {
    const { colIds, columns } = this.#stored;
    return { ...spec, colIds, columns, nullsOnly: undefined, needsRows: undefined };
  }

  #contextOf(table: ScanTable, spec: ScanSpec): BlockContext {
    return {
      table,
      stored: this.#stored.colIds,
      spec,
      programs: this.#programs,
      runner: this.#runner,
      keeper: this.#closesCursors ? new Temporaries() : undefined,
      columns: this.#columns,
      filter: this.#filter,
    };
  }
}

function computedBatch(
  batch: RunBatch,
  context: BlockContext,
  tableAt: (position: number) => ScanTable,
): RunBatch {
  let known: BatchRuns | undefined;
  const runs = (): BatchRuns => (known ??= batch.runs());
  const rowsOfTables = (): TableRows[] => {
    const { count, table, from, to } = runs();
    return Array.from({ length: count }, (_, i) => ({
      table: tableAt(table[i]!),
      from: from[i]!,
      to: to[i]!,
    }));
  };
  const block = new ComputedBlock(batch.block, context, rowsOfTables);
  return { block, isWhole: batch.isWhole, runs };
}
