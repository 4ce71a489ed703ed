/**
 * A *seal* makes the writes to some tables of a vgroup wait. A vgroup has at most one seal. It
 * belongs either to a sweep of expired tables, or to a coordinator that merges successors during an
 * undo. A coordinator may fail at any moment, so its seal lasts only for a lease, which it must
 * renew.
 */
import type { SdbRecord } from '@tdnode/contracts';
import type { VgroupPlace } from '../cluster/view.ts';
import { commit, type Context } from '../context.ts';
import type { VgroupState } from '../sdb/db-state.ts';

/** Well below the 15 s for which writers retry. */
const LEASE_MS = 5000;

interface Lease {
  /** The version of the record that has made the seal. */
  readonly id: number;
  /** Monotonic. */
  endsAt: number;
}

/**
 * Keyed by the array `VgroupState.sealed`. Every change of the seal replaces that array, and so
 * ends the lease. A new mnode leader has no leases.
 */
const leases = new WeakMap<readonly number[], Lease>();

/** The record that replaces a vgroup's seal. */
export function sealRecord({ db, vgroup }: VgroupPlace, uids: readonly number[]): SdbRecord {
  return { kind: 'setSealed', db: db.name, vgId: vgroup.vgId, uids };
}

/** Lets the writes to a vgroup's sealed tables continue. */
export async function releaseSeal(context: Context, place: VgroupPlace): Promise<void> {
  await commit(context, [sealRecord(place, [])]);
}

/** The id of a vgroup's seal, if that has a lease which has not ended. */
export function leasedSealId({ clock }: Context, { sealed }: VgroupState): number | undefined {
  const lease = leases.get(sealed);
  return lease !== undefined && clock.monotonic() < lease.endsAt ? lease.id : undefined;
}

/**
 * Seals tables, or extends the lease of their seal. Returns its id once the vnode has synced it, or
 * undefined if the vgroup has another seal.
 */
export async function leaseSeal(
  context: Context,
  place: VgroupPlace,
  uids: readonly number[],
): Promise<number | undefined> {
  const { vgroup } = place;
  const { clock, sdb, sender } = context;
  const { sealed } = vgroup;
  let delivery: Promise<readonly unknown[]>;
  if (sealed.length === 0) {
    const lease = { id: sdb.version + 1, endsAt: 0 };
    // This applies the record at once.
    delivery = commit(context, [sealRecord(place, uids)]);
    if (vgroup.sealed !== sealed) leases.set(vgroup.sealed, lease);
  } else if (leases.has(sealed) && sealed.join() === uids.join())
    delivery = sender.catchUp([vgroup]);
  else return undefined;
  const lease = leases.get(vgroup.sealed);
  // The lease begins only after the delivery, which may be slow.
  if (lease !== undefined) lease.endsAt = Infinity;
  try {
    const [failure] = await delivery;
    if (failure !== undefined) throw failure;
    return lease?.id;
  } finally {
    if (lease !== undefined) lease.endsAt = clock.monotonic() + LEASE_MS;
  }
}
