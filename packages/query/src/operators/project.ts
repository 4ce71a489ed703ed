import {
  BATCH_BYTES,
  SqlType,
  batchRows,
  encodeBatch,
  isStringType,
  type CodedColumn,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import type { RowOutput, ScanColumn } from '@tdnode/contracts';
import { valueOfTable as computedOfTable } from '../scalar/evaluate.ts';
import type { ScanBlock, ScanTable } from '../scan.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { shortDictionaryOf } from './codes.ts';
import { ROWS_PER_PICKED_STRING, TEXT_ROWS } from '../tuning/thresholds.ts';

const encoder = new TextEncoder();

/** Rows of one block to append: `[from, to)`, or `selection[from, to)` if there is a selection. */
export interface BlockRows {
  readonly selection: Uint32Array | undefined;
  readonly from: number;
  readonly to: number;
}

/** A block's column for each output; undefined for one that is the same for all rows of a table. */
export type BlockColumns = readonly (Vector | CodedColumn | undefined)[];

/** Type of an output of a rows fragment. */
export function outputType(output: RowOutput, columns: readonly ScanColumn[]): SqlType {
  switch (output.kind) {
    case 'time':
      return SqlType.TIMESTAMP;
    case 'column':
      return columns[output.index]!.type;
    case 'tag':
      return output.type;
    case 'tbname':
      return SqlType.BINARY;
    case 'constant':
    case 'computed':
      return output.type;
  }
}

/** The bytes of string constants in each row. */
function constantBytes(outputs: readonly RowOutput[]): number {
  let bytes = 0;
  for (const output of outputs)
    if (output.kind === 'constant' && output.value instanceof Uint8Array)
      bytes += output.value.length;
  return bytes;
}

/**
 * Builds the output rows of a projection from blocks, with one builder per column, and encodes them
 * as batches.
 */
export class Projector {
  readonly #outputs: readonly RowOutput[];
  readonly #types: readonly SqlType[];
  readonly #builders: readonly ColumnBuilder[];
  /** The builders of string columns, whose size can end a batch early. */
  readonly #texts: readonly ColumnBuilder[];
  readonly #capacity: number;
  #rows = 0;
  /** The most rows to append at a time, which is less for tables with long tags. */
  #textRows = TEXT_ROWS.value;

  /** With `maxRows`, a result that is known to be small takes no memory for a whole batch. */
  constructor(outputs: readonly RowOutput[], columns: readonly ScanColumn[], maxRows = Infinity) {
    this.#outputs = outputs;
    const rows = Math.min(batchRows(outputs.length, constantBytes(outputs)), maxRows);
    this.#capacity = rows;
    const types = outputs.map((output) => outputType(output, columns));
    this.#types = types;
    this.#builders = types.map((type) => new ColumnBuilder(rows, type));
    this.#texts = this.#builders.filter((_, i) => isStringType(types[i]!));
  }

  /** The number of rows that may be appended. At 0, `take` must be called. */
  get remainingCapacity(): number {
    const rows = this.#capacity - this.#rows;
    if (this.#texts.length === 0) return rows;
    let bytes = 0;
    for (const builder of this.#texts) bytes += builder.byteSize;
    return bytes >= BATCH_BYTES ? 0 : Math.min(rows, this.#textRows);
  }

  get rows(): number {
    return this.#rows;
  }

  /** The values of the outputs that are constant per table: tags, name and constants. */
  valuesOf(table: ScanTable): readonly TagValue[] {
    const values = this.#outputs.map((output) => valueOfTable(output, table));
    let bytes = 0;
    for (const value of values) if (value instanceof Uint8Array) bytes += value.length;
    this.#textRows = Math.min(this.#textRows, batchRows(1, bytes));
    return values;
  }

  /**
   * The columns of the outputs that come from a block, of which `count` rows will be appended. If
   * those are few, strings are not decoded for the others.
   */
  vectorsOf(block: ScanBlock, count = block.rows): BlockColumns {
    const areFew = count * ROWS_PER_PICKED_STRING.value <= block.rows;
    return this.#outputs.map((output, i) => {
      const isPicked = areFew && output.kind === 'column' && isStringType(this.#types[i]!);
      const coded = isPicked ? shortDictionaryOf(block, output.index) : undefined;
      return coded ?? vectorOfBlock(output, block);
    });
  }

  /** Appends at most `remainingCapacity` rows of a block. */
  append(rows: BlockRows, vectors: BlockColumns, values: readonly TagValue[]): void {
    const { selection, from, to } = rows;
    for (let i = 0; i < this.#builders.length; i++) {
      const builder = this.#builders[i]!;
      const vector = vectors[i];
      if (vector === undefined) builder.appendValue(values[i]!, to - from);
      else if (vector.kind === 'coded') appendCoded(builder, vector, rows);
      else if (selection === undefined) builder.appendRange(vector, from, to);
      else builder.appendSelected(vector, selection, from, to);
    }
    this.#rows += to - from;
  }

  /** The rows so far, sharing memory with the builders. */
  vectors(): Vector[] {
    return this.#builders.map((builder) => builder.finish());
  }

  /** Encodes the rows as a batch, and starts a new one. */
  take(): Uint8Array {
    const bytes = encodeBatch({ rows: this.#rows, columns: this.vectors() });
    for (const builder of this.#builders) builder.reset();
    this.#rows = 0;
    return bytes;
  }
}

function appendCoded(
  builder: ColumnBuilder,
  { values, codes }: CodedColumn,
  { selection, from, to }: BlockRows,
): void {
  for (let i = from; i < to; i++)
    builder.appendRow(values, codes[selection === undefined ? i : selection[i]!]!);
}

/** The value of an output that is the same for all rows of a table. */
export function valueOfTable(output: RowOutput, table: ScanTable): TagValue {
  switch (output.kind) {
    case 'computed':
      return computedOfTable(output.program, table);
    case 'tag':
      return table.tag(output.colId);
    case 'tbname':
      return table.nameBytes?.() ?? encoder.encode(table.name);
    case 'constant':
      return output.value;
    default:
      return null;
  }
}

/** The decoded values of an output; undefined if it is the same for all rows of a table. */
export function vectorOfBlock(output: RowOutput, block: ScanBlock): Vector | undefined {
  switch (output.kind) {
    case 'time':
      return { kind: 'f64', data: block.ts(), nullCount: 0 };
    case 'column':
      return block.column(output.index);
    default:
      return undefined;
  }
}
