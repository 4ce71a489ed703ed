/** Records about views. */
import { bool, f64, since, string, struct, variant, type TypeOf } from '@tdnode/codec';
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
  /** Its statement has `sql security invoker`: a grant on it lends no rights. Otherwise omitted. */
  isInvoker: since(39, bool),
});
export type ViewDefinition = TypeOf<typeof viewDefinition>;

const options = { since: 36 };

/** The view variants of `sdbRecord`. */
export const viewRecords = {
  putView: variant(76, { db: string, view: viewDefinition }, options),
  dropView: variant(77, { db: string, name: string }, options),
};
