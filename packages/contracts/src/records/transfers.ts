/** Records about transfers: sources, which read from MQTT, and pipes, which copy to another cluster. */
import { bool, f64, oneOf, string, struct, variant, type ObjectOf } from '@tdnode/codec';
import { Level } from '../levels.ts';
import { sqlDialect } from '../values.ts';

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
};
export type TransferState = ObjectOf<typeof transferFields>;

const since = { since: Level.transfers };

/** The transfer variants of `sdbRecord`. */
export const transferRecords = {
  putTransfer: variant(70, { db: string, transfer: struct(transferFields) }, since),
  dropTransfer: variant(71, { db: string, uid: f64 }, since),
};
