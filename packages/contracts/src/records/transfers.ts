/** Records about transfers: sources, which read from MQTT, and pipes, which copy to another cluster. */
import {
  bool,
  f64,
  list,
  oneOf,
  optional,
  since,
  string,
  struct,
  variant,
  type ObjectOf,
} from '@tdnode/codec';
import { sqlDialect } from '../values.ts';

const sourceFields = {
  clientId: string,
  /**
   * Whose the session at the broker is:
   * - `own`: this source began it;
   * - `borrowed`: the source is restored and was not resumed, so its original may be using it;
   * - `inherited`: it was resumed after that;
   * - `orphaned`: its database is dropped, and the session waits for an undrop or a restore;
   * - `ending`: the source is dropped, and a dnode must end the session.
   */
  session: oneOf('own', 'borrowed', 'inherited', 'orphaned', 'ending'),
  /** The time of the last change in ms since 1970, or 0. Each change raises it, and restarts the run. */
  revision: f64,
  /** Filters that the session may still have from before an `alter source`. */
  formerFilters: list(string),
  /** The last order about its rejected messages. `id` is the revision that gave it. */
  order: optional(struct({ id: f64, action: oneOf('replay', 'discard') })),
  /** Defined below level 37: what it stored then goes on to the same tables and columns. */
  hasOldMapping: bool,
};
/** What a source has besides its statement. */
export type SourceState = ObjectOf<typeof sourceFields>;

/** A transfer as the mnode stores it in its database. */
export const transferFields = {
  kind: oneOf('source', 'pipe'),
  /** Unique in the cluster for its kind. */
  name: string,
  /** From the sequence of table uids, so that it can name a reader of the change feed. */
  uid: f64,
  user: string,
  /** The session's database, or empty. */
  sessionDb: string,
  timezone: string,
  dialect: sqlDialect,
  created: f64,
  /** The whole `create` statement. */
  sql: string,
  isPaused: bool,
  /** Read it with `sourceStateOf`. */
  source: since(37, struct(sourceFields)),
};
export type TransferState = ObjectOf<typeof transferFields>;

/** The transfer variants of `sdbRecord`. */
export const transferRecords = {
  putTransfer: variant(70, { db: string, transfer: struct(transferFields) }, { since: 36 }),
  dropTransfer: variant(71, { db: string, uid: f64 }, { since: 36 }),
  putDroppedSource: variant(114, { transfer: struct(transferFields) }, { since: 37 }),
  forgetDroppedSource: variant(115, { uid: f64 }, { since: 37 }),
};
