import { ColumnScratch } from '../codec/column-scratch.ts';
import type { ColumnKind } from '../segment/layouts.ts';
import type { RowSource } from '../segment/segment-types.ts';
import type { StoredBlock } from '../segment/stored-block.ts';
import { rowSourceOf } from '../segment/table-runs.ts';

/** Smaller blocks would leave most of a scratch unused, and hundreds of them may be open at once. */
const MIN_SCRATCH_ROWS = 512;

interface Decoded {
  readonly source: RowSource;
  /** For the times, and then each column. Undefined if the page cache has the values. */
  readonly scratches: ColumnScratch[] | undefined;
}

/** The blocks that a compaction is reading table by table. Later blocks reuse their memory. */
export class DecodedBlocks {
  readonly #open = new Map<StoredBlock, Decoded>();
  readonly #free: ColumnScratch[][] = [];

  /** These columns of a block. They are valid until it is closed, or asked for other columns. */
  sourceOf(block: StoredBlock, columns: readonly ColumnKind[]): RowSource {
    const known = this.#open.get(block);
    if (known !== undefined && areSame(known.source.columns, columns)) return known.source;
    const scratches =
      block.rows < MIN_SCRATCH_ROWS ? undefined : (known?.scratches ?? this.#free.pop() ?? []);
    const source =
      scratches === undefined ? rowSourceOf(block, columns) : decode(block, columns, scratches);
    this.#open.set(block, { source, scratches });
    return source;
  }

  /** Called after the block's last table. */
  close(block: StoredBlock): void {
    const scratches = this.#open.get(block)?.scratches;
    if (scratches !== undefined) this.#free.push(scratches);
    this.#open.delete(block);
    block.evictDecoded();
  }
}

/**
 * Compares lists of columns by content, because supertables with equal columns share blocks, but
 * each has its own list.
 */
function areSame(a: readonly ColumnKind[], b: readonly ColumnKind[]): boolean {
  if (a === b) return true;
  return (
    a.length === b.length &&
    a.every(({ colId, type }, i) => b[i]!.colId === colId && b[i]!.type === type)
  );
}

function decode(
  block: StoredBlock,
  columns: readonly ColumnKind[],
  scratches: ColumnScratch[],
): RowSource {
  while (scratches.length <= columns.length) scratches.push(new ColumnScratch());
  block.expectColumns(columns.length);
  const vectors = columns.map(({ colId }, i) => {
    const index = block.columnIndex(colId);
    return index < 0 ? undefined : block.readColumn(index, scratches[i + 1]!);
  });
  const { schemaVersion } = block.layout;
  return { schemaVersion, columns, ts: block.readTs(scratches[0]!), vectors };
}
