/** Records that change a vgroup's marks and queue. */
import { encodeChanges, type Change, type SdbRecord, type VgroupMarks } from '@tdnode/contracts';
import type { VgroupPlace } from '../sdb/vgroup-index.ts';

/**
 * Builds a record that changes some marks. It repeats the other marks, so it must be proposed in
 * the same event loop iteration.
 */
export function marksRecord({ db, vgroup }: VgroupPlace, changed: Partial<VgroupMarks>): SdbRecord {
  const marks = { ...vgroup.marks, ...changed };
  return { kind: 'setMarks', db: db.name, vgId: vgroup.vgId, marks };
}

/** Queues a change for the vgroup. */
export function changeRecord({ db, vgroup }: VgroupPlace, change: Change): SdbRecord {
  return { kind: 'queueChange', db: db.name, vgId: vgroup.vgId, payload: encodeChanges([change]) };
}
