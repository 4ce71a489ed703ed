/**
 * A member of a consumer group. It sends heartbeats to the mnode leader, which responds with its
 * assigned vgroups.
 */
import { randomBytes } from 'node:crypto';
import {
  Account,
  ErrorCode,
  TaosError,
  errorMessageOf,
  invalidOperation,
  mayAccess,
  newOwner,
  ownGroupPrefix,
  type Logger,
} from '@tdnode/common';
import type { ConsumerReport, TopicDefinition, UserMeta } from '@tdnode/contracts';
import type { SelectEnvironment } from '../select/select.ts';
import type { RequestContext } from '../sql-service.ts';
import { isTransient } from './feed-requests.ts';
import type { Consumer, ConsumerOptions, FeedMessage, VgroupAssignment } from './feed-types.ts';
import { GroupTopic, invalidOffset, type GroupMember, type Positions } from './group-topic.ts';
import { Polling, recheckRead, requireReadTopic } from './polling.ts';

const HEARTBEAT_MS = 500;
/**
 * How often to commit idle positions: those that have advanced only over records with no rows for
 * the topic.
 */
const IDLE_COMMIT_MS = 10_000;
const NAME_BYTES_MAX = 192;
const TOPICS_MAX = 100;
const SESSION_MS = { least: 2000, most: 1_800_000 };

type Client = Pick<RequestContext, 'user' | 'clientAddress'>;

/**
 * Joins a group. Every row acknowledged after this resolves is delivered to the group. Throws
 * TaosError.
 */
export async function joinGroup(
  options: ConsumerOptions,
  client: Client,
  environment: SelectEnvironment,
  logger: Logger,
): Promise<Consumer> {
  checkOptions(options);
  const topics: TopicDefinition[] = [];
  for (const name of new Set(options.topics)) {
    const topic = await environment.mnode.feed.topic({ name });
    await requireReadTopic(environment, client.user, topic);
    topics.push(topic);
  }
  const group = groupFor(await environment.mnode.user(client.user), topics, options.group);
  const consumer = new GroupConsumer({ ...options, group }, client, environment, logger);
  try {
    await consumer.join(topics);
    return consumer;
  } catch (error) {
    await consumer.close(false);
    throw error;
  }
}

/**
 * Returns the name of the group to join. A user who may read only some tables gets a private group.
 * In a shared one, that user would take vgroups from the other members, and commit offsets past
 * rows that only they may read.
 */
function groupFor(user: UserMeta, topics: readonly TopicDefinition[], group: string): string {
  const readsAll = topics.every(({ db }) => mayAccess(user, { db, right: 'read' }));
  return readsAll ? group : ownGroupPrefix(user.name) + group;
}

function checkOptions({ group, clientId, topics, sessionMs }: ConsumerOptions): void {
  const refuse = (detail: string): never => {
    throw invalidOperation('invalid consumer option', detail);
  };
  if (group === '') refuse('group.id is missing');
  for (const name of [group, clientId, ...topics])
    if (Buffer.byteLength(name) > NAME_BYTES_MAX)
      refuse(`${name.slice(0, 32)}… is longer than ${NAME_BYTES_MAX} bytes`);
  if (topics.length === 0 || topics.length > TOPICS_MAX)
    refuse(`${topics.length} topics: must be 1 to ${TOPICS_MAX}`);
  if (!(sessionMs >= SESSION_MS.least && sessionMs <= SESSION_MS.most))
    refuse(`session.timeout.ms ${sessionMs}: must be ${SESSION_MS.least} to ${SESSION_MS.most}`);
}

class GroupConsumer implements Consumer, GroupMember {
  readonly id = `0x${randomBytes(8).toString('hex')}`;
  readonly options: ConsumerOptions;
  readonly environment: SelectEnvironment;
  readonly account: Account;
  readonly onChange: () => void;
  readonly #client: Client;
  readonly #logger: Logger;
  readonly #polling: Polling;
  readonly #topics = new Map<string, GroupTopic>();
  /** Ms since 1970. */
  readonly #subscribedAt: number;
  #polledAt = 0;
  #isMember = false;
  /** When the last poll ended, in monotonic ms; Infinity during a poll. */
  #idleSince: number;
  #autoCommitAt = 0;
  #idleCommitAt = 0;
  /**
   * The last queued call to the mnode. Calls run one after another, so that an older offset never
   * replaces a newer one. Never rejects.
   */
  #lastCall: Promise<unknown> = Promise.resolve();

  constructor(
    options: ConsumerOptions,
    client: Client,
    environment: SelectEnvironment,
    logger: Logger,
  ) {
    this.options = options;
    this.environment = environment;
    this.#client = { user: client.user, clientAddress: client.clientAddress };
    this.#logger = logger;
    this.account = new Account(environment.pool, newOwner(client.user));
    this.#polling = new Polling(environment, client.user, this.account);
    this.onChange = this.#polling.wake;
    this.#subscribedAt = environment.clock.now();
    this.#idleSince = environment.clock.monotonic();
  }

  get topics(): readonly string[] {
    return [...this.#topics.keys()];
  }

  get user(): string {
    return this.#client.user;
  }

  async join(definitions: readonly TopicDefinition[]): Promise<void> {
    for (const definition of definitions) {
      const topic = await GroupTopic.open(definition, this);
      this.#topics.set(definition.name, topic);
      this.#polling.topics.push(topic.reader);
    }
    await this.#heartbeat();
    this.#polling.repeat(
      () => HEARTBEAT_MS,
      () => this.#inOrder(() => this.#maintain()),
    );
  }

  async poll(waitMs: number): Promise<FeedMessage | undefined> {
    const { clock } = this.environment;
    this.#polledAt = clock.now();
    this.#idleSince = Infinity;
    for (const topic of this.#topics.values()) topic.markProcessed();
    try {
      return await this.#polling.poll(waitMs);
    } finally {
      this.#idleSince = clock.monotonic();
    }
  }

  async commit(): Promise<void> {
    await this.#requireRights();
    await this.#inOrder(() => this.#commitAll((topic) => topic.positions(false)));
  }

  async commitOffset(name: string, vgId: number, offset: number): Promise<void> {
    const topic = this.#topic(name);
    await this.#requireRights();
    const position = await topic.positionToCommit(vgId, offset);
    const reader = topic.requireReader(vgId);
    // The offset is behind the reader. Raise `takenEnd`, so that the periodic commit of idle
    // positions does not overwrite it with the reader's position.
    const reached = reader.position.offset;
    if (offset < reached) reader.takenEnd = Math.max(reader.takenEnd, reached);
    const refused = await this.#inOrder(() => topic.commit([[vgId, position]]));
    if (refused.length > 0)
      throw invalidOffset(`vgroup ${vgId} of topic ${name} has another consumer now`);
  }

  async committed(name: string, vgId: number): Promise<number | undefined> {
    const key = { topic: this.#topic(name).reader.name, group: this.options.group };
    return (await this.environment.mnode.feed.committed(key))?.find(([id]) => id === vgId)?.[1];
  }

  position(name: string, vgId: number): number {
    return this.#topic(name).requireReader(vgId).position.offset;
  }

  async seek(name: string, vgId: number, offset: number): Promise<void> {
    const topic = this.#topic(name);
    const position = await topic.positionAt(vgId, offset);
    topic.requireReader(vgId);
    if (!this.#polling.isClosed) topic.reader.seek(vgId, position);
  }

  async assignment(name: string): Promise<VgroupAssignment[]> {
    const topic = this.#topic(name);
    await this.#requireRights();
    const vgIds = [...topic.reader.readers.keys()].toSorted((a, b) => a - b);
    return Promise.all(vgIds.map((vgId) => topic.assignmentOf(vgId)));
  }

  async close(isDone: boolean): Promise<void> {
    if (this.#polling.isClosed) return;
    this.#polling.close();
    this.account.close();
    const isAutomatic = this.options.autoCommitMs !== undefined;
    const commit = (): Promise<void> =>
      this.#commitAll((topic) => (isAutomatic ? topic.positions(!isDone) : topic.idlePositions()));
    const leave = (): Promise<void> => this.environment.mnode.feed.leave({ consumerId: this.id });
    for (const step of [commit, leave])
      await this.#inOrder(step).catch((error: unknown) => {
        const level = isTransient(error) ? 'warn' : 'info';
        this.#logger[level](
          'QRY',
          `consumer ${this.id} did not leave its group cleanly: ${errorMessageOf(error)}`,
        );
      });
  }

  /**
   * The periodic background work: commits the offsets that are due, rechecks rights and schemas,
   * and sends a heartbeat. Releases the vgroups instead if the client has not polled for
   * `maxPollMs`.
   */
  async #maintain(): Promise<void> {
    const now = this.environment.clock.monotonic();
    if (this.#polling.isClosed) return;
    try {
      await this.#commitIfDue(now);
      if (now - this.#idleSince >= this.options.maxPollMs) return await this.#giveUpVgroups();
      await this.#requireRights();
      for (const { reader } of this.#topics.values()) await reader.checkSource();
      await this.#heartbeat();
    } catch (error) {
      // A consumer that cannot read must release its vgroups to the others.
      if (!isTransient(error)) await this.#giveUpVgroups();
      throw error;
    }
  }

  async #commitIfDue(now: number): Promise<void> {
    const { autoCommitMs } = this.options;
    if (autoCommitMs !== undefined && now >= this.#autoCommitAt) {
      this.#autoCommitAt = now + autoCommitMs;
      await this.#commitAll((topic) => topic.positions(true));
    }
    if (now < this.#idleCommitAt) return;
    this.#idleCommitAt = now + IDLE_COMMIT_MS;
    await this.#commitAll((topic) => topic.idlePositions());
  }

  async #heartbeat(): Promise<void> {
    this.#isMember = true;
    const assignments = await this.environment.mnode.feed.heartbeat(this.#report());
    if (this.#polling.isClosed) return;
    const lost = [...this.#topics.values()].map(
      (topic, i) => [topic, topic.assign(assignments[i]!)] as const,
    );
    if (this.options.autoCommitMs !== undefined)
      for (const [topic, offsets] of lost) await topic.commit(offsets);
  }

  async #giveUpVgroups(): Promise<void> {
    if (!this.#isMember) return;
    for (const { reader } of this.#topics.values()) reader.release();
    await this.environment.mnode.feed.leave({ consumerId: this.id });
    this.#isMember = false;
  }

  #report(): ConsumerReport {
    const { group, clientId, sessionMs } = this.options;
    const { user, clientAddress: address } = this.#client;
    const topics = Array.from(this.#topics, ([name, { uid, reader }]) => ({
      name,
      uid,
      vgIds: [...reader.readers.keys()],
    }));
    const times = { subscribedAt: this.#subscribedAt, polledAt: this.#polledAt };
    return { id: this.id, group, clientId, user, address, sessionMs, topics, ...times };
  }

  async #commitAll(offsetsOf: (topic: GroupTopic) => Positions): Promise<void> {
    for (const topic of this.#topics.values()) await topic.commit(offsetsOf(topic));
  }

  async #requireRights(): Promise<void> {
    for (const { reader } of this.#topics.values())
      await recheckRead(this.environment, this.user, reader);
  }

  #topic(name: string): GroupTopic {
    const topic = this.#topics.get(name);
    if (topic !== undefined) return topic;
    throw new TaosError(ErrorCode.MND_INVALID_TOPIC, undefined, {
      detail: `this consumer does not subscribe to ${name}`,
    });
  }

  #inOrder<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#lastCall.then(work);
    this.#lastCall = Promise.allSettled([result]);
    return result;
  }
}
