/** The search for the next change that evens out a spread database. */
import { TOLERATED_SKEW, compareCosts, type Evenness, type Shift } from './evenness.ts';
import type { MoveGoal } from './input.ts';
import type { Layout, Piece } from './layout.ts';
import { highestBy } from './rank.ts';
import type { Purpose } from './space.ts';
import { spreadGain } from './zones.ts';

/**
 * Among the exchanges that have at least this share of the highest gain, the one that copies least
 * is taken. With few vgroups, a cheap choice can force a further copy later, so each of these
 * shares is tried.
 */
const GAIN_SHARES = [0.5, 0.75, 1] as const;
const FEW_VGROUPS = 32;

/**
 * Planning runs on the mnode's thread, so these limit the exchanges that it compares for one
 * choice, and the exchanges that it simulates in a row.
 */
const ENOUGH_CHOICE = 16;
export const LOOKAHEAD = 200;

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
    layout.isTarget(goal.target) &&
    !layout.awaitsDisk(goal.target) &&
    spreadGain(layout.zoneOf, piece.replicas, goal) >= 0 &&
    layout.hasRoom(goal.target, piece, purpose)
  );
}

/**
 * Returns the best move off the busiest dnode that has a worthwhile one. `pieces` are those of one
 * database that may move. A swap costs two copies, so it is tried only if no move helps and the
 * database is still uneven.
 */
export function nextExchange<P extends Piece>(
  layout: Layout,
  pieces: readonly P[],
  gainShare: number = GAIN_SHARES[0],
): Exchange<P> {
  const db = pieces[0]?.db.name;
  if (db === undefined) return [];
  const sources = layout.evenness.busiestFirst(db);
  const mayBeCheaper = layout.evenness.mayBeCheaper(db);
  const piecesOn = new Map<number, P[]>(sources.map((id) => [id, []]));
  for (const piece of pieces) for (const id of piece.replicas) piecesOn.get(id)?.push(piece);
  for (const [source, own] of piecesOn) {
    const promising = own.filter(({ weight }) => mayBeCheaper(weight, source));
    const move = bestOf(layout, db, movesOff(layout, promising, source), gainShare);
    if (move.length > 0) return move;
  }
  const [busiest] = sources;
  if (busiest === undefined || layout.evenness.skewOf(db, busiest) <= TOLERATED_SKEW) return [];
  return bestOf(layout, db, swapsOff(pieces, busiest), gainShare);
}

/**
 * Returns the moves after which no exchange helps any more (the pieces are *at rest*), chosen for
 * the lowest skew and then the least copying. It changes nothing.
 */
export function movesToRest<P extends Piece>(layout: Layout, pieces: readonly P[]): PieceMove<P>[] {
  if (nextExchange(layout, pieces).length === 0) return [];
  const gainShares = pieces.length <= FEW_VGROUPS ? GAIN_SHARES : [GAIN_SHARES[0]];
  const outcomes = gainShares.map((gainShare) => playOut(layout, pieces, gainShare));
  const best = highestBy(outcomes, [
    ({ skew }) => -Math.fround(Math.max(TOLERATED_SKEW, skew)),
    ({ moves }) => -bytesOf(moves),
  ])!;
  return best.moves;
}

/**
 * Tries one exchange after another, until none helps or `LOOKAHEAD` are made. Returns the moves that
 * lead to the same places directly, so that no replica is copied twice.
 */
function playOut<P extends Piece>(
  layout: Layout,
  pieces: readonly P[],
  gainShare: number,
): { readonly moves: PieceMove<P>[]; readonly skew: number } {
  const { db } = pieces[0]!;
  const fork = layout.fork(db);
  const trials = pieces.map((piece) => ({ ...piece, original: piece }));
  const moved = new Set<(typeof trials)[number]>();
  for (let made = 0; made < LOOKAHEAD; made++) {
    const exchange = nextExchange(fork, trials, gainShare);
    if (exchange.length === 0) break;
    for (const move of exchange) {
      moved.add(move.piece);
      fork.apply(move.piece, move);
    }
  }
  const moves = [...moved].flatMap(({ original, replicas }) =>
    directMoves(fork, original, replicas),
  );
  return { moves, skew: fork.evenness.worstSkew(db.name) };
}

/** Returns the moves that take a piece from its place to `replicas`. */
export function directMoves<P extends Piece>(
  { zoneOf }: Layout,
  piece: P,
  replicas: readonly number[],
): PieceMove<P>[] {
  // Both lists are sorted by zone, so that a replica that stays in its zone is paired with the
  // target in that zone.
  const byZone = (a: number, b: number): number => zoneOf(a).localeCompare(zoneOf(b));
  const sources = piece.replicas.filter((id) => !replicas.includes(id)).sort(byZone);
  const targets = replicas.filter((id) => !piece.replicas.includes(id)).sort(byZone);
  return sources.map((source, i) => ({ piece, weight: piece.weight, source, target: targets[i]! }));
}

function bytesOf(moves: readonly PieceMove<Piece>[]): number {
  return moves.reduce((sum, { piece }) => sum + piece.copyBytes, 0);
}

/** Yields, for each piece on `source`, the worthwhile move to the cheapest target. */
function* movesOff<P extends Piece>(
  layout: Layout,
  pieces: readonly P[],
  source: number,
): Generator<Exchange<P>> {
  const { evenness } = layout;
  for (const piece of pieces) {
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
  // With more vnodes than this, single moves balance finely enough, and there are too many pairs to
  // try.
  if (own.length > ENOUGH_CHOICE) return;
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
  gainShare: number,
): Exchange<P> {
  const worthwhile: { exchange: Exchange<P>; gain: number; bytes: number }[] = [];
  let highest = 0;
  for (const exchange of exchanges) {
    const gain = layout.evenness.gainOf(db, exchange);
    if (gain === 0 || gain < gainShare * highest) continue;
    if (!exchange.every((move) => mayMove(layout, move.piece, move, 'balance'))) continue;
    const bytes = bytesOf(exchange);
    worthwhile.push({ exchange, gain, bytes });
    highest = Math.max(highest, gain);
    if (worthwhile.length === ENOUGH_CHOICE) break;
  }
  const best = worthwhile.filter(({ gain }) => gain >= gainShare * highest);
  best.sort((a, b) => a.bytes - b.bytes || compareCosts(b.gain, a.gain));
  return best[0]?.exchange ?? [];
}

/** Says why a move evens out a database. To be called before the move is applied. */
export function reasonFor(evenness: Evenness, move: PieceMove<Piece>): string {
  const { piece, source, target } = move;
  const { name } = piece.db;
  const from = evenness.skewOf(name, source);
  const to = evenness.skewOf(name, target);
  if (!evenness.helpsOwn(name, move))
    return `together with the other vnodes and moves, it evens out dnodes ${source} and ${target}`;
  return `dnode ${source} has ${from.toFixed(2)} times its share of ${name}, and dnode ${target} has ${to.toFixed(2)}`;
}
