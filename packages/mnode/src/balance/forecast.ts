/** Pure prediction of the splits and moves that take one database to rest. */
import { chooseReplicas } from '../allocate/replicas.ts';
import { TOLERATED_SKEW } from './evenness.ts';
import { movesToRest, nextExchange, reasonFor } from './exchange.ts';
import type { BalanceDatabase, PlannedMove } from './input.ts';
import type { Layout, Piece, VgroupPiece } from './layout.ts';
import { sumOf } from './shares.ts';
import { scaled, shareOf, totalOf } from './weights.ts';

/** Splits cannot be undone, so more of them must lower the skew by this share. */
const LEAST_IMPROVEMENT = 0.05;

/** Each further attempt has this share of vgroups more, which bounds the search in a large cluster. */
const SEARCH_STEP = 0.125;

/** Moves 1/`parts` of the tables that a vgroup has at that point to a new vgroup on `replicas`. */
export interface PlannedSplit {
  readonly vgId: number;
  readonly parts: number;
  readonly replicas: readonly number[];
  readonly bytes: number;
  readonly reason: string;
}

/** The splits come first. */
export interface Forecast {
  readonly splits: readonly PlannedSplit[];
  readonly moves: readonly PlannedMove[];
  /** The skew of the busiest dnode afterwards. */
  readonly skew: number;
  /** False if more moves will follow than one forecast looks ahead. */
  readonly isAtRest: boolean;
}

/** How far a database may be split. */
export interface SplitRule {
  /** Among how many cores its load should be divided, even if the dnodes are even. */
  readonly least: number;
  /** The most vgroups that it may have. */
  readonly most: number;
  readonly maySplit: (piece: VgroupPiece) => boolean;
}

export const NO_SPLITS: SplitRule = { least: 0, most: 0, maySplit: () => false };

/** Returns the even outcome with the fewest splits, or else the most even one. */
export function forecast(layout: Layout, db: BalanceDatabase, rule: SplitRule): Forecast {
  const pieces = layout.piecesOf(db);
  const count = pieces.filter(({ vgroup }) => vgroup.tables > 0).length;
  const maySplit = (piece: VgroupPiece): boolean =>
    rule.maySplit(piece) && piece.vgroup.leader !== undefined;
  const attempt = (total: number, reason: string): Forecast | undefined =>
    outcomeOf(layout.fork(db), db, partsOf(pieces, total - count, maySplit), reason);

  const unsplit = attempt(count, '')!;
  if (!unsplit.isAtRest) return unsplit;
  const wanted = Math.min(rule.most, count + splitsForCores(pieces, rule.least, maySplit));
  const forCores = wanted > count ? attempt(wanted, 'more cores can work') : undefined;
  const tolerated = Math.max(TOLERATED_SKEW, unsplit.skew);
  let best = forCores !== undefined && forCores.skew <= tolerated ? forCores : unsplit;
  const reason = `moves alone leave a dnode with ${unsplit.skew.toFixed(2)} times its share`;
  let total = count + best.splits.length;
  while (best.skew > TOLERATED_SKEW && total < rule.most) {
    total = Math.min(rule.most, nextTotal(total, layout.targets.length));
    const outcome = attempt(total, reason);
    // Without the room or the tables for these splits, there are none for more.
    if (outcome === undefined) break;
    if (outcome.skew < best.skew * (1 - LEAST_IMPROVEMENT)) best = outcome;
    if (count + outcome.splits.length < total) break;
  }
  return best;
}

/**
 * Returns the splits that add `more` vgroups, whatever the outcome. They have no `replicas` if
 * dnodes are down or crowded; each is then placed when its turn comes.
 */
export function splitsInto(
  layout: Layout,
  db: BalanceDatabase,
  more: number,
): readonly (Pick<PlannedSplit, 'vgId' | 'parts'> & Partial<PlannedSplit>)[] {
  const pieces = layout.piecesOf(db);
  const parts = partsOf(pieces, more);
  const outcome = outcomeOf(layout.fork(db), db, parts, '');
  if (outcome !== undefined) return outcome.splits;
  return pieces.flatMap(({ vgroup: { vgId } }, i) =>
    Array.from({ length: parts[i]! - 1 }, (_, made) => ({ vgId, parts: parts[i]! - made })),
  );
}

/** Counts the splits after which no vgroup has much more than the load of one of `cores`. */
function splitsForCores(
  pieces: readonly VgroupPiece[],
  cores: number,
  maySplit: (piece: VgroupPiece) => boolean,
): number {
  const total = totalOf(pieces.map(({ weight }) => weight));
  const parts = pieces
    .filter(maySplit)
    .map(({ weight }) => Math.round(shareOf(weight, total) * cores));
  return sumOf(parts.map((count) => Math.max(0, count - 1)));
}

/** Never skips a multiple of the dnode count, where equal vgroups are even. */
function nextTotal(total: number, dnodes: number): number {
  const step = Math.max(1, Math.floor(total * SEARCH_STEP));
  return total + Math.min(step, Math.max(1, dnodes) - (total % Math.max(1, dnodes)));
}

/**
 * Returns into how many equal parts to split each vgroup, so as to add `more` vgroups, or as many as
 * the tables allow. The largest part is made smaller first.
 */
function partsOf(
  pieces: readonly VgroupPiece[],
  more: number,
  maySplit: (piece: VgroupPiece) => boolean = () => true,
): number[] {
  const total = totalOf(pieces.map(({ weight }) => weight));
  const shares = pieces.map((piece) => (maySplit(piece) ? shareOf(piece.weight, total) : 0));
  const parts = pieces.map(() => 1);
  for (let added = 0; added < more; added++) {
    const sizes = pieces.map(({ vgroup }, i) =>
      vgroup.tables > parts[i]! ? shares[i]! / parts[i]! : 0,
    );
    const largest = Math.max(0, ...sizes);
    if (largest === 0) break;
    parts[sizes.indexOf(largest)]!++;
  }
  return parts;
}

/** A new vgroup in a forecast. */
interface SplitPiece extends Piece {
  readonly vgId: number;
  readonly parts: number;
}

/** Plays the splits and then all worthwhile moves in `fork`. Undefined if a split has no room. */
function outcomeOf(
  fork: Layout,
  db: BalanceDatabase,
  parts: readonly number[],
  reason: string,
): Forecast | undefined {
  const divisions = fork.piecesOf(db).map((piece, i) => divide(fork, piece, parts[i]!));
  const kept = divisions.map(({ rest }) => rest);
  const added = divisions.flatMap((division) => division.added);
  fork.evenness.countVgroups(db.name, db.replica, kept.length + added.length);
  for (const piece of added.toSorted((a, b) => b.weight.bytes - a.weight.bytes)) {
    const withRoom = fork.targets.filter((id) => fork.space.fits(id, piece.copyBytes, 'balance'));
    const candidates = withRoom.filter((id) => !fork.awaitsDisk(id));
    if (candidates.length < db.replica) return undefined;
    chooseReplicas(fork, piece, { candidates, count: db.replica });
  }

  // A new vgroup that "moves" is only created elsewhere, so those are tried first.
  for (const move of movesToRest(fork, added)) fork.apply(move.piece, move);
  const afterSplits = fork.evenness.fork(db.name);
  const movable = [...added, ...kept.filter((piece) => fork.isWhole(piece))];
  const moves = movesToRest(fork, movable);
  for (const move of moves) fork.apply(move.piece, move);
  return {
    splits: added.map((piece) => {
      const { vgId, replicas, copyBytes: bytes } = piece;
      return { vgId, parts: piece.parts, replicas, bytes, reason };
    }),
    moves: moves.flatMap((move) => {
      const { piece, source, target } = move;
      if (!('vgroup' in piece)) return [];
      const { vgId, copyBytes: bytes } = piece.vgroup;
      return [{ vgId, source, target, bytes, reason: reasonFor(afterSplits, move) }];
    }),
    skew: fork.evenness.worstSkew(db.name),
    isAtRest: moves.length === 0 || nextExchange(fork, movable).length === 0,
  };
}

/** Takes the tables of the new vgroups off a vgroup's dnodes. The new ones have no place yet. */
function divide(
  layout: Layout,
  piece: VgroupPiece,
  into: number,
): { readonly rest: VgroupPiece; readonly added: readonly SplitPiece[] } {
  const { db, vgroup, copyBytes, replicas } = piece;
  const added: SplitPiece[] = [];
  let tables = vgroup.tables;
  for (let parts = into; parts > 1; parts--) {
    const moved = Math.floor(tables / parts);
    const weight = scaled(piece.weight, moved / vgroup.tables);
    for (const source of replicas) layout.evenness.apply(db.name, { weight, source, target: 0 });
    // A new vgroup begins as a copy of the whole old one.
    added.push({ db, vgId: vgroup.vgId, parts, weight, copyBytes, replicas: [] });
    tables -= moved;
  }
  const weight = into === 1 ? piece.weight : scaled(piece.weight, tables / vgroup.tables);
  return { rest: { ...piece, weight }, added };
}
