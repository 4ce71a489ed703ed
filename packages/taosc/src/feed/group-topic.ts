/** One topic of a consumer: its assigned vgroups and the offsets that it commits. */
import { ErrorCode, TaosError, type Account } from '@tdnode/common';
import type { FeedOffsets, TopicAssignment, TopicDefinition } from '@tdnode/contracts';
import type { SelectEnvironment } from '../select.ts';
import { boundsOf, startOffsets } from './feed-requests.ts';
import { planSource, textOfTopic } from './feed-source.ts';
import type { ConsumerOptions, VgroupAssignment } from './feed-types.ts';
import { TopicReader } from './topic-reader.ts';
import type { VgroupReader } from './vgroup-reader.ts';

/** The parts of a consumer that its topics use. */
export interface GroupMember {
  readonly id: string;
  readonly options: ConsumerOptions;
  readonly environment: SelectEnvironment;
  readonly account: Account;
  readonly onChange: () => void;
}

/** Tracks one topic's assignment and offsets for a consumer. Its methods throw TaosError. */
export class GroupTopic {
  readonly reader: TopicReader;
  readonly uid: number;
  readonly #member: GroupMember;
  #committed = new Map<number, number>();
  /**
   * Each reader's position at the start of the client's last poll. All earlier messages count as
   * processed.
   */
  #processed = new Map<VgroupReader, number>();

  /** Plans the topic, and creates the group's offsets if the group is new to the topic. */
  static async open(definition: TopicDefinition, member: GroupMember): Promise<GroupTopic> {
    const { environment, account, options, onChange } = member;
    const { mnode, vnodes } = environment;
    const { name, db, uid } = definition;
    const text = textOfTopic(definition);
    const source = await planSource(text, environment);
    const key = { topic: name, group: options.group };
    if ((await mnode.feed.committed(key)) === undefined) {
      if (options.start === 'none')
        throw invalidOffset(
          `group ${options.group} has no offsets in topic ${name}, and auto.offset.reset is none`,
        );
      const offsets = await startOffsets(vnodes, await mnode.feed.layout({ db }), options.start);
      await mnode.feed.createGroup({ ...key, offsets });
    }
    return new GroupTopic(
      new TopicReader({ name, text, source, environment, account, onChange }),
      uid,
      member,
    );
  }

  private constructor(reader: TopicReader, uid: number, member: GroupMember) {
    this.reader = reader;
    this.uid = uid;
    this.#member = member;
  }

  /** Marks all returned messages as processed. Called at the start of each poll. */
  markProcessed(): void {
    this.#processed = new Map(
      Array.from(this.reader.readers.values(), (one) => [one, one.position]),
    );
  }

  /**
   * Applies the mnode's assignment. Returns the processed offsets of the vgroups that were revoked.
   */
  assign({ layout, vgIds, committed }: TopicAssignment): FeedOffsets {
    const lost = [...this.#processed].filter(
      ([one]) => !vgIds.includes(one.vgId) && this.reader.readers.get(one.vgId) === one,
    );
    // The offsets that this consumer has committed itself may be newer than those in the mnode's
    // response, so they take precedence.
    const own = [...this.#committed].filter(([vgId]) => this.reader.readers.has(vgId));
    this.#committed = new Map([...committed, ...own]);
    this.reader.assign(layout, vgIds, committed);
    return lost.map(([{ vgId }, offset]) => [vgId, offset]);
  }

  /**
   * The offsets after all messages that polls have returned. With `onlyProcessed`, the offsets as
   * of the start of the last poll instead, omitting any that is behind its committed offset.
   */
  positions(onlyProcessed: boolean): FeedOffsets {
    return [...this.reader.readers.values()].flatMap((one) => {
      const offset = onlyProcessed ? this.#processed.get(one) : one.position;
      const isOlder = onlyProcessed && (offset ?? 0) < (this.#committed.get(one.vgId) ?? 0);
      return offset === undefined || isOlder ? [] : [[one.vgId, offset] as const];
    });
  }

  /**
   * The positions that have advanced from their committed offsets only over records with no rows
   * for this topic. Committing them keeps an idle group within the retained WAL.
   */
  idlePositions(): FeedOffsets {
    return [...this.reader.readers.values()].flatMap(({ vgId, position, takenEnd }) => {
      const committed = this.#committed.get(vgId) ?? 0;
      return committed >= takenEnd && position > committed ? [[vgId, position] as const] : [];
    });
  }

  /**
   * Commits the offsets that have changed. Skips and returns the vgroups that now belong to another
   * consumer.
   */
  async commit(all: FeedOffsets): Promise<readonly number[]> {
    const { environment, options, id } = this.#member;
    const offsets = all.filter(([vgId, offset]) => this.#committed.get(vgId) !== offset);
    if (offsets.length === 0) return [];
    const key = { topic: this.reader.name, group: options.group };
    const refused = await environment.mnode.feed.commit({ ...key, consumerId: id, offsets });
    for (const [vgId, offset] of offsets)
      if (!refused.includes(vgId)) this.#committed.set(vgId, offset);
    return refused;
  }

  /** Throws unless this consumer reads the vgroup. */
  requireReader(vgId: number): VgroupReader {
    const reader = this.reader.readers.get(vgId);
    if (reader !== undefined) return reader;
    throw invalidOffset(
      `vgroup ${vgId} of topic ${this.reader.name} is not assigned to this consumer`,
    );
  }

  /** Throws unless this consumer reads the vgroup and the offset is retained. */
  async requireOffset(vgId: number, offset: number): Promise<void> {
    const { begin, end } = await this.assignmentOf(vgId);
    if (Number.isInteger(offset) && offset >= begin && offset <= end) return;
    throw invalidOffset(`vgroup ${vgId} has offsets ${begin} to ${end}, not ${offset}`);
  }

  async assignmentOf(vgId: number): Promise<VgroupAssignment> {
    const reader = this.requireReader(vgId);
    const { begin, end } = await boundsOf(
      this.#member.environment.vnodes,
      vgId,
      this.reader.splitsOf(vgId),
    );
    return { vgId, offset: reader.position || begin, begin, end };
  }
}

/** Creates the MND_INVALID_TOPIC_OPTION error for an invalid offset or vgroup. */
export function invalidOffset(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_TOPIC_OPTION, 'Invalid offset or vgroup', { detail });
}
