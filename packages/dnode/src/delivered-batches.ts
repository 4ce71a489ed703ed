/** What a reader has got of a result, so that a second run of the fragment can skip exactly that. */
import { crc32 } from 'node:zlib';

/** Counts the delivered batches and keeps their running CRC-32. */
export class DeliveredBatches {
  readonly #keepsChecksum: boolean;
  #count = 0;
  #crc = 0;
  /** The same of the current run. */
  #seenCount = 0;
  #seenCrc = 0;

  /** Without a checksum, only the first run may have batches. */
  constructor(keepsChecksum: boolean) {
    this.#keepsChecksum = keepsChecksum;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  /** Whether the current run has repeated all that was delivered. */
  get isCaughtUp(): boolean {
    return this.#seenCount === this.#count && this.#seenCrc === this.#crc;
  }

  /** The fragment runs again from its start. */
  restart(): void {
    this.#seenCount = 0;
    this.#seenCrc = 0;
  }

  /** Takes the next batch of the current run. `new`: it is to be delivered. `different`: this run has other rows than were delivered. */
  take(batch: Uint8Array): 'new' | 'repeated' | 'different' {
    if (this.#keepsChecksum) this.#seenCrc = crc32(batch, this.#seenCrc);
    if (++this.#seenCount < this.#count) return 'repeated';
    if (this.#seenCount === this.#count) return this.isCaughtUp ? 'repeated' : 'different';
    this.#count = this.#seenCount;
    this.#crc = this.#seenCrc;
    return 'new';
  }
}
