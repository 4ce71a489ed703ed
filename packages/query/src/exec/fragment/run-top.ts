/**
 * Top-N in a vnode. The tables are read one by one, and a buffer keeps the best rows so far. The
 * last of them is the threshold, which rules out tables by their tags, blocks by their statistics,
 * and rows by their keys, before any other column is decoded.
 */
import { MAX_BATCH_ROWS, encodeBatch, type Claim, type TagValue } from '@tdnode/common';
import type { RowOutput, RowsFragment, TopRows } from '@tdnode/contracts';
import { BlockRowsFinder } from '../../operators/block-rows.ts';
import { shortDictionaryOf } from '../../operators/codes.ts';
import {
  Projector,
  outputType,
  valueOfTable,
  vectorOfBlock,
  type BlockRows,
} from '../../operators/project.ts';
import type { SortColumn } from '../../physical/nodes.ts';
import type { BlockSummary, Scan, ScanBlock, ScanSpec } from '../../scan.ts';
import { SortBuffer } from '../../sort/sort-buffer.ts';
import { TopFilter, hasNullsFirst } from '../../sort/top-filter.ts';
import type { QueryMemory } from '../host/query-memory.ts';
import { BLOCK_UNITS, Slice } from '../host/slice.ts';
import { prefetchedTables, type TableRead } from '../scan/prefetched-tables.ts';
import { tablesOfFragment, type FilteredTable } from '../scan/table-list.ts';
import { unorderedMarker } from '../rows/unordered.ts';
import { MAX_TOP_BYTES } from '../../tuning/thresholds.ts';

/** The cost of comparing or copying a buffered row, in slice units. */
const ROW_UNITS = 8;

type Steps = Generator<Uint8Array | undefined>;

/**
 * The count and sort keys if the fragment is a Top-N, and otherwise undefined. Time order with a
 * small limit counts as a Top-N too.
 */
export function topOf({
  top,
  order,
  limit,
  outputs,
  descending,
}: RowsFragment): TopRows | undefined {
  if (order !== 'time' || limit === undefined || limit > MAX_BATCH_ROWS) return top;
  return { count: limit, keys: [{ column: outputs.length - 1, descending, nullsHigh: false }] };
}

/** Yields encoded batches, and undefined at the end of each time slice. */
export function* runTop(
  fragment: RowsFragment,
  top: TopRows,
  scan: Scan,
  memory: QueryMemory,
): Steps {
  if (top.count < 1) return;
  const run = new TopRun(fragment, top, memory.claim());
  const tables = tablesOfFragment(fragment, scan, run.slice);
  for (const table of prefetchedTables(tables, scan, () => [run.tableRead]))
    if (table === undefined) yield undefined;
    else yield* run.read(table, scan);
  yield* run.finish();
}

class TopRun {
  readonly slice = new Slice();
  readonly #fragment: RowsFragment;
  readonly #claim: Claim;
  readonly #filter: TopFilter;
  readonly #finder: BlockRowsFinder;
  readonly #projector: Projector;
  readonly #buffer: SortBuffer;
  readonly #spec: ScanSpec;
  /** Whether each table is read in the order of the keys, so that only its first rows count. */
  readonly #isReadInOrder: boolean;
  /** Whether the rows must still be sent in order. */
  #mustSort: boolean;

  constructor(fragment: RowsFragment, { keys, count }: TopRows, claim: Claim) {
    const { outputs, scan } = fragment;
    const { columns, from, to } = scan;
    const ofRows = keys.find(({ column }) => !isOfTable(outputs[column]!));
    const isByTime = ofRows !== undefined && outputs[ofRows.column]!.kind === 'time';
    const descending = isByTime && ofRows.descending;
    const types = outputs.map((output) => outputType(output, columns));
    this.#fragment = fragment;
    this.#claim = claim;
    this.#filter = new TopFilter(keys, count);
    this.#finder = new BlockRowsFinder(scan);
    this.#projector = new Projector(outputs, columns);
    this.#buffer = new SortBuffer({ keys, types });
    const colIds = columns.map(({ colId }) => colId);
    const needsRows = (block: BlockSummary): boolean => !this.#excludes(block);
    this.#spec = { colIds, columns, from, to, descending, needsRows };
    this.#isReadInOrder = isByTime || ofRows === undefined;
    this.#mustSort = fragment.order === 'time';
  }

  get tableRead(): TableRead {
    return { spec: this.#spec, reach: this.#isReadInOrder ? 'start' : 'all' };
  }

  /** Whether the threshold rules out a block by its statistics alone, without knowing its table. */
  #excludes(block: BlockSummary): boolean {
    return this.#filter.excludes((key) => {
      const output = this.#fragment.outputs[key.column]!;
      return isOfTable(output) ? undefined : bestOfBlock(key, output, block);
    });
  }

  *read({ table, condition }: FilteredTable, scan: Scan): Steps {
    const { outputs } = this.#fragment;
    const filter = this.#filter;
    let values: readonly TagValue[] | undefined;
    let block: ScanBlock | undefined;
    const bestOf = (key: SortColumn): TagValue | undefined => {
      const output = outputs[key.column]!;
      if (!isOfTable(output)) return block && bestOfBlock(key, output, block);
      // Computing a value from the table's tags may fail, so it is done only once the table has a
      // row.
      return output.kind === 'computed' ? values?.[key.column] : valueOfTable(output, table);
    };
    if (filter.excludes(bestOf)) return;
    this.#finder.switchTable(this.#fragment.scan, condition);
    const cursor = scan.open(table, this.#spec);
    try {
      for (let left = filter.count; left > 0 && (block = cursor.next()) !== undefined;) {
        let units = BLOCK_UNITS;
        if (filter.excludes(bestOf)) {
          if (this.#isReadInOrder) break;
        } else {
          const { selection, from, count, units: tests } = this.#finder.find(block);
          const taken = this.#isReadInOrder ? Math.min(left, count) : count;
          const start =
            (selection === undefined ? from : 0) + (this.#spec.descending ? count - taken : 0);
          if (taken > 0) {
            values ??= this.#projector.valuesOf(table);
            yield* this.#offer(block, { selection, from: start, to: start + taken }, values);
          }
          if (this.#isReadInOrder) left -= taken;
          units += tests + block.rows * (this.#spec.colIds.length + 1);
        }
        if (this.slice.spend(units)) yield undefined;
      }
    } finally {
      cursor.close();
    }
  }

  *finish(): Steps {
    const { count } = this.#filter;
    if (this.#projector.rows > 0) this.#buffer.addEncoded(this.#projector.take());
    if (this.#buffer.rows > count) yield* this.#discardExcess();
    const batches = this.#mustSort ? this.#buffer.sortedAtOnce(count) : this.#buffer.clear();
    for (const batch of batches) yield encodeBatch(batch);
  }

  *#offer(block: ScanBlock, rows: BlockRows, values: readonly TagValue[]): Steps {
    const { outputs } = this.#fragment;
    const projector = this.#projector;
    const selection = this.#filter.select(rows, {
      vectorOf: (column) => vectorOfBlock(outputs[column]!, block),
      dictionaryOf: (column) => {
        const output = outputs[column]!;
        return output.kind === 'column' ? shortDictionaryOf(block, output.index) : undefined;
      },
      values,
    });
    if (selection.length === 0) return;
    const vectors = projector.vectorsOf(block, selection.length);
    for (let from = 0, to; from < selection.length; from = to) {
      to = Math.min(selection.length, from + projector.remainingCapacity);
      projector.append({ selection, from, to }, vectors, values);
      if (projector.remainingCapacity === 0) yield* this.#store();
    }
    if (this.#buffer.rows + projector.rows < this.#filter.maxRows) return;
    if (projector.rows > 0) yield* this.#store();
    if (this.#buffer.rows >= this.#filter.count) yield* this.#discardExcess();
  }

  /** Moves the projected rows to the buffer, and sends them all if they do not fit. */
  *#store(): Steps {
    const buffer = this.#buffer;
    buffer.addEncoded(this.#projector.take());
    if (buffer.bytes <= MAX_TOP_BYTES.value && this.#claim.trySet(2 * buffer.bytes)) return;
    if (this.#mustSort) yield unorderedMarker();
    this.#mustSort = false;
    for (const batch of buffer.clear()) yield encodeBatch(batch);
    this.#claim.set(0);
  }

  *#discardExcess(): Steps {
    const steps = this.#buffer.keepFirst(this.#filter.count);
    let step = steps.next();
    for (; step.done !== true; step = steps.next())
      if (this.slice.spend(step.value * ROW_UNITS)) yield undefined;
    this.#filter.tighten(step.value);
  }
}

function isOfTable({ kind }: RowOutput): boolean {
  return kind !== 'time' && kind !== 'column';
}

/**
 * A bound on a sort key within a block: no row of the block sorts before this value. Undefined
 * without statistics.
 */
function bestOfBlock(
  key: SortColumn,
  output: RowOutput,
  block: BlockSummary,
): TagValue | undefined {
  if (output.kind !== 'column') return key.descending ? block.tsLast : block.tsFirst;
  const stats = block.stats(output.index);
  if (stats === undefined) return undefined;
  if (stats.nullCount >= (hasNullsFirst(key) ? 1 : block.rows)) return null;
  return key.descending ? stats.max : stats.min;
}
