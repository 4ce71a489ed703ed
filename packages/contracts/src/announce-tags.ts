/**
 * Sets tags so that the mnode learns each new value before the vnode stores it
 * (docs/internals/protocols/catalog.md).
 */
import { ErrorCode, TaosError, type TagValue, type VgId } from '@tdnode/common';
import type { Change } from './changes.ts';
import type { DirectoryService } from './services/directory.ts';
import { valueHashOf } from './tag-value-hash.ts';

/** A `setTag` change of a child table of this supertable. */
export interface TagAssignment {
  readonly uid: number;
  readonly schemaUid: number;
  readonly colId: number;
  readonly value: TagValue;
}

/** Sends the payload with the `setTag` changes, to which it must add the changes of `proof`. */
type WriteTags = (proof: readonly Change[]) => Promise<unknown>;

/** The error of a vnode that guards its tags, for a payload without the change `announced`. */
export function unannouncedTags(): TaosError {
  return new TaosError(ErrorCode.TDB_INVALID_ACTION, undefined, {
    detail: 'a new tag value was not announced to the mnode before it was written',
  });
}

/**
 * Adds the new values to the tag set of the vgroup `target`, and then calls `write`. Every write of
 * `setTag` changes must use this function, or a select by a new value could skip that vgroup.
 */
export async function withAnnouncedTags(
  directory: DirectoryService,
  target: VgId,
  assignments: readonly TagAssignment[],
  write: WriteTags,
): Promise<void> {
  if (assignments.length === 0) {
    await write([]);
    return;
  }
  const tags = assignments.map(({ uid, schemaUid, colId, value }) => ({
    uid,
    schemaUid,
    colId,
    valueHash: value === null ? undefined : valueHashOf(value),
  }));
  await directory.assignTags({ vgId: target, tags });
  await write([{ kind: 'announced' }]);
  await directory.tagsChanged({ vgId: target });
}
