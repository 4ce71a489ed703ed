import type { Clock } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { Message } from '../messages/message.ts';
import { MAX_FRAME_BYTES } from '../transport/limits.ts';
import { sizeOf } from '../transport/wire-message.ts';

/** The largest record takes about 4 s at the default rate of the bulk lane. */
const RESEND_MS = 10_000;

/**
 * Limits how often a record above `MAX_FRAME_BYTES` is sent. Releases up to 0.6.0 could log one in
 * the mnode's WAL. Such a record takes the bulk lane, so heartbeats overtake it, and each response
 * to a heartbeat makes the leader believe that the record was lost. Reading it again every time
 * would leave no time to send it.
 */
export class OversizedAppends {
  readonly #clock: Pick<Clock, 'monotonic'>;
  /** By follower, the last oversized append. */
  readonly #sent = new Map<ReplicaId, { readonly lastVersion: number; readonly at: number }>();

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock;
  }

  /** Whether the message repeats an oversized append that may still be under way. */
  isUnderWay(message: Message): boolean {
    if (this.#sent.size === 0 || message.kind !== 'append') return false;
    const sent = this.#sent.get(message.to);
    const isSame =
      sent?.lastVersion === message.lastVersion && message.prevVersion < message.lastVersion;
    return isSame && this.#clock.monotonic() - sent.at < RESEND_MS;
  }

  /** To be called with each frame that is sent. */
  noteSent(message: Message, parts: readonly Uint8Array[]): void {
    if (message.kind !== 'append' || sizeOf(parts) <= MAX_FRAME_BYTES) return;
    this.#sent.set(message.to, { lastVersion: message.lastVersion, at: this.#clock.monotonic() });
  }
}
