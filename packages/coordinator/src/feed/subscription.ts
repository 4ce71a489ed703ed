/** A reader of all vgroups of a topic or select, outside any consumer group. */
import { ErrorCode, TaosError, type Account } from '@tdnode/common';
import type { FeedLayout, Session, TopicDefinition } from '@tdnode/contracts';
import { subscribedTable } from '@tdnode/query';
import type { Subscribe } from '@tdnode/sql';
import type { SelectEnvironment } from '../select/select.ts';
import { startOffsets } from './feed-requests.ts';
import { planSource, textOfTopic, type SourceText } from './feed-source.ts';
import type { FeedStart, Subscription } from './feed-types.ts';
import { Polling, requireRead, requireReadTopic } from './polling.ts';
import { decodeToken, encodeToken } from './resume-token.ts';
import { SHARED_MS, sharedLookup } from './shared-lookups.ts';
import { TopicReader } from './topic-reader.ts';

/** How often a subscription checks for new vgroups and changed tables. */
const REFRESH_MS = 500;

/** Where a subscription begins. */
export type SubscriptionStart = FeedStart | { readonly token: string };

/**
 * Opens a subscription. Every row acknowledged after this resolves is delivered. Throws TaosError.
 */
export async function openSubscription(
  what: Subscribe['source'],
  start: SubscriptionStart,
  session: Session,
  environment: SelectEnvironment,
  { account, onClose }: { readonly account: Account; readonly onClose?: () => void },
): Promise<Subscription> {
  const { mnode, vnodes, clock } = environment;
  const topic = 'topic' in what ? await mnode.feed.topic({ name: what.topic }) : undefined;
  if (topic !== undefined) await requireReadTopic(environment, session.user, topic);
  const named = 'select' in what ? (subscribedTable(what.select).db ?? session.db) : undefined;
  if (named !== undefined)
    await requireRead(environment, session.user, { db: named, hasOneTable: true });
  const text: SourceText =
    'select' in what
      ? { source: { what: 'select', select: what.select }, session, now: clock.now() }
      : textOfTopic(topic!, session.user);
  const source = await planSource(text, environment);
  const { db } = source;
  const layout = await mnode.feed.layout({ db });
  const { created } = layout;
  const offsets =
    typeof start === 'string'
      ? await startOffsets(vnodes, layout, start)
      : decodeToken(start.token, created);
  account.throwIfAborted();
  const polling = new Polling(environment, session.user, account);
  const reader = new TopicReader({
    name: topic?.name ?? '',
    text,
    source,
    environment,
    account,
    onChange: polling.wake,
  });
  polling.topics.push(reader);
  reader.assign(layout, vgIdsOf(layout), offsets);
  // Each pause ends just after a multiple of `REFRESH_MS`, so all subscriptions of a thread wake
  // together, which is cheaper. It always exceeds `SHARED_MS`, as `sharedLookup` requires.
  const pauseMs = (): number =>
    SHARED_MS + 1 + REFRESH_MS - ((environment.clock.monotonic() + SHARED_MS) % REFRESH_MS);
  polling.repeat(pauseMs, async () => {
    const now = await currentLayout(environment, { db, created }, topic);
    if (!polling.isClosed) reader.assign(now, vgIdsOf(now), []);
    await reader.checkSource();
  });
  return {
    poll: (waitMs) => polling.poll(waitMs),
    close: () => {
      polling.close();
      onClose?.();
    },
    get head() {
      return reader.source.head;
    },
    get token() {
      return encodeToken({ created, offsets: reader.offsets });
    },
  };
}

function vgIdsOf({ vgroups }: FeedLayout): number[] {
  return vgroups.map(({ vgId }) => vgId);
}

/**
 * Returns the database's current vgroups. Throws if the topic or the database was dropped, even if
 * its name has been reused.
 */
async function currentLayout(
  environment: SelectEnvironment,
  { db, created }: { readonly db: string; readonly created: number },
  topic: TopicDefinition | undefined,
): Promise<FeedLayout> {
  const { mnode } = environment;
  const name = topic?.name ?? '';
  const currentTopic =
    topic && (await sharedLookup(environment, ['topic', name], () => mnode.feed.topic({ name })));
  if (topic !== undefined && currentTopic?.uid !== topic.uid)
    throw new TaosError(ErrorCode.MND_INVALID_TOPIC, undefined, {
      detail: `topic ${name} was created again or restored; subscribe anew`,
    });
  const layout = await sharedLookup(environment, ['layout', db], () => mnode.feed.layout({ db }));
  if (layout.created === created) return layout;
  throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
    detail: `database ${db} was dropped or renamed`,
  });
}
