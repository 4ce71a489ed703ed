/** `show topics`, `show consumers` and `show subscriptions`, for the databases that the user may read. */
import { mayAccess } from '@tdnode/common';
import type { AdminResult, Session } from '@tdnode/contracts';
import { leaderOf } from '../cluster/view.ts';
import { requireUser, stateOf, type Context } from '../context.ts';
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

/** One row per topic. */
export function showTopics(context: Context, session: Session): AdminResult {
  const rows = readableTopics(context, session).map(({ db, topic }) => {
    const { name, created, sql, user } = topic.definition;
    return [name, db.name, created, sql, user];
  });
  return rowsResult(TOPIC_COLUMNS, rows);
}

/** One row per consumer and topic. */
export function showConsumers(context: Context, session: Session, members: Members): AdminResult {
  const names = new Set(readableTopics(context, session).map(({ topic }) => topic.definition.name));
  const rows = [...members.all()].flatMap(({ report, vgIds }) => {
    const { id, group, clientId, user, address, subscribedAt, polledAt } = report;
    return [...vgIds]
      .filter(([topic]) => names.has(topic))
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
  for (const { db, topic } of readableTopics(context, session)) {
    const { name } = topic.definition;
    for (const [group, { positions }] of topic.groups) {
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

function readableTopics(context: Context, session: Session): { db: DbState; topic: TopicState }[] {
  const user = requireUser(context, session.user);
  return [...stateOf(context).dbs.values()]
    .filter(({ name }) => mayAccess(user, { db: name, right: 'read' }))
    .flatMap((db) => Array.from(db.feed.topics.values(), (topic) => ({ db, topic })));
}
