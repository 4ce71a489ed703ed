import { decodeBatch, encodeBatch } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import type {
  BlockCursor,
  ColumnStats,
  RunBatch,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
} from '../../scan.ts';
import { ForwardingScan } from './forwarding-scan.ts';

/** What one fragment read. */
export interface ScanCounts {
  /** Tables whose rows were read or counted. */
  readonly tables: number;
  /** Tables served from the last-row cache. */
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
] as const satisfies readonly (keyof ScanCounts)[];

/** A scan that counts what is read through it, for `explain analyze`. */
export class CountingScan extends ForwardingScan {
  #tables = 0;
  #newestRows = 0;
  #blocks = 0;
  #decoded = 0;
  #rows = 0;

  counts(): ScanCounts {
    return {
      tables: this.#tables,
      newestRows: this.#newestRows,
      blocks: this.#blocks,
      pruned: this.#blocks - this.#decoded,
      rows: this.#rows,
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

  openBatches(tids: readonly number[], spec: ScanSpec): Iterable<RunBatch | undefined> | undefined {
    const batches = this.scan.openBatches?.(tids, spec);
    return batches && this.#countedBatches(batches, tids.length);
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

  override lastRow(table: ScanTable, colIds: readonly number[]): ReturnType<Scan['lastRow']> {
    const row = this.scan.lastRow(table, colIds);
    if (row !== undefined) this.#newestRows++;
    return row;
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
  const numbers = columns.map((column) => (column.kind === 'f64' ? column.data[0]! : 0));
  const [tables, newestRows, blocks, pruned, rows] = numbers as [
    number,
    number,
    number,
    number,
    number,
  ];
  return { tables, newestRows, blocks, pruned, rows };
}
