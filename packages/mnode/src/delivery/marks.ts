/**
 * Records that change a vgroup's queue of table changes and its marks, which are its persisted
 * split, compaction and balancing state.
 */
import { encodeChanges, type Change, type SdbRecord, type VgroupMarks } from '@tdnode/contracts';
import type { VgroupPlace } from '../sdb/vgroup-index.ts';

/**
 * Builds a record that changes some marks. It repeats the current values of the others, so it must
 * be proposed in the same event loop iteration, before they can change.
 */
export function marksRecord({ db, vgroup }: VgroupPlace, changed: Partial<VgroupMarks>): SdbRecord {
  const marks = { ...vgroup.marks, ...changed };
  return { kind: 'setMarks', db: db.name, vgId: vgroup.vgId, marks };
}

/** Queues a change for the vgroup. */
export function changeRecord({ db, vgroup }: VgroupPlace, change: Change): SdbRecord {
  return { kind: 'queueChange', db: db.name, vgId: vgroup.vgId, payload: encodeChanges([change]) };
}
