// A consumer of TDengine 3's WebSocket protocol that fetches every message, and decodes only the first column of its rows.
import { on, once } from 'node:events';
import { WebSocket } from 'ws';

/** Where the parts of a `fetch_raw_data` response begin. */
const BLOCK_COUNT_AT = 74;
const HAS_NAMES_AT = 78;
const BLOCKS_AT = 80;
const BLOCK_PREFIX_BYTES = 18;

/** The only member of its group. */
export class Consumer {
  #socket;
  #responses;
  #messageId = 0;

  /** Reads the topic from its beginning, with table names and automatic commits. */
  static async subscribe(host, topic, group) {
    const consumer = new Consumer();
    consumer.#socket = new WebSocket(`ws://${host}/rest/tmq`);
    consumer.#responses = on(consumer.#socket, 'message');
    await once(consumer.#socket, 'open');
    const login = { user: 'root', password: 'taosdata' };
    const options = { offset_rest: 'earliest', auto_commit: 'true', with_table_name: 'true' };
    await consumer.#ask('subscribe', { ...login, ...options, group_id: group, topics: [topic] });
    return consumer;
  }

  /** Polls until it has received `rows` rows. `onTimes` gets the first column of each block. */
  async take(rows, onTimes) {
    for (let taken = 0; taken < rows;) {
      const polled = await this.#ask('poll', { blocking_time: 1000, message_id: this.#messageId });
      if (!polled.have_message) continue;
      this.#messageId = polled.message_id;
      taken += readBlocks(
        await this.#exchange('fetch_raw_data', { message_id: this.#messageId }),
        onTimes,
      );
    }
  }

  async close() {
    await this.#ask('unsubscribe', {});
    this.#socket.close();
  }

  async #ask(action, args) {
    const response = JSON.parse(await this.#exchange(action, args));
    if (response.code !== 0) throw new Error(`${action}: ${response.message}`);
    return response;
  }

  async #exchange(action, args) {
    this.#socket.send(JSON.stringify({ action, args: { req_id: 1, ...args } }));
    return (await this.#responses.next()).value[0];
  }
}

/** Returns the number of rows. */
function readBlocks(bytes, onTimes) {
  let [at, total] = [BLOCKS_AT, 0];
  const varint = () => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      value += (bytes[at] & 0x7f) * scale;
      if (bytes[at++] < 0x80) return value;
    }
  };
  const skip = () => (at = varint() + at);
  for (let blocks = bytes.readInt32LE(BLOCK_COUNT_AT); blocks > 0; blocks--) {
    const length = varint();
    const block = at + BLOCK_PREFIX_BYTES;
    const [rows, columns] = [bytes.readInt32LE(block + 8), bytes.readInt32LE(block + 12)];
    const first = block + 28 + columns * 9 + ((rows + 7) >> 3);
    onTimes?.(
      Array.from({ length: rows }, (_, row) => Number(bytes.readBigInt64LE(first + row * 8))),
    );
    total += rows;
    at += length;
    varint();
    varint();
    for (let column = 0; column < columns; column++) {
      at += 2;
      varint();
      varint();
      skip();
    }
    if (bytes[HAS_NAMES_AT] === 1) skip();
  }
  return total;
}
