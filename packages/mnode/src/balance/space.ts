import { CROWDED_DISK_SHARE } from '@tdnode/common';
import type { DiskReport } from '@tdnode/contracts';
import { mayTakeVnode, type BalanceDnode } from './eligibility.ts';
import type { Copy } from './input.ts';
import { hasDiskSpace, isShortOfSpace, minimalFreeBytesOf } from './score.ts';

/**
 * A dnode sheds vnodes beyond this share of its disk. It is above `LIMITS.balance`, so that
 * balancing does not move them back.
 */
const FULL_SHARE = 0.85;

/**
 * How much of its target's disk may be used after a copy, by the copy's purpose. The rest is for the
 * WAL, compactions and new rows.
 */
const LIMITS = {
  balance: CROWDED_DISK_SHARE,
  /** Takes data off a full disk. */
  relief: CROWDED_DISK_SHARE,
  /** Takes data off a disk that refuses writes. */
  rescue: FULL_SHARE,
  /** Protects data, or was ordered by the operator. */
  required: 0.9,
  /** The data exists nowhere else in the cluster. */
  restore: 1,
  /** The peak while a vgroup that was split is compacted, which then frees more than it took. */
  rewrite: 1,
} as const;
export type Purpose = keyof typeof LIMITS;

/**
 * If all disks are past a limit, as when dnodes share a laptop, copies may still take this share of
 * the emptiest disk's free space.
 */
const SMALL_COPY_SHARE = 0.02;

/** Stands in for the disk of a dnode that has reported the size of no working disk. */
const UNKNOWN_DISK_BYTES = 2 ** 50;

type Disk = Pick<DiskReport, 'totalBytes' | 'freeBytes' | 'account'>;

/**
 * The projected disk space of all dnodes. Every copy asks here whether its target has room. The
 * space of a copy that is leaving is not given away before the disk reports it as free.
 */
export class Space {
  readonly #dnodes: ReadonlyMap<number, BalanceDnode>;
  readonly #copies: Copy[] = [];
  readonly #incoming = new Map<number, number>();
  readonly #outgoing = new Map<number, number>();
  readonly #smallCopyLimit: number;

  constructor(dnodes: readonly BalanceDnode[], copies: readonly Copy[]) {
    this.#dnodes = new Map(dnodes.map((dnode) => [dnode.id, dnode]));
    const disks = dnodes.filter(mayTakeVnode).flatMap(nextDisksOf);
    const leastUsed = Math.min(1, ...disks.map(usedShareOf));
    this.#smallCopyLimit = leastUsed + SMALL_COPY_SHARE * (1 - leastUsed);
    for (const copy of copies) this.add(copy);
  }

  clone(): Space {
    return new Space([...this.#dnodes.values()], this.#copies);
  }

  add(copy: Copy): void {
    const { source, target, bytes } = copy;
    this.#copies.push(copy);
    this.#incoming.set(target, (this.#incoming.get(target) ?? 0) + bytes);
    this.#outgoing.set(source, (this.#outgoing.get(source) ?? 0) + bytes);
  }

  /** Returns whether a dnode has room for `bytes`, after the copies that are on their way to it. */
  fits(dnodeId: number, bytes: number, purpose: Purpose): boolean {
    const dnode = this.#dnodes.get(dnodeId);
    if (dnode === undefined || !hasDiskSpace(dnode)) return false;
    const needed = bytes + this.incomingTo(dnodeId);
    const limit = this.#limitFor(purpose);
    return nextDisksOf(dnode).every((disk) => needed <= roomOn(dnode, disk, limit));
  }

  incomingTo(dnodeId: number): number {
    return this.#incoming.get(dnodeId) ?? 0;
  }

  /** Returns the bytes that have yet to leave a dnode before it is no longer full; 0 if none. */
  excessOf(dnode: BalanceDnode): number {
    const room = Math.max(
      ...disksOf(dnode).map((disk) => roomOn(dnode, disk, FULL_SHARE) + borrowedOn(disk)),
    );
    // The dnode says that it is short of space, and the figures of its disks do not show by how much.
    if (room >= 0 && isShortOfSpace(dnode)) return Infinity;
    return Math.max(0, -room - (this.#outgoing.get(dnode.id) ?? 0));
  }

  #limitFor(purpose: Purpose): number {
    // Shedding from one full disk to another would relieve neither.
    const isShedding = purpose === 'relief' || purpose === 'rescue';
    return isShedding ? LIMITS[purpose] : Math.max(LIMITS[purpose], this.#smallCopyLimit);
  }
}

/** Describes the room that a copy needs, as words to follow "has no" or "no dnode has". */
export function roomText(bytes: number, purpose: Purpose): string {
  const mebibytes = Math.ceil(bytes / 2 ** 20);
  const limit = purpose === 'restore' ? '' : ` within ${LIMITS[purpose] * 100} % of a disk`;
  return `room for ${mebibytes} MiB${limit}, with minimalDataDirGB left free`;
}

/** Returns the size of all of a dnode's disks. */
export function capacityOf(dnode: BalanceDnode): number {
  return disksOf(dnode).reduce((sum, { totalBytes }) => sum + totalBytes, 0);
}

function roomOn(dnode: BalanceDnode, disk: Disk, limit: number): number {
  // The receiver refuses a copy below its own `copyFloor`, so no plan may count on that space.
  const floor = Math.max(minimalFreeBytesOf(dnode, disk), disk.account?.copyFloor ?? 0);
  return disk.freeBytes - Math.max(floor, Math.round((1 - limit) * disk.totalBytes));
}

/**
 * The space that running compactions and queries will free again. It is no reason to move a vnode.
 */
function borrowedOn({ account }: Disk): number {
  if (account === undefined) return 0;
  return account.use.inProgress + account.use.replaced + account.use.temporary;
}

function disksOf({ disks = [], load }: BalanceDnode): readonly Disk[] {
  const working = disks.filter(({ state }) => state === 'ok' || state === 'full');
  const measured = working.filter(({ totalBytes }) => totalBytes > 0);
  if (measured.length > 0) return measured;
  const freeBytes = UNKNOWN_DISK_BYTES * (1 - load.disk / 100);
  return [{ totalBytes: UNKNOWN_DISK_BYTES, freeBytes }];
}

/** Returns the disks among which a dnode chooses for its next vnode; see `VnodeDisks`. */
function nextDisksOf(dnode: BalanceDnode): readonly Disk[] {
  const disks = disksOf(dnode);
  const usable = disks.filter((disk) => disk.freeBytes >= minimalFreeBytesOf(dnode, disk));
  const roomy = usable.filter((disk) => usedShareOf(disk) < CROWDED_DISK_SHARE);
  if (roomy.length > 0) return roomy;
  return disks.toSorted((a, b) => b.freeBytes - a.freeBytes).slice(0, 1);
}

function usedShareOf({ totalBytes, freeBytes }: Disk): number {
  return 1 - freeBytes / totalBytes;
}
