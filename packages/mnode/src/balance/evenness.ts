import { fairShares, type Member } from './shares.ts';
import { shareOf, totalOf, type Weight } from './weights.ts';

/** A dnode's skew is its load divided by its fair share. Up to this one, a database counts as even. */
export const TOLERATED_SKEW = 1.2;

/** How much more a database's own evenness counts than that of all databases together. */
const OWN_FACTOR = 3;

/**
 * The extra weight of a database's skew beyond the tolerated one. Without it, a peak of writes
 * would stay wherever relieving it makes the bytes a little uneven, although that is harmless.
 */
const PEAK_FACTOR = 12;

/** A change must lower the cost of what it moves by this share, so that noise moves nothing. */
const MARGIN = 0.05;

/** See `Tally.selfShare`. */
const FULL_SELF_SHARE = 1 / 2;

const EPSILON = 1e-9;

/** A weight that goes from one dnode to another; 0 means none. */
export interface Shift {
  readonly weight: Weight;
  readonly source: number;
  readonly target: number;
}

/** What a dnode holds and what it should hold, of one database or of all. */
interface Holding {
  bytes: number;
  writes: number;
  fairBytes: number;
  fairWrites: number;
}

/** A database, or the pool. */
interface Tally {
  /** In the order of the members. */
  readonly holdings: readonly Holding[];
  /**
   * The share of a vnode's own weight that counts in its cost. At 1/2, the cost is exactly the
   * increase of the sum of squares.
   */
  selfShare: number;
}

/**
 * Predicts whether a change makes a cluster more even. It holds the load of each spread database on
 * each dnode, and the sum of all those databases, the *pool*.
 *
 * For example, two equal dnodes have three and one of a database's four equal vgroups. The fair
 * share of each is two, so their *skews* are 1.5 and 0.5. Moving one vgroup makes both 1, and
 * lowers the sum of their squares from 2.5 to 2.
 *
 * The *cost* of a vnode on a dnode is what it adds to such a sum over the whole cluster. That sum
 * has the skews of the vnode's database, their peaks beyond `TOLERATED_SKEW`, and the skews of the
 * pool, which matter for databases with few vgroups. Every accepted change lowers the sum, so
 * changes come to an end.
 */
export class Evenness {
  readonly members: readonly Member[];
  /** Each member's index, by dnode id. */
  readonly #indexes: ReadonlyMap<number, number>;
  readonly #databases = new Map<string, Tally>();
  #pool: Tally;
  #total: Weight = { bytes: 0, writes: 0 };
  /** The fair shares by replica count. */
  #shares = new Map<number, readonly number[]>();

  constructor(members: readonly Member[]) {
    this.members = members;
    this.#indexes = new Map(members.map(({ id }, i) => [id, i]));
    this.#pool = emptyTally(members);
  }

  /** Returns a copy in which changes of these databases can be tried. */
  fork(...databases: readonly string[]): Evenness {
    const fork = new Evenness(this.members);
    for (const db of databases) {
      const own = this.#databases.get(db);
      if (own !== undefined) fork.#databases.set(db, copyOf(own));
    }
    fork.#pool = copyOf(this.#pool);
    fork.#total = this.#total;
    fork.#shares = this.#shares;
    return fork;
  }

  has(db: string): boolean {
    return this.#databases.has(db);
  }

  /** Adds a database with the weights of its vgroups. `apply` puts their replicas on dnodes. */
  expect(db: string, replica: number, weights: readonly Weight[]): void {
    const { bytes, writes } = totalOf(weights);
    const own = emptyTally(this.members);
    this.#databases.set(db, own);
    this.countVgroups(db, replica, weights.length);
    this.#total = { bytes: this.#total.bytes + bytes, writes: this.#total.writes + writes };
    const shares = this.sharesFor(replica);
    for (const { holdings } of [own, this.#pool]) {
      for (const [i, holding] of holdings.entries()) {
        holding.fairBytes += bytes * shares[i]!;
        holding.fairWrites += writes * shares[i]!;
      }
    }
  }

  /**
   * Notes how many vgroups a database has, which sets its `selfShare`. A vnode adds less skew on a
   * large dnode, but that counts only as far as its database has enough vnodes to cover all dnodes.
   * Otherwise every database with one vgroup would go to the largest dnode.
   */
  countVgroups(db: string, replica: number, vgroups: number): void {
    const coverage = (Math.max(0, vgroups - 1) * replica) / Math.max(1, this.members.length);
    this.#databases.get(db)!.selfShare = Math.min(1, coverage) * FULL_SELF_SHARE;
  }

  /** See `fairShares`. */
  sharesFor(replica: number): readonly number[] {
    return this.#shares.getOrInsertComputed(replica, () => fairShares(this.members, replica));
  }

  apply(db: string, { weight, source, target }: Shift): void {
    this.#add(db, source, weight, -1);
    this.#add(db, target, weight, 1);
  }

  /** Gives each member exactly its share of a database. */
  assumeEven(db: string): void {
    for (const [i, holding] of this.#databases.get(db)!.holdings.entries()) {
      const { bytes, writes, fairBytes, fairWrites } = holding;
      this.#add(
        db,
        this.members[i]!.id,
        { bytes: fairBytes - bytes, writes: fairWrites - writes },
        1,
      );
    }
  }

  /** Returns a dnode's skew in one database: the higher of those of its bytes and its writes. */
  skewOf(db: string, dnodeId: number): number {
    return this.#skewIn(this.#databases.get(db), dnodeId);
  }

  /** Returns the members that have some of a database, the highest skew first. */
  busiestFirst(db: string): number[] {
    return this.members
      .map(({ id }) => ({ id, skew: this.skewOf(db, id) }))
      .filter(({ skew }) => skew > EPSILON)
      .sort((a, b) => compareCosts(b.skew, a.skew))
      .map(({ id }) => id);
  }

  /** Returns the skew of the database's busiest dnode. */
  worstSkew(db: string): number {
    return Math.max(0, ...this.members.map(({ id }) => this.skewOf(db, id)));
  }

  /** Returns the cost of a vnode on a dnode that does not have it. */
  costOn(db: string, weight: Weight, dnodeId: number): number {
    return this.#cost(this.#databases.get(db), weight, this.#indexes.get(dnodeId), 0);
  }

  /** Returns the cost of a vnode on a dnode that has it. */
  costOfStaying(db: string, weight: Weight, dnodeId: number): number {
    return this.#cost(this.#databases.get(db), weight, this.#indexes.get(dnodeId), 1);
  }

  /**
   * Returns a quick test that is false if `cheaperDnodes` would find none. It compares with an
   * imaginary dnode that is both the emptiest and the largest, and is valid until the next change.
   */
  mayBeCheaper(db: string): (weight: Weight, source: number) => boolean {
    const own = this.#databases.get(db)!;
    const [idealOwn, idealPool] = [own, this.#pool].map(({ holdings }) => idealOf(holdings));
    return (weight, source) => {
      const staying = this.costOfStaying(db, weight, source);
      const lowest = this.#costAt(own, weight, idealOwn!, idealPool!, 0);
      return lowest < staying - this.#marginOf(weight, staying);
    };
  }

  /** Returns the dnodes on which a vnode of `source` would cost clearly less, the cheapest and newest first. */
  cheaperDnodes(db: string, weight: Weight, source: number): number[] {
    const staying = this.costOfStaying(db, weight, source);
    const highest = staying - this.#marginOf(weight, staying);
    const cheaper: { id: number; cost: number }[] = [];
    const own = this.#databases.get(db);
    for (let index = 0; index < this.members.length; index++) {
      const cost = this.#cost(own, weight, index, 0);
      if (cost < highest) cheaper.push({ id: this.members[index]!.id, cost });
    }
    cheaper.sort((a, b) => compareCosts(a.cost, b.cost) || b.id - a.id);
    return cheaper.map(({ id }) => id);
  }

  /** Returns whether a shift evens out its own database, and not only the pool. */
  helpsOwn(db: string, { weight, source, target }: Shift): boolean {
    const own = this.#databases.get(db)!;
    // Passing the database's holding as the pool's too leaves the other databases out of the cost.
    const costAlone = (dnodeId: number, held: 0 | 1): number => {
      const holding = this.#holdingIn(own, dnodeId)!;
      return this.#costAt(own, weight, holding, holding, held);
    };
    return costAlone(target, 0) < (1 - MARGIN) * costAlone(source, 1);
  }

  /** Returns how much the shifts, together, improve the cluster; 0 if they are not worth making. */
  gainOf(db: string, shifts: readonly Shift[]): number {
    const own = this.#databases.get(db)!;
    const ownBefore = this.#worstAmong(own, shifts);
    const poolBefore = this.#worstAmong(this.#pool, shifts);
    let gain = 0;
    let threshold = 0;
    for (const shift of shifts) {
      const { weight, source, target } = shift;
      const staying = this.costOfStaying(db, weight, source);
      gain += staying - this.costOn(db, weight, target);
      threshold += this.#marginOf(weight, staying);
      this.apply(db, shift);
    }
    // A gain in bytes must not be bought with a higher peak of writes, or the other way round.
    const raisesPeak =
      this.#worstAmong(own, shifts) > ownBefore + EPSILON &&
      this.#worstAmong(this.#pool, shifts) > poolBefore + EPSILON;
    for (const { weight, source, target } of shifts)
      this.apply(db, { weight, source: target, target: source });
    return gain > threshold && !raisesPeak ? gain : 0;
  }

  #marginOf(weight: Weight, cost: number): number {
    const costIfEven = (OWN_FACTOR + 1) * shareOf(weight, this.#total);
    return MARGIN * Math.max(cost, costIfEven);
  }

  /** `held` is 1 if the dnode's load includes the vnode. */
  #cost(db: Tally | undefined, weight: Weight, index: number | undefined, held: 0 | 1): number {
    if (db === undefined || index === undefined) return 0;
    return this.#costAt(db, weight, db.holdings[index]!, this.#pool.holdings[index]!, held);
  }

  #costAt(db: Tally, { bytes, writes }: Weight, own: Holding, pool: Holding, held: 0 | 1): number {
    if (bytes === 0) return 0;
    const inOwn = db.selfShare - held;
    const inPool = this.#pool.selfShare - held;
    let ownBytes = (own.bytes + inOwn * bytes) / own.fairBytes;
    let ownWrites = (own.writes + inOwn * writes) / own.fairWrites;
    // Peaks count only for a database that can cover all dnodes. A smaller one has them wherever it
    // is.
    if (db.selfShare === FULL_SELF_SHARE) {
      ownBytes += PEAK_FACTOR * meanExcess(own.bytes - held * bytes, bytes, own.fairBytes);
      ownWrites += PEAK_FACTOR * meanExcess(own.writes - held * writes, writes, own.fairWrites);
    }
    const poolBytes = (pool.bytes + inPool * bytes) / pool.fairBytes;
    const poolWrites = (pool.writes + inPool * writes) / pool.fairWrites;
    const byBytes = (bytes / this.#total.bytes) * (OWN_FACTOR * ownBytes + poolBytes);
    const byWrites = (writes / this.#total.writes) * (OWN_FACTOR * ownWrites + poolWrites);
    return (byBytes + byWrites) / 2;
  }

  #worstAmong(tally: Tally, shifts: readonly Shift[]): number {
    let worst = 0;
    for (const { source, target } of shifts)
      worst = Math.max(worst, this.#skewIn(tally, source), this.#skewIn(tally, target));
    return worst;
  }

  #skewIn(tally: Tally | undefined, dnodeId: number): number {
    const holding = this.#holdingIn(tally, dnodeId);
    if (holding === undefined || holding.fairBytes === 0) return 0;
    return Math.max(holding.bytes / holding.fairBytes, holding.writes / holding.fairWrites);
  }

  /** Undefined for a database that is not spread, and for a dnode without a share. */
  #holdingIn(tally: Tally | undefined, dnodeId: number): Holding | undefined {
    const index = this.#indexes.get(dnodeId);
    return index === undefined ? undefined : tally?.holdings[index];
  }

  #add(db: string, dnodeId: number, { bytes, writes }: Weight, sign: 1 | -1): void {
    const own = this.#holdingIn(this.#databases.get(db), dnodeId);
    const pool = this.#holdingIn(this.#pool, dnodeId);
    if (own === undefined || pool === undefined) return;
    own.bytes += sign * bytes;
    own.writes += sign * writes;
    pool.bytes += sign * bytes;
    pool.writes += sign * writes;
  }
}

/** Compares two costs or gains, and takes a rounding error for a tie. */
export function compareCosts(a: number, b: number): number {
  return Math.abs(a - b) <= EPSILON * Math.max(a, b) ? 0 : a - b;
}

/** Returns by how much a skew exceeds the tolerated one, on average while `added` joins a load. */
function meanExcess(load: number, added: number, fair: number): number {
  const before = Math.max(0, load / fair - TOLERATED_SKEW);
  const after = Math.max(0, (load + added) / fair - TOLERATED_SKEW);
  return ((after - before) * (after + before) * fair) / (2 * added);
}

function emptyTally(members: readonly Member[]): Tally {
  const holdings = members.map(() => ({ bytes: 0, writes: 0, fairBytes: 0, fairWrites: 0 }));
  return { holdings, selfShare: FULL_SELF_SHARE };
}

function copyOf({ holdings, selfShare }: Tally): Tally {
  return { holdings: holdings.map((holding) => ({ ...holding })), selfShare };
}

/** Returns a holding with the largest fair shares of all, and the lowest skews. */
function idealOf(holdings: readonly Holding[]): Holding {
  const fairBytes = Math.max(...holdings.map((one) => one.fairBytes));
  const fairWrites = Math.max(...holdings.map((one) => one.fairWrites));
  const bytes = fairBytes * Math.min(...holdings.map((one) => one.bytes / one.fairBytes));
  const writes = fairWrites * Math.min(...holdings.map((one) => one.writes / one.fairWrites));
  return { bytes, writes, fairBytes, fairWrites };
}
