/** Pure prediction of the splits and moves after which one database needs no further change. */
import { chooseReplicas } from '../allocate/replicas.ts';
import { TOLERATED_SKEW } from './evenness.ts';
import { movesToRest, nextExchange, reasonFor } from './exchange.ts';
import type { BalanceDatabase, PlannedMove } from './input.ts';
import type { Layout, Piece, VgroupPiece } from './layout.ts';
import { sumOf } from './shares.ts';
import type { Purpose } from './space.ts';
import { rewritesOf, splitRoomText } from './split-space.ts';
import { scaled, shareOf, totalOf } from './weights.ts';

/** Splits cannot be undone, so more of them must lower the skew by this share. */
const LEAST_IMPROVEMENT = 0.05;

/**
 * Each further attempt adds this share of the vgroups, which bounds the search in a large cluster.
 */
const SEARCH_STEP = 0.125;

/** Moves 1/`parts` of the load that a vgroup has at that point to a new vgroup on `replicas`. */
export interface PlannedSplit {
  readonly vgId: number;
  readonly parts: number;
  readonly replicas: readonly number[];
  readonly bytes: number;
  readonly reason: string;
}

/** The first of the splits that are wanted, but cannot be made. */
export interface BlockedSplit extends Pick<PlannedSplit, 'vgId' | 'bytes' | 'reason'> {
  readonly obstacle: string;
}

/** The splits come first. */
export interface Forecast {
  readonly splits: readonly PlannedSplit[];
  readonly moves: readonly PlannedMove[];
  /** The skew of the busiest dnode afterwards. */
  readonly skew: number;
  /** False if more moves will follow than one forecast simulates. */
  readonly isAtRest: boolean;
  readonly blocked?: BlockedSplit | undefined;
}

/** The result of trying some splits. */
interface Attempt {
  /** Undefined if a new vgroup has no place. */
  readonly outcome: Forecast | undefined;
  /** Set if a dnode had no room for a new vgroup, even if others took it. */
  readonly shortage: BlockedSplit | undefined;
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
  const attempt = (more: number, reason: string): Attempt =>
    trySplits(layout.fork(db), db, partsOf(pieces, more, maySplit), { reason, purpose: 'balance' });

  const unsplit = attempt(0, '').outcome!;
  if (!unsplit.isAtRest) return unsplit;
  const tableBound = sumOf(
    pieces.filter(maySplit).map(({ vgroup }) => Math.max(0, vgroup.tables - 1)),
  );
  const mostSplits = Math.min(rule.most - count, tableBound);
  const wanted = Math.min(mostSplits, splitsForCores(pieces, rule.least, maySplit));
  const forCores = mostThatFit(wanted, Math.max(TOLERATED_SKEW, unsplit.skew), (more) =>
    attempt(more, 'more cores can work'),
  );
  let best = forCores.outcome ?? unsplit;
  let firstShortage: BlockedSplit | undefined;
  const reason = `moves alone leave a dnode with ${unsplit.skew.toFixed(2)} times its share`;
  let more = best.splits.length;
  while (best.skew > TOLERATED_SKEW && more < mostSplits) {
    more = Math.min(mostSplits, nextTotal(count + more, layout.targets.length) - count);
    // The search goes on after a shortage, because smaller parts may fit where larger ones do not.
    const { outcome, shortage } = attempt(more, reason);
    if (outcome !== undefined && outcome.skew < best.skew * (1 - LEAST_IMPROVEMENT)) best = outcome;
    firstShortage ??= shortage;
  }
  const ofCores = best.splits.length < wanted ? forCores.shortage : undefined;
  const ofEvenness = best.skew > TOLERATED_SKEW ? firstShortage : undefined;
  return { ...best, blocked: ofEvenness ?? ofCores };
}

/**
 * Tries `wanted` splits, and halves that number for as long as disk space is the obstacle. So a
 * split into four parts becomes one into two, which can be halved later. The returned shortage is
 * that of the last attempt that failed.
 */
function mostThatFit(wanted: number, maxSkew: number, attempt: (more: number) => Attempt): Attempt {
  let lastShortage: BlockedSplit | undefined;
  for (let more = wanted; more > 0; more = Math.floor(more / 2)) {
    const { outcome, shortage } = attempt(more);
    if (outcome !== undefined && outcome.skew <= maxSkew)
      return { outcome, shortage: lastShortage };
    if (shortage === undefined) break;
    lastShortage = shortage;
  }
  return { outcome: undefined, shortage: lastShortage };
}

/** The splits for `alter database … vgroups`. */
export interface OrderedSplits {
  /** They have no `replicas` if dnodes are down; each is then placed when its turn comes. */
  readonly splits: readonly (Pick<PlannedSplit, 'vgId' | 'parts'> & Partial<PlannedSplit>)[];
  /** Why there is no room for all that were ordered. */
  readonly obstacle?: string | undefined;
}

/** Returns the splits that add `wanted` vgroups, however even that is, or fewer if those do not fit. */
export function splitsInto(layout: Layout, db: BalanceDatabase, wanted: number): OrderedSplits {
  const pieces = layout.piecesOf(db);
  const { outcome, shortage } = mostThatFit(wanted, Infinity, (more) =>
    trySplits(layout.fork(db), db, partsOf(pieces, more), { reason: '', purpose: 'required' }),
  );
  if (outcome !== undefined || shortage !== undefined)
    return { splits: outcome?.splits ?? [], obstacle: shortage?.obstacle };
  const parts = partsOf(pieces, wanted);
  const splits = pieces.flatMap(({ vgroup: { vgId } }, i) =>
    Array.from({ length: parts[i]! - 1 }, (_, made) => ({ vgId, parts: parts[i]! - made })),
  );
  return { splits };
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

/**
 * Returns the next number of vgroups to try. It never skips a multiple of the number of dnodes, at
 * which equal vgroups can be spread evenly.
 */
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

/** Simulates the splits and then all worthwhile moves in `fork`. */
function trySplits(
  fork: Layout,
  db: BalanceDatabase,
  parts: readonly number[],
  { reason, purpose }: { readonly reason: string; readonly purpose: Purpose },
): Attempt {
  const divisions = fork.piecesOf(db).map((piece, i) => divide(fork, piece, parts[i]!));
  const divided = divisions.filter((division) => division.added.length > 0);
  const rewrites = rewritesOf(
    divided.map(({ rest, restBytes }) => ({ replicas: rest.replicas, bytes: restBytes })),
  );
  const kept = divisions.map(({ rest }) => rest);
  const added = divided
    .flatMap((division) => division.added)
    .map((piece) => ({ ...piece, rewrites }));
  fork.evenness.countVgroups(db.name, db.replica, kept.length + added.length);
  const usable = fork.targets.filter((id) => !fork.awaitsDisk(id));
  let shortage: BlockedSplit | undefined;
  for (const piece of added.toSorted((a, b) => b.weight.bytes - a.weight.bytes)) {
    const candidates = usable.filter((id) => fork.hasRoom(id, piece, purpose));
    if (shortage === undefined && candidates.length < usable.length) {
      const crowded = usable.find((id) => !candidates.includes(id))!;
      const copyBytes = piece.copyBytes + fork.space.incomingTo(crowded);
      const room = splitRoomText(copyBytes, rewrites.get(crowded) ?? 0, purpose);
      const obstacle = `dnode ${crowded} has no ${room}`;
      shortage = { vgId: piece.vgId, bytes: piece.copyBytes, reason, obstacle };
    }
    if (candidates.length < db.replica) return { outcome: undefined, shortage };
    chooseReplicas(fork, piece, { candidates, count: db.replica });
  }
  return { outcome: outcomeOf(fork, db, { kept, added }, reason), shortage };
}

function outcomeOf(
  fork: Layout,
  db: BalanceDatabase,
  { kept, added }: { readonly kept: VgroupPiece[]; readonly added: SplitPiece[] },
  reason: string,
): Forecast {
  // The new vgroups are moved first, because that costs no copy: they are just created elsewhere.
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

/** A vgroup after its splits, and the new ones, which have no place yet. */
interface Division {
  readonly rest: VgroupPiece;
  readonly restBytes: number;
  readonly added: readonly SplitPiece[];
}

/**
 * Takes the load of the new vgroups off a vgroup's dnodes. A split chooses equal parts of the load,
 * as far as whole tables allow.
 */
function divide(layout: Layout, piece: VgroupPiece, into: number): Division {
  const { db, vgroup, replicas } = piece;
  const added: SplitPiece[] = [];
  let tables = vgroup.tables;
  for (let parts = into; parts > 1; parts--) {
    const moved = Math.floor(tables / parts);
    const share = moved / vgroup.tables;
    const weight = scaled(piece.weight, share);
    for (const source of replicas) layout.evenness.apply(db.name, { weight, source, target: 0 });
    const copyBytes = Math.ceil(share * vgroup.bytes);
    added.push({ db, vgId: vgroup.vgId, parts, weight, copyBytes, replicas: [] });
    tables -= moved;
  }
  const restShare = into === 1 ? 1 : tables / vgroup.tables;
  const rest = { ...piece, weight: scaled(piece.weight, restShare) };
  return { rest, restBytes: restShare * vgroup.bytes, added };
}
