/** `show topics`, `show consumers` and `show subscriptions`, for the databases that the user may read. */
import { ownGroupPrefix } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import { leaderOf } from '../cluster/view.ts';
import { stateOf, type Context } from '../context.ts';
import { TableRights } from '../rights/table-rights.ts';
import type { DbState } from '../sdb/db-state.ts';
import type { TopicState } from '../sdb/feed-state.ts';
import { bigint, int, rowsResult, text, time, type Cell } from '../show/rows.ts';
import { originOf } from './layout.ts';
import type { Members } from './members.ts';

const NAME_BYTES = 193;

const TOPIC_COLUMNS = [
  text('topic_name', NAME_BYTES),
  text('db_name', 65),
  time('create_time'),
  text('sql', 16_374),
  text('user', 24),
];

const CONSUMER_COLUMNS = [
  text('consumer_id', 32),
  text('consumer_group', NAME_BYTES),
  text('client_id', 256),
  text('user', 24),
  text('fqdn', 128),
  text('status', 20),
  text('topics', NAME_BYTES),
  time('subscribe_time'),
  time('poll_time'),
];

const SUBSCRIPTION_COLUMNS = [
  text('topic_name', NAME_BYTES),
  text('consumer_group', NAME_BYTES),
  int('vgroup_id'),
  text('consumer_id', 32),
  bigint('committed_offset'),
  bigint('end_offset'),
  bigint('lag'),
];

/** One row per topic whose table or database the user may read. */
export function showTopics(context: Context, session: Session): AdminResult {
  const rows = readableTopics(context, session).map(({ db, topic, isWhole }) => {
    const { name, created, sql, user } = topic.definition;
    // Its condition may name the tags of tables that the user may not read.
    return [name, db.name, created, isWhole ? sql : '', user];
  });
  return rowsResult(TOPIC_COLUMNS, rows);
}

/** One row per consumer and topic. */
export function showConsumers(context: Context, session: Session, members: Members): AdminResult {
  const topics = new Map(
    readableTopics(context, session).map((one) => [one.topic.definition.name, one]),
  );
  const rows = [...members.all()].flatMap(({ report, vgIds }) => {
    const { id, group, clientId, user, address, subscribedAt, polledAt } = report;
    return [...vgIds]
      .filter(([topic]) => topics.get(topic)?.listsGroup(group) === true)
      .map(([topic, own]) => {
        const status = own.length > 0 ? 'ready' : 'idle';
        return [id, group, clientId, user, address, status, topic, subscribedAt, polledAt || NaN];
      });
  });
  return rowsResult(CONSUMER_COLUMNS, rows);
}

/**
 * One row per group, topic and vgroup. `end_offset` is based on the last report of the vgroup's
 * leader, and is NULL if the vgroup has no leader.
 */
export function showSubscriptions(
  context: Context,
  session: Session,
  members: Members,
): AdminResult {
  const rows: Cell[][] = [];
  for (const { db, topic, listsGroup } of readableTopics(context, session)) {
    const { name } = topic.definition;
    for (const [group, { positions }] of topic.groups) {
      if (!listsGroup(group)) continue;
      const readers = members.of({ topic: name, group });
      for (const vgroup of db.vgroups) {
        const { vgId } = vgroup;
        const reader = readers.find(({ vgIds }) => vgIds.includes(vgId))?.id ?? '';
        const leader = leaderOf(context.cluster, vgroup)?.dnodeId ?? 0;
        const version = leader && context.cluster.liveness.of(leader).vnodes.get(vgId)?.version;
        const committed = positions.get(vgId)?.offset ?? originOf(vgroup);
        const end = leader === 0 ? NaN : Math.max(committed, (version ?? NaN) + 1);
        rows.push([name, group, vgId, reader, committed, end, end - committed]);
      }
    }
  }
  return rowsResult(SUBSCRIPTION_COLUMNS, rows);
}

interface ReadableTopic {
  readonly db: DbState;
  readonly topic: TopicState;
  /** Whether the user may read all tables of its source. */
  readonly isWhole: boolean;
  readonly listsGroup: (group: string) => boolean;
}

function readableTopics(context: Context, { user }: Session): ReadableTopic[] {
  const state = stateOf(context);
  return [...state.dbs.values()].flatMap((db) => {
    const rights = new TableRights(state, db, [user]);
    const readsAll = rights.hasAll('read');
    const listsGroup = (group: string): boolean =>
      readsAll || group.startsWith(ownGroupPrefix(user));
    return [...db.feed.topics.values()].flatMap((topic) => {
      const source = db.schemaByUid.get(topic.definition.sourceUid);
      const scope = source === undefined ? readsAll : rights.scopeOf(source, 'read');
      return scope === false ? [] : { db, topic, isWhole: scope === true, listsGroup };
    });
  });
}
