/**
 * Marks on tables that a vnode still stores but no longer serves in full. A hidden table was
 * dropped and may be restored. A moved table belongs to another vgroup after a split; it accepts no
 * writes, and is read only by queries that were planned before that split. A sealed table may be
 * about to expire, so its writes wait.
 */
import { ErrorCode, TaosError, type ByteReader, type ByteWriter } from '@tdnode/common';
import { uidList, type MarkChange } from '@tdnode/contracts';
import { MovedTables } from './moved-tables.ts';

/**
 * The marked tables, as part of a vnode's replicated state. A split is identified by the
 * id of its new vgroup; those ids ascend.
 */
export class TableMarks {
  /** Uids of tables and supertables. */
  readonly hidden = new Set<number>();
  readonly moved = new MovedTables();
  /** Uids of tables. */
  sealed: ReadonlySet<number> = new Set();
  /** The last split that has started and was not aborted, or 0. */
  lastSplit = 0;
  /** The moved tables of the splits up to this one have been purged from this vnode. */
  purgedSplit = 0;

  /** Whether no table is marked. */
  get isEmpty(): boolean {
    return this.hidden.size === 0 && this.moved.size === 0 && this.sealed.size === 0;
  }

  /** Applies a change; returns the uids of the tables that are to be dropped. */
  apply(change: MarkChange): Iterable<number> {
    switch (change.kind) {
      case 'hide':
        if (change.isComplete) {
          this.hidden.clear();
          this.sealed = new Set();
        }
        for (const uid of change.uids) this.hidden.add(uid);
        return [];
      case 'reveal':
        this.hidden.delete(change.uid);
        return [];
      case 'release':
        for (const uid of this.moved.uids((split) => split > change.after)) this.moved.delete(uid);
        this.moved.reserve(change.uids.length);
        for (const uid of change.uids) this.moved.set(uid, change.target);
        this.lastSplit = change.target;
        return [];
      case 'purgeMoved':
        this.purgedSplit = Math.max(this.purgedSplit, change.upTo);
        return this.moved.uids((split) => split <= change.upTo);
      case 'seal':
        this.sealed = new Set(change.uids);
        return [];
      case 'placement':
        return [];
    }
  }

  /** Removes the marks of a table or supertable that was dropped permanently. */
  forget(uid: number): void {
    this.hidden.delete(uid);
    this.moved.delete(uid);
  }

  /** Whether a query that knows the splits up to `lastSplit` must skip a table. */
  excludes(uid: number, lastSplit: number): boolean {
    if (this.hidden.size > 0 && this.hidden.has(uid)) return true;
    return (this.moved.get(uid) ?? Infinity) <= lastSplit;
  }

  /** Whether a checkpoint has to contain the marks. */
  get isUsed(): boolean {
    return !this.isEmpty || this.lastSplit > 0;
  }

  write(writer: ByteWriter): void {
    writer.u32(this.lastSplit);
    writer.u32(this.purgedSplit);
    uidList.write(writer, [...this.hidden], 0);
    const moved = this.moved.uids();
    writer.varint(moved.length);
    for (const uid of moved) writer.f64(uid);
    for (const uid of moved) writer.u32(this.moved.get(uid)!);
  }

  /** The inverse of `write`. */
  read(reader: ByteReader): void {
    this.lastSplit = reader.u32();
    this.purgedSplit = reader.u32();
    for (const uid of uidList.read(reader, 0)) this.hidden.add(uid);
    const moved = uidList.read(reader, 0);
    this.moved.reserve(moved.length);
    for (const uid of moved) this.moved.set(uid, reader.u32());
  }
}

/**
 * The error for work that was planned before a split. Nothing was executed, and the coordinator
 * plans it again.
 */
export function outdatedPlacement(split: number): TaosError {
  return new TaosError(ErrorCode.TDB_TABLE_RECONFIGURE, undefined, {
    detail: `a split has moved tables of this statement to vgroup ${split}; try again`,
  });
}

/** The error for a write to a sealed table. The coordinator waits and retries, as during a split. */
export function sealedTable(uid: number): TaosError {
  return new TaosError(ErrorCode.TDB_TABLE_RECONFIGURE, undefined, {
    detail: `the table with uid ${uid} is being dropped or merged; try again`,
  });
}
