/**
 * Id ranges that are skipped after a takeover. The mnode that took over may lack the last changes
 * of the lost one, so ids that it never recorded may be in use on other dnodes. Vnodes with such
 * ids are not dropped, and new objects get ids above the range.
 */
import type { SkippedIds } from '@tdnode/contracts';

/** The next free ids, and the skipped ranges, oldest first. */
export interface IdCounters {
  readonly nextVgId: number;
  readonly nextDnodeId: number;
  readonly nextUid: number;
  readonly skipped: readonly SkippedIds[];
}

/**
 * How many ids of each kind are skipped: more than an mnode can issue between its last replicated
 * record and its failure.
 */
const VGROUPS = 1000;
const DNODES = 100;
const UIDS = 2 ** 32;

/**
 * Returns the ids that the first leader of `epoch` (the number of takeovers so far) must skip, or
 * undefined if they are already skipped or there was no takeover.
 */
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

/** Returns whether an unknown vgroup may have been created before a takeover. */
export function mayBeLostVgroup({ skipped }: Pick<IdCounters, 'skipped'>, vgId: number): boolean {
  return skipped.some(({ vgIds }) => vgId >= vgIds.from && vgId < vgIds.to);
}

/** Whether a uid is among those that a takeover skipped. */
export function isSkippedUid({ nextUid }: SkippedIds, uid: number): boolean {
  return uid >= nextUid - UIDS && uid < nextUid;
}

/** Returns whether an unknown dnode may have been created before a takeover. */
export function mayBeLostDnode({ skipped }: Pick<IdCounters, 'skipped'>, dnodeId: number): boolean {
  return skipped.some(({ dnodeIds }) => dnodeId >= dnodeIds.from && dnodeId < dnodeIds.to);
}
