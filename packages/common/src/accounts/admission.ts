/**
 * Decides which waiting work may take a resource. Every thread applies these rules to the same
 * shared rows, and wakes its own waiters. docs/internals/decisions/0013-admission.md shows why all
 * work proceeds.
 *
 * A *lane* is the queries of one user, or that user's sessions and jobs. They are kept apart because
 * a session holds memory while it waits for its query. The *lease* lets one owner exceed the limit.
 */
import type { Census, Holder, Lease, Ticket } from './resource-pool.ts';

/** An owner is small up to this share of the cap, and this size. */
const SMALL_SHARE = 1 / 32;
const SMALL_BYTES = 4 * 1024 * 1024;
/** The share of the cap that a lane's small owners of similar size may hold beyond the limit. */
const RESERVE_SHARE = 1 / 16;
/** Nobody exceeds the limit while others that do not wait hold this multiple of the cap. */
export const CEILING = 3 / 2;

/** The bounds of one resource, in bytes. */
export interface Bounds {
  readonly isMemory: boolean;
  readonly cap: number;
  /** What may be taken without the lease: by everyone, and of memory by one user. */
  readonly limit: number;
  readonly userLimit: number;
}

/** The tickets that may proceed, and the one of them that takes or renews the lease. */
export interface Admitted {
  readonly tickets: ReadonlySet<Ticket>;
  readonly leased: Ticket | undefined;
}

/** Applies the rules once. It adds what it grants to the holders of the census. */
export function admit(census: Census, bounds: Bounds, lease: Lease): Admitted {
  const round = new Round(census, bounds);
  const lessee = round.isOverLimit && lease.isCurrent ? census.holders.get(lease.id) : undefined;
  round.admitSmall();
  round.admitFitting();
  const leased =
    lessee !== undefined && lessee.bytes > 0 ? round.renewLease(lessee) : round.passLease(lease);
  return { tickets: round.admitted, leased };
}

interface UserTotals {
  bytes: number;
  memoryBytes: number;
}

interface Lane {
  readonly user: UserTotals;
  /** The owners that hold something, and do not wait for this resource. */
  readonly settled: Set<Holder>;
  /** Oldest first. */
  tickets: Ticket[];
}

class Round {
  readonly admitted = new Set<Ticket>();
  readonly #bounds: Bounds;
  readonly #users = new Map<number, UserTotals>();
  readonly #lanes = new Map<number, Lane>();
  #takenBytes = 0;
  /** What the owners hold that wait for nothing on this dnode. */
  #runningBytes = 0;

  constructor({ holders, tickets }: Census, bounds: Bounds) {
    this.#bounds = bounds;
    for (const holder of holders.values()) {
      const { user, settled } = this.#laneOf(holder);
      // Sessions have no age, so one that waits for something else may be waiting for the asker.
      const mayWaitInTurn = bounds.isMemory && holder.since === 0 && holder.isWaiting;
      if (!mayWaitInTurn && holder.bytes + holder.memoryBytes > 0) settled.add(holder);
      user.bytes += holder.bytes;
      user.memoryBytes += holder.memoryBytes;
      this.#takenBytes += holder.bytes;
      if (!holder.isWaiting) this.#runningBytes += holder.bytes;
    }
    for (const ticket of [...tickets].sort(byAge)) {
      const lane = this.#laneOf(ticket.holder);
      lane.tickets.push(ticket);
      lane.settled.delete(ticket.holder);
    }
  }

  get isOverLimit(): boolean {
    return this.#takenBytes > this.#bounds.limit;
  }

  /** Small owners pass the queue. Larger ones cannot use up their reserve. */
  admitSmall(): void {
    const cap = Math.min(this.#bounds.cap, this.#bounds.userLimit);
    for (const lane of this.#lanes.values()) {
      let maxBytes = Math.min(SMALL_BYTES, cap * SMALL_SHARE);
      for (const ticket of lane.tickets) {
        const size = ticket.holder.bytes + ticket.bytes;
        if (size > maxBytes) continue;
        let reserved = size;
        for (const other of lane.settled)
          if (other !== ticket.holder && other.bytes <= 2 * size) reserved += other.bytes;
        if (reserved <= cap * RESERVE_SHARE) this.#grant(ticket);
        else maxBytes = size - 1;
      }
      lane.tickets = lane.tickets.filter((ticket) => !this.admitted.has(ticket));
    }
  }

  /** Free room goes to the user who holds least, and within a lane to the oldest. */
  admitFitting(): void {
    const { limit, userLimit } = this.#bounds;
    const userOf = ({ holder }: Ticket): UserTotals => this.#laneOf(holder).user;
    const fits = (ticket: Ticket): boolean =>
      this.#takenBytes + ticket.bytes <= limit &&
      userOf(ticket).memoryBytes + ticket.bytes <= userLimit;
    for (;;) {
      const fitting = this.#heads().filter(fits);
      const [next] = fitting.sort((a, b) => userOf(a).bytes - userOf(b).bytes);
      if (next === undefined) return;
      this.#laneOf(next.holder).tickets.shift();
      this.#grant(next);
    }
  }

  /** The lessee goes on growing, so that it ends and frees what it holds. */
  renewLease(lessee: Holder): Ticket | undefined {
    const ticket = this.#laneOf(lessee).tickets.find(({ holder }) => holder === lessee);
    if (ticket === undefined || !this.#mayExceed(ticket)) return undefined;
    this.#grant(ticket);
    return ticket;
  }

  /** The lease goes to the oldest, but to no user twice in a row if another can use it. */
  passLease(last: Lease): Ticket | undefined {
    const eligible = this.#heads().filter((ticket) => this.#mayExceed(ticket));
    const ticket = eligible.find(({ holder }) => holder.user !== last.user) ?? eligible[0];
    if (ticket !== undefined) this.#grant(ticket);
    return ticket;
  }

  /** Work waits for the older work of its own lane only, which never waits for it in turn. */
  #mayExceed({ holder, since, bytes }: Ticket): boolean {
    const { cap, limit, userLimit } = this.#bounds;
    if (this.#runningBytes >= cap * CEILING) return false;
    const older = { bytes: 0, memoryBytes: 0 };
    for (const other of this.#laneOf(holder).settled) {
      if (other === holder || (other.since - since || other.id - holder.id) > 0) continue;
      older.bytes += other.bytes;
      older.memoryBytes += other.memoryBytes;
    }
    return (
      leavesRoom(older.bytes, holder.bytes + bytes, limit) &&
      leavesRoom(older.memoryBytes, holder.memoryBytes + bytes, userLimit)
    );
  }

  /** The first ticket of each lane, oldest first. */
  #heads(): Ticket[] {
    return [...this.#lanes.values()].flatMap(({ tickets }) => tickets[0] ?? []).sort(byAge);
  }

  #grant(ticket: Ticket): void {
    const { holder, bytes } = ticket;
    const { user, settled } = this.#laneOf(holder);
    for (const totals of [holder, user]) {
      totals.bytes += bytes;
      totals.memoryBytes += bytes;
    }
    this.#takenBytes += bytes;
    this.#runningBytes += bytes;
    settled.add(holder);
    this.admitted.add(ticket);
  }

  #laneOf(holder: Holder): Lane {
    const key = 2 * holder.user + Number(holder.since > 0);
    return this.#lanes.getOrInsertComputed(key, () => ({
      user: this.#users.getOrInsert(holder.user, { bytes: 0, memoryBytes: 0 }),
      settled: new Set(),
      tickets: [],
    }));
  }
}

/** Older work may be idle for good, so less than half of the limit in its hands stops nobody. */
function leavesRoom(olderBytes: number, ownBytes: number, limit: number): boolean {
  return olderBytes < limit / 2 || olderBytes + ownBytes <= limit;
}

/** The same order on every dnode. */
function byAge(a: Ticket, b: Ticket): number {
  return a.since - b.since || a.holder.id - b.holder.id;
}
