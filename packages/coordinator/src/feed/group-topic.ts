/** One topic of a consumer: its assigned vgroups and the offsets that it commits. */
import { isDeepStrictEqual } from 'node:util';
import { ErrorCode, TaosError, type Account } from '@tdnode/common';
import {
  offsetsOf,
  positionsOf,
  type FeedPosition,
  type TopicAssignment,
  type TopicDefinition,
} from '@tdnode/contracts';
import type { SelectEnvironment } from '../select/select.ts';
import { boundsOf, positionIn, startOffsets } from './feed-requests.ts';
import { planSource, textOfTopic } from './feed-source.ts';
import type { ConsumerOptions, VgroupAssignment } from './feed-types.ts';
import { TopicReader } from './topic-reader.ts';
import type { VgroupReader } from './vgroup-reader.ts';

/** Positions by vgId. */
export type Positions = readonly (readonly [vgId: number, position: FeedPosition])[];

/** The parts of a consumer that its topics use. */
export interface GroupMember {
  readonly id: string;
  readonly user: string;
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
  #committed = new Map<number, FeedPosition>();
  /**
   * Each reader's position at the start of the client's last poll. All earlier messages count as
   * processed.
   */
  #processed = new Map<VgroupReader, FeedPosition>();

  /** Plans the topic, and creates the group's offsets if the group is new to the topic. */
  static async open(definition: TopicDefinition, member: GroupMember): Promise<GroupTopic> {
    const { environment, account, options, onChange } = member;
    const { mnode, vnodes } = environment;
    const { name, db, uid } = definition;
    const text = textOfTopic(definition, member.user);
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
  assign({ layout, vgIds, committed }: TopicAssignment): Positions {
    const lost = [...this.#processed].filter(
      ([one]) => !vgIds.includes(one.vgId) && this.reader.readers.get(one.vgId) === one,
    );
    // The offsets that this consumer has committed itself may be newer than those in the mnode's
    // response, so they take precedence.
    const own = [...this.#committed].filter(([vgId]) => this.reader.readers.has(vgId));
    this.#committed = new Map([...positionsOf(committed), ...own]);
    this.reader.assign(layout, vgIds, committed);
    return lost.map(([{ vgId }, position]) => [vgId, position]);
  }

  /**
   * The offsets after all messages that polls have returned. With `onlyProcessed`, the offsets as
   * of the start of the last poll instead, omitting any that is behind its committed offset.
   */
  positions(onlyProcessed: boolean): Positions {
    return [...this.reader.readers.values()].flatMap((one) => {
      const position = onlyProcessed ? this.#processed.get(one) : one.position;
      if (position === undefined) return [];
      const committed = this.#committed.get(one.vgId)?.offset ?? 0;
      return onlyProcessed && position.offset < committed ? [] : [[one.vgId, position] as const];
    });
  }

  /**
   * The positions that have advanced from their committed offsets only over records with no rows
   * for this topic. Committing them keeps an idle group within the retained WAL.
   */
  idlePositions(): Positions {
    return [...this.reader.readers.values()].flatMap(({ vgId, position, takenEnd }) => {
      const committed = this.#committed.get(vgId)?.offset ?? 0;
      return committed >= takenEnd && position.offset > committed
        ? [[vgId, position] as const]
        : [];
    });
  }

  /**
   * Commits the offsets that have changed. Skips and returns the vgroups that now belong to another
   * consumer.
   */
  async commit(all: Positions): Promise<readonly number[]> {
    const { environment, options, id } = this.#member;
    const changed = all.filter(([vgId, one]) => !isDeepStrictEqual(this.#committed.get(vgId), one));
    if (changed.length === 0) return [];
    const offsets = offsetsOf(changed);
    const key = { topic: this.reader.name, group: options.group };
    const refused = await environment.mnode.feed.commit({ ...key, consumerId: id, offsets });
    for (const [vgId, position] of changed)
      if (!refused.includes(vgId)) this.#committed.set(vgId, position);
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

  /**
   * Returns the position at an offset that the client has named, in the vgroup's current history.
   * Throws unless this consumer reads the vgroup and the offset is retained.
   */
  async positionAt(vgId: number, offset: number): Promise<FeedPosition> {
    this.requireReader(vgId);
    const { vnodes } = this.#member.environment;
    const isInteger = Number.isSafeInteger(offset);
    const splits = this.reader.splitsOf(vgId);
    const head = await boundsOf(vnodes, vgId, splits, isInteger ? offset : undefined);
    const { begin, end } = head;
    if (isInteger && offset >= begin && offset <= end) return positionIn(head, offset);
    throw invalidOffset(`vgroup ${vgId} has offsets ${begin} to ${end}, not ${offset}`);
  }

  /**
   * Like `positionAt`, but an offset that the reader has just passed keeps its own history, and any
   * other keeps the reader's skipped tables.
   */
  async positionToCommit(vgId: number, offset: number): Promise<FeedPosition> {
    const { history } = await this.positionAt(vgId, offset);
    const { position, takenFrom } = this.requireReader(vgId);
    const passed = [takenFrom, position].find((one) => one.offset === offset);
    if (passed?.history !== undefined) return passed;
    const skipped = position.history?.skipped.filter(([, from]) => from < offset) ?? [];
    return { offset, history: history && { ...history, skipped } };
  }

  async assignmentOf(vgId: number): Promise<VgroupAssignment> {
    const reader = this.requireReader(vgId);
    const { begin, end } = await boundsOf(
      this.#member.environment.vnodes,
      vgId,
      this.reader.splitsOf(vgId),
    );
    return { vgId, offset: reader.position.offset || begin, begin, end };
  }
}

/** Creates the MND_INVALID_TOPIC_OPTION error for an invalid offset or vgroup. */
export function invalidOffset(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_INVALID_TOPIC_OPTION, 'Invalid offset or vgroup', { detail });
}
