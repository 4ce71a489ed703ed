/** A client of TDengine 3's WebSocket protocol, written only from docs/internals/protocols/websocket.md. */
import { on, once } from 'node:events';
import { expect } from 'vitest';
import { WebSocket } from 'ws';

export type SocketResponse = Readonly<Record<string, unknown>>;

/** One connection. Requests must not overlap. */
export class SocketClient {
  readonly #socket: WebSocket;
  readonly #responses: AsyncIterator<unknown>;

  private constructor(socket: WebSocket) {
    this.#socket = socket;
    this.#responses = on(socket, 'message', { close: ['close'] });
  }

  static async open(rest: string, path = '/ws'): Promise<SocketClient> {
    const socket = new WebSocket(`${rest.replace('http', 'ws')}${path}`);
    const client = new SocketClient(socket);
    await once(socket, 'open');
    return client;
  }

  async #next(): Promise<Buffer> {
    const answer = await this.#responses.next();
    if (answer.done === true) throw new Error('the server has closed the connection');
    return (answer.value as [Buffer])[0];
  }

  /**
   * Sends a JSON request and checks that the response echoes its id, which exceeds the precision of
   * a double.
   */
  request(action: string, args: object): Promise<SocketResponse> {
    return this.requestJson(action, JSON.stringify({ ...args, action }).slice(1));
  }

  /** Like `request`, with the JSON text of the arguments after their opening brace. */
  async requestJson(action: string, rest: string): Promise<SocketResponse> {
    const id = '"req_id":18446744073709551615';
    this.#socket.send(`{"action":${JSON.stringify(action)},"args":{${id},${rest}}`);
    const text = (await this.#next()).toString();
    expect(text).toContain(id);
    return JSON.parse(text) as SocketResponse;
  }

  /** Sends a JSON request that has no response. */
  post(action: string, args: object): void {
    this.#socket.send(JSON.stringify({ action, args }));
  }

  /** Sends a JSON request whose response is binary. */
  requestBytes(action: string, args: object): Promise<Buffer> {
    this.#socket.send(JSON.stringify({ action, args }));
    return this.#next();
  }

  /** Sends a binary request: `{ u64 request id, u64 id, u64 action }`, followed by `rest`. */
  async send(action: number, id: number, rest: Uint8Array): Promise<Buffer> {
    const head = Buffer.alloc(24);
    head.writeBigUInt64LE(5n, 0);
    head.writeBigUInt64LE(BigInt(id), 8);
    head.writeBigUInt64LE(BigInt(action), 16);
    this.#socket.send(Buffer.concat([head, rest]));
    return this.#next();
  }

  /** Fetches the next block of a result, undecoded. */
  fetch(id: number): Promise<Buffer> {
    return this.send(7, id, Buffer.from([1, 0]));
  }

  close(): void {
    this.#socket.close();
  }
}

/** The values bound to one `?`, with their type and width (0 for strings). Undefined is NONE. */
export type Bound = readonly [
  type: number,
  width: 0 | 4 | 8,
  values: readonly (number | string | Uint8Array | null | undefined)[],
];

/** Builds a message that binds values for several tables, without the 24-byte header. */
export function bindMessage(
  tables: readonly { name: string; tags: readonly Bound[]; columns: readonly Bound[] }[],
): Buffer {
  const names = tables.map(({ name }) => Buffer.from(`${name}\0`));
  const section = (parts: readonly Buffer[]): Buffer =>
    Buffer.concat([...parts.map(({ length }) => u32(length)), ...parts]);
  const nameSection = Buffer.concat([
    ...names.map(({ length }) => u32(length).subarray(0, 2)),
    ...names,
  ]);
  const tags = section(tables.map((one) => Buffer.concat(one.tags.map(boundColumn))));
  const columns = section(tables.map((one) => Buffer.concat(one.columns.map(boundColumn))));
  const [first] = tables;
  const tagsAt = 28 + nameSection.length;
  const columnsAt = tagsAt + (first!.tags.length === 0 ? 0 : tags.length);
  const bytes = columnsAt + columns.length;
  const head = [
    bytes,
    tables.length,
    first!.tags.length,
    first!.columns.length,
    28,
    first!.tags.length === 0 ? 0 : tagsAt,
    columnsAt,
  ];
  return Buffer.concat([
    Buffer.from([1, 0, 0xff, 0xff, 0xff, 0xff]), // version 1, all columns
    ...head.map(u32),
    nameSection,
    ...(first!.tags.length === 0 ? [] : [tags]),
    columns,
  ]);
}

function boundColumn([type, width, values]: Bound): Buffer {
  const nulls = Buffer.from(
    values.map((value) => (value === undefined ? 2 : Number(value === null))),
  );
  const parts = values.map((value) => {
    if (value instanceof Uint8Array) return value;
    if (width === 0) return Buffer.from(String(value ?? ''));
    const bytes = Buffer.alloc(width);
    if (type === 7) bytes.writeDoubleLE(Number(value ?? 0));
    else if (width === 8) bytes.writeBigInt64LE(BigInt(value ?? 0));
    else bytes.writeInt32LE(Number(value ?? 0));
    return bytes;
  });
  const lengths = width === 0 ? parts.map(({ length }) => u32(length)) : [];
  const data = Buffer.concat(parts);
  const body = Buffer.concat([
    u32(type),
    u32(values.length),
    nulls,
    Buffer.from([width === 0 ? 1 : 0]),
    ...lengths,
    u32(data.length),
    data,
  ]);
  return Buffer.concat([u32(body.length + 4), body]);
}

function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}
