/** The search for the next change that evens out a spread database. */
import { TOLERATED_SKEW, compareCosts, type Evenness, type Shift } from './evenness.ts';
import type { MoveGoal } from './input.ts';
import type { Layout, Piece } from './layout.ts';
import type { Purpose } from './space.ts';
import { spreadGain } from './zones.ts';

/** Among the exchanges with at least this share of the highest gain, the one that copies least is taken. */
const SIMILAR_GAIN = 0.5;

/** The move of one piece. */
export interface PieceMove<P extends Piece> extends Shift {
  readonly piece: P;
}

/** One move, or two that swap pieces between two dnodes. Empty if nothing helps. */
export type Exchange<P extends Piece> = readonly PieceMove<P>[];

/** Returns whether a move that is not required keeps the zone rule and has room. */
export function mayMove(layout: Layout, piece: Piece, goal: MoveGoal, purpose: Purpose): boolean {
  return (
    !piece.replicas.includes(goal.target) &&
    layout.targets.includes(goal.target) &&
    !layout.awaitsDisk(goal.target) &&
    spreadGain(layout.zoneOf, piece.replicas, goal) >= 0 &&
    layout.space.fits(goal.target, piece.copyBytes, purpose)
  );
}

/**
 * Returns the best move off the busiest dnode that has one. `pieces` are those of one database that
 * may move. A swap costs two copies, so it is the last resort of a database that stays uneven.
 */
export function nextExchange<P extends Piece>(layout: Layout, pieces: readonly P[]): Exchange<P> {
  const db = pieces[0]?.db.name;
  if (db === undefined) return [];
  const skewOf = (id: number): number => layout.evenness.skewOf(db, id);
  const sources = [...new Set(pieces.flatMap(({ replicas }) => replicas))];
  sources.sort((a, b) => compareCosts(skewOf(b), skewOf(a)));
  for (const source of sources) {
    const move = bestOf(layout, db, movesOff(layout, pieces, source));
    if (move.length > 0) return move;
  }
  const busiest = sources[0]!;
  if (skewOf(busiest) <= TOLERATED_SKEW) return [];
  return bestOf(layout, db, swapsOff(pieces, busiest));
}

/**
 * Applies one exchange after another to a fork, until none helps or `limit` are made. Returns the
 * moves that lead to the same places directly, so that no replica is copied twice.
 */
export function playOut<P extends Piece>(
  fork: Layout,
  pieces: readonly P[],
  limit = Infinity,
): PieceMove<P>[] {
  const origins = new Map<P, readonly number[]>();
  for (let made = 0; made < limit; made++) {
    const exchange = nextExchange(fork, pieces);
    if (exchange.length === 0) break;
    for (const move of exchange) {
      if (!origins.has(move.piece)) origins.set(move.piece, move.piece.replicas);
      fork.apply(move.piece, move);
    }
  }
  // In this order, a replica that stays in its zone is paired with its target there.
  const byZone = (a: number, b: number): number => fork.zoneOf(a).localeCompare(fork.zoneOf(b));
  return [...origins].flatMap(([piece, origin]) => {
    const sources = origin.filter((id) => !piece.replicas.includes(id)).sort(byZone);
    const targets = piece.replicas.filter((id) => !origin.includes(id)).sort(byZone);
    return sources.map((source, i) => ({
      piece,
      weight: piece.weight,
      source,
      target: targets[i]!,
    }));
  });
}

/** Yields, for each piece on `source`, the worthwhile move to the cheapest target. */
function* movesOff<P extends Piece>(
  layout: Layout,
  pieces: readonly P[],
  source: number,
): Generator<Exchange<P>> {
  const { evenness } = layout;
  for (const piece of pieces) {
    if (!piece.replicas.includes(source)) continue;
    const { db, weight } = piece;
    const target = evenness.cheaperDnodes(db.name, weight, source).find((id) => {
      const move = { weight, source, target: id };
      return mayMove(layout, piece, move, 'balance') && evenness.gainOf(db.name, [move]) > 0;
    });
    if (target !== undefined) yield [{ piece, weight, source, target }];
  }
}

function* swapsOff<P extends Piece>(pieces: readonly P[], source: number): Generator<Exchange<P>> {
  const own = pieces.filter(({ replicas }) => replicas.includes(source));
  for (const other of pieces.filter(({ replicas }) => !replicas.includes(source))) {
    for (const target of other.replicas) {
      const back = { piece: other, weight: other.weight, source: target, target: source };
      for (const piece of own) yield [{ piece, weight: piece.weight, source, target }, back];
    }
  }
}

function bestOf<P extends Piece>(
  layout: Layout,
  db: string,
  exchanges: Iterable<Exchange<P>>,
): Exchange<P> {
  const worthwhile: { exchange: Exchange<P>; gain: number; bytes: number }[] = [];
  let highest = 0;
  for (const exchange of exchanges) {
    const gain = layout.evenness.gainOf(db, exchange);
    if (gain === 0 || gain < SIMILAR_GAIN * highest) continue;
    if (!exchange.every((move) => mayMove(layout, move.piece, move, 'balance'))) continue;
    const bytes = exchange.reduce((sum, { piece }) => sum + piece.copyBytes, 0);
    worthwhile.push({ exchange, gain, bytes });
    highest = Math.max(highest, gain);
  }
  const best = worthwhile.filter(({ gain }) => gain >= SIMILAR_GAIN * highest);
  best.sort((a, b) => a.bytes - b.bytes || compareCosts(b.gain, a.gain));
  return best[0]?.exchange ?? [];
}

/** Says why a move evens out a database. To be called before the move is applied. */
export function reasonFor(evenness: Evenness, { piece, source, target }: PieceMove<Piece>): string {
  const { name } = piece.db;
  const from = evenness.skewOf(name, source);
  const to = evenness.skewOf(name, target);
  if (from <= to) return `it trades places with other vnodes, to even out ${name}`;
  return `dnode ${source} has ${from.toFixed(2)} times its share of ${name}, and dnode ${target} has ${to.toFixed(2)}`;
}
