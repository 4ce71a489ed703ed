/** Partitions in memory as the tables of a scan, so that a fragment can run over them at the coordinator. */
import { MAX_BATCH_ROWS } from '@tdnode/common';
import type { Batch } from '@tdnode/common';
import { valueOf } from '../../functions/cells.ts';
import { lowerBound, upperBound } from '../../functions/ranges.ts';
import { sliceVector } from '../../operators/vectors.ts';
import type { BlockCursor, Scan, ScanBlock, ScanSpec, ScanTable } from '../../scan.ts';

/**
 * A colId is a position among the columns of the rows. As a tag, a column has the value of the
 * partition's first row.
 */
export class PartitionScan implements Scan {
  readonly #rows: Batch;
  readonly #bounds: ArrayLike<number>;
  readonly #times: Float64Array;

  /** `times` are stored times, and ascend within each partition. */
  constructor(rows: Batch, bounds: ArrayLike<number>, times: Float64Array) {
    this.#rows = rows;
    this.#bounds = bounds;
    this.#times = times;
  }

  table(uid: number): ScanTable {
    return {
      uid,
      tid: uid + 1,
      name: '',
      tag: (colId) => valueOf(this.#rows.columns[colId]!, this.#bounds[uid]!),
    };
  }

  *childTables(): Generator<ScanTable> {
    for (let uid = 0; uid < this.childTableCount(); uid++) yield this.table(uid);
  }

  childTableCount(): number {
    return this.#bounds.length - 1;
  }

  open({ uid }: ScanTable, spec: ScanSpec): BlockCursor {
    const [first, end] = [this.#bounds[uid]!, this.#bounds[uid + 1]!];
    let from = lowerBound(this.#times, spec.from, first, end);
    let to = upperBound(this.#times, spec.to, first, end);
    return {
      next: () => {
        const rows = Math.min(MAX_BATCH_ROWS, to - from);
        if (rows <= 0) return undefined;
        return this.#block(
          spec.descending ? (to -= rows) : (from += rows) - rows,
          rows,
          spec.colIds,
        );
      },
      close: () => undefined,
    };
  }

  countRows(): undefined {
    return undefined;
  }

  #block(from: number, rows: number, colIds: readonly number[]): ScanBlock {
    const ts = this.#times.subarray(from, from + rows);
    const columns = colIds.map((colId) =>
      sliceVector(this.#rows.columns[colId]!, from, from + rows),
    );
    return {
      rows,
      tsFirst: ts[0]!,
      tsLast: ts[rows - 1]!,
      ts: () => ts,
      column: (i) => columns[i]!,
      stats: () => undefined,
    };
  }
}
