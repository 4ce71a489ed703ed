/**
 * The per-lane state of a merge. A lane is one input of the merge, and returns pieces: row ranges
 * of a file or memtable that do not overlap in time (`piece.ts`). The merge decodes a piece's
 * timestamps only when it has to split the piece.
 */
import { firstRegularRow, type CodedColumn, type Vector, type ValueRange } from '@tdnode/common';
import { expandStrings } from '../codec/coded-strings.ts';
import type { RowRanges } from '../codec/column-sums.ts';
import type { TimeRange } from '../manifest/manifest.ts';
import { copyFloat64 } from '../memtable/widen.ts';
import { clipRanges } from '../time-ranges.ts';
import type { Lane, Piece } from './piece.ts';
import type { CursorSpec } from './scan.ts';
import type { BlockScratch, ScratchPool } from './scratch.ts';
import { lowerBound } from './search.ts';

/** A piece and its decoded vectors. Several blocks and runs may refer to it. */
export class OpenPiece {
  readonly piece: Piece;
  readonly #pool: ScratchPool;
  #scratch: BlockScratch | undefined;
  #ts: Float64Array | undefined;
  #columns: Vector[] = [];
  /** Null for a column that has no codes. */
  #coded: (CodedColumn | null | undefined)[] = [];
  /** The decoded rows of each column. */
  readonly #decodedFrom: number[] = [];
  readonly #decodedTo: number[] = [];

  constructor(piece: Piece, pool: ScratchPool) {
    this.piece = piece;
    this.#pool = pool;
  }

  ts(): Float64Array {
    return (this.#ts ??= this.piece.ts(this.#memory()));
  }

  /** Writes the timestamps of rows `[from, to)` to `out`, from index `at` on. */
  copyTimes(from: number, to: number, out: Float64Array, at: number): void {
    const { stride, tsFirst } = this.piece;
    if (stride === 0) copyFloat64(this.ts(), from, to - from, out, at);
    else for (let row = from; row < to; row++) out[at++] = tsFirst + row * stride;
  }

  /** The timestamp of a row. */
  timeAt(row: number): number {
    const { stride, tsFirst } = this.piece;
    return stride > 0 ? tsFirst + row * stride : this.ts()[row]!;
  }

  /** The first row in `[begin, end)` at or after a time, or `end`. */
  firstAt(time: number, begin: number, end: number): number {
    const { stride, tsFirst } = this.piece;
    if (stride === 0) return lowerBound(this.ts(), time, begin, end);
    return firstRegularRow({ first: tsFirst, stride }, time, begin, end);
  }

  /** The first row in `[begin, end)` after a time, or `end`. */
  firstAfter(time: number, begin: number, end: number): number {
    const row = this.firstAt(time, begin, end);
    return row < end && this.timeAt(row) === time ? row + 1 : row;
  }

  /** Decodes column i. Rows outside `[from, to)` are unspecified. */
  column(i: number, from = 0, to = this.piece.rows): Vector {
    const known = this.#columns[i];
    if (known === undefined) return this.#decode(i, from, to);
    if (from >= this.#decodedFrom[i]! && to <= this.#decodedTo[i]!) return known;
    // A second request for more rows suggests further ones, so decode the whole column.
    return this.#decode(i, 0, this.piece.rows);
  }

  #decode(i: number, from: number, to: number): Vector {
    this.#decodedFrom[i] = from;
    this.#decodedTo[i] = to;
    const scratch = this.#memory();
    const coded = this.#coded[i];
    // Strings whose codes are known need not be read again.
    const vector =
      coded?.values.kind === 'str'
        ? expandStrings(coded, this.piece.rows, scratch.column(i))
        : this.piece.column(i, scratch, from, to);
    return (this.#columns[i] = vector);
  }

  /** As `ScanBlock.coded`. */
  coded(i: number): CodedColumn | undefined {
    if (this.#coded[i] === undefined)
      this.#coded[i] = this.piece.coded?.(i, this.#memory()) ?? null;
    return this.#coded[i] ?? undefined;
  }

  /** As `ScanBlock.test`. Returns false if the column is already decoded. */
  test(i: number, range: ValueRange, bits: Int32Array): boolean {
    return this.#columns[i] === undefined && this.piece.test(i, range, bits);
  }

  /** As `Piece.sums`. Returns false if the column is already decoded. */
  sums(i: number, ranges: RowRanges, into: Float64Array): boolean {
    return this.#columns[i] === undefined && this.piece.sums(i, ranges, into);
  }

  /** Returns the scratch memory to the pool, which invalidates all decoded vectors. */
  release(): void {
    if (this.#scratch !== undefined) this.#pool.release(this.#scratch);
    this.#scratch = undefined;
    this.#ts = undefined;
    // Setting an array's length is a call into V8's runtime, which a scan of small blocks would notice.
    if (this.#columns.length > 0) this.#columns = [];
    if (this.#coded.length > 0) this.#coded = [];
  }

  #memory(): BlockScratch {
    return (this.#scratch ??= this.#pool.take());
  }
}

/**
 * A lane's position in a merge: its current piece, clipped to the time range, and the rows that
 * remain of it.
 */
export class LaneHead {
  readonly #lane: Lane;
  readonly #spec: CursorSpec;
  readonly #pool: ScratchPool;
  /** The ranges that remain to be read of a piece with deleted rows, the next one last. */
  #parts: TimeRange[] | undefined;
  /** The current piece; meaningless once `isDone`. */
  current!: OpenPiece;
  /** Rows [begin, end) of the piece remain. */
  begin = 0;
  end = 0;
  /** The timestamps of the first and last remaining row. */
  tsFirst = 0;
  tsLast = 0;
  isDone = false;

  constructor(lane: Lane, spec: CursorSpec, pool: ScratchPool) {
    this.#lane = lane;
    this.#spec = spec;
    this.#pool = pool;
    this.load();
  }

  /** Whether no row of the piece has been consumed or clipped. */
  get isWhole(): boolean {
    return this.begin === 0 && this.end === this.current.piece.rows;
  }

  /** Advances to the lane's next visible rows, which may be in the same piece. */
  load(): void {
    if (this.#clipToNextPart()) return;
    for (let piece = this.#lane.next(); piece !== undefined; piece = this.#lane.next()) {
      this.current = new OpenPiece(piece, this.#pool);
      const { visible } = this.#lane;
      this.#parts = visible && partsOf(piece, visible, this.#spec.descending);
      if (visible === undefined ? this.#clip(this.#spec) : this.#clipToNextPart()) return;
      this.current.release();
    }
    this.isDone = true;
  }

  #clipToNextPart(): boolean {
    for (let part = this.#parts?.pop(); part !== undefined; part = this.#parts?.pop())
      if (this.#clip(part)) return true;
    return false;
  }

  /** Selects the current piece's rows in a range, and returns whether there are any. */
  #clip({ from, to }: TimeRange): boolean {
    const { current } = this;
    const { piece } = current;
    this.begin = 0;
    this.end = piece.rows;
    this.tsFirst = piece.tsFirst;
    this.tsLast = piece.tsLast;
    if (piece.tsFirst < from) this.cutBefore(current.firstAt(from, 0, this.end));
    if (piece.tsLast > to && this.begin < this.end)
      this.cutAfter(current.firstAfter(to, this.begin, this.end));
    return this.begin < this.end;
  }

  /** Consumes the rows before `row`. */
  cutBefore(row: number): void {
    this.begin = row;
    if (row < this.end) this.tsFirst = this.current.timeAt(row);
  }

  /** Consumes the rows from `row` on. */
  cutAfter(row: number): void {
    this.end = row;
    if (row > this.begin) this.tsLast = this.current.timeAt(row - 1);
  }
}

/** The ranges that overlap a piece, against the direction of the scan. */
function partsOf(piece: Piece, visible: readonly TimeRange[], descending: boolean): TimeRange[] {
  const parts = clipRanges(visible, { from: piece.tsFirst, to: piece.tsLast });
  return descending ? parts : parts.toReversed();
}
