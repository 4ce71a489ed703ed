import { MAX_BATCH_ROWS, isStringType, type CodedColumn, type Vector } from '@tdnode/common';
import type { Condition, Fragment, ScanColumn } from '@tdnode/contracts';
import { shortDictionaryOf } from '../../operators/codes.ts';
import { columnPartsOf } from '../../scalar/column-parts.ts';
import { READ_UNITS, RowCost, rowsPerPart } from '../../scalar/cost.ts';
import type {
  BlockCursor,
  RunBatch,
  Scan,
  ScanBlock,
  ScanSpec,
  ScanTable,
  TableSets,
} from '../../scan.ts';
import { PartOfBlock, partsOfBatch } from './block-parts.ts';
import { ForwardingScan, withOwnBatches } from './forwarding-scan.ts';
import { SHORT_PATTERN_BYTES } from '../../tuning/thresholds.ts';

/**
 * Work of up to this many units per byte of stored strings is ignored. It costs little more than
 * decoding the strings, which would be needed just to find their lengths.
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
  return isCheap ? scan : new ShortBlocks(scan, cost, fragment.scan.columns);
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

/** The work that remains for each row if some string columns have dictionaries. */
interface CodedCost {
  readonly colIds: ReadonlySet<number>;
  readonly perRow: RowCost;
}

function codedCostOf(columns: readonly ScanColumn[], whole: RowCost): CodedCost {
  const colIds = new Set(whole.columns.keys());
  const perRow = new RowCost();
  for (const { program } of columns) {
    if (program === undefined) continue;
    const parts = columnPartsOf(program).filter(({ isOfStrings }) => isOfStrings);
    for (const { colId } of parts) colIds.add(colId);
    perRow.addProgram(program, parts);
  }
  return { colIds, perRow };
}

class ShortBlocks extends ForwardingScan {
  readonly #cost: RowCost;
  readonly #columns: readonly ScanColumn[];
  #codedCost: CodedCost | undefined;

  constructor(scan: Scan, cost: RowCost, columns: readonly ScanColumn[]) {
    super(scan);
    this.#cost = cost;
    this.#columns = columns;
  }

  /**
   * The most rows of a block to evaluate at a time. `tagUnits` is the work per row on the table's
   * tags.
   */
  #maxRowsOf(block: ScanBlock, colIds: readonly number[], tagUnits: number): number {
    const { rows } = block;
    const dictionaryOf = (colId: number): CodedColumn | undefined =>
      colIds.includes(colId) ? shortDictionaryOf(block, colIds.indexOf(colId)) : undefined;
    const stringsOf = (colId: number): Vector | CodedColumn | undefined =>
      colIds.includes(colId)
        ? (dictionaryOf(colId) ?? block.column(colIds.indexOf(colId)))
        : undefined;
    const units = tagUnits + this.#cost.unitsOver(rows, stringsOf);
    const maxRows = rowsPerPart(units);
    if (maxRows >= rows) return maxRows;
    this.#codedCost ??= codedCostOf(this.#columns, this.#cost);
    let values = 0;
    for (const colId of this.#codedCost.colIds) {
      const dictionary = dictionaryOf(colId);
      // This column's strings are processed row by row.
      if (dictionary === undefined) return maxRows;
      values = Math.max(values, dictionary.size);
    }
    const perRow = tagUnits + this.#codedCost.perRow.unitsOver(rows, stringsOf);
    // The work on dictionaries cannot be divided, so it helps only if the block stays whole.
    return rowsPerPart(perRow + (units * values) / rows) >= rows ? rows : maxRows;
  }

  /** Undefined if the work depends on a table's tags. */
  get sets(): TableSets | undefined {
    const { sets } = this.scan;
    if (sets === undefined || this.#cost.tags.size > 0) return undefined;
    return withOwnBatches(sets, (tids, spec) => {
      const batches = sets.openBatches(tids, spec);
      return batches && this.#shortBatches(batches, spec);
    });
  }

  *#shortBatches(
    batches: Iterable<RunBatch | undefined>,
    { colIds }: ScanSpec,
  ): Generator<RunBatch | undefined> {
    for (const batch of batches) {
      const maxRows = batch === undefined ? 0 : this.#maxRowsOf(batch.block, colIds, 0);
      if (batch === undefined || batch.block.rows <= maxRows) yield batch;
      else yield* partsOfBatch(batch, maxRows);
    }
  }

  override open(table: ScanTable, spec: ScanSpec): BlockCursor {
    const cursor = this.scan.open(table, spec);
    let tagUnits = 0;
    for (const [colId, perByte] of this.#cost.tags) {
      const value = table.tag(colId);
      if (value instanceof Uint8Array) tagUnits += value.length * perByte;
    }
    let maxRows = 0;
    let block: ScanBlock | undefined;
    let left = 0;
    return {
      next: () => {
        if (left === 0) {
          block = cursor.next();
          left = block?.rows ?? 0;
          if (block !== undefined) maxRows = this.#maxRowsOf(block, spec.colIds, tagUnits);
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
