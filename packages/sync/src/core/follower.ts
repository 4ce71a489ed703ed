import { assert } from '@tdnode/common';
import { PeerLease } from './peer-lease.ts';
import type { ReplicaId } from './types.ts';

/** An unacknowledged append: its last version and payload size. */
interface InFlight {
  readonly to: number;
  readonly bytes: number;
}

/** Limits on the appends in flight to one follower. */
export interface Window {
  readonly bytesMax: number;
  readonly messagesMax: number;
}

/**
 * The leader's replication progress for one follower.
 *
 * | state | sends | next state |
 * |---|---|---|
 * | `probe` | one append at a time, to find where the logs match | `stream` once accepted |
 * | `stream` | pipelined appends | `probe` after a rejection or loss |
 * | `files` | a snapshot | `probe` when the transfer completes or fails |
 *
 * `probe` and `stream` change to `files` if the leader's log starts after `next`. `files` changes
 * directly to `stream` if the follower accepts a version from which that log can continue.
 *
 * Invariants: `matched` < `next`. Outside `stream`, at most one probe is in flight. In-flight
 * appends stay within the window, except that a single append may have any size.
 */
export class Follower {
  readonly id: ReplicaId;
  readonly lease = new PeerLease();
  /** The replication state; `files` means that a snapshot is being sent. */
  progress: 'probe' | 'stream' | 'files' = 'probe';
  /** Raft's matchIndex: the follower has persisted the leader's log up to this version. */
  matched = 0;
  /** The part of `matched` that the follower has synced. */
  synced = 0;
  /** Raft's nextIndex: the first version of the next append. */
  next: number;
  /** In `probe`, pauses sending until the follower responds to the probe or to a heartbeat. */
  isProbeSent = false;
  /** Whether the follower has responded in this term. */
  hasResponded = false;
  /** Ticks since its last response in this term. */
  silentTicks = 0;
  /** Ticks for which it has been behind without making progress. */
  ticksWithoutProgress = 0;
  /** A lower bound on its replication lag, in ticks. */
  lagTicks = 0;
  /** Whether the follower has ever reached `#lagTarget`, a recent end of the leader's log. */
  hasCaughtUp = false;
  /**
   * The leader's last version as of `#lagTargetAgeTicks` ago. Under continuous writes a follower
   * never reaches the current end of the log, so its lag is the time that it takes to reach this
   * version.
   */
  #lagTarget: number;
  #lagTargetAgeTicks = 0;
  /** Whether its connection broke and it has not responded since. */
  isLost = false;
  /** Whether its last heartbeat response said that its disk takes no more rows. */
  isFull = false;
  /** The commit index last sent to it. */
  commitSent = 0;
  finalSent = 0;
  #inFlight: InFlight[] = [];
  #inFlightBytes = 0;

  constructor(id: ReplicaId, next: number) {
    this.id = id;
    this.next = next;
    this.#lagTarget = next - 1;
  }

  /** Updates `ticksWithoutProgress` and `lagTicks`. Called once per tick. */
  measureLag(lastVersion: number): void {
    this.ticksWithoutProgress = this.matched < lastVersion ? this.ticksWithoutProgress + 1 : 0;
    this.#lagTargetAgeTicks++;
    if (this.matched < this.#lagTarget) {
      this.lagTicks = Math.max(this.lagTicks, this.#lagTargetAgeTicks);
      return;
    }
    this.hasCaughtUp = true;
    this.lagTicks = this.#lagTargetAgeTicks;
    this.#lagTarget = lastVersion;
    this.#lagTargetAgeTicks = 0;
  }

  /** Records a response from the follower. */
  onResponse(): void {
    this.hasResponded = true;
    this.silentTicks = 0;
    this.isLost = false;
  }

  /** Restarts probing at `next` and forgets the appends in flight. */
  becomeProbe(next = this.matched + 1): void {
    assert(next >= 1, 'the next version must be at least 1');
    this.progress = 'probe';
    this.next = next;
    this.matched = Math.min(this.matched, next - 1);
    this.synced = Math.min(this.synced, this.matched);
    this.isProbeSent = false;
    this.#clearInFlight();
  }

  becomeSnapshot(): void {
    assert(this.progress !== 'files', 'a snapshot transfer must not already be in progress');
    this.progress = 'files';
    this.#clearInFlight();
  }

  /**
   * Records that the follower has persisted the log up to `version`. Switches to `stream` unless
   * the follower still needs a snapshot to reach `firstVersion`, the start of the leader's log.
   */
  recordAccepted(version: number, firstVersion: number): void {
    if (version > this.matched) {
      this.matched = version;
      this.ticksWithoutProgress = 0;
    }
    this.next = Math.max(this.next, this.matched + 1);
    while (this.#inFlight.length > 0 && this.#inFlight[0]!.to <= version)
      this.#inFlightBytes -= this.#inFlight.shift()!.bytes;
    if (this.progress === 'stream' || (this.progress === 'files' && version + 1 < firstVersion))
      return;
    this.progress = 'stream';
    this.isProbeSent = false;
    this.next = this.matched + 1;
  }

  /**
   * Records that the follower has synced up to `version`. Must be called after `recordAccepted`,
   * because the value is capped at `matched`.
   */
  recordSynced(version: number): void {
    this.synced = Math.max(this.synced, Math.min(version, this.matched));
  }

  /** Whether the follower is streaming and its window allows another append. */
  mayStream(window: Window): boolean {
    return (
      this.progress === 'stream' &&
      this.#inFlight.length < window.messagesMax &&
      (this.#inFlight.length === 0 || this.#inFlightBytes < window.bytesMax)
    );
  }

  /** The bytes left in the window. */
  availableBytes(window: Window): number {
    return Math.max(0, window.bytesMax - this.#inFlightBytes);
  }

  /** Records an append that ends at version `to`. */
  recordSent(to: number, bytes: number): void {
    if (this.progress === 'stream') {
      this.#inFlight.push({ to, bytes });
      this.#inFlightBytes += bytes;
      this.next = to + 1;
    } else {
      this.isProbeSent = true;
    }
  }

  /** The number of unacknowledged appends. */
  get inFlightCount(): number {
    return this.#inFlight.length;
  }

  get inFlightBytes(): number {
    return this.#inFlightBytes;
  }

  #clearInFlight(): void {
    this.#inFlight = [];
    this.#inFlightBytes = 0;
  }
}
