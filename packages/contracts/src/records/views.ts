/** Records about views. */
import { f64, string, struct, variant, type TypeOf } from '@tdnode/codec';
import { Level } from '../levels.ts';
import { sqlDialect } from '../values.ts';

/** The most views of one database. */
export const MAX_VIEWS = 1000;

/** A view as the mnode stores it in its database. */
export const viewDefinition = struct({
  /** No table or supertable of the database has it. */
  name: string,
  user: string,
  /** The session's database, or empty. */
  sessionDb: string,
  timezone: string,
  dialect: sqlDialect,
  created: f64,
  /** The whole `create` statement. */
  sql: string,
});
export type ViewDefinition = TypeOf<typeof viewDefinition>;

const since = { since: Level.views };

/** The view variants of `sdbRecord`. */
export const viewRecords = {
  putView: variant(76, { db: string, view: viewDefinition }, since),
  dropView: variant(77, { db: string, name: string }, since),
};
