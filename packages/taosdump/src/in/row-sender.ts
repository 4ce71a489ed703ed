/** Packs rows of many tables and files into typed writes, and tallies the outcomes. */
import type { RowRefusal, RowSet, RowSetTable, RowWrite, RowsWritten } from '@tdnode/contracts';
import type { Cells } from '@tdnode/parquet';
import { printTableName } from '@tdnode/sql';
import { rowSizes, vectorOf } from '../format/cell-vectors.ts';
import type { RowGroup } from '../format/parquet-reader.ts';

const TABLES_PER_WRITE = 2000;
const REFUSALS_KEPT = 15;
/** Approximate overhead of a column's name and header in a write. */
const COLUMN_BYTES = 32;

/** Counts of the written, discarded, expired and refused rows of a restore. */
export class RowTally {
  rows = 0;
  discarded = 0;
  expired = 0;
  refused = 0;
  /** The first refused rows, each with table, row and reason. */
  readonly refusals: string[] = [];
  /** The first warning that a write has returned. */
  warning: string | undefined;
}

/** The limits of one write; a single row always fits. */
export interface WriteLimits {
  readonly rows: number;
  readonly bytes: number;
}

/** The destination and completion callback for the rows of one file. */
export interface FileWrite extends Pick<RowSet, 'db' | 'precision' | 'columns'> {
  /** Maps names in the file to names in the cluster; other tables are skipped. */
  readonly tables: ReadonlyMap<string, string>;
  /** Called once all writes with its rows have completed, with whether every row was stored. */
  readonly onDone: (isStored: boolean) => void;
}

/** The rows of one table in a write, with enough context to identify a refused row. */
interface Piece extends RowSetTable {
  readonly file: FileWrite;
  readonly times: Cells;
  /** Its first row: the position in `times`, and the rows of its table before it. */
  readonly from: number;
  readonly before: number;
}

class Draft {
  readonly sets: RowSet[] = [];
  readonly pieces: Piece[] = [];
  readonly finishedFiles: FileWrite[] = [];
  rows = 0;
  bytes = 0;
}

/** One write is in flight while the next is being filled. */
export class RowSender {
  readonly #write: (write: RowWrite) => Promise<RowsWritten>;
  readonly #limits: WriteLimits;
  readonly #tally: RowTally;
  readonly #incompleteFiles = new Set<FileWrite>();
  #draft = new Draft();
  #inFlight: Promise<void> = Promise.resolve();

  constructor(
    write: (write: RowWrite) => Promise<RowsWritten>,
    limits: WriteLimits,
    tally: RowTally,
  ) {
    this.#write = write;
    this.#limits = limits;
    this.#tally = tally;
  }

  /** Adds a row group of a file; throws the error of an earlier write. */
  async add(file: FileWrite, group: RowGroup): Promise<void> {
    const sizes = rowSizes(group.columns, file.columns, group.rows);
    const times = group.columns[0]!;
    let pieces: Piece[] = [];
    const endSet = (): void => {
      if (pieces.length > 0) this.#addSet(file, group, pieces);
      pieces = [];
    };
    for (const run of group.runs) {
      const name = file.tables.get(run.name);
      if (name === undefined) {
        endSet();
        continue;
      }
      for (let from = run.from; from < run.to;) {
        const rows = this.#take(sizes, from, run.to);
        if (rows > 0) {
          const before = run.before + from - run.from;
          const piece = { name, rows, tags: [], file, times, from, before };
          pieces.push(piece);
          this.#draft.pieces.push(piece);
          from += rows;
        }
        if (from === run.to) break;
        endSet();
        await this.#send();
      }
    }
    endSet();
  }

  /** Marks that all row groups of the file have been added. */
  endFile(file: FileWrite): void {
    this.#draft.finishedFiles.push(file);
  }

  /** Sends the remaining rows and waits for the write. */
  async finish(): Promise<void> {
    await this.#send();
    await this.#inFlight;
  }

  /**
   * Reserves space in the draft for as many of the rows `[from, to)` as fit, and returns their
   * number.
   */
  #take(sizes: Uint32Array, from: number, to: number): number {
    const draft = this.#draft;
    if (draft.pieces.length === TABLES_PER_WRITE) return 0;
    const end = Math.min(to, from + this.#limits.rows - draft.rows);
    const most = this.#limits.bytes;
    let { bytes } = draft;
    let at = from;
    while (at < end && (bytes + sizes[at]! <= most || bytes === 0)) bytes += sizes[at++]!;
    draft.bytes = bytes;
    draft.rows += at - from;
    return at - from;
  }

  #addSet({ db, precision, columns }: FileWrite, group: RowGroup, tables: readonly Piece[]): void {
    const { from } = tables[0]!;
    const to = tables.at(-1)!.from + tables.at(-1)!.rows;
    const vectors = columns.map(({ type }, c) => vectorOf(group.columns[c]!, type, from, to));
    const batch = { rows: to - from, columns: vectors };
    this.#draft.sets.push({ db, ...(precision && { precision }), columns, tables, batch });
    this.#draft.bytes += columns.length * COLUMN_BYTES;
  }

  async #send(): Promise<void> {
    const draft = this.#draft;
    this.#draft = new Draft();
    await this.#inFlight;
    this.#inFlight = this.#deliver(draft);
    // The next call throws a failure; until then it must not count as unhandled.
    this.#inFlight.catch(() => undefined);
  }

  async #deliver({ sets, pieces, finishedFiles }: Draft): Promise<void> {
    if (sets.length > 0) {
      const {
        rows,
        discarded = 0,
        expired,
        refused,
        refusals,
        warning,
      } = await this.#write({ sets, isPartial: true });
      const tally = this.#tally;
      tally.rows += rows - discarded;
      tally.discarded += discarded;
      tally.expired += expired;
      tally.refused += refused;
      // Ignore the warning about a rollup's final windows if all rows were discarded. In a repeated
      // restore the rows exist already, so the rollup includes them.
      if (discarded < rows) tally.warning ??= warning;
      for (const refusal of refusals.slice(0, REFUSALS_KEPT - tally.refusals.length))
        tally.refusals.push(describeRefusal(refusal, pieces));
      if (expired + refused > 0) for (const { file } of pieces) this.#incompleteFiles.add(file);
    }
    for (const file of finishedFiles) file.onDone(!this.#incompleteFiles.delete(file));
  }
}

function describeRefusal({ table, row, reason }: RowRefusal, pieces: readonly Piece[]): string {
  let at = row - 1;
  for (const { file, times, rows, from, before } of pieces) {
    if (at < rows) {
      const name = printTableName({ db: file.db, name: table });
      return `${name}, row ${before + at + 1} (timestamp ${String(times[from + at])}): ${reason}`;
    }
    at -= rows;
  }
  return `${table}: ${reason}`;
}
