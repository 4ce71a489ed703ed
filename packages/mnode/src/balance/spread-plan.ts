/** Pure planning of the moves that even out the spread databases, each by itself and all together. */
import type { Draft } from './draft.ts';
import {
  LOOKAHEAD,
  directMoves,
  mayMove,
  movesToRest,
  nextExchange,
  reasonFor,
  type Exchange,
  type PieceMove,
} from './exchange.ts';
import type { BalanceDatabase } from './input.ts';
import type { Layout, VgroupPiece } from './layout.ts';

/** The rounds of a simulation in which the databases react to each other's moves. */
const ROUNDS = 6;

type VgroupMove = PieceMove<VgroupPiece>;

/**
 * Simulates where all vnodes should end up, and begins those of the moves there that already help
 * on their own.
 */
export function planSpread(draft: Draft): void {
  const { layout } = draft;
  const { databases } = layout.input;
  const ready = databases.filter((db) => isEvenedOut(db) && db.pause === undefined);
  const bestOf = (db: BalanceDatabase): Exchange<VgroupPiece> =>
    nextExchange(layout, draft.idle(wholePieces(layout, db)));
  const improvable = ready.filter((db) => bestOf(db).length > 0);
  if (improvable.length === 0) return;

  const splitting = databases.filter(({ isSplitting }) => isSplitting);
  const moves = movesToCommonRest(layout, splitting);
  const underway = new Set(databases.filter(({ vgroups }) => vgroups.some(({ move }) => move)));
  for (const move of moves) {
    const { db } = move.piece;
    if (db.pause !== undefined || !helpsNow(draft, move)) continue;
    beginTogether(draft, [move]);
    underway.add(db);
  }
  for (const db of improvable) {
    if (underway.has(db)) continue;
    const best = bestOf(db);
    // The halves of a swap help only together.
    const isWantedSwap = best.length > 1 && moves.some(({ piece }) => piece.db === db);
    // The simulated moves may depend on a database that stays paused for long. If nothing else is
    // moving, the best single exchange is made, so that balancing goes on.
    const isLastResort = best.length > 0 && underway.size + splitting.length === 0;
    if (!isWantedSwap && !isLastResort) continue;
    beginTogether(draft, best);
    underway.add(db);
  }
}

/**
 * Simulates the moves of all databases in turns, since each one's moves change what is best for the
 * others. Returns the moves that lead directly to the final places, beginning with those that even
 * out their own database. The `splitting` ones are assumed to end up even. It changes nothing.
 */
export function movesToCommonRest(
  layout: Layout,
  splitting: readonly BalanceDatabase[],
): VgroupMove[] {
  const moving = layout.input.databases.filter((db) => isEvenedOut(db) && !splitting.includes(db));
  const fork = layout.fork(...moving, ...splitting);
  for (const { name } of splitting) fork.evenness.assumeEven(name);
  let made = 0;
  for (let round = 0; round < ROUNDS && made < LOOKAHEAD; round++) {
    const turns = whoseTurn(fork, moving);
    if (turns.length === 0) break;
    for (const db of turns) {
      if (made >= LOOKAHEAD) break;
      const moves = movesToRest(fork, wholePieces(fork, db));
      for (const move of moves) fork.apply(move.piece, move);
      made += moves.length;
    }
  }
  const moves = moving.flatMap((db) =>
    layout
      .piecesOf(db)
      .flatMap((piece, i) => directMoves(layout, piece, fork.piecesOf(db)[i]!.replicas)),
  );
  return ownFirst(layout.fork(...moving), moves);
}

/** Databases that are uneven themselves go first, because their moves even out the pool as well. */
function whoseTurn(layout: Layout, databases: readonly BalanceDatabase[]): BalanceDatabase[] {
  const improvable = databases
    .map((db) => ({ db, best: nextExchange(layout, wholePieces(layout, db)) }))
    .filter(({ best }) => best.length > 0);
  const uneven = improvable.filter(({ db, best }) => layout.evenness.helpsOwn(db.name, best[0]!));
  return (uneven.length > 0 ? uneven : improvable).map(({ db }) => db);
}

function ownFirst({ evenness }: Layout, moves: readonly VgroupMove[]): VgroupMove[] {
  const own: VgroupMove[] = [];
  const forPool: VgroupMove[] = [];
  for (const move of moves) {
    const { name } = move.piece.db;
    (evenness.helpsOwn(name, move) ? own : forPool).push(move);
    evenness.apply(name, move);
  }
  return [...own, ...forPool];
}

/** Whether the planner will move one of a database's vnodes, unless the other databases move first. */
export function isImprovable(layout: Layout, db: BalanceDatabase): boolean {
  return isEvenedOut(db) && nextExchange(layout, wholePieces(layout, db)).length > 0;
}

function isEvenedOut({ isSpread, isBalancing }: BalanceDatabase): boolean {
  return isSpread && isBalancing;
}

function wholePieces(layout: Layout, db: BalanceDatabase): VgroupPiece[] {
  return layout.piecesOf(db).filter((piece) => layout.isWhole(piece));
}

function helpsNow(draft: Draft, move: VgroupMove): boolean {
  const { layout } = draft;
  const { piece } = move;
  if (draft.idle([piece]).length === 0 || !mayMove(layout, piece, move, 'balance')) return false;
  return layout.evenness.gainOf(piece.db.name, [move]) > 0;
}

function beginTogether(draft: Draft, exchange: Exchange<VgroupPiece>): void {
  const dnodeIds = exchange.flatMap(({ source, target }) => [source, target]);
  if (!draft.hasTurnFor(dnodeIds, exchange.length)) return;
  const reasons = exchange.map((move) => reasonFor(draft.layout.evenness, move));
  for (const [i, move] of exchange.entries()) draft.begin(move.piece, move, reasons[i]!);
}
