/** Records of backups and restores. */
import { f64, oneOf, string, struct, u32, variant, type TypeOf } from '@tdnode/codec';

/** A job that the next mnode leader runs again if it is unfinished. */
const job = struct({
  id: f64,
  statement: string,
  user: string,
  /** The database in use; empty if there is none. */
  db: string,
  timezone: string,
  /** How many leaders have started it. */
  attempts: u32,
  state: oneOf('running', 'done', 'failed'),
  code: u32,
  message: string,
});
export type StoredJob = TypeOf<typeof job>;

/** The variants of `sdbRecord` for backups and restores. */
export const jobRecords = {
  /** Gives a restored database the id of the one that was backed up. */
  setDbId: variant(59, { db: string, id: string }, { since: 36 }),
  putJob: variant(60, { job }, { since: 36 }),
};
