/** The one list of what still needs a vgroup that has lost its last table. */
import type { Context } from '../context.ts';
import type { DbState, VgroupState } from '../sdb/db-state.ts';
import { withDescendants } from '../undo/purge-changes.ts';

/** Looks at a database once, and returns a test for each of its vgroups. */
type Need = (db: DbState, context: Pick<Context, 'jobsNeed'>) => (vgroup: VgroupState) => boolean;

/** A feature that keeps something in a vgroup, apart from the rows of its tables, belongs here. */
const NEEDS = {
  /** It has the rows of a table, supertable or rollup that can be undropped. */
  undrop({ dropped }) {
    const { vgIds } = dropped;
    return ({ vgId }) => vgIds.has(vgId);
  },
  /**
   * Its undo log has the rows that a delete or update has changed. They stay there when a split moves
   * their tables. A statement that overlapped a split may also have written to the new vgroup's log.
   */
  undo(db) {
    const changes = [...db.undoables.values()].filter(({ effect }) => effect.kind === 'rows');
    const vgIds = withDescendants(
      db,
      changes.flatMap((change) => change.vgIds),
    );
    return ({ vgId }) => vgIds.has(vgId);
  },
  /** Running reads and the change feed still use the tables that a split has moved out of it. */
  movedTables: () => (vgroup) => vgroup.marks.hasMovedTables,
  /** A backup, restore or split works on its database, or the WAL archive has not reached its end. */
  job: (db, context) => (vgroup) => context.jobsNeed({ db, vgroup }),
} satisfies Record<string, Need>;

/** Returns those of `vgroups` that nothing needs. They must belong to `db`, and have no tables. */
export function unneededVgroups(
  context: Pick<Context, 'jobsNeed'>,
  db: DbState,
  vgroups: readonly VgroupState[],
): VgroupState[] {
  const tests = Object.values<Need>(NEEDS).map((need) => need(db, context));
  return vgroups.filter((vgroup) => !tests.some((isNeeded) => isNeeded(vgroup)));
}
