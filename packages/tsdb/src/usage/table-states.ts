/** Why the rows of an existing table are stored. */
export interface TableState {
  /** A `dropped` table can still be brought back, and a `moved` one belongs to another vgroup. */
  readonly purpose: 'live' | 'dropped' | 'moved';
  /** Of a dropped table: its uid, or its supertable's if that was dropped. Otherwise 0. */
  readonly droppedUid: number;
  /** The dropped columns that can still be brought back. */
  readonly keptColumns: readonly { readonly colId: number }[];
  readonly keepDays: number;
}

/** What a store's owner knows about its tables. It affects only the figures of `Store.space`. */
export interface TableStates {
  /** Changes whenever the state of an existing table may have changed. */
  readonly revision: number;
  readonly droppedUids: ReadonlySet<number>;
  /** The database's `keep`. */
  readonly keepDays: number;
  /**
   * Returns the time from which all rows count as live, whichever table they belong to. Infinity if
   * some tables or columns are dropped or moved.
   */
  uniformFrom(): number;
  of(tid: number): TableState;
  /** Returns the time before which rows with this `keep` have expired. */
  keptFrom(keepDays: number): number;
}

const LIVE: TableState = { purpose: 'live', droppedUid: 0, keptColumns: [], keepDays: Infinity };

/** For a store whose owner hides nothing. */
export const ALL_LIVE: TableStates = {
  revision: 0,
  droppedUids: new Set(),
  keepDays: Infinity,
  uniformFrom: () => -Infinity,
  of: () => LIVE,
  keptFrom: () => -Infinity,
};
