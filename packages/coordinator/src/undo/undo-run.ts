/** What the parts of one `undo` share: its change, its tables, and the count of what came back. */
import { assert, invalidOperation } from '@tdnode/common';
import type { DbMeta, TableMeta, Undoable } from '@tdnode/contracts';
import type { CopyEnvironment } from '../copy/insert-select.ts';
import type { CorrectionRun } from '../correct/correction.ts';
import type { ZonedSession } from '../sessions/sessions.ts';
import type { UndoProgress } from './undo-progress.ts';

/** The dependencies of the statement. */
export type UndoEnvironment = CopyEnvironment & CorrectionRun;

/** The rows of a change or, for tags, its tables, by what became of them. */
export class UndoCounts {
  restored = 0;
  /** Those of `restored` that an `update` had set to the values which they had. */
  unchanged = 0;
  /** Written to since the change, and so left as they are. */
  rewritten = 0;
  /** Older than `keep` by now. */
  expired = 0;
  /** In tables that are dropped. */
  dropped = 0;
  /** Brought back by an earlier attempt, as its remainders say. */
  returned = 0;
  /** Those of `rewritten` and `expired` that were found to lack their earlier values. */
  absent = 0;

  get total(): number {
    return this.restored + this.rewritten + this.expired + this.dropped + this.returned;
  }

  /**
   * Moves rows from `rewritten` to `returned` if they were skipped only because they already had
   * their earlier values.
   */
  acceptPresent(): void {
    const present =
      this.rewritten - Math.min(this.rewritten, Math.max(0, this.absent - this.expired));
    this.rewritten -= present;
    this.returned += present;
  }

  copy(): UndoCounts {
    return Object.assign(new UndoCounts(), this);
  }

  /**
   * Resets the counts to `start`, before a vgroup is read again from its first page. The rows that
   * this undo has already changed will be counted as `rewritten` on the second reading. So they
   * stay in `restored`, and are subtracted from `rewritten` in advance.
   */
  rewind(start: UndoCounts): void {
    const changed = this.restored - start.restored - (this.unchanged - start.unchanged);
    Object.assign(this, start);
    this.restored += changed;
    this.rewritten -= changed;
  }

  /**
   * Corrects a `rewind` whose rows were not all counted as `rewritten` on the second reading, as
   * when their table was dropped in between.
   */
  settle(start: UndoCounts): void {
    const unmet = Math.max(0, start.rewritten - this.rewritten);
    this.restored -= unmet;
    this.rewritten += unmet;
  }
}

/** One running `undo`. */
export interface UndoRun {
  readonly change: Undoable;
  readonly database: DbMeta;
  /** The table or supertable that the change named, as it is now. A shared change has none. */
  readonly table: TableMeta | undefined;
  /** In dialect 3, which compares table names exactly. */
  readonly session: ZonedSession;
  readonly environment: UndoEnvironment;
  readonly counts: UndoCounts;
  /** Undefined for a copy into another table. */
  readonly progress?: UndoProgress | undefined;
}

/** The table of a change that is not shared. */
export function namedTable({ table }: UndoRun): TableMeta {
  assert(table !== undefined, 'only deletes and drops of tables can share a change');
  return table;
}

/** Whether earlier rows with this schema are the states of a rollup, which a delete saves with its rows. */
export function areStates({ change, database }: UndoRun, schemaUid: number): boolean {
  if (change.isShared !== true) return schemaUid !== change.schemaUid;
  return (database.rollups ?? []).some(({ uid }) => uid === schemaUid);
}

/** Looks up tables by uid, each with the name that it probably has. A dropped one is undefined. */
export async function currentTables(
  { mnode }: UndoEnvironment['select'],
  db: string,
  likely: readonly { readonly uid: number; readonly name: string }[],
): Promise<(TableMeta | undefined)[]> {
  const tables = likely.map(({ uid, name }) => ({ uid, name }));
  const names = await mnode.feed.tableNames({ db, tables });
  const existing = [...new Set(names)].filter((name) => name !== undefined);
  const metas = await mnode.tables(db, existing);
  const byUid = new Map(metas.flatMap((meta) => (meta === undefined ? [] : [[meta.uid, meta]])));
  return likely.map(({ uid }) => byUid.get(uid));
}

/** The error of an `undo` that cannot be carried out. */
export function undoFailed(detail: string): Error {
  return invalidOperation('undo failed', detail);
}
