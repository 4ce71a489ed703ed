import { assert, type Vector } from '@tdnode/common';
import type { Program, ScanColumn } from '@tdnode/contracts';
import { evaluate } from '../scalar/evaluate.ts';
import { storedColumns } from '../scalar/program.ts';
import type {
  BlockCursor,
  ColumnStats,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
  TextTest,
  ValueRange,
} from '../scan.ts';
import { ForwardingScan } from './forwarding-scan.ts';

/**
 * Wraps a scan so that it also serves computed columns; returns it unchanged if there are none. A
 * fragment's filter, groups, functions and outputs can thus read expressions like stored columns. A
 * computed column is evaluated at most once per block, on first use.
 */
export function withComputed(scan: Scan, columns: readonly ScanColumn[]): Scan {
  return columns.some(({ program }) => program !== undefined)
    ? new ComputingScan(scan, columns)
    : scan;
}

class ComputingScan extends ForwardingScan {
  readonly #programs: ReadonlyMap<number, Program>;
  /** The ids of the stored columns that must be read. */
  readonly #stored: readonly number[];

  constructor(scan: Scan, columns: readonly ScanColumn[]) {
    super(scan);
    this.#stored = storedColumns(columns);
    this.#programs = new Map(
      columns.flatMap(({ colId, program }) => (program === undefined ? [] : [[colId, program]])),
    );
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const stored = this.#stored;
    const cursor = this.scan.open(table, { ...spec, colIds: stored, nullsOnly: undefined });
    return {
      next: () => {
        const block = cursor.next();
        if (block === undefined) return undefined;
        return new ComputedBlock(block, { table, stored, spec, programs: this.#programs });
      },
      close: () => cursor.close(),
    };
  }

  /** The last-row cache has stored columns only. */
  override lastRow(): undefined {
    return undefined;
  }
}

interface BlockContext {
  readonly table: ScanTable;
  /** The column ids of the underlying block. */
  readonly stored: readonly number[];
  readonly spec: ScanSpec;
  readonly programs: ReadonlyMap<number, Program>;
}

class ComputedBlock implements ScanBlock {
  readonly rows: number;
  readonly tsFirst: number;
  readonly tsLast: number;
  readonly #block: ScanBlock;
  readonly #context: BlockContext;
  readonly #computed: Vector[] = [];

  constructor(block: ScanBlock, context: BlockContext) {
    this.rows = block.rows;
    this.tsFirst = block.tsFirst;
    this.tsLast = block.tsLast;
    this.#block = block;
    this.#context = context;
  }

  get stride(): number {
    return this.#block.stride ?? 0;
  }

  ts(): Float64Array {
    return this.#block.ts();
  }

  column(i: number): Vector {
    const colId = this.#context.spec.colIds[i]!;
    const program = this.#context.programs.get(colId);
    if (program === undefined) return this.#stored(colId);
    const { table } = this.#context;
    return (this.#computed[i] ??= evaluate(
      program,
      {
        column: (input) => this.#stored(input),
        time: () => this.#block.ts(),
        tag: (tag) => table.tag(tag),
        tableName: table.name,
      },
      0,
      this.rows,
    ));
  }

  stats(i: number): ColumnStats | undefined {
    const colId = this.#context.spec.colIds[i]!;
    const program = this.#context.programs.get(colId);
    if (program === undefined) return this.#block.stats(this.#context.stored.indexOf(colId));
    const isTime = program.steps.length === 1 && program.steps[0]!.kind === 'time';
    if (!isTime || program.precision === 'ns') return undefined;
    const { tsFirst, tsLast } = this;
    return { nullCount: 0, sum: NaN, min: tsFirst, max: tsLast, first: tsFirst, last: tsLast };
  }

  test(i: number, range: ValueRange, bits: Int32Array): boolean {
    const at = this.#storedAt(i);
    return at >= 0 && this.#block.test?.(at, range, bits) === true;
  }

  lacks(i: number, text: Uint8Array): boolean {
    const at = this.#storedAt(i);
    return at >= 0 && this.#block.lacks?.(at, text) === true;
  }

  mark(i: number, isWanted: TextTest, mask: Uint8Array): boolean {
    const at = this.#storedAt(i);
    return at >= 0 && this.#block.mark?.(at, isWanted, mask) === true;
  }

  /** The position of column `i` in the underlying block; -1 if it is computed. */
  #storedAt(i: number): number {
    return this.#context.stored.indexOf(this.#context.spec.colIds[i]!);
  }

  #stored(colId: number): Vector {
    const at = this.#context.stored.indexOf(colId);
    assert(at >= 0, 'a program reads columns that were asked for');
    return this.#block.column(at);
  }
}
