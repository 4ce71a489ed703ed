import type { CodedColumn, Vector } from '@tdnode/common';
import { NO_INPUT, TIME_INPUT, type FunctionCall, type GroupKey } from '@tdnode/contracts';
import { NO_DOUBLES } from '../../functions/short-arrays.ts';
import type { SelectedRows } from '../../operators/block-rows.ts';
import { Gatherer } from '../../operators/gather.ts';
import type { KeyVector } from '../../operators/key-table.ts';
import type { BlockSummary, ColumnStats, ScanBlock } from '../../scan.ts';
import { BlockRange } from '../scan/block-range.ts';

/** The input of a call without one, such as `count(*)`. */
export const NO_VECTOR: Vector = { kind: 'f64', data: NO_DOUBLES, nullCount: 0 };

/**
 * The selected rows of the current block, made contiguous: their times, and the values of each call
 * and key. A column is decoded and gathered on first use, once for all calls that read it.
 */
export class BlockInputs {
  readonly range = new BlockRange();
  #block: ScanBlock | undefined;
  #rows: SelectedRows | undefined;
  /** By column. */
  readonly #gatherers: Gatherer[] = [];
  #vectors: (Vector | undefined)[] = [];
  #coded: (CodedColumn | undefined)[] = [];

  get block(): ScanBlock {
    return this.#block!;
  }

  get rows(): SelectedRows {
    return this.#rows!;
  }

  open(block: ScanBlock, rows: SelectedRows): void {
    this.#block = block;
    this.#rows = rows;
    this.range.open(block, rows);
    if (this.#vectors.length > 0) this.#vectors = [];
    if (this.#coded.length > 0) this.#coded = [];
  }

  ofCall({ input }: FunctionCall): Vector {
    if (input === NO_INPUT) return NO_VECTOR;
    if (input === TIME_INPUT) return { kind: 'f64', data: this.range.ts, nullCount: 0 };
    return this.#column(input);
  }

  /** Undefined unless the block has the call's input as a dictionary. */
  codedOfCall({ input }: FunctionCall): CodedColumn | undefined {
    return input === NO_INPUT || input === TIME_INPUT ? undefined : this.#codedColumn(input);
  }

  ofKey(key: GroupKey): KeyVector {
    if (key.kind !== 'column') return undefined;
    return this.#codedColumn(key.index) ?? this.#column(key.index);
  }

  #column(index: number): Vector {
    const known = this.#vectors[index];
    if (known !== undefined) return known;
    const { selection, count } = this.rows;
    let vector = this.block.column(index);
    if (selection !== undefined) vector = this.#gatherer(index).vector(vector, selection, count);
    this.#vectors[index] = vector;
    return vector;
  }

  #codedColumn(index: number): CodedColumn | undefined {
    const known = this.#coded[index];
    if (known !== undefined) return known;
    const { selection, count } = this.rows;
    let coded = this.block.coded?.(index);
    if (coded === undefined) return undefined;
    if (selection !== undefined) coded = this.#gatherer(index).coded(coded, selection, count);
    this.#coded[index] = coded;
    return coded;
  }

  #gatherer(index: number): Gatherer {
    return (this.#gatherers[index] ??= new Gatherer());
  }
}

/** The input vector of a call for all rows of a block. */
export function inputOf(call: FunctionCall, block: ScanBlock): Vector {
  if (call.input === NO_INPUT) return NO_VECTOR;
  if (call.input === TIME_INPUT) return { kind: 'f64', data: block.ts(), nullCount: 0 };
  return block.column(call.input);
}

export function statsOf(call: FunctionCall, block: BlockSummary): ColumnStats | undefined {
  if (call.input === NO_INPUT) return undefined;
  if (call.input !== TIME_INPUT) return block.stats(call.input);
  const { tsFirst, tsLast } = block;
  return { nullCount: 0, sum: NaN, min: tsFirst, max: tsLast, first: tsFirst, last: tsLast };
}
