/**
 * The memtable's forms of `Piece` and `Lane`, the inputs of a cursor's merge (`cursor/piece.ts`). A
 * memtable piece also exposes which rows of which submit groups it consists of.
 */
import type { Lane, Piece } from '../cursor/piece.ts';
import type { GatherColumn } from './gather.ts';
import type { GroupPool } from './group-pool.ts';
import type { RunRange } from './run-list.ts';

/** A range of memtable rows, and the columns to read. */
export interface MemoryRows {
  readonly pool: GroupPool;
  readonly range: RunRange;
  readonly columns: readonly GatherColumn[];
}

/** Up to a block's worth of rows of a memtable. */
export interface MemoryPiece extends Piece {
  readonly range: RunRange;
}

/** A lane of memtable pieces. */
export interface MemoryLane extends Lane {
  next(): MemoryPiece | undefined;
}
