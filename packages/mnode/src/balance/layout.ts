import { assert } from '@tdnode/common';
import type { VgroupPlace } from '../sdb/vgroup-index.ts';
import { mayTakeVnode, type BalanceDnode } from './eligibility.ts';
import { Evenness, compareCosts } from './evenness.ts';
import type { BalanceDatabase, BalanceInput, BalanceVgroup, MoveGoal } from './input.ts';
import { placementScore } from './score.ts';
import { membersOf, sumOf, type Member } from './shares.ts';
import { Space, type Purpose } from './space.ts';
import type { Rewrites } from './split-space.ts';
import { scaleFor, type Scale, type Weight } from './weights.ts';
import { zonesAmong, type ZoneOf } from './zones.ts';

/** A *piece* is a vgroup, or one that a split will create, at its projected place. */
export interface Piece {
  readonly db: BalanceDatabase;
  readonly weight: Weight;
  readonly copyBytes: number;
  /** Only for the new vgroup of a split. */
  readonly rewrites?: Rewrites | undefined;
  replicas: readonly number[];
}

/** The piece of an existing vgroup. */
export interface VgroupPiece extends Piece {
  readonly vgroup: BalanceVgroup;
}

/**
 * The cluster as it will be once the running and the planned moves have finished: where each vgroup
 * is, and each dnode's space, load and score.
 */
export class Layout {
  readonly input: BalanceInput;
  readonly zoneOf: ZoneOf;
  readonly scale: Scale;
  readonly space: Space;
  readonly evenness: Evenness;
  /** The dnodes that may get a vnode if they have room. */
  readonly targets: readonly number[];
  readonly #dnodes: ReadonlyMap<number, BalanceDnode>;
  readonly #pieces = new Map<string, readonly VgroupPiece[]>();
  readonly #databases = new Map<string, BalanceDatabase>();
  readonly #vnodes = new Map<number, number>();

  private constructor(input: BalanceInput, parts: Pick<Layout, 'scale' | 'space' | 'evenness'>) {
    this.input = input;
    this.zoneOf = zonesAmong(input.dnodes);
    this.scale = parts.scale;
    this.space = parts.space;
    this.evenness = parts.evenness;
    this.targets = input.dnodes.filter(mayTakeVnode).map(({ id }) => id);
    this.#dnodes = new Map(input.dnodes.map((dnode) => [dnode.id, dnode]));
  }

  static of(input: BalanceInput): Layout {
    const layout = new Layout(input, {
      scale: scaleFor(input.databases),
      space: new Space(input.dnodes, input.copies),
      evenness: new Evenness(sharingMembers(input)),
    });
    for (const db of input.databases) layout.#addDatabase(db);
    return layout;
  }

  /** Returns a copy in which changes of these databases can be tried. They are spread in that copy. */
  fork(...databases: readonly BalanceDatabase[]): Layout {
    const fork = new Layout(this.input, {
      scale: this.scale,
      space: this.space.clone(),
      evenness: this.evenness.fork(...databases.map(({ name }) => name)),
    });
    for (const [id, count] of this.#vnodes) fork.#vnodes.set(id, count);
    for (const db of databases) {
      const pieces = this.piecesOf(db).map((piece) => ({ ...piece }));
      fork.#pieces.set(db.name, pieces);
      if (!fork.evenness.has(db.name)) fork.#weigh(db, pieces);
    }
    return fork;
  }

  database(name: string): BalanceDatabase {
    const db = this.#databases.get(name);
    assert(db !== undefined, `the layout must have the database ${name}`);
    return db;
  }

  piecesOf({ name }: Pick<BalanceDatabase, 'name'>): readonly VgroupPiece[] {
    return this.#pieces.get(name) ?? [];
  }

  pieceOf({ db, vgroup }: VgroupPlace): VgroupPiece {
    return this.piecesOf(db)[db.vgroups.indexOf(vgroup)]!;
  }

  allPieces(): VgroupPiece[] {
    return [...this.#pieces.values()].flat();
  }

  /** Undefined for a dnode that was dropped. */
  dnode(id: number): BalanceDnode | undefined {
    return this.#dnodes.get(id);
  }

  isTarget(id: number): boolean {
    const dnode = this.#dnodes.get(id);
    return dnode !== undefined && mayTakeVnode(dnode);
  }

  isInService(id: number): boolean {
    const dnode = this.#dnodes.get(id);
    return dnode !== undefined && dnode.isOnline && !dnode.isDrained && !dnode.isDropping;
  }

  /**
   * Whether a vgroup has a leader and all its replicas, on dnodes that are in service. Others are
   * not burdened with an optional copy.
   */
  isWhole({ db, vgroup, replicas }: VgroupPiece): boolean {
    if (vgroup.leader === undefined || replicas.length !== db.replica) return false;
    return replicas.every((id) => this.isInService(id));
  }

  hasRoom(id: number, { copyBytes, rewrites }: Piece, purpose: Purpose): boolean {
    if (!this.space.fits(id, copyBytes, purpose)) return false;
    const rewriteBytes = rewrites?.get(id);
    return rewriteBytes === undefined || this.space.fits(id, copyBytes + rewriteBytes, 'rewrite');
  }

  awaitsDisk(id: number): boolean {
    return this.input.awaitingDisk.includes(id);
  }

  /** Returns the score that a dnode would have with `more` additional vnodes. */
  scoreWith(id: number, more: number): number {
    const { cores, hasMnode, load } = this.#dnodes.get(id)!;
    const vnodes = (this.#vnodes.get(id) ?? 0) + more;
    return placementScore({ id, cores, hasMnode, load, vnodes }, this.input.mnodeEqualVnodeNum);
  }

  /** Orders dnodes as places for another replica, best first. Scores decide where loads do not. */
  compareFor({ db, weight }: Piece, a: number, b: number): number {
    const costOn = (id: number): number => this.evenness.costOn(db.name, weight, id);
    return compareCosts(costOn(a), costOn(b)) || this.scoreWith(a, 0) - this.scoreWith(b, 0);
  }

  /** Sorts dnodes by `compareFor`. Ties go to the newest, as in TDengine 2.1.2. */
  ranked(piece: Piece, ids: readonly number[]): number[] {
    return ids.toSorted((a, b) => this.compareFor(piece, a, b) || b - a);
  }

  /** Projects a move. */
  apply(piece: Piece, { source, target }: MoveGoal): void {
    const staying = piece.replicas.filter((id) => id !== source);
    // The source may be a learner, or a running move may have done a part already.
    const goal = {
      source: staying.length < piece.replicas.length ? source : 0,
      target: staying.includes(target) ? 0 : target,
    };
    piece.replicas = goal.target === 0 ? staying : [...staying, target];
    this.space.add({ source, target, bytes: piece.copyBytes });
    this.evenness.apply(piece.db.name, { ...goal, weight: piece.weight });
    this.#countVnodes(goal.source, -1);
    this.#countVnodes(goal.target, 1);
  }

  #addDatabase(db: BalanceDatabase): void {
    const weights = this.scale(db.vgroups);
    const pieces = db.vgroups.map((vgroup, i): VgroupPiece => {
      const { replicas, copyBytes } = vgroup;
      return { db, vgroup, replicas, copyBytes, weight: weights[i]! };
    });
    this.#databases.set(db.name, db);
    this.#pieces.set(db.name, pieces);
    if (db.isSpread) this.#weigh(db, pieces);
    for (const piece of pieces) {
      for (const id of piece.replicas) this.#countVnodes(id, 1);
      if (piece.vgroup.move !== undefined) this.apply(piece, piece.vgroup.move);
    }
  }

  #weigh({ name, replica }: BalanceDatabase, pieces: readonly Piece[]): void {
    this.evenness.expect(
      name,
      replica,
      pieces.map(({ weight }) => weight),
    );
    for (const { weight, replicas } of pieces)
      for (const target of replicas) this.evenness.apply(name, { weight, source: 0, target });
  }

  #countVnodes(id: number, more: number): void {
    this.#vnodes.set(id, (this.#vnodes.get(id) ?? 0) + more);
  }
}

/** A dnode that is down or drained keeps its share while it has vnodes, so a restart moves nothing. */
function sharingMembers({ dnodes, databases }: BalanceInput): Member[] {
  const vgroups = databases.flatMap((db) => db.vgroups);
  const holders = new Set(vgroups.flatMap(({ replicas }) => replicas));
  const keepsShare = ({ id, isDropping, isRepairDue, takesVnodes }: BalanceDnode): boolean =>
    holders.has(id) && takesVnodes && !isDropping && !isRepairDue;
  const sharing = dnodes.filter((dnode) => mayTakeVnode(dnode) || keepsShare(dnode));
  const sizes = databases.map((db) => db.replica * sumOf(db.vgroups.map(({ bytes }) => bytes)));
  return membersOf(sharing, sumOf(sizes));
}
