/**
 * Pure planning of the splits and moves that spread one database's measured load evenly over the
 * dnodes.
 */
import { pickSpread, spreadGain, type ZoneOf } from '@tdnode/mnode';

/** A vgroup's size and write rate. */
export interface VgroupLoad {
  readonly vgId: number;
  readonly replicas: readonly number[];
  readonly tables: number;
  readonly bytes: number;
  readonly rowsPerSecond: number;
}

/** The splits and then the moves to perform. */
export interface LoadPlan {
  /**
   * Each split moves 1/`parts` of the tables that the vgroup has at that point to a new vgroup on
   * `replicas`.
   */
  readonly splits: readonly {
    readonly vgId: number;
    readonly parts: number;
    readonly replicas: readonly number[];
  }[];
  readonly moves: readonly {
    readonly vgId: number;
    readonly source: number;
    readonly target: number;
  }[];
  /** The load of the busiest dnode divided by the mean, after the plan. */
  readonly skew: number;
}

/** A skew up to this value counts as balanced. */
const TOLERATED_SKEW = 1.2;
/** A plan does not split beyond this many vgroups per dnode. */
const VGROUPS_PER_DNODE = 4;
const EPSILON = 1e-9;

/**
 * Each vgroup's part of the database's load, adding up to 1: the mean of its shares of tables,
 * bytes and write rate.
 */
export function loadShares(vgroups: readonly VgroupLoad[]): number[] {
  const measures = (['tables', 'bytes', 'rowsPerSecond'] as const).flatMap((name) => {
    const total = vgroups.reduce((sum, vgroup) => sum + vgroup[name], 0);
    return total < 1 ? [] : [vgroups.map((vgroup) => vgroup[name] / total)];
  });
  return vgroups.map((_, i) => measures.reduce((sum, one) => sum + one[i]! / measures.length, 0));
}

/**
 * Returns the number of equal pieces to split each vgroup into, to reach `total` or as many as the
 * tables allow.
 */
export function piecesOf(vgroups: readonly VgroupLoad[], total: number): number[] {
  const shares = loadShares(vgroups);
  const pieces = vgroups.map(() => 1);
  for (let count = vgroups.length; count < total; count++) {
    const sizes = vgroups.map(({ tables }, i) =>
      tables > pieces[i]! ? shares[i]! / pieces[i]! : -1,
    );
    const largest = Math.max(-1, ...sizes);
    if (largest < 0) break;
    pieces[sizes.indexOf(largest)]!++;
  }
  return pieces;
}

/**
 * Returns the balanced plan with the fewest splits, or else the most even one. Ties between dnodes
 * go to the first in `dnodeIds`.
 */
export function planByLoad(
  vgroups: readonly VgroupLoad[],
  dnodeIds: readonly number[],
  replica: number,
  zoneOf: ZoneOf = () => '',
): LoadPlan {
  const canSplit = dnodeIds.length >= replica;
  const most = canSplit ? VGROUPS_PER_DNODE * dnodeIds.length : 0;
  let best = planFor(vgroups, piecesOf(vgroups, 0), dnodeIds, replica, zoneOf);
  for (let total = vgroups.length + 1; total <= most && best.skew > TOLERATED_SKEW; total++) {
    const plan = planFor(vgroups, piecesOf(vgroups, total), dnodeIds, replica, zoneOf);
    if (plan.skew < best.skew - EPSILON) best = plan;
  }
  return best;
}

interface Piece {
  readonly vgId: number;
  readonly load: number;
  readonly replicas: readonly number[];
  /** Its dnodes after the moves. */
  readonly places: Set<number>;
}

function planFor(
  vgroups: readonly VgroupLoad[],
  pieces: readonly number[],
  dnodeIds: readonly number[],
  replica: number,
  zoneOf: ZoneOf,
): LoadPlan {
  const shares = loadShares(vgroups);
  const loads = new Map(dnodeIds.map((id) => [id, 0]));
  const add = (ids: Iterable<number>, load: number): void => {
    for (const id of ids) if (loads.has(id)) loads.set(id, loads.get(id)! + load);
  };
  const byLoad = (): number[] => dnodeIds.toSorted((a, b) => loads.get(a)! - loads.get(b)!);
  const old = vgroups
    .map(({ vgId, replicas }, i) => ({
      vgId,
      replicas,
      parts: pieces[i]!,
      load: shares[i]! / pieces[i]!,
    }))
    .map((piece) => ({ ...piece, places: new Set(piece.replicas) }))
    .sort((a, b) => b.load - a.load);
  for (const { replicas, load } of old) add(replicas, load);
  const splits = old.flatMap(({ vgId, parts, load }) =>
    Array.from({ length: parts - 1 }, (_, made) => {
      const replicas = pickSpread(zoneOf, byLoad(), replica);
      add(replicas, load);
      return { vgId, parts: parts - made, replicas };
    }),
  );
  const moves: LoadPlan['moves'][number][] = [];
  while (skewOf([...loads.values()]) > TOLERATED_SKEW) {
    const move = nextMove(old, byLoad(), loads, zoneOf);
    if (move === undefined) break;
    const { piece, source, target } = move;
    piece.places.delete(source);
    piece.places.add(target);
    add([source], -piece.load);
    add([target], piece.load);
    moves.push({ vgId: piece.vgId, source, target });
  }
  return { splits, moves, skew: skewOf([...loads.values()]) };
}

/**
 * Picks the largest piece of the busiest dnode whose move leaves the target less busy than that
 * dnode was. No replica moves twice.
 */
function nextMove(
  pieces: readonly Piece[],
  byLoad: readonly number[],
  loads: ReadonlyMap<number, number>,
  zoneOf: ZoneOf,
): { readonly piece: Piece; readonly source: number; readonly target: number } | undefined {
  const source = byLoad.at(-1)!;
  for (const target of byLoad) {
    const room = loads.get(source)! - loads.get(target)! - EPSILON;
    const piece = pieces.find(
      ({ replicas, places, load }) =>
        load > 0 &&
        load < room &&
        places.has(source) &&
        replicas.includes(source) &&
        !places.has(target) &&
        !replicas.includes(target) &&
        spreadGain(zoneOf, [...places], { source, target }) >= 0,
    );
    if (piece !== undefined) return { piece, source, target };
  }
  return undefined;
}

/** The largest value divided by the mean; 1 if there is none. */
export function skewOf(values: readonly number[]): number {
  const total = values.reduce((sum, value) => sum + value, 0);
  return total > 0 ? (Math.max(...values) * values.length) / total : 1;
}
