/** The result of checking one file: one row of `taosd --check`. */
export interface FileFinding {
  /** The kind of file, such as `log`, `meta`, `manifest`, `segment` or `config`. */
  readonly part: string;
  readonly file: string;
  readonly bytes: number;
  /**
   * `torn` is a WAL tail left incomplete by a power failure. The next start saves a copy of that
   * tail and truncates the file; no synced data is lost.
   */
  readonly state: 'ok' | 'torn' | 'damaged';
  /** The offset of the damage; 0 if there is none. */
  readonly offset: number;
  /** A description of the damage; empty if there is none. */
  readonly what: string;
  /** The data that the damage makes unreadable; empty if there is none. */
  readonly affected: string;
}

/** What a repair did, as messages for the operator. */
export interface RepairReport {
  /** The paths of the files that preserve what the repair removed (see set-aside.ts). */
  readonly aside: readonly string[];
  /** The data that was lost, one item per line. */
  readonly lost: readonly string[];
  /** Other actions taken. */
  readonly done: readonly string[];
  /** What could not be repaired. If this is empty, the replica can serve again. */
  readonly failed: readonly string[];
}
