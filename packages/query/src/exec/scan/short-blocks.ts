import { MAX_BATCH_ROWS, isStringType, type Vector } from '@tdnode/common';
import type { Condition, Fragment } from '@tdnode/contracts';
import { sliceVector } from '../../operators/vectors.ts';
import { READ_UNITS, RowCost, rowsPerPart } from '../../scalar/cost.ts';
import type { BlockCursor, Scan, ScanBlock, ScanSpec, ScanTable } from '../../scan.ts';
import { ForwardingScan } from './forwarding-scan.ts';
import { SHORT_PATTERN_BYTES } from '../../tuning/thresholds.ts';

/**
 * Up to this much work per byte of stored strings, a fragment costs little more than decoding them
 * does, and blocks are not decoded to find their lengths.
 */
const CHEAP_UNITS = 2 * READ_UNITS;

/**
 * Wraps a scan so that it splits blocks into short ones, if the fragment does much work per row.
 * Thousands of values or long strings for a whole block would take hundreds of MB and block the
 * engine thread. Most fragments get the scan unchanged.
 */
export function withShortBlocks(scan: Scan, fragment: Fragment): Scan {
  if (!('scan' in fragment)) return scan;
  if (
    !fragment.scan.columns.some(({ program, type }) => program !== undefined || isStringType(type))
  )
    return scan;
  const cost = rowCostOf(fragment);
  const isCheap =
    rowsPerPart(cost.units) === MAX_BATCH_ROWS && cost.columns.size + cost.tags.size === 0;
  return isCheap ? scan : new ShortBlocks(scan, cost);
}

/** The work that a fragment's expressions and patterns do per row. */
export function rowCostOf({ scan, filter }: Extract<Fragment, { scan: unknown }>): RowCost {
  const cost = new RowCost();
  for (const { program } of scan.columns) if (program !== undefined) cost.addProgram(program);
  const addTests = (condition: Condition | undefined): void => {
    if (condition?.kind === 'and' || condition?.kind === 'or') condition.parts.forEach(addTests);
    if (condition?.kind !== 'test') return;
    const { operand, test } = condition;
    if (test.kind !== 'like' || operand.source !== 'column') return;
    const { colId, program } = scan.columns[operand.index]!;
    const { length } = test.pattern;
    const perByte =
      length <= SHORT_PATTERN_BYTES.value && program === undefined ? READ_UNITS : length;
    if (program === undefined) cost.addColumn(colId, perByte);
    else cost.addRead(program.steps.at(-1)!, perByte);
  };
  addTests(filter);
  for (const [colId, perByte] of cost.columns)
    if (perByte <= CHEAP_UNITS) cost.columns.delete(colId);
  return cost;
}

class ShortBlocks extends ForwardingScan {
  readonly #cost: RowCost;

  constructor(scan: Scan, cost: RowCost) {
    super(scan);
    this.#cost = cost;
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const cursor = this.scan.open(table, spec);
    const cost = this.#cost;
    let tagUnits = 0;
    for (const [colId, perByte] of cost.tags) {
      const value = table.tag(colId);
      if (value instanceof Uint8Array) tagUnits += value.length * perByte;
    }
    const unitsOf = (whole: ScanBlock): number =>
      tagUnits +
      cost.unitsOver(whole.rows, (colId) => {
        const at = spec.colIds.indexOf(colId);
        return at < 0 ? undefined : whole.column(at);
      });
    let maxRows = 0;
    let block: ScanBlock | undefined;
    let left = 0;
    return {
      next: () => {
        if (left === 0) {
          block = cursor.next();
          left = block?.rows ?? 0;
          if (block !== undefined) maxRows = rowsPerPart(unitsOf(block));
        }
        if (block === undefined || (left === block.rows && left <= maxRows)) {
          left = 0;
          return block;
        }
        const rows = Math.min(maxRows, left);
        const from = spec.descending ? left - rows : block.rows - left;
        left -= rows;
        return new PartOfBlock(block, from, rows);
      },
      close: () => cursor.close(),
    };
  }
}

/** Rows `[from, from + rows)` of a block. */
class PartOfBlock implements ScanBlock {
  readonly rows: number;
  readonly #block: ScanBlock;
  readonly #from: number;
  readonly #columns: Vector[] = [];

  constructor(block: ScanBlock, from: number, rows: number) {
    this.rows = rows;
    this.#block = block;
    this.#from = from;
  }

  get stride(): number {
    return this.#block.stride ?? 0;
  }

  get tsFirst(): number {
    return this.#block.ts()[this.#from]!;
  }

  get tsLast(): number {
    return this.#block.ts()[this.#from + this.rows - 1]!;
  }

  ts(): Float64Array {
    return this.#block.ts().subarray(this.#from, this.#from + this.rows);
  }

  /** Cached, since thousands of expressions read the same few columns. */
  column(i: number): Vector {
    return (this.#columns[i] ??= sliceVector(
      this.#block.column(i),
      this.#from,
      this.#from + this.rows,
    ));
  }

  /** The whole block's statistics do not apply to a part of it. */
  stats(): undefined {
    return undefined;
  }
}
