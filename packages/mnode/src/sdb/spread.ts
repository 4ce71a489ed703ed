/**
 * A *spread* database is balanced by its load instead of by TDengine's scores. Once a database is
 * spread, it stays so.
 */
import { Level, type SdbRecord } from '@tdnode/contracts';
import type { DbState } from './db-state.ts';
import { levelInForce, type SdbState } from './state.ts';

export function isSpread(db: DbState): boolean {
  return (
    db.isMarkedSpread ||
    db.options.vgroups !== undefined ||
    db.vgroups.some(({ marks }) => marks.pinnedAt !== 0)
  );
}

/** Returns the records that make a database spread. */
export function spreadRecords(state: SdbState, db: DbState): SdbRecord[] {
  if (levelInForce(state) >= Level.spreading)
    return db.isMarkedSpread ? [] : [{ kind: 'markSpread', db: db.name }];
  // During an upgrade, this mark also keeps an older mnode leader from undoing the placement.
  return db.vgroups.map(({ vgId, marks }) => ({
    kind: 'setMarks',
    db: db.name,
    vgId,
    marks: { ...marks, pinnedAt: state.nextDnodeId },
  }));
}
