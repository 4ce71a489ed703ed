/**
 * Continuous queries, rollups, topics, alert rules, sources, pipes and views in one form, although their
 * records differ. Listings, schema changes, restores and dumps know only the entries of this file.
 */
import type { Access } from '@tdnode/common';
import { sessionOfStored, type StoredStatement, type StreamState } from '@tdnode/contracts';
import {
  accessesOf,
  isTransferKind,
  parseStored,
  printStreamHead,
  printTableName,
  queryOfStored,
  type StoredKind,
} from '@tdnode/sql';
import type { DbState } from './db-state.ts';
import { createSqlOf, rollupOf } from './rollups.ts';
import type { SdbState } from './state.ts';

/** A stored statement whose `sql` is the whole `create` statement. */
export interface StoredEntry extends StoredStatement {
  readonly kind: StoredKind;
  /**
   * Unique in the cluster for its kind. A continuous query without one has that of its table, and a
   * view's or rollup's includes its database.
   */
  readonly name: string;
  /** The database with which it is dropped and restored. */
  readonly db: string;
  /** For a continuous query, the uid of its result table. */
  readonly uid: number;
  /** For a topic, the uid of the table that it was created for, or 0 for a database. */
  readonly sourceUid?: number;
  /** Its object in the state, as a key for what is derived from its text. */
  readonly record: object;
}

/** The stored statements of one database. */
export function storedIn(db: DbState): StoredEntry[] {
  const { name, streams, feed, alerts, transfers, views } = db;
  return [
    ...Array.from(streams.values(), (stream) => entryOfStream(db, stream)),
    ...Array.from(feed.topics.values(), ({ definition }) => ({
      ...definition,
      record: definition,
      kind: 'topic' as const,
      db: name,
      sessionDb: name,
    })),
    ...Array.from(alerts.values(), (rule) => ({
      ...rule,
      record: rule,
      kind: 'alert' as const,
      db: name,
    })),
    ...Array.from(transfers.values(), (transfer) => ({ ...transfer, record: transfer, db: name })),
    ...Array.from(views.values(), (view) => ({
      ...view,
      record: view,
      kind: 'view' as const,
      name: printTableName({ db: name, name: view.name }),
      db: name,
      uid: 0,
    })),
  ];
}

/** The stored statements of the cluster. */
export function storedStatements({ dbs }: SdbState): StoredEntry[] {
  return [...dbs.values()].flatMap(storedIn);
}

function entryOfStream(db: DbState, stream: StreamState): StoredEntry {
  const { options, dialect = 2 } = stream;
  const rollup = rollupOf(db, stream.uid);
  if (rollup !== undefined) {
    const name = printTableName({ db: db.name, name: rollup.name });
    const sql = createSqlOf(db, rollup);
    return {
      ...stream,
      record: stream,
      kind: 'tsma',
      name,
      db: db.name,
      sessionDb: db.name,
      dialect,
      sql,
    };
  }
  const table = { db: db.name, name: db.schemaByUid.get(stream.uid)!.name };
  const head = printStreamHead({ table, ...(options && { options }) });
  const name = options?.name ?? printTableName(table);
  const sql = `${head} as ${stream.sql}`;
  return {
    ...stream,
    record: stream,
    kind: 'stream',
    name,
    db: db.name,
    sessionDb: stream.db,
    dialect,
    sql,
  };
}

/**
 * The rights that the owner needs at every run. A topic or view runs with those of its readers, and a
 * transfer or rollup belongs to a superuser.
 */
export function accessesOfStored(entry: StoredEntry): readonly Access[] {
  if (['topic', 'view', 'tsma'].includes(entry.kind) || isTransferKind(entry.kind)) return [];
  const statement = parseStored(entry);
  const runs = statement.kind === 'createStream' ? statement : queryOfStored(statement)!;
  return accessesOf(runs, sessionOfStored(entry).db);
}
