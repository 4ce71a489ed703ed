import type { IndexedFile } from '../manifest/segment-file.ts';
import { TableRuns } from '../segment/table-runs.ts';
import { BlockPiece, SharedRunPiece } from './file-pieces.ts';
import type { Lane, Piece } from './piece.ts';
import type { CursorSpec } from './scan.ts';

/**
 * Iterates over one table's rows in segment files, as one input (lane) of a merge. It returns one
 * piece per run, which is the table's rows in one block. The files belong to different partitions,
 * so their runs do not overlap.
 */
export class FileLane implements Lane {
  readonly #files: readonly IndexedFile[];
  readonly #tid: number;
  readonly #spec: CursorSpec;
  /** The index of the next file in scan direction. */
  #file: number;
  #runs: TableRuns | undefined;

  readonly range: { readonly from: number; readonly to: number };

  /** `files` must ascend by partition. */
  constructor(files: readonly IndexedFile[], tid: number, spec: CursorSpec) {
    this.range = { from: spec.from, to: spec.to };
    this.#files = files;
    this.#tid = tid;
    this.#spec = spec;
    this.#file = spec.descending ? files.length - 1 : 0;
  }

  next(): Piece | undefined {
    const spec = this.#spec;
    for (;;) {
      const run = this.#runs?.next();
      if (run !== undefined)
        return run.block.isShared ? new SharedRunPiece(run, spec) : new BlockPiece(run.block, spec);
      const file = this.#files[this.#file];
      if (file === undefined) return undefined;
      this.#file += spec.descending ? -1 : 1;
      this.#runs = file.mayHold(this.#tid, spec.from, spec.to)
        ? new TableRuns(file.reader(), this.#tid, spec)
        : undefined;
    }
  }
}
