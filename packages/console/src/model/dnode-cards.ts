/** The view model of the cluster page: a card per dnode, with a tile per vnode. Pure. */
import { MONITOR_DB, type ClusterState, type Dnode, type Vnode } from './cluster-state.ts';

/** The quantity that a tile's size represents. */
export type TileSize = 'tables' | 'bytes';

/** A vnode as it is drawn. */
export interface Tile extends Vnode {
  readonly key: string;
  /** Index of its database's colour; -1 (grey) for the monitor's database. */
  readonly colour: number;
  /** Side length in px. */
  readonly edge: number;
  /** Progress of an incoming replica, from 0 to 1; 1 for all others. */
  readonly progress: number;
}

/** A dnode with its vnodes. */
export interface DnodeCard extends Dnode {
  readonly id: number;
  readonly tiles: readonly Tile[];
  /** Number of tiles, including incoming and outgoing vnodes. */
  readonly count: number;
}

/** Number of colours in the style sheet. */
export const COLOURS = 8;

/**
 * Range of side lengths in px. The side grows with the square root of the size, so that areas are
 * comparable.
 */
const EDGES = { roomy: [34, 68], dense: [18, 34] } as const;
/** If any dnode has more tiles than this, all are drawn small. */
const ROOMY_TILES = 16;

/** Returns the cards in order of dnode id, with tiles in order of vgroup. */
export function dnodeCardsOf(state: ClusterState, size: TileSize): DnodeCard[] {
  const vnodes = Object.entries(state.vnodes);
  const tilesPerDnode = new Map<number, number>();
  for (const [, { dnode }] of vnodes) tilesPerDnode.set(dnode, (tilesPerDnode.get(dnode) ?? 0) + 1);
  const edges = Math.max(0, ...tilesPerDnode.values()) > ROOMY_TILES ? EDGES.dense : EDGES.roomy;
  const largest = Math.max(1, ...vnodes.map(([, vnode]) => vnode[size]));
  const colours = coloursOf(state);
  const tiles = vnodes.map(([key, vnode]): Tile => {
    const share = Math.sqrt(vnode[size] / largest);
    return {
      ...vnode,
      key,
      colour: colours.get(vnode.db) ?? -1,
      edge: Math.round(edges[0] + (edges[1] - edges[0]) * share),
      progress: progressOf(vnode),
    };
  });
  return Object.entries(state.dnodes)
    .map(([id, dnode]) => {
      const own = tiles.filter((tile) => tile.dnode === Number(id));
      own.sort((a, b) => a.vgId - b.vgId);
      return { ...dnode, id: Number(id), tiles: own, count: own.length };
    })
    .sort((a, b) => a.id - b.id);
}

/** Assigns colours in order of creation, so that a new database changes no existing colour. */
export function coloursOf({ databases }: Pick<ClusterState, 'databases'>): Map<string, number> {
  const names = Object.values(databases)
    .filter(({ name }) => name !== MONITOR_DB)
    .sort((a, b) => Number(a['created_time']) - Number(b['created_time']));
  return new Map(names.map(({ name }, i) => [String(name), i % COLOURS]));
}

function progressOf({ move, version, lag }: Vnode): number {
  if (move !== 'in') return 1;
  return version + lag === 0 ? 0 : version / (version + lag);
}

/**
 * Returns the replica that an incoming one is copied from: the outgoing one, else the leader, else
 * any other.
 */
export function sourceOf(state: ClusterState, { vgId, dnode }: Vnode): Vnode | undefined {
  const others = Object.values(state.vnodes).filter(
    (vnode) => vnode.vgId === vgId && vnode.dnode !== dnode,
  );
  return (
    others.find(({ move }) => move === 'out') ??
    others.find(({ role }) => role === 'master') ??
    others[0]
  );
}

/**
 * Estimates the remaining time of a copy in ms from its rate so far; 0 if it is too early to
 * estimate.
 */
export function estimateRemainingMs(progress: number, elapsedMs: number): number {
  const MIN_ELAPSED_MS = 1000;
  if (elapsedMs < MIN_ELAPSED_MS || progress <= 0) return 0;
  return (elapsedMs * (1 - progress)) / progress;
}
