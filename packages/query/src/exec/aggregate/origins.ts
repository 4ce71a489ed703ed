/**
 * Tracks which rows a selector chose, so that other values of those rows, its *companions*, can be
 * sent with its results. In `select max(v), site`, the selector is `max`, and `site` a companion.
 */
import { batchBytes, f64Vector, type F64Vector, type TagValue, type Vector } from '@tdnode/common';
import type { GroupKey } from '@tdnode/contracts';
import { valueOf } from '../../functions/cells.ts';
import { lowerBound } from '../../functions/ranges.ts';
import type { SelectedRows } from '../../operators/block-rows.ts';
import { ascending, takeRows } from '../../operators/vectors.ts';
import type { ScanBlock, ScanTable } from '../../scan.ts';

/** A table and, if some companions are columns, a range of its rows with distinct times. */
interface Origin {
  readonly table: ScanTable;
  readonly rows?: KeptRows;
  readonly from?: number;
  readonly to?: number;
}

/** The selected rows of a block: their times, and each companion that is a column. */
interface KeptRows {
  readonly ts: Float64Array;
  readonly columns: readonly (Vector | undefined)[];
  /** The index of the first of these rows in a `RowRange`. */
  readonly base: number;
}

const ORIGIN_BYTES = 64;
const encoder = new TextEncoder();

/** The origins of one aggregate run, by number. */
export class Origins {
  /** Whether any companion is a column, so that rows have to be kept. */
  readonly keepsRows: boolean;
  heldBytes = 0;
  readonly #companions: readonly GroupKey[];
  readonly #list: Origin[] = [];
  #rows: KeptRows | undefined;

  constructor(companions: readonly GroupKey[]) {
    this.#companions = companions;
    this.keepsRows = companions.some(({ kind }) => kind === 'column');
  }

  /** Registers a table and returns its origin; 0 if there are no companions. */
  ofTable(table: ScanTable): number {
    return this.#companions.length > 0 ? this.#list.push({ table }) - 1 : 0;
  }

  /** Copies the selected rows of a block, which `ofRows` then refers to. */
  keep(block: ScanBlock, { selection, from, count }: SelectedRows): void {
    const rows = selection?.subarray(0, count) ?? ascending(from + count).subarray(from);
    const times = takeRows(f64Vector(block.ts(), 0), rows) as F64Vector;
    const columns = this.#companions.map((source) =>
      source.kind === 'column' ? takeRows(block.column(source.index), rows) : undefined,
    );
    this.#rows = {
      ts: times.data,
      columns,
      base: selection === undefined ? from : 0,
    };
    this.heldBytes +=
      count * 8 +
      batchBytes({ rows: count, columns: columns.filter((vector) => vector !== undefined) });
  }

  /**
   * Registers the rows `[from, to)` of the last kept block, whose table has the origin `table`, and
   * returns their origin.
   */
  ofRows(table: number, from: number, to: number): number {
    const rows = this.#rows!;
    this.heldBytes += ORIGIN_BYTES;
    return (
      this.#list.push({
        table: this.#list[table]!.table,
        rows,
        from: from - rows.base,
        to: to - rows.base,
      }) - 1
    );
  }

  /** Companion `index` of the row that has this origin and time. */
  value(index: number, origin: number, time: number): TagValue {
    const source = this.#companions[index]!;
    const { table, rows, from = 0, to = 0 } = this.#list[origin] ?? {};
    if (table === undefined) return null;
    if (source.kind === 'tbname') return encoder.encode(table.name);
    if (source.kind === 'tag') return table.tag(source.colId);
    return rows === undefined
      ? null
      : valueOf(rows.columns[index]!, lowerBound(rows.ts, time, from, to));
  }
}
