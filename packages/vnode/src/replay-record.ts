/**
 * Applies WAL records to a running vnode, or to one that is being built for a restore or a split
 * (`Seed`).
 */
import { readGroups, readMark, readSubmit, type PayloadGroup } from '@tdnode/common';
import { RecordType, decodeChanges, encodeChanges, unknownRecord } from '@tdnode/contracts';
import type { Store } from '@tdnode/tsdb';
import type { LogRecord } from '@tdnode/wal';
import { deleteRows } from './delete-rows.ts';
import type { StoredWrites } from './duplicates/stored-writes.ts';
import type { RecentChanges } from './feed/recent-changes.ts';
import type { MetaStore } from './meta/meta-store.ts';
import type { Meta } from './meta/meta.ts';
import type { TagHistory } from './permitted-tables.ts';
import { tidsOfGroup } from './submit-check.ts';
import type { UndoLog } from './undo/undo-log.ts';

/** The state that WAL records modify. */
export interface ReplayTarget {
  readonly meta: Meta;
  readonly metaStore: MetaStore;
  readonly store: Store;
  /** Omitted while no query can read the vnode. */
  readonly recentChanges?: RecentChanges;
  readonly tagHistory?: TagHistory;
  /** Omitted in a copy, because the earlier rows stay in the vgroup that changed them. */
  readonly undo?: UndoLog;
  /** Omitted in a copy, to which nobody retries. */
  readonly storedWrites?: StoredWrites;
  dropTables(version: number, tids: Iterable<number>): void;
  append(version: number, group: PayloadGroup, tids: Uint32Array): void;
}

/**
 * Applies a submit (rows) or a change (table metadata or a delete); throws for any other record
 * type.
 */
export function replayWrite(
  target: ReplayTarget,
  { version, type, payload }: Omit<LogRecord, 'term'>,
): void {
  if (type === RecordType.change) return applyChanges(target, version, payload);
  if (type !== RecordType.submit) throw unknownRecord(version, type);
  const { sender, number, undoId, writeId } = readMark(payload);
  if (writeId !== undefined) target.storedWrites?.record(writeId, version);
  if (sender !== 0 && !target.meta.senders.hasPassed({ sender, number }))
    target.metaStore.apply(version, encodeChanges([{ kind: 'once', sender, number }]));
  if (undoId === 0) {
    for (const group of readGroups(payload))
      target.append(version, group, tidsOfGroup(target.meta, group));
    return;
  }
  for (const group of readSubmit(payload)) {
    const tids = tidsOfGroup(target.meta, group);
    target.undo?.keepCorrected(undoId, version, group, tids);
    target.append(version, group, tids);
  }
}

/** Applies a change payload. A caller that has decoded it passes the `changes` too. */
export function applyChanges(
  target: ReplayTarget,
  version: number,
  payload: Uint8Array,
  changes = decodeChanges(payload),
): void {
  target.tagHistory?.note(version, changes);
  const gone = target.metaStore.apply(version, payload, changes);
  if (gone.length > 0) target.dropTables(version, gone);
  target.undo?.applyChanges(version, changes);
  deleteRows(target, version, changes);
  target.recentChanges?.noteChanges(version, changes);
}
