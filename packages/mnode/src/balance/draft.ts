import type { BlockedMove, MoveGoal, PlannedMove } from './input.ts';
import type { Layout, VgroupPiece } from './layout.ts';

/**
 * Limits on concurrent moves, per dnode and in total. Moves share disks and network with clients.
 */
export const MOVES_PER_DNODE = 5;
const MOVES_PER_CLUSTER = 16;

/** The moves planned so far. It keeps them within the limits, and projects them in its layout. */
export class Draft {
  readonly layout: Layout;
  /** The moves to start. */
  readonly moves: PlannedMove[] = [];
  readonly blocked: BlockedMove[] = [];
  readonly #pieces: readonly VgroupPiece[];
  readonly #isLimited: boolean;
  /** Number of moves that each dnode takes part in. */
  readonly #busy = new Map<number, number>();
  readonly #moving = new Set<VgroupPiece>();

  /** With `isLimited: false`, the draft also has the moves that the limits would delay. */
  constructor(layout: Layout, { isLimited = true } = {}) {
    this.layout = layout;
    this.#pieces = layout.allPieces();
    this.#isLimited = isLimited;
    for (const piece of this.#pieces)
      if (piece.vgroup.move !== undefined) this.#count(piece, piece.vgroup.move);
  }

  /** Returns the vgroups that could start a move. */
  idle(among = this.#pieces): VgroupPiece[] {
    if (!this.hasTurnFor([])) return [];
    return among.filter((piece) => piece.vgroup.leader !== undefined && !this.#moving.has(piece));
  }

  /** Returns whether the limits allow `count` more moves between these dnodes. */
  hasTurnFor(dnodeIds: readonly number[], count = 1): boolean {
    if (!this.#isLimited) return true;
    if (this.#moving.size + count > MOVES_PER_CLUSTER) return false;
    return dnodeIds.every((id) => (this.#busy.get(id) ?? 0) + count <= MOVES_PER_DNODE);
  }

  /** Plans a move, unless it has to wait for its turn. Returns whether it did. */
  begin(piece: VgroupPiece, { source, target }: MoveGoal, reason: string): boolean {
    if (!this.hasTurnFor([source, target])) return false;
    const bytes = target === 0 ? 0 : piece.copyBytes;
    this.moves.push({ vgId: piece.vgroup.vgId, source, target, bytes, reason });
    this.layout.apply(piece, { source, target });
    this.#count(piece, { source, target });
    return true;
  }

  block(piece: VgroupPiece, why: Pick<BlockedMove, 'source' | 'reason' | 'obstacle'>): void {
    this.blocked.push({ vgId: piece.vgroup.vgId, target: 0, bytes: piece.copyBytes, ...why });
  }

  #count(piece: VgroupPiece, { source, target }: MoveGoal): void {
    this.#moving.add(piece);
    for (const id of [source, target])
      if (id !== 0) this.#busy.set(id, (this.#busy.get(id) ?? 0) + 1);
  }
}
