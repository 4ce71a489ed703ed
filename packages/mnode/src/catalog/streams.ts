/**
 * Continuous queries. `create table … as select …` creates a normal table, or a supertable if the
 * query is partitioned by `tbname`, and stores the query in the same WAL record. The coordinator
 * plans the query and supplies the columns.
 */
import {
  ErrorCode,
  TaosError,
  assert,
  requireAccessTo,
  syntaxError,
  invalidOperation,
  type Column,
} from '@tdnode/common';
import type { AdminResult, SdbRecord, Session, StreamDefinition } from '@tdnode/contracts';
import { printTableName, type CreateStream, type DropStream, type Kill } from '@tdnode/sql';
import { streamDefinitions } from '../cluster/stream-assignment.ts';
import { findVgroup } from '../cluster/view.ts';
import {
  commit,
  requireDb,
  requireSuperRight,
  requireUser,
  stateOf,
  type Context,
} from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { streamRecords } from '../sdb/definitions.ts';
import { newStored } from '../stored/new-stored.ts';
import { emptyResult } from './cluster.ts';
import { defineColumns, defineTags } from './column.ts';
import { done } from './databases.ts';
import { checkTableName, createSupertable, createTable, tableMeta } from './tables.ts';
import { WIDEST_ROW } from './row-limit.ts';
import { WIDEST_TAGS } from './tag-limit.ts';

/**
 * Creates a continuous query. The coordinator has filled in the columns and tags. An existing table
 * or supertable with that name and schema is reused if no continuous query writes it, such as one
 * restored from a dump or one whose query was killed.
 */
export async function createStream(
  context: Context,
  statement: CreateStream,
  session: Session,
  sql: string,
): Promise<AdminResult> {
  const { table, columns, tags, options } = statement;
  if (options !== undefined && !isFreeName(context, options.name, statement.ifNotExists))
    return done;
  const ifNotExists = statement.ifNotExists && options === undefined;
  assert(columns !== undefined, 'the coordinator must supply the columns of a continuous query');
  const { sessionDb, dialect, ...stored } = newStored(context, statement, session, sql);
  const recordsOf = (db: DbState, uid: number): SdbRecord[] =>
    streamRecords(db.name, {
      uid,
      ...stored,
      db: sessionDb,
      ...(dialect === 2 ? {} : { dialect }),
      ...(options === undefined ? {} : { options }),
    });
  const db = requireDb(context, table.db, session);
  const uid = resultTable(db, statement);
  if (uid !== undefined) {
    await commit(context, recordsOf(db, uid));
    return done;
  }
  const definition = { ifNotExists, table, columns };
  return tags === undefined
    ? createTable(context, definition, session, recordsOf)
    : // The tags are those of the source, so any dialect may copy them.
      createSupertable(context, { ...definition, tags }, { ...session, dialect: 3 }, recordsOf);
}

function namedStream(context: Context, name: string): StreamDefinition | undefined {
  return streamDefinitions(stateOf(context)).find(({ options }) => options?.name === name);
}

/** Returns whether the name is free. Throws if it is taken, unless `mayExist`. */
function isFreeName(context: Context, name: string, mayExist: boolean): boolean {
  checkTableName(name);
  const isFree = namedStream(context, name) === undefined;
  if (isFree || mayExist) return isFree;
  throw new TaosError(ErrorCode.MND_INVALID_STREAM_ID, 'Stream already exists', { detail: name });
}

/** Drops a continuous query created by `create stream`. Its table remains. */
export async function dropStream(
  context: Context,
  { name, ifExists }: DropStream,
  session: Session,
): Promise<AdminResult> {
  const stream = namedStream(context, name);
  if (stream === undefined) {
    if (ifExists) return done;
    throw new TaosError(ErrorCode.MND_INVALID_STREAM_ID, undefined, {
      detail: `there is no stream ${name}`,
    });
  }
  const user = requireUser(context, session.user);
  requireAccessTo(`stream ${name}`, user, { db: stream.db, right: 'write' });
  await commit(context, [{ kind: 'dropStream', db: stream.db, uid: stream.uid }]);
  return done;
}

/**
 * Returns the uid of an existing table that has a matching schema and no continuous query, or
 * undefined. A restored query takes its table as it is, since either may have changed since they
 * were created.
 */
function resultTable(db: DbState, statement: CreateStream): number | undefined {
  const meta = tableMeta(db, statement.table.name);
  const kind = statement.tags === undefined ? 'normal' : 'stable';
  if (meta?.kind !== kind || db.streams.has(meta.uid)) return undefined;
  if (statement.origin !== undefined) return meta.uid;
  const { schema } = meta;
  const columns = defineColumns(statement.columns!, WIDEST_ROW);
  const tags = statement.tags === undefined ? [] : defineTags(statement.tags, columns, WIDEST_TAGS);
  const hasColumns =
    schema.columns.length === columns.length &&
    columns.every((column, i) => isAlike(column, schema.columns[i]!));
  const hasTags = tags.every((tag) => schema.tags.some((own) => isAlike(tag, own)));
  return hasColumns && hasTags ? meta.uid : undefined;
}

/** Lengths are ignored, because the query widens its table as needed. */
function isAlike(one: Column, other: Column): boolean {
  return one.name === other.name && one.type === other.type;
}

/**
 * Ends a continuous query; its table remains. Its id is `vgId:uid` of that table, with vgId 0 for a
 * supertable. Throws for an unknown id: see `noSuchStream`.
 */
export async function killStream(
  context: Context,
  statement: Kill,
  session: Session,
): Promise<AdminResult> {
  const { id } = statement;
  if (!/^\d+:\d+$/.test(id)) throw syntaxError(`${id} is not a valid stream id`, statement.start);
  requireSuperRight(context, session);
  const stream = streamDefinitions(stateOf(context)).find((one) => one.id === id);
  if (stream === undefined) throw noSuchStream(context, id);
  if (stream.rollup !== undefined) {
    const name = printTableName({ db: stream.db, name: stream.rollup.name });
    throw invalidOperation('stream belongs to a rollup', `${id} ends only with drop tsma ${name}`);
  }
  await commit(context, [{ kind: 'dropStream', db: stream.db, uid: stream.uid }]);
  return emptyResult(session);
}

/** Returns MND_INVALID_STREAM_ID if the vgroup in the id exists, else MND_INVALID_CONN_ID. */
function noSuchStream(context: Context, id: string): TaosError {
  const vgId = Number(id.split(':')[0]);
  const isThere = findVgroup(stateOf(context), vgId) !== undefined;
  const code = isThere ? ErrorCode.MND_INVALID_STREAM_ID : ErrorCode.MND_INVALID_CONN_ID;
  return new TaosError(code, undefined, { detail: id });
}
