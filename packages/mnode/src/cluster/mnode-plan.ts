/**
 * Pure planning of which dnodes host an mnode: up to `numOfMnodes` of them, in the order in which
 * they joined. It makes one change at a time, and adds a replacement before it removes an mnode.
 */
import type { DnodeRole } from '@tdnode/contracts';

export interface MnodeCandidate {
  readonly id: number;
  readonly role: DnodeRole;
  /** Whether it is online and has a writable disk. */
  readonly canStore: boolean;
  readonly isDropping: boolean;
  readonly hasMnode: boolean;
}

export type MnodeChange =
  | { readonly kind: 'add'; readonly dnodeId: number }
  | { readonly kind: 'remove'; readonly dnodeId: number };

/** The taos.cfg `role` of a dnode that hosts no mnode. */
const VNODES_ONLY: DnodeRole = 2;

/** Returns the next change, if any. `leader`, the calling dnode, is never removed. */
export function planMnodes(
  dnodes: readonly MnodeCandidate[],
  numOfMnodes: number,
  leader: number,
): MnodeChange | undefined {
  const fits = (dnode: MnodeCandidate): boolean => !dnode.isDropping && dnode.role !== VNODES_ONLY;
  const mnodes = dnodes.filter(({ hasMnode }) => hasMnode);
  const staying = mnodes.filter((dnode) => fits(dnode) || dnode.id === leader);
  if (staying.length < numOfMnodes) {
    const next = dnodes.find((dnode) => fits(dnode) && dnode.canStore && !dnode.hasMnode);
    if (next !== undefined) return { kind: 'add', dnodeId: next.id };
  }
  const leaving =
    mnodes.find((dnode) => !staying.includes(dnode)) ??
    (staying.length > numOfMnodes ? staying.findLast(({ id }) => id !== leader) : undefined);
  return leaving === undefined ? undefined : { kind: 'remove', dnodeId: leaving.id };
}
