/**
 * Pure planning of vgroup moves. A move adds a replica on a target dnode, removes one from a source
 * dnode, or both. The plan assumes that all running moves finish, and returns the moves to start
 * next.
 *
 * Priorities:
 * - The moves that protect data (required-moves.ts). If one starts, the rest wait for the next
 *   plan.
 * - Relieve the disks that are full.
 * - Even out each spread database by its bytes and writes (spread-plan.ts).
 * - Even out TDengine's scores, with the vnodes of the other databases.
 *
 * Planning terminates, because no kind of move undoes the work of a higher priority. Only a move
 * that protects data may put more replicas into one zone, or fill a disk so far that it needs
 * relief. A move in a spread database lowers the sum that `Evenness` describes, which does not
 * depend on the other databases. A move for scores strictly lowers the higher score of its two
 * dnodes, so the list of all scores, sorted descending, decreases lexicographically.
 */
import { Draft } from './draft.ts';
import type { BalanceDnode } from './eligibility.ts';
import { mayMove } from './exchange.ts';
import type { PlannedMove } from './input.ts';
import type { Layout, VgroupPiece } from './layout.ts';
import { planRequired } from './required-moves.ts';
import { isShortOfSpace } from './score.ts';
import { sumOf } from './shares.ts';
import { roomText } from './space.ts';
import { planSpread } from './spread-plan.ts';

/** Tolerance for comparing scores, which are sums of fractions. */
const SCORE_EPSILON = 1e-6;

/** Vnodes that are together smaller than this share of a disk's excess cannot relieve it. */
const LEAST_RELIEF_SHARE = 0.1;

/** Returns the moves to start in addition to those that are running, and projects them in `layout`. */
export function planBalance(layout: Layout): PlannedMove[] {
  const draft = new Draft(layout);
  planRequired(draft);
  if (draft.moves.length > 0) return draft.moves;
  planRelief(draft);
  planSpread(draft);
  planScores(draft);
  return draft.moves;
}

/** Plans the moves off full disks. */
export function planRelief(draft: Draft): void {
  const { layout } = draft;
  for (const dnode of layout.input.dnodes)
    if (layout.isInService(dnode.id)) while (relieve(draft, dnode));
}

/** Plans the moves of the databases that are not spread. */
export function planScores(draft: Draft): void {
  while (lowerScore(draft));
}

/** Plans one move off a full disk. Returns false if there is none. */
function relieve(draft: Draft, dnode: BalanceDnode): boolean {
  const { layout } = draft;
  const source = dnode.id;
  const excess = layout.space.excessOf(dnode);
  if (excess === 0) return false;
  const own = movable(draft).filter(({ replicas }) => replicas.includes(source));
  // Where the disk refuses writes, a vnode of any size is better off elsewhere.
  const purpose = isShortOfSpace(dnode) ? 'rescue' : 'relief';
  const ownBytes = sumOf(own.map(({ copyBytes }) => copyBytes));
  if (purpose === 'relief' && ownBytes < LEAST_RELIEF_SHARE * excess) return false;
  const useful = own.filter(({ copyBytes }) => purpose === 'rescue' || copyBytes > 0);
  // The smallest vnode that is enough comes first, and otherwise the largest.
  const bySize = useful.toSorted((a, b) => a.copyBytes - b.copyBytes);
  const enough = bySize.filter(({ copyBytes }) => copyBytes >= excess);
  const tooSmall = bySize.filter(({ copyBytes }) => copyBytes < excess).toReversed();
  const candidates = [...enough, ...tooSmall];
  const reason = `the disk of dnode ${source} is ${Math.round(dnode.load.disk)} % full`;
  for (const piece of candidates) {
    const targets = layout.targets.filter((target) =>
      mayMove(layout, piece, { source, target }, purpose),
    );
    const [target] = layout.ranked(piece, targets);
    if (target !== undefined) return draft.begin(piece, { source, target }, reason);
  }
  const [wanted] = candidates;
  if (wanted !== undefined) {
    const obstacle = `no dnode that may take it has ${roomText(wanted.copyBytes, purpose)}`;
    draft.block(wanted, { source, reason, obstacle });
  }
  return false;
}

/** Plans one move from a high score to a low one. Returns false if there is none. */
function lowerScore(draft: Draft): boolean {
  const { layout } = draft;
  const pieces = movable(draft).filter(({ db }) => !db.isSpread && db.pause === undefined);
  // A dnode with a bad disk can only be a source. Ties go to the newest, as in initial placement.
  const byScore = layout.input.dnodes
    .filter(({ id, takesVnodes }) => takesVnodes && layout.isInService(id))
    .map(({ id }) => id)
    .sort((a, b) => layout.scoreWith(a, 0) - layout.scoreWith(b, 0) || b - a);
  const targets = byScore.filter((id) => layout.isTarget(id));
  for (const source of byScore.toReversed()) {
    let own: VgroupPiece[] | undefined;
    for (const target of targets) {
      if (layout.scoreWith(source, -1) + SCORE_EPSILON < layout.scoreWith(target, 1)) break;
      if (!draft.hasTurnFor([source, target])) continue;
      own ??= pieces.filter(({ replicas }) => replicas.includes(source));
      const fitting = own.filter((piece) => mayMove(layout, piece, { source, target }, 'balance'));
      const piece = fitting.find(({ vgroup }) => vgroup.leader !== source) ?? fitting[0];
      if (piece === undefined) continue;
      const reason = `dnode ${source} has a higher score than dnode ${target}`;
      return draft.begin(piece, { source, target }, reason);
    }
  }
  return false;
}

function movable(draft: Draft): VgroupPiece[] {
  return draft.idle().filter(({ db }) => db.isBalancing);
}
