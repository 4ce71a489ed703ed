/** Records about continuous queries. */
import { bool, f64, mapped, string, struct, transient, variant, type TypeOf } from '@tdnode/codec';
import type { SqlDialect } from '@tdnode/common';
import { streamForm, type StreamOptions } from '../services/streams.ts';
import { sqlDialect } from '../values.ts';
import type { StoredRollup } from './rollups.ts';
import type { StreamSource } from './stream-sources.ts';

const NO_WATERMARK = -1;

const options = mapped(
  'options',
  struct({ name: string, fillsHistory: bool, watermarkMs: f64, ...streamForm }),
  (value: StreamOptions) => ({ watermarkMs: NO_WATERMARK, ...value }),
  ({ watermarkMs, ...rest }) => (watermarkMs < 0 ? rest : { ...rest, watermarkMs }),
);

/** A continuous query. It is dropped with its target table. */
const stream = struct({
  /** The uid of its target table. */
  uid: f64,
  /** Its owner, whose rights it needs: its creator, until that user is dropped. */
  user: string,
  /** The database of unqualified names in `sql`, or empty. */
  db: string,
  /** For the time literals and calendar windows in `sql`. */
  timezone: string,
  /** Ms since 1970; the `now` of `sql`. */
  created: f64,
  /** The select, as written. */
  sql: string,
  /** From `setRollup`. */
  rollup: transient<StoredRollup>(),
  /** Set by `setStreamDialect`. Default: 2. */
  dialect: transient<SqlDialect>(),
  /** From `setStreamOptions`. */
  options: transient<StreamOptions>(),
  /** From `setStreamSource`, `addSourceLosses` and `addSourceMoves`. */
  source: transient<StreamSource>(),
  /** From `putResultOwners`, oldest first. */
  owners: transient<Map<number, string>>(),
});
export type StreamState = TypeOf<typeof stream>;

/** The continuous query variants of `sdbRecord`. */
export const streamRecords = {
  putStream: variant(20, { db: string, stream }),
  dropStream: variant(21, { db: string, uid: f64 }),
  /** Follows the `putStream` of a query that is not in dialect 2. */
  setStreamDialect: variant(33, { db: string, uid: f64, dialect: sqlDialect }),
  /** Follows the `putStream` of `create stream`. */
  setStreamOptions: variant(50, { db: string, uid: f64, options }),
};
