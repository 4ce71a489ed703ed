/** A consumer that speaks TDengine 3's subscription protocol (docs/internals/protocols/websocket.md), and shares no code with the server. */
import { on, once } from 'node:events';
import { WebSocket } from 'ws';

type Members = Readonly<Record<string, unknown>>;

/** 64-bit integers and times are numbers where that is exact, otherwise bigints. VARBINARY is bytes. */
export type TmqValue = null | boolean | number | bigint | string | Uint8Array;

/** Rows with one schema, and of one table if names were asked for. */
export interface TmqBlock {
  readonly table: string | undefined;
  readonly columns: readonly string[];
  readonly types: readonly number[];
  /** 0 ms, 1 µs, 2 ns. */
  readonly precision: number;
  readonly rows: readonly TmqValue[][];
}

/** One row, with where it came from. */
export interface TmqRow {
  readonly topic: string;
  readonly vgId: number;
  /** The offset of the row's message. */
  readonly offset: number;
  readonly table: string | undefined;
  readonly columns: readonly string[];
  readonly values: readonly TmqValue[];
}

/** An assigned vgroup, which retains the offsets `[begin, end)`. */
export interface TmqAssignment {
  readonly vgId: number;
  readonly offset: number;
  readonly begin: number;
  readonly end: number;
}

/** What to subscribe to. The defaults are root, the earliest offset, table names and no automatic commits. */
export interface TmqSubscription {
  readonly group: string;
  readonly topics: readonly string[];
  readonly user?: string;
  readonly password?: string;
  /** Options by TDengine's names, such as `enable.auto.commit`. */
  readonly config?: Members;
}

/** An error that the server has reported. A lost connection is a plain Error. */
export class TmqError extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

/** One connection. Responses are matched with requests by their order. */
export class TmqClient {
  readonly #socket: WebSocket;
  readonly #responses: AsyncIterator<unknown>;
  #requestId = 0;
  #messageId = 0;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    this.#responses = on(socket, 'message', { close: ['close'] });
    // Requests report a lost connection; without a listener, a second error would end the process.
    socket.on('error', () => socket.terminate());
  }

  /** Connects to a server such as a `Taosd`, without subscribing. */
  static async open({ rest }: { readonly rest: string }): Promise<TmqClient> {
    const socket = new WebSocket(`${rest.replace('http', 'ws')}/rest/tmq`);
    const client = new TmqClient(socket);
    await once(socket, 'open');
    return client;
  }

  /** Connects and subscribes. */
  static async subscribe(
    server: { readonly rest: string },
    subscription: TmqSubscription,
  ): Promise<TmqClient> {
    const client = await TmqClient.open(server);
    try {
      await client.subscribe(subscription);
      return client;
    } catch (error) {
      client.close();
      throw error;
    }
  }

  async subscribe({
    group,
    topics,
    user = 'root',
    password = 'taosdata',
    config,
  }: TmqSubscription): Promise<void> {
    const defaults = { offset_rest: 'earliest', with_table_name: 'true' };
    await this.request('subscribe', {
      user,
      password,
      group_id: group,
      topics,
      ...defaults,
      config,
    });
  }

  /** The rows of the next message; none if there is no message within `waitMs`. */
  async poll(waitMs = 500): Promise<TmqRow[]> {
    const polled = await this.request('poll', {
      blocking_time: waitMs,
      message_id: this.#messageId,
    });
    if (polled['have_message'] !== true) return [];
    this.#messageId = Number(polled['message_id']);
    const topic = String(polled['topic']);
    const [vgId, offset] = [Number(polled['vgroup_id']), Number(polled['offset'])];
    return (await this.fetch(this.#messageId)).flatMap(({ table, columns, rows }) =>
      rows.map((values) => ({ topic, vgId, offset, table, columns, values })),
    );
  }

  /** The blocks of a polled message, by `fetch_raw_data`. */
  async fetch(messageId: number): Promise<TmqBlock[]> {
    const bytes = await this.requestBytes('fetch_raw_data', { message_id: messageId });
    const code = bytes.readUInt32LE(34);
    if (code !== 0)
      throw new TmqError(code, bytes.toString('utf8', 42, 42 + bytes.readUInt32LE(38)));
    return readMessageData(bytes.subarray(56));
  }

  async commit(): Promise<void> {
    await this.request('commit', {});
  }

  async committed(topic: string, vgId: number): Promise<number> {
    const response = await this.request('committed', {
      topic_vgroup_ids: [{ topic, vgroup_id: vgId }],
    });
    return (response['committed'] as number[])[0]!;
  }

  async seek(topic: string, vgId: number, offset: number): Promise<void> {
    await this.request('seek', { topic, vgroup_id: vgId, offset });
  }

  async assignment(topic: string): Promise<TmqAssignment[]> {
    const { assignment } = await this.request('assignment', { topic });
    return (assignment as (TmqAssignment & { vgroup_id: number })[]).map(
      ({ vgroup_id: vgId, offset, begin, end }) => ({ vgId, offset, begin, end }),
    );
  }

  /** Resolves when the consumer has left its group. */
  async unsubscribe(): Promise<void> {
    await this.request('unsubscribe', {});
  }

  /** Drops the connection, as a crash would. */
  close(): void {
    this.#socket.terminate();
  }

  /** Sends any request whose response is JSON. Throws TmqError. */
  async request(action: string, args: object): Promise<Members> {
    return checked(await this.#exchange(action, args).then(([bytes]) => bytes));
  }

  /** Sends any request whose response is binary. Throws TmqError if an error comes as JSON. */
  async requestBytes(action: string, args: object): Promise<Buffer> {
    const [bytes, isBinary] = await this.#exchange(action, args);
    if (isBinary) return bytes;
    throw new Error(`${action} returned ${JSON.stringify(checked(bytes))}`);
  }

  async #exchange(action: string, args: object): Promise<[Buffer, boolean]> {
    this.#socket.send(JSON.stringify({ action, args: { req_id: ++this.#requestId, ...args } }));
    const response = await this.#responses.next();
    if (response.done === true) throw new Error('the connection is closed');
    return response.value as [Buffer, boolean];
  }
}

function checked(json: Buffer): Members {
  const response = JSON.parse(json.toString()) as Members;
  if (response['code'] !== 0)
    throw new TmqError(Number(response['code']), String(response['message']));
  return response;
}

/** Decodes the payload after the header of a response to `fetch_raw` or `fetch_raw_data`. */
export function readMessageData(data: Buffer): TmqBlock[] {
  let at = 24;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1; ; scale *= 128) {
      const byte = data.readUInt8(at++);
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  };
  const take = (length: number): Buffer => data.subarray(at, (at += length));
  const name = (): string => take(varint()).subarray(0, -1).toString();
  const blocks = Array.from({ length: data.readInt32LE(18) }, () => {
    const block = take(varint());
    const count = varint() / 2;
    varint(); // version
    const types: number[] = [];
    const columns = Array.from({ length: count }, () => {
      types.push(take(2)[0]!);
      varint(); // bytes
      varint(); // id
      return name();
    });
    const table = data[22] === 1 ? name() : undefined;
    return { table, columns, types, precision: block[17]!, rows: readBlock(block.subarray(18)) };
  });
  if (at !== data.length) throw new Error(`the blocks take ${at} of ${data.length} bytes`);
  return blocks;
}

/** Readers of the types of fixed width, by type code. */
const FIXED: Readonly<Record<number, (data: Buffer, row: number) => TmqValue>> = {
  1: (data, row) => data[row] === 1,
  2: (data, row) => data.readInt8(row),
  3: (data, row) => data.readInt16LE(row * 2),
  4: (data, row) => data.readInt32LE(row * 4),
  5: (data, row) => narrowed(data.readBigInt64LE(row * 8)),
  6: (data, row) => data.readFloatLE(row * 4),
  7: (data, row) => data.readDoubleLE(row * 8),
  9: (data, row) => narrowed(data.readBigInt64LE(row * 8)),
  11: (data, row) => data.readUInt8(row),
  12: (data, row) => data.readUInt16LE(row * 2),
  13: (data, row) => data.readUInt32LE(row * 4),
  14: (data, row) => narrowed(data.readBigUInt64LE(row * 8)),
};
const NCHAR = 10;
const VARBINARY = 16;

/** Decodes the rows of one block. */
export function readBlock(block: Buffer): TmqValue[][] {
  const rows = Array.from({ length: block.readInt32LE(8) }, (): TmqValue[] => []);
  const columns = block.readInt32LE(12);
  let at = 28 + columns * 9;
  for (let column = 0; column < columns; column++) {
    const type = block.readUInt8(28 + column * 5);
    const read = FIXED[type];
    const head = block.subarray(
      at,
      (at += read === undefined ? rows.length * 4 : (rows.length + 7) >> 3),
    );
    const data = block.subarray(at, (at += block.readInt32LE(28 + columns * 5 + column * 4)));
    rows.forEach((values, row) => {
      if (read === undefined) values.push(textAt(data, head.readInt32LE(row * 4), type));
      else values.push((head[row >> 3]! & (0x80 >> (row & 7))) === 0 ? read(data, row) : null);
    });
  }
  if (at + 1 !== block.length || block.readInt32LE(4) !== block.length)
    throw new Error(`the columns take ${at + 1} of ${block.length} bytes`);
  return rows;
}

function textAt(data: Buffer, at: number, type: number): TmqValue {
  if (at === -1) return null;
  const bytes = data.subarray(at + 2, at + 2 + data.readUInt16LE(at));
  if (type === VARBINARY) return Uint8Array.from(bytes);
  if (type !== NCHAR) return bytes.toString();
  return String.fromCodePoint(
    ...Array.from({ length: bytes.length / 4 }, (_, i) => bytes.readUInt32LE(i * 4)),
  );
}

function narrowed(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}
