import { PieceBlock, RunsBlock, type BlockSpec, type Run } from './blocks.ts';
import { LaneHead, type OpenPiece } from './lane-head.ts';
import type { Lane } from './piece.ts';
import type { DuplicatePolicy } from './duplicates.ts';
import type { BlockCursor, CursorSpec, ScanBlock } from './scan.ts';
import type { BlockScratch, ScratchPool } from './scratch.ts';

/**
 * The remainder of a piece becomes its own block if it has at least this many rows and coalescing
 * is disabled.
 */
const MIN_STANDALONE_ROWS = 256;

/** Options of a `MergeCursor`. */
export interface MergeOptions {
  /** How rows of different lanes with the same timestamp are resolved. */
  readonly duplicates: DuplicatePolicy;
  /** The maximum number of rows per block. */
  readonly blockRows: number;
  /**
   * Pieces with fewer rows are coalesced into blocks of `blockRows` even if they do not overlap. 0
   * disables this.
   */
  readonly coalesceBelow: number;
  readonly scratches: ScratchPool;
  /** Called once, when the cursor is closed or exhausted. */
  readonly onClose: () => void;
}

/**
 * Merges one table's lanes (files by age, then the frozen and the active memtable) into blocks in
 * time order. A lane is a sequence of pieces, which are row ranges that do not overlap in time.
 *
 * A piece that overlaps no other is returned as is, undecoded and with its statistics. Where pieces
 * overlap, each step takes the longest row range (a run) that no other lane overlaps, so the cost
 * is per range instead of per row. Duplicate timestamps are resolved by lane age, according to the
 * database's `update` option. The cursor retains only each lane's current piece and the pieces that
 * the current block refers to.
 *
 * A descending scan is symmetric: it consumes pieces from their ends, and reverses a block's ranges
 * before returning it.
 */
export class MergeCursor implements BlockCursor {
  readonly #spec: CursorSpec;
  readonly #options: MergeOptions;
  /** Lanes with rows left, oldest first. */
  #heads: LaneHead[];
  #runs: Run[] = [];
  #runRows = 0;
  /** How many of `#runRows` are merged into another row with the same timestamp. */
  #runDuplicates = 0;
  /** Consumed pieces that the block being built, or the last returned block, may still refer to. */
  #consumed: OpenPiece[] = [];
  /** The number of leading entries of `#consumed` that belong to the last returned block. */
  #consumedByLastBlock = 0;
  #scratch: BlockScratch | undefined;
  #isClosed = false;

  /** `lanes` must be ordered oldest first. */
  constructor(lanes: readonly Lane[], spec: CursorSpec, options: MergeOptions) {
    this.#spec = spec;
    this.#options = options;
    this.#heads = [];
    for (const lane of lanes) {
      const head = new LaneHead(lane, spec, options.scratches);
      if (!head.isDone) this.#heads.push(head);
    }
  }

  next(): ScanBlock | undefined {
    if (this.#isClosed) return undefined;
    this.#releaseLastBlock();
    while (this.#heads.length > 0) {
      const block = this.#spec.descending ? this.#stepDescending() : this.#stepAscending();
      if (block !== undefined) return block;
      if (this.#runRows >= this.#options.blockRows) return this.#finishRuns();
    }
    if (this.#runRows > 0) return this.#finishRuns();
    this.close();
    return undefined;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    for (const head of this.#heads) head.current.release();
    for (const open of this.#consumed) open.release();
    this.#heads = [];
    this.#consumed = [];
    this.#runs = [];
    if (this.#scratch !== undefined) this.#options.scratches.release(this.#scratch);
    this.#scratch = undefined;
    this.#options.onClose();
  }

  /** Consumes the next row range. Returns a block if that completes one. */
  #stepAscending(): ScanBlock | undefined {
    const heads = this.#heads;
    let best = heads[0]!;
    let limit = Infinity;
    for (let i = 1; i < heads.length; i++) {
      const head = heads[i]!;
      if (head.tsFirst < best.tsFirst) {
        limit = best.tsFirst;
        best = head;
      } else if (head.tsFirst < limit) limit = head.tsFirst;
    }
    if (best.tsLast < limit) return this.#takeRest(best);
    if (best.tsFirst < limit) {
      const cut = best.current.firstAt(limit, best.begin, best.end);
      const from = best.begin;
      const to = Math.min(cut, from + this.#freeRows());
      best.cutBefore(to);
      this.#addRun(best.current, from, to);
    } else this.#takeEqual(limit);
    return undefined;
  }

  #stepDescending(): ScanBlock | undefined {
    const heads = this.#heads;
    let best = heads[0]!;
    let limit = -Infinity;
    for (let i = 1; i < heads.length; i++) {
      const head = heads[i]!;
      if (head.tsLast > best.tsLast) {
        limit = best.tsLast;
        best = head;
      } else if (head.tsLast > limit) limit = head.tsLast;
    }
    if (best.tsFirst > limit) return this.#takeRest(best);
    if (best.tsLast > limit) {
      const cut = best.current.firstAfter(limit, best.begin, best.end);
      const to = best.end;
      const from = Math.max(cut, to - this.#freeRows());
      best.cutAfter(from);
      this.#addRun(best.current, from, to);
    } else this.#takeEqual(limit);
    return undefined;
  }

  #freeRows(): number {
    return this.#options.blockRows - this.#runRows;
  }

  /** Consumes the rest of a lane's current piece, which no other lane overlaps. */
  #takeRest(head: LaneHead): ScanBlock | undefined {
    const { blockRows, coalesceBelow } = this.#options;
    const open = head.current;
    const rows = head.end - head.begin;
    const isPassedThrough = head.isWhole && rows <= blockRows && rows >= coalesceBelow;
    // Return a long remainder as its own block: joining it to the next piece would need a decode
    // and a copy.
    const isStandalone = isPassedThrough || (coalesceBelow === 0 && rows >= MIN_STANDALONE_ROWS);
    if (isStandalone && this.#runRows > 0) return this.#finishRuns();
    if (isPassedThrough) {
      this.#advance(head);
      this.#consumedByLastBlock = this.#consumed.length;
      return new PieceBlock(open, this.#spec.colIds);
    }
    const taken = Math.min(rows, this.#freeRows());
    const from = this.#spec.descending ? head.end - taken : head.begin;
    this.#addRun(open, from, from + taken);
    if (taken === rows) this.#advance(head);
    else if (this.#spec.descending) head.cutAfter(from);
    else head.cutBefore(from + taken);
    return isStandalone ? this.#finishRuns() : undefined;
  }

  /**
   * Handles a timestamp that occurs in several lanes: keeps one of the rows, or all of them for
   * merging, and advances each of those lanes.
   */
  #takeEqual(ts: number): void {
    const { descending } = this.#spec;
    const { duplicates } = this.#options;
    const heads = this.#heads.filter((head) => (descending ? head.tsLast : head.tsFirst) === ts);
    // Duplicates must end up oldest first, and a descending scan reverses its runs later.
    const taken =
      duplicates === 'merged' ? heads : [duplicates === 'last' ? heads.at(-1)! : heads[0]!];
    for (const { current, begin, end } of descending ? taken.toReversed() : taken) {
      const row = descending ? end - 1 : begin;
      this.#addRun(current, row, row + 1);
    }
    this.#runDuplicates += taken.length - 1;
    for (const head of heads) {
      if (descending) head.cutAfter(head.end - 1);
      else head.cutBefore(head.begin + 1);
      if (head.begin === head.end) this.#advance(head);
    }
  }

  #addRun(open: OpenPiece, from: number, to: number): void {
    const last = this.#runs.at(-1);
    this.#runRows += to - from;
    if (last?.open === open && (this.#spec.descending ? last.from === to : last.to === from)) {
      this.#runs[this.#runs.length - 1] = {
        open,
        from: Math.min(from, last.from),
        to: Math.max(to, last.to),
      };
    } else this.#runs.push({ open, from, to });
  }

  #finishRuns(): ScanBlock {
    const runs = this.#runs;
    if (this.#spec.descending) runs.reverse();
    const size = { rows: this.#runRows, duplicateRows: this.#runDuplicates };
    const block = new RunsBlock(runs, size, this.#blockSpec());
    this.#runs = [];
    this.#runRows = 0;
    this.#runDuplicates = 0;
    this.#consumedByLastBlock = this.#consumed.length;
    return block;
  }

  #blockSpec(): BlockSpec {
    const { colIds, types } = this.#spec;
    return { colIds, types, scratch: () => (this.#scratch ??= this.#options.scratches.take()) };
  }

  #advance(head: LaneHead): void {
    const { current } = head;
    head.load();
    if (head.isDone || head.current !== current) this.#consumed.push(current);
    if (head.isDone) this.#heads = this.#heads.filter((other) => other !== head);
  }

  /** Releases the pieces of the last returned block. */
  #releaseLastBlock(): void {
    if (this.#consumedByLastBlock === 0) return;
    for (let i = 0; i < this.#consumedByLastBlock; i++) this.#consumed[i]!.release();
    this.#consumed.splice(0, this.#consumedByLastBlock);
    this.#consumedByLastBlock = 0;
  }
}
