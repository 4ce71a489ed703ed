/**
 * A consumer as a TMQ client sees it. The consumer counts a message as delivered once it is polled,
 * but the client gets the rows only with a later fetch. Until then, this keeps polls, commits and
 * positions from passing the message.
 */
import { TaosError } from '@tdnode/common';
import { OLDEST_OFFSET } from '@tdnode/contracts';
import type { Consumer, FeedMessage, VgroupAssignment } from '@tdnode/coordinator';
import { ADAPTER_ERROR } from '../messages.ts';
import type { Partition } from './arguments.ts';
import { PolledMessage } from './polled-message.ts';

/**
 * Tracks which polled message the client has fetched. Methods throw TaosError. Calls must not
 * overlap, except `abandon`.
 */
export class Delivery {
  readonly #consumer: Consumer;
  readonly #withTableNames: boolean;
  readonly #nextId: () => number;
  #last: PolledMessage | undefined;

  /** `nextId` numbers the messages of the connection, across its subscriptions. */
  constructor(consumer: Consumer, withTableNames: boolean, nextId: () => number) {
    this.#consumer = consumer;
    this.#withTableNames = withTableNames;
    this.#nextId = nextId;
  }

  get topics(): readonly string[] {
    return this.#consumer.topics;
  }

  /**
   * The next message, or the last one again if it was not fetched or the client names another as
   * the last that it saw.
   */
  async poll(waitMs: number, seenId: number | undefined): Promise<PolledMessage | undefined> {
    const last = this.#last;
    if (last !== undefined && (!last.isFetched || (seenId ?? last.id) !== last.id)) {
      last.restart();
      return last;
    }
    this.#last = undefined;
    const message = await this.#consumer.poll(waitMs);
    if (message === undefined) return undefined;
    const content = this.#withTableNames ? message : { ...message, tables: undefined };
    this.#last = new PolledMessage(this.#nextId(), content);
    return this.#last;
  }

  /** The message of the last poll, which must have this id. */
  message(id: number): PolledMessage {
    if (this.#last?.id === id) return this.#last;
    throw new TaosError(
      ADAPTER_ERROR,
      `message ${id} cannot be fetched: only that of the last poll is kept, until a seek in its vgroup`,
    );
  }

  /** Stores the offsets after all rows that the client has fetched. */
  async commit(): Promise<void> {
    if (this.#unfetched() === undefined) return this.#consumer.commit();
    for (const topic of this.topics)
      for (const { vgId, offset } of await this.assignment(topic))
        await this.#consumer.commitOffset(topic, vgId, offset);
  }

  commitOffset({ topic, vgId }: Partition, offset: number): Promise<void> {
    return this.#consumer.commitOffset(topic, vgId, offset);
  }

  committed({ topic, vgId }: Partition): Promise<number | undefined> {
    return this.#consumer.committed(topic, vgId);
  }

  /** The offset after the rows that the client has fetched. */
  position(partition: Partition): number {
    return this.#fetchedEnd(partition, this.#consumer.position(partition.topic, partition.vgId));
  }

  /** The assigned vgroups, with offsets as in `position`. */
  async assignment(topic: string): Promise<VgroupAssignment[]> {
    return (await this.#consumer.assignment(topic)).map(({ vgId, offset, begin, end }) => ({
      vgId,
      offset: this.#fetchedEnd({ topic, vgId }, offset),
      begin,
      end,
    }));
  }

  /** Offset 0 means the oldest retained one: TDengine's WAL begins there, and programs rely on it. */
  async seek(partition: Partition, offset: number): Promise<void> {
    const { topic, vgId } = partition;
    const assigned = offset === OLDEST_OFFSET ? await this.#consumer.assignment(topic) : [];
    await this.#consumer.seek(
      topic,
      vgId,
      assigned.find((one) => one.vgId === vgId)?.begin ?? offset,
    );
    if (isFrom(this.#last?.content, partition)) this.#last = undefined;
  }

  /**
   * Leaves the group at the client's request. An automatic commit includes the last message if that
   * was fetched. Never rejects.
   */
  finish(): Promise<void> {
    return this.#consumer.close(this.#unfetched() === undefined);
  }

  /** Leaves the group without committing the last message, and ends a waiting poll. Never rejects. */
  abandon(): Promise<void> {
    return this.#consumer.close(false);
  }

  #unfetched(): FeedMessage | undefined {
    return this.#last?.isFetched === false ? this.#last.content : undefined;
  }

  #fetchedEnd(partition: Partition, position: number): number {
    const message = this.#unfetched();
    return isFrom(message, partition) ? Math.min(position, message.offset) : position;
  }
}

function isFrom(
  message: FeedMessage | undefined,
  { topic, vgId }: Partition,
): message is FeedMessage {
  return message?.topic === topic && message.vgId === vgId;
}
