/** Tells whether the source has gone back in time since some offsets were saved. */
import { positionsOf, type FeedLayout, type FeedOffsets } from '@tdnode/contracts';
import { fetchFeedHeader } from '@tdnode/coordinator';
import type { Pipe } from '../sender/pipe.ts';

/** The vgroups that a restore has made, and that have no offset. Their rows are in no feed. */
export function restoredVgroups(
  { vgroups }: FeedLayout,
  offsets: FeedOffsets,
): FeedLayout['vgroups'] {
  const known = positionsOf(offsets);
  return vgroups.filter(
    ({ vgId, parent, origin }) => parent === 0 && origin > 1 && !known.has(vgId),
  );
}

/** Whether the offsets are those of an earlier database of this name. */
export function isOtherDatabase({ vgroups }: FeedLayout, offsets: FeedOffsets): boolean {
  const known = positionsOf(offsets);
  return known.size > 0 && !vgroups.some(({ vgId }) => known.has(vgId));
}

/** Whether a vgroup has lost records that were read, through a takeover or an older data folder. */
export async function isAbandoned(
  { environment }: Pipe,
  { vgroups }: FeedLayout,
  offsets: FeedOffsets,
): Promise<boolean> {
  const positions = positionsOf(offsets);
  for (const { vgId } of vgroups) {
    const position = positions.get(vgId);
    if (position === undefined) continue;
    const { offset: from, history } = position;
    // No supertable has this name, so the response has no rows.
    const read = { selection: { kind: 'database' }, supertable: '', from, splits: [] } as const;
    const { cause } = await fetchFeedHeader(environment.vnodes, vgId, {
      ...read,
      ...(history && { history }),
    });
    if (cause?.kind === 'abandoned') return true;
  }
  return false;
}
