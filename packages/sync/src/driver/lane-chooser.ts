import { NO_REPLICA, type ReplicaId } from '../core/types.ts';
import type { Message } from '../messages/message.ts';
import type { SendLane } from '../transport/send-queue.ts';
import type { ReplicaOptions } from './replica-services.ts';

/**
 * Chooses the transport's lazy lane, in which a frame waits briefly to be batched with others, for
 * messages that no client waits for. The choice affects only latency, never what is acknowledged.
 */
export class LaneChooser {
  /** Of two followers, the one whose acknowledgement last committed an entry. */
  #faster: ReplicaId = NO_REPLICA;

  /** Called when the acknowledgement of `follower` has advanced the commit index. */
  committedBy(follower: ReplicaId, voterCount: number): void {
    this.#faster = voterCount === 3 ? follower : NO_REPLICA;
  }

  /** Sends to both followers at once again, since the other may have become the faster one. */
  tick(): void {
    this.#faster = NO_REPLICA;
  }

  /**
   * At quorum 2, a write needs only the faster follower, so the other gets several appends in one
   * message. That does not apply if each append is synced, since sync times vary too much.
   */
  laneOf(
    { kind, to }: Pick<Message, 'kind' | 'to'>,
    { quorum, durability }: Pick<ReplicaOptions, 'quorum' | 'durability'>,
  ): SendLane {
    if (kind === 'heartbeat' || kind === 'heartbeatAck') return 'lazy';
    if (kind === 'appendAck') return quorum === 1 ? 'lazy' : 'live';
    if (kind !== 'append' || quorum !== 2 || durability === 'synced') return 'live';
    return this.#faster === NO_REPLICA || this.#faster === to ? 'live' : 'lazy';
  }
}
