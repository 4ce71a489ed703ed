import type { TimeRange } from '@tdnode/contracts';
import type { BlockCursor, Scan, ScanBlock, ScanSpec, ScanTable } from '../../scan.ts';
import { MAX_RANGE_CURSORS } from '../../tuning/thresholds.ts';

/** What to read of a table, apart from the times. */
export type ColumnSpec = Pick<ScanSpec, 'colIds' | 'columns' | 'readsExpired'>;

/** Reads the blocks of one table for ascending ranges of time, which are not known in advance. */
export class RangeBlocks {
  /** The current block, which may begin after the range or end before it. Undefined after the last. */
  block: ScanBlock | undefined;
  /** Counts the blocks, since a cursor may reuse one object for all. */
  position = 0;
  readonly #scan: Scan;
  readonly #table: ScanTable;
  readonly #spec: ColumnSpec;
  readonly #lastTime: number;
  #cursor: BlockCursor | undefined;
  #cursors = 0;

  /** No range ends after `lastTime`. */
  constructor(scan: Scan, table: ScanTable, spec: ColumnSpec, lastTime: number) {
    this.#scan = scan;
    this.#table = table;
    this.#spec = spec;
    this.#lastTime = lastTime;
  }

  /**
   * Moves on to a range that follows all earlier ones. The first ranges each get a cursor; after
   * `MAX_RANGE_CURSORS`, one cursor serves all the rest.
   */
  begin({ from, to }: TimeRange): void {
    if (this.#cursors > MAX_RANGE_CURSORS.value) return;
    const isLast = ++this.#cursors > MAX_RANGE_CURSORS.value;
    this.close();
    const times = { from, to: isLast ? this.#lastTime : to };
    this.#cursor = this.#scan.open(this.#table, { ...this.#spec, ...times, descending: false });
    this.advance();
  }

  advance(): void {
    this.block = this.#cursor!.next();
    this.position++;
  }

  close(): void {
    this.#cursor?.close();
    this.#cursor = undefined;
  }
}
