/**
 * *Pruning* rewrites one file without its unneeded values. A compaction removes a replaced row only
 * if it merges both copies, but under a size limit no merge may make a large file.
 */
import { ColumnScratch } from '../codec/column-scratch.ts';
import type { SegmentOutput } from '../flush/output.ts';
import type { SegmentFile } from '../manifest/segment-file.ts';
import { columnKinds, hasStrings, type ColumnKind, type Layout } from '../segment/layouts.ts';
import { MAX_BLOCK_ROWS } from '../segment/segment-types.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { runsOfPage, type StoredRun } from '../segment/table-runs.ts';
import { NeededValueFinder, allOf, type BlockSelection, type Hiders } from './needed-values.ts';
import { markedRows, pickDoubles, pickValues } from './pick-values.ts';

/** The rows to write between two yields. */
const STEP_ROWS = 2048;

/** The file to prune, and the number of its successor. */
export interface PruneInput extends Hiders {
  readonly file: SegmentFile;
  readonly seq: number;
  /** The columns to keep of a table, or undefined to omit the table. */
  readonly columnsOf: (tid: number) => readonly ColumnKind[] | undefined;
}

/** Writes one file, or none if no row is left. Throws CorruptionError. */
export function* runPruning(input: PruneInput, output: SegmentOutput): Generator<void, void> {
  const { file, seq, columnsOf } = input;
  using finder = new NeededValueFinder(file, input);
  const { pages, layouts } = yield* finder.reader.root();
  output.begin(file.entry.partition, seq, layouts.some(hasStrings));
  const writer = new RunWriter(output);
  /** For the blocks that have runs of later tables. */
  const selections = new Map<StoredBlock, BlockSelection>();
  let work = 0;
  for (let number = 0; number < pages.length; number++) {
    for (const run of runsOfPage(yield* finder.reader.page(number))) {
      const { tid, block } = run;
      if (!selections.has(block))
        selections.set(block, (yield* finder.find(block)) ?? allOf(block));
      const selection = selections.get(block)!;
      const columns = columnsOf(tid);
      const rows = writer.rowsOf(run, selection);
      if (columns !== undefined && rows.length > 0) {
        yield* finder.reader.load(block);
        writer.write(run, rows, selection, columns);
      }
      if (block.tidLast === tid) {
        selections.delete(block);
        block.evictDecoded();
      }
      work += run.rows;
      if (work < STEP_ROWS) continue;
      work = 0;
      yield;
    }
  }
  yield* output.finish(file.entry.info.maxVersion);
}

/** Writes the selected values of runs, in the types in which they are stored. */
class RunWriter {
  readonly #output: SegmentOutput;
  readonly #rows = new Uint16Array(MAX_BLOCK_ROWS);
  readonly #times = new ColumnScratch();
  readonly #scratches: ColumnScratch[] = [];
  #last: { layout: Layout; columns: readonly ColumnKind[]; kinds: ColumnKind[] } | undefined;

  constructor(output: SegmentOutput) {
    this.#output = output;
  }

  /** The selected rows of a run. They are valid until the next call. */
  rowsOf({ begin, rows }: StoredRun, selection: BlockSelection): Uint16Array {
    return markedRows(selection.rows, { begin, end: begin + rows }, this.#rows);
  }

  write(
    { tid, block }: StoredRun,
    rows: Uint16Array,
    { nulled }: BlockSelection,
    columns: readonly ColumnKind[],
  ): void {
    const kinds = this.#storedKinds(block.layout, columns);
    const vectors = kinds.map(({ colId }, at) => {
      const column = block.columnIndex(colId);
      const scratch = (this.#scratches[at] ??= new ColumnScratch());
      return pickValues(block.cachedColumn(column), rows, nulled[column], scratch);
    });
    const ts = pickDoubles(block.cachedTs(), rows, undefined, this.#times);
    const source = { schemaVersion: block.layout.schemaVersion, columns: kinds, ts, vectors };
    this.#output.addRows(tid, source, 0, rows.length);
  }

  /** The columns of a layout that the table still has. */
  #storedKinds(layout: Layout, columns: readonly ColumnKind[]): readonly ColumnKind[] {
    if (this.#last?.layout === layout && this.#last.columns === columns) return this.#last.kinds;
    const kept = new Set(columns.map(({ colId }) => colId));
    const kinds = columnKinds(layout).filter(({ colId }) => kept.has(colId));
    this.#last = { layout, columns, kinds };
    return kinds;
  }
}
