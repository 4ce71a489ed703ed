/**
 * Ids that nobody gives out again after a take-over. The mnode that became the truth may lack the last changes of the one
 * that is gone, so ids that it never heard of are in use on other dnodes: their vnodes are not dropped, and new things get
 * ids far above. Pure.
 */
import type { SkippedIds } from '@tdnode/contracts';

/** What the metadata know of ids: the next free ones, and what was skipped, oldest first. */
export interface IdCounters {
  readonly nextVgId: number;
  readonly nextDnodeId: number;
  readonly nextUid: number;
  readonly skipped: readonly SkippedIds[];
}

/** More than any mnode gives out between its last word to its slave and its end. */
const VGROUPS = 1000;
const DNODES = 100;
const UIDS = 2 ** 32;

/** What a master that leads the first time in `epoch` skips; undefined: it has skipped already, or was never taken over. */
export function idsToSkip(state: IdCounters, epoch: number): SkippedIds | undefined {
  if (epoch <= (state.skipped.at(-1)?.epoch ?? 0)) return undefined;
  const { nextVgId, nextDnodeId, nextUid } = state;
  return {
    epoch,
    vgIds: { from: nextVgId, to: nextVgId + VGROUPS },
    dnodeIds: { from: nextDnodeId, to: nextDnodeId + DNODES },
    nextUid: nextUid + UIDS,
  };
}

/** Whether a vgroup of which the metadata know nothing may have been made before a take-over. */
export function mayBeLostVgroup({ skipped }: Pick<IdCounters, 'skipped'>, vgId: number): boolean {
  return skipped.some(({ vgIds }) => vgId >= vgIds.from && vgId < vgIds.to);
}

/** Whether a uid is among those that a takeover skipped. */
export function isSkippedUid({ nextUid }: SkippedIds, uid: number): boolean {
  return uid >= nextUid - UIDS && uid < nextUid;
}

/** Whether a dnode of which the metadata know nothing may have been made before a take-over. */
export function mayBeLostDnode({ skipped }: Pick<IdCounters, 'skipped'>, dnodeId: number): boolean {
  return skipped.some(({ dnodeIds }) => dnodeId >= dnodeIds.from && dnodeId < dnodeIds.to);
}
