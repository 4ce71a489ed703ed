import type { Member } from '@tdnode/codec';
import { BoundedCache, type ByteReader, type ByteWriter } from '@tdnode/common';
import type { Change } from '@tdnode/contracts';

/** A sender is one run of a dnode, and retries for seconds, so the least recent one is long done. */
const MAX_SENDERS = 1024;

type ChangeId = Omit<Member<Change, 'once'>, 'kind'>;

/** The number of each sender's last payload, by which a vnode recognizes a retry. */
export class ChangeSenders {
  /** The least recent sender comes first. */
  readonly #lastNumbers = new BoundedCache<number, number>(MAX_SENDERS);

  get isEmpty(): boolean {
    return this.#lastNumbers.size === 0;
  }

  /** Whether the payload was applied, or its sender has given it up and sent a later one. */
  hasPassed({ sender, number }: ChangeId): boolean {
    return number <= (this.#lastNumbers.get(sender) ?? 0);
  }

  record({ sender, number }: ChangeId): void {
    this.#lastNumbers.set(sender, number);
  }

  write(writer: ByteWriter): void {
    writer.varint(this.#lastNumbers.size);
    for (const [sender, number] of this.#lastNumbers) {
      writer.f64(sender);
      writer.f64(number);
    }
  }

  /** The inverse of `write`. */
  read(reader: ByteReader): void {
    for (let count = reader.varint(); count > 0 && reader.error === undefined; count--)
      this.record({ sender: reader.f64(), number: reader.f64() });
  }
}
