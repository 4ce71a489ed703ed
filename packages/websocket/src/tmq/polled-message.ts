/** A message that a poll has announced, and how much of it the client has fetched. */
import { TaosError, vectorValue } from '@tdnode/common';
import type { FeedMessage } from '@tdnode/coordinator';
import { ADAPTER_ERROR, type Members } from '../messages.ts';
import { fieldsOf, rawBlockOf } from '../raw-block.ts';
import type { RowRange } from '../raw-column.ts';
import { blockRanges } from './message-data.ts';

/** Fetched either whole, or block by block with `fetch` and `fetch_block`. */
export class PolledMessage {
  readonly id: number;
  /** Its `tables` is undefined if the client is not to get names. */
  readonly content: FeedMessage;
  #isFetched = false;
  #ranges: readonly RowRange[] | undefined;
  /** The block that `nextBlock` described last. */
  #index = -1;
  /** The blocks before this one have all been sent. */
  #sentBlocks = 0;

  constructor(id: number, content: FeedMessage) {
    this.id = id;
    this.content = content;
  }

  /** Whether the client has been sent all rows. */
  get isFetched(): boolean {
    return this.#isFetched;
  }

  /** The message is announced again, and counts as not fetched. */
  restart(): void {
    this.#isFetched = false;
    this.#index = -1;
    this.#sentBlocks = 0;
  }

  /** Encodes all rows with `encode`. They count as fetched unless that throws. */
  fetchAll(encode: (content: FeedMessage) => Uint8Array): Uint8Array {
    const bytes = encode(this.content);
    this.#isFetched = true;
    return bytes;
  }

  /** Advances to the next block, and returns the response to `fetch`. */
  nextBlock(): Members {
    const { batch, columns, precision, tables } = this.content;
    this.#ranges ??= blockRanges(batch.rows, tables);
    const range = this.#ranges[++this.#index];
    if (range === undefined)
      return { completed: true, table_name: '', rows: 0, ...fieldsOf([], precision) };
    const name = tables === undefined ? null : vectorValue(tables, range.from);
    return {
      completed: false,
      table_name: name instanceof Uint8Array ? Buffer.from(name).toString() : '',
      rows: range.to - range.from,
      ...fieldsOf(columns, precision),
    };
  }

  /** The block that `nextBlock` described last. Throws TaosError if there is none. */
  fetchBlock(): Uint8Array {
    const range = this.#ranges?.[this.#index];
    if (range === undefined)
      throw new TaosError(
        ADAPTER_ERROR,
        `message ${this.id} has no current block: send fetch first`,
      );
    const block = rawBlockOf(this.content.batch, this.content.columns, range);
    if (this.#index === this.#sentBlocks) this.#sentBlocks++;
    if (this.#sentBlocks === this.#ranges?.length) this.#isFetched = true;
    return block;
  }
}
