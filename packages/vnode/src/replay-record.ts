/**
 * Applies WAL records to a running vnode, or to one that is being built for a restore or a split
 * (`Seed`).
 */
import { readMark, readSubmit, type SubmitGroup } from '@tdnode/common';
import { decodeChanges, encodeChanges } from '@tdnode/contracts';
import type { Store } from '@tdnode/tsdb';
import type { LogRecord } from '@tdnode/wal';
import { deleteRows } from './delete-rows.ts';
import type { RecentChanges } from './feed/recent-changes.ts';
import type { MetaStore } from './meta/meta-store.ts';
import type { Meta } from './meta/meta.ts';
import { RecordType, unknownRecord } from './record-type.ts';
import { tidsOfGroup } from './submit-check.ts';

/** The state that WAL records modify. */
export interface ReplayTarget {
  readonly meta: Meta;
  readonly metaStore: MetaStore;
  readonly store: Store;
  /** Omitted while no query can read the vnode. */
  readonly recentChanges?: RecentChanges;
  dropTables(version: number, tids: Iterable<number>): void;
  append(version: number, group: SubmitGroup, tids: Uint32Array): void;
}

/**
 * Applies a submit (rows) or a change (table metadata or a delete); throws for any other record
 * type.
 */
export function replayWrite(
  target: ReplayTarget,
  { version, type, payload }: Omit<LogRecord, 'term'>,
): void {
  if (type === RecordType.change) {
    const changes = decodeChanges(payload);
    const gone = target.metaStore.apply(version, payload, changes);
    if (gone.length > 0) target.dropTables(version, gone);
    deleteRows(target, version, changes);
    target.recentChanges?.noteChanges(version, changes);
    return;
  }
  if (type !== RecordType.submit) throw unknownRecord(version, type);
  const { sender, number } = readMark(payload);
  if (sender !== 0 && !target.meta.senders.hasPassed({ sender, number }))
    target.metaStore.apply(version, encodeChanges([{ kind: 'once', sender, number }]));
  for (const group of readSubmit(payload))
    target.append(version, group, tidsOfGroup(target.meta, group));
}
