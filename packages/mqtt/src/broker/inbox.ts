import type { Account, Claim } from '@tdnode/common';
import type { Message } from '../message.ts';

/** The memory of a message besides its packet. */
const MESSAGE_BYTES = 256;
/** A batch of this size is decoded in a few milliseconds. */
const BATCH_BYTES = 512 * 1024;
/** How far a source reads ahead while the dnode has memory to spare. */
const READ_AHEAD_BYTES = 4 * 1024 * 1024;

/** The messages that wait to be stored, in batches. */
export class Inbox {
  readonly #account: Account;
  readonly #claim: Claim;
  readonly #batches: { readonly messages: Message[]; bytes: number }[] = [];
  #bytes = 0;

  constructor(account: Account) {
    this.#account = account;
    this.#claim = account.forcedClaim();
  }

  get isEmpty(): boolean {
    return this.#batches.length === 0;
  }

  /** Whether reading should stop. An empty inbox always has room, so that a source makes progress. */
  get isFull(): boolean {
    return this.#bytes >= READ_AHEAD_BYTES || (!this.isEmpty && !this.#account.hasSpareMemory);
  }

  add(message: Message, heldBytes: number): void {
    let batch = this.#batches.at(-1);
    if (batch === undefined || batch.bytes + heldBytes > BATCH_BYTES)
      this.#batches.push((batch = { messages: [], bytes: 0 }));
    batch.messages.push(message);
    batch.bytes += heldBytes + MESSAGE_BYTES;
    this.#bytes += heldBytes + MESSAGE_BYTES;
  }

  /** Removes the oldest batch, which must exist. */
  take(): Message[] {
    const { messages, bytes } = this.#batches.shift()!;
    this.#bytes -= bytes;
    return messages;
  }

  /** Charges the account for the messages, and for one that is still arriving. */
  charge(arrivingBytes: number): void {
    this.#claim.set(this.#bytes + arrivingBytes);
  }
}
