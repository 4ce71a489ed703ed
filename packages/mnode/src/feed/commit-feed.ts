/** Changes of a database's feed state, which may change how long its vnodes keep their WAL. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { vnodeConfig } from '../cluster/cluster-context.ts';
import { commit, stateOf, type Context } from '../context.ts';
import { applyFeedRecord, type FeedRecord } from '../sdb/apply-feed.ts';
import type { DbState } from '../sdb/db-state.ts';
import { feedKeepOf, type TopicState } from '../sdb/feed-state.ts';
import { findTopic } from '../sdb/state.ts';

/**
 * Logs a record that adds or removes a topic or a continuous query, and sends vnodes their new
 * retention if it has changed.
 */
export async function commitReaders(
  context: Context,
  db: DbState,
  record: FeedRecord,
): Promise<void> {
  const { topics, streams } = db.feed;
  const after = { ...db, feed: { ...db.feed, topics: new Map(topics), streams: new Map(streams) } };
  applyFeedRecord(after, record);
  const isRead = ({ feed }: DbState): boolean =>
    feedKeepOf(feed, context.config.feedKeep) !== undefined;
  const commands = (isRead(db) === isRead(after) ? [] : db.vgroups).map(({ vgId, replicas }) => ({
    kind: 'alter' as const,
    config: vnodeConfig(context, after, vgId, replicas),
  }));
  await commit(context, [record], commands);
}

/** Returns a topic and its database. Throws MND_INVALID_TOPIC if there is no such topic. */
export function requireTopic(
  context: Context,
  name: string,
): { readonly db: DbState; readonly topic: TopicState } {
  const found = findTopic(stateOf(context), name);
  if (found !== undefined) return found;
  throw new TaosError(ErrorCode.MND_INVALID_TOPIC, undefined, {
    detail: `there is no topic ${name}`,
  });
}
