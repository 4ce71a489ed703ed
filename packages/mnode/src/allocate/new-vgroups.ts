import type { BalanceDatabase, BalanceInput, BalanceVgroup, VgroupLoad } from '../balance/input.ts';
import { Layout } from '../balance/layout.ts';
import type { Purpose } from '../balance/space.ts';
import type { Rewrites } from '../balance/split-space.ts';
import { chooseReplicas } from './replicas.ts';

/** New vgroups of one database, for new tables, a split or a restore. */
export interface VgroupsRequest {
  /** It need not exist yet. */
  readonly db: Pick<BalanceDatabase, 'name' | 'replica' | 'isSpread'>;
  readonly loads: readonly VgroupLoad[];
  /** The fewest replicas with which a vgroup may begin. It gets all if there are dnodes for them. */
  readonly least: number;
  /** Undefined for empty vgroups, which need no room. */
  readonly purpose?: Purpose;
  /** Only for a split. */
  readonly rewrites?: Rewrites;
  /** If omitted, all dnodes that take vnodes. */
  readonly candidates?: readonly number[];
}

/** Returns the dnodes of each new vgroup, or undefined if too few have room. Pure. */
export function planNewVgroups(
  input: BalanceInput,
  request: VgroupsRequest,
): number[][] | undefined {
  const { loads, least, purpose, rewrites } = request;
  const others = input.databases.filter(({ name }) => name !== request.db.name);
  const existing = input.databases.find(({ name }) => name === request.db.name)?.vgroups ?? [];
  const db = {
    ...request.db,
    isBalancing: false,
    isSplitting: false,
    pause: undefined,
    vgroups: [...existing, ...loads.map(unplaced)],
  };
  const layout = Layout.of({ ...input, databases: [...others, db] });
  const firsts = firstsIn(layout, db);
  const pieces = layout.piecesOf(db).slice(existing.length);
  // The largest are the hardest to fit.
  for (const piece of pieces.toSorted((a, b) => b.copyBytes - a.copyBytes)) {
    const candidates = (request.candidates ?? layout.targets).filter(
      (id) => purpose === undefined || layout.hasRoom(id, { ...piece, rewrites }, purpose),
    );
    if (candidates.length < least) return undefined;
    const count = Math.min(db.replica, candidates.length);
    chooseReplicas(layout, piece, { candidates, count, firsts });
  }
  return pieces.map(({ replicas }) => [...replicas]);
}

function unplaced(load: VgroupLoad): BalanceVgroup {
  const nowhere = { replicas: [], lost: [], damaged: [], strays: [] };
  return { ...load, ...nowhere, vgId: 0, move: undefined, leader: undefined };
}

/**
 * Counts, for each dnode, the vgroups whose first replica (normally the leader) is there. If `db`
 * is spread, the vgroups of other databases weigh so little that they only break ties.
 */
function firstsIn(layout: Layout, db: BalanceDatabase): Map<number, number> {
  const pieces = layout.allPieces();
  const firsts = new Map<number, number>();
  for (const piece of pieces) {
    const [first] = piece.vgroup.replicas;
    const weight = db.isSpread && piece.db !== db ? 1 / pieces.length : 1;
    if (first !== undefined) firsts.set(first, (firsts.get(first) ?? 0) + weight);
  }
  return firsts;
}
