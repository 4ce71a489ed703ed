import { crc32 } from 'node:zlib';

/**
 * Tracks the count and running CRC-32 of the batches delivered to a reader. If the fragment is run
 * again on another replica, the new run can skip exactly those batches.
 */
export class DeliveredBatches {
  readonly #keepsChecksum: boolean;
  #count = 0;
  #crc = 0;
  /** Count and CRC-32 of the batches that the current run of the fragment has produced. */
  #seenCount = 0;
  #seenCrc = 0;

  /** Without a checksum, a rerun is valid only while no batch has been delivered. */
  constructor(keepsChecksum: boolean) {
    this.#keepsChecksum = keepsChecksum;
  }

  get isEmpty(): boolean {
    return this.#count === 0;
  }

  /** Whether the current run has produced exactly the delivered batches, by count and checksum. */
  get isCaughtUp(): boolean {
    return this.#seenCount === this.#count && this.#seenCrc === this.#crc;
  }

  /** Begins a new run of the fragment. */
  restart(): void {
    this.#seenCount = 0;
    this.#seenCrc = 0;
  }

  /**
   * Classifies the next batch of the current run: `new` must be delivered, `repeated` is skipped,
   * and `different` means that the run does not match the delivered rows.
   */
  take(batch: Uint8Array): 'new' | 'repeated' | 'different' {
    if (this.#keepsChecksum) this.#seenCrc = crc32(batch, this.#seenCrc);
    if (++this.#seenCount < this.#count) return 'repeated';
    if (this.#seenCount === this.#count) return this.isCaughtUp ? 'repeated' : 'different';
    this.#count = this.#seenCount;
    this.#crc = this.#seenCrc;
    return 'new';
  }
}
