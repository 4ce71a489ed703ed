import { currentPrefetcher, decodeBatch, encodeBatch } from '@tdnode/common';
import type { DiskReads, Vector } from '@tdnode/common';
import type {
  BlockCursor,
  ColumnStats,
  LatestRows,
  RunBatch,
  ScanBlock,
  ScanSpec,
  ScanTable,
  TableSets,
} from '../../scan.ts';
import { ForwardingScan, withOwnBatches } from './forwarding-scan.ts';

/** What one fragment read. */
export interface ScanCounts extends DiskReads {
  /** Tables whose rows were read or counted. */
  readonly tables: number;
  /** Tables served from their latest values. */
  readonly newestRows: number;
  readonly blocks: number;
  /** Blocks that were not decoded, because their statistics sufficed. */
  readonly pruned: number;
  /** Rows of the blocks that were decoded. */
  readonly rows: number;
}

/** The fields of `ScanCounts`, in wire order. */
const COUNT_FIELDS = [
  'tables',
  'newestRows',
  'blocks',
  'pruned',
  'rows',
  'diskBytes',
  'diskWaitMs',
] as const satisfies readonly (keyof ScanCounts)[];

/** A scan that counts what is read through it, for `explain analyze`. */
export class CountingScan extends ForwardingScan {
  #tables = 0;
  #newestRows = 0;
  #blocks = 0;
  #decoded = 0;
  #rows = 0;
  readonly sets = this.scan.sets && this.#countedSets(this.scan.sets);

  /**
   * Must be called while the fragment runs, because the disk reads come from the current
   * prefetcher.
   */
  counts(): ScanCounts {
    const { diskBytes = 0, diskWaitMs = 0 } = currentPrefetcher() ?? {};
    return {
      tables: this.#tables,
      newestRows: this.#newestRows,
      blocks: this.#blocks,
      pruned: this.#blocks - this.#decoded,
      rows: this.#rows,
      diskBytes,
      diskWaitMs,
    };
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const cursor = this.scan.open(table, spec);
    this.#tables++;
    return {
      next: () => {
        const block = cursor.next();
        if (block === undefined) return undefined;
        this.#blocks++;
        return this.#counted(block);
      },
      close: () => cursor.close(),
    };
  }

  #countedSets(sets: TableSets): TableSets {
    return {
      ...withOwnBatches(sets, (tids, spec) => {
        const batches = sets.openBatches(tids, spec);
        return batches && this.#countedBatches(batches, tids.length);
      }),
      latest: (tids, spec) => {
        const reading = sets.latest(tids, spec);
        return reading && this.#countedLatest(reading);
      },
    };
  }

  *#countedLatest(reading: Generator<undefined, LatestRows>): Generator<undefined, LatestRows> {
    const rows = yield* reading;
    for (const time of rows.times) if (!Number.isNaN(time)) this.#newestRows++;
    return rows;
  }

  *#countedBatches(
    batches: Iterable<RunBatch | undefined>,
    tables: number,
  ): Generator<RunBatch | undefined> {
    this.#tables += tables;
    for (const batch of batches) {
      if (batch !== undefined) this.#blocks++;
      yield batch && { ...batch, block: this.#counted(batch.block) };
    }
  }

  override countRows(table: ScanTable, from: number, to: number): number | undefined {
    const rows = this.scan.countRows(table, from, to);
    if (rows !== undefined) this.#tables++;
    return rows;
  }

  #counted(block: ScanBlock): ScanBlock {
    let isDecoded = false;
    const decoded = (): void => {
      if (isDecoded) return;
      isDecoded = true;
      this.#decoded++;
      this.#rows += block.rows;
    };
    return {
      rows: block.rows,
      tsFirst: block.tsFirst,
      tsLast: block.tsLast,
      ...(block.stride === undefined ? {} : { stride: block.stride }),
      ts: () => {
        decoded();
        return block.ts();
      },
      column: (i: number): Vector => {
        decoded();
        return block.column(i);
      },
      coded: (i) => {
        const column = block.coded?.(i);
        if (column !== undefined) decoded();
        return column;
      },
      test: (i, range, bits) => {
        const isDone = block.test?.(i, range, bits) ?? false;
        if (isDone) decoded();
        return isDone;
      },
      stats: (i: number): ColumnStats | undefined => block.stats(i),
    };
  }
}

/** Encodes the counts as a batch of one row. */
export function encodeCounts(counts: ScanCounts): Uint8Array {
  const columns = COUNT_FIELDS.map((field): Vector => ({
    kind: 'f64',
    data: Float64Array.of(counts[field]),
    nullCount: 0,
  }));
  return encodeBatch({ rows: 1, columns });
}

/** The inverse of `encodeCounts`. */
export function decodeCounts(bytes: Uint8Array): ScanCounts {
  const { columns } = decodeBatch(bytes);
  const entries = COUNT_FIELDS.map((field, i) => {
    const column = columns[i];
    return [field, column?.kind === 'f64' ? column.data[0]! : 0];
  });
  return Object.fromEntries(entries) as Record<keyof ScanCounts, number>;
}
