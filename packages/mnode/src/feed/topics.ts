/**
 * `create topic`, `drop topic` and `drop consumer group`. The coordinator has already planned the
 * topic's query.
 */
import { ErrorCode, TaosError, invalidOperation, requireAccessTo } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import {
  tablesOf,
  type CreateTopic,
  type DropConsumerGroup,
  type DropTopic,
  type TopicSource,
} from '@tdnode/sql';
import { dbByName, done } from '../catalog/databases.ts';
import { checkTableName, tableMeta } from '../catalog/tables.ts';
import { commit, noSuchTable, requireDb, requireUser, stateOf, type Context } from '../context.ts';
import type { DbState } from '../sdb/db-state.ts';
import { findTopic } from '../sdb/state.ts';
import { newStored } from '../stored/new-stored.ts';
import { commitReaders, requireTopic } from './commit-feed.ts';
import type { Members } from './members.ts';

const TOPICS_MAX = 1000;

/** Validates and stores a topic. `sql` is the text that `statement` was parsed from. */
export async function createTopic(
  context: Context,
  statement: CreateTopic,
  session: Session,
  sql: string,
): Promise<AdminResult> {
  const { name, source, ifNotExists } = statement;
  const state = stateOf(context);
  checkTableName(name);
  if (findTopic(state, name) !== undefined) {
    if (ifNotExists) return done;
    throw new TaosError(ErrorCode.MND_TOPIC_ALREADY_EXIST, undefined, { detail: name });
  }
  // A topic reads one database, so that resolves its unqualified names.
  const { sessionDb: _, ...stored } = newStored(context, statement, session, sql);
  const { db, sourceUid } = sourceOf(context, source, session);
  if (db.feed.topics.size >= TOPICS_MAX)
    throw invalidOperation(
      'too many topics',
      `database ${db.name} has ${TOPICS_MAX}, which is the limit`,
    );
  const topic = { ...stored, name, uid: context.sdb.version + 1, sourceUid };
  await commitReaders(context, db, { kind: 'putTopic', db: db.name, topic });
  return done;
}

function sourceOf(
  context: Context,
  source: TopicSource,
  session: Session,
): { readonly db: DbState; readonly sourceUid: number } {
  if (source.what === 'database') return { db: dbByName(context, source.db), sourceUid: 0 };
  const table = source.what === 'stable' ? source.table : tablesOf(source.select)[0]!;
  const db = requireDb(context, table.db, session);
  const meta = tableMeta(db, table.name);
  if (meta === undefined) throw noSuchTable(`${db.name}.${table.name}`);
  return { db, sourceUid: meta.uid };
}

/** Drops a topic together with its consumer groups and their offsets. */
export async function dropTopic(
  context: Context,
  { name, ifExists, isForced }: DropTopic,
  session: Session,
  members: Members,
): Promise<AdminResult> {
  if (ifExists && findTopic(stateOf(context), name) === undefined) return done;
  const { db, topic } = requireTopic(context, name);
  requireWrite(context, db, name, session);
  if (!isForced)
    for (const group of topic.groups.keys()) requireIdle(members, name, group, 'topic');
  await commitReaders(context, db, { kind: 'dropTopic', db: db.name, name });
  return done;
}

/** Drops a group's offsets. The group is recreated when one of its consumers subscribes again. */
export async function dropConsumerGroup(
  context: Context,
  { topic: name, group, ifExists, isForced }: DropConsumerGroup,
  session: Session,
  members: Members,
): Promise<AdminResult> {
  if (ifExists && findTopic(stateOf(context), name)?.topic.groups.has(group) !== true) return done;
  const { db, topic } = requireTopic(context, name);
  requireWrite(context, db, name, session);
  if (!topic.groups.has(group)) throw noSuchGroup(name, group);
  if (!isForced) requireIdle(members, name, group, 'consumer group');
  await commit(context, [{ kind: 'dropReader', db: db.name, topic: name, reader: group }]);
  return done;
}

function requireWrite(context: Context, db: DbState, topic: string, { user }: Session): void {
  requireAccessTo(`topic ${topic}`, requireUser(context, user), { db: db.name, right: 'write' });
}

/** Returns the error for an unknown consumer group. */
export function noSuchGroup(topic: string, group: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_TOPIC_OPTION, 'Consumer group does not exist', {
    detail: `topic ${topic} has no consumer group ${group}`,
  });
}

function requireIdle(members: Members, topic: string, group: string, what: string): void {
  members.expire();
  if (members.of({ topic, group }).length === 0) return;
  throw new TaosError(ErrorCode.MND_INVALID_TOPIC_OPTION, 'Topic is subscribed', {
    detail: `group ${group} has consumers of topic ${topic}; close them, or use drop ${what} force`,
  });
}
