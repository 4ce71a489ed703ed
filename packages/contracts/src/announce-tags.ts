/**
 * Sets tags so that the mnode learns each new value before the vnode stores it
 * (docs/internals/protocols/catalog.md).
 */
import { ErrorCode, TaosError, type Clock, type TagValue, type VgId } from '@tdnode/common';
import type { Change } from './changes.ts';
import type { DirectoryService } from './services/directory.ts';
import { valueHashOf } from './tag-value-hash.ts';

/** A dnode learns a new feature level with its next status report, at most 10 s later. */
const LEVEL_WAIT_MS = 30_000;
const LEVEL_POLL_MS = 100;

/** A `setTag` change of a child table of this supertable. */
export interface TagAssignment {
  readonly uid: number;
  readonly schemaUid: number;
  readonly colId: number;
  readonly value: TagValue;
}

/** What a writer of tags needs. */
export interface TagAnnouncer {
  readonly directory: DirectoryService;
  /** The cluster's feature level, as far as this dnode knows it. */
  readonly featureLevel: () => number;
  readonly clock: Clock;
}

/** Sends the payload with the `setTag` changes, to which it must add the changes of `proof`. */
type WriteTags = (proof: readonly Change[]) => Promise<unknown>;

/** The error of a vnode that guards its tags, for a payload without the change `announced`. */
export function unannouncedTags(): TaosError {
  return new TaosError(ErrorCode.TDB_INVALID_ACTION, undefined, {
    detail: `the cluster has feature level ${40}, and the dnode that sets this tag has not learned that yet; check that it reaches the mnodes, and try again`,
  });
}

/**
 * Adds the new values to the tag set of the vgroup `target`, and then calls `write`. Every write of
 * `setTag` changes must use this function, or a select by a new value could skip that vgroup.
 */
export async function withAnnouncedTags(
  announcer: TagAnnouncer,
  target: VgId,
  assignments: readonly TagAssignment[],
  write: WriteTags,
): Promise<void> {
  if (assignments.length === 0) {
    await write([]);
    return;
  }
  const { directory } = announcer;
  const tags = assignments.map(({ uid, schemaUid, colId, value }) => ({
    uid,
    schemaUid,
    colId,
    valueHash: value === null ? undefined : valueHashOf(value),
  }));
  const attempt = async (level: number): Promise<void> => {
    const isAnnounced = level >= 39;
    if (isAnnounced) await directory.assignTags({ vgId: target, tags });
    await write(level >= 40 ? [{ kind: 'announced' }] : []);
    if (isAnnounced) await directory.tagsChanged({ vgId: target });
  };
  const level = announcer.featureLevel();
  try {
    await attempt(level);
  } catch (error) {
    const isRefused = error instanceof TaosError && error.code === ErrorCode.TDB_INVALID_ACTION;
    if (!isRefused || level >= 40) throw error;
    // The cluster's feature level has risen, and this dnode has not learned that yet. The vnode has
    // stored nothing, so a retry is safe.
    if (!(await hasLearnedLevel(announcer))) throw error;
    await attempt(announcer.featureLevel());
  }
}

async function hasLearnedLevel({ featureLevel, clock }: TagAnnouncer): Promise<boolean> {
  const deadline = clock.monotonic() + LEVEL_WAIT_MS;
  while (featureLevel() < 40) {
    if (clock.monotonic() >= deadline) return false;
    await clock.sleep(LEVEL_POLL_MS);
  }
  return true;
}
