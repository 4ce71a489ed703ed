/** A client of PostgreSQL's protocol that sends any bytes. It shares no code with the server. */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';

/** A server's message. The type is empty once the connection has closed. */
export interface Reply {
  readonly type: string;
  readonly body: Buffer;
}

/** A string is sent as text, and a buffer as binary. */
export type Value = string | Buffer | null;

export const int16 = (n: number): Buffer => Buffer.from([n >> 8, n]);
export const int32 = (n: number): Buffer => Buffer.from([n >> 24, n >> 16, n >> 8, n]);
const counted = (items: Buffer[]): Buffer => Buffer.concat([int16(items.length), ...items]);

/** Frames fields. A string gets a terminator. */
export function message(type: string, ...fields: (string | Buffer)[]): Buffer {
  const body = Buffer.concat(
    fields.map((field) => (typeof field === 'string' ? Buffer.from(`${field}\0`) : field)),
  );
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

export const SYNC = message('S');

export function parse(name: string, sql: string, oids: readonly number[] = []): Buffer {
  return message('P', name, sql, counted(oids.map(int32)));
}

export function bind(
  portal: string,
  statement: string,
  values: readonly Value[] = [],
  formats: readonly number[] = [],
): Buffer {
  const fields = values.map((value) =>
    value === null
      ? int32(-1)
      : Buffer.concat([int32(Buffer.byteLength(value)), Buffer.from(value)]),
  );
  const kinds = values.map((value) => int16(Buffer.isBuffer(value) ? 1 : 0));
  return message(
    'B',
    portal,
    statement,
    counted(kinds),
    counted(fields),
    counted(formats.map(int16)),
  );
}

export function execute(portal = '', limit = 0): Buffer {
  return message('E', portal, int32(limit));
}

/** The values of a DataRow. */
export function valuesOf({ body }: Reply): (Buffer | null)[] {
  let at = 2;
  return Array.from({ length: body.readUInt16BE() }, () => {
    const length = body.readInt32BE(at);
    at += 4 + Math.max(0, length);
    return length < 0 ? null : body.subarray(at - length, at);
  });
}

/** A field of an error or a notice, such as `C` for the SQLSTATE. */
export function fieldOf({ body }: Reply, code: string): string | undefined {
  return String(body)
    .split('\0')
    .find((field) => field[0] === code)
    ?.slice(1);
}

/** The SQLSTATEs of the errors among some replies. */
export function errorsOf(replies: readonly Reply[]): string[] {
  return replies.filter(({ type }) => type === 'E').map((reply) => fieldOf(reply, 'C')!);
}

/** One session of root. It reads only when asked to. */
export class WireClient {
  readonly socket: Socket;
  /** The replies from AuthenticationOk to the first ReadyForQuery. */
  greeting: Reply[] = [];
  readonly #port: number;
  #unread = Buffer.alloc(0);
  #wake: (() => void) | undefined;

  static async open(
    port: number,
    parameters: Readonly<Record<string, string>>,
  ): Promise<WireClient> {
    const client = new WireClient(port);
    client.send(
      message('', int32(3 << 16), 'user', 'root', ...Object.entries(parameters).flat(), ''),
    );
    const method = (await client.next()).body.readInt32BE();
    if (method === 3) client.send(message('p', 'taosdata'));
    else await client.#scram('taosdata');
    client.greeting = await client.readTo('Z');
    return client;
  }

  private constructor(port: number) {
    this.#port = port;
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true });
    for (const event of ['readable', 'error', 'close']) this.socket.on(event, () => this.#wake?.());
  }

  send(...messages: Buffer[]): void {
    this.socket.write(Buffer.concat(messages));
  }

  async next(): Promise<Reply> {
    while (this.#unread.length < 5 || this.#unread.length <= this.#unread.readInt32BE(1)) {
      const chunk = this.socket.read() as Buffer | null;
      if (chunk !== null) this.#unread = Buffer.concat([this.#unread, chunk]);
      else if (this.socket.destroyed) return { type: '', body: this.#unread };
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    const bytes = this.#unread.subarray(0, this.#unread.readInt32BE(1) + 1);
    this.#unread = this.#unread.subarray(bytes.length);
    return { type: String.fromCharCode(bytes[0]!), body: bytes.subarray(5) };
  }

  /** Reads up to a reply of this type, or to the end of the connection. */
  async readTo(type: string): Promise<Reply[]> {
    const replies = [await this.next()];
    while (![type, ''].includes(replies.at(-1)!.type)) replies.push(await this.next());
    return replies;
  }

  /** Sends messages, and reads up to ReadyForQuery. */
  ask(...messages: Buffer[]): Promise<Reply[]> {
    this.send(...messages);
    return this.readTo('Z');
  }

  /** Runs a statement and returns its rows. Rejects if it fails. */
  async rows(
    sql: string,
    format = 0,
    oids: readonly number[] = [],
    values: readonly Value[] = [],
  ): Promise<(Buffer | null)[][]> {
    const replies = await this.ask(
      parse('', sql, oids),
      bind('', '', values, [format]),
      execute(),
      SYNC,
    );
    const failure = replies.find(({ type }) => type === 'E' || type === '');
    if (failure !== undefined)
      throw new Error(`${fieldOf(failure, 'M') ?? 'closed'}: ${sql.slice(0, 200)}`);
    return replies.filter(({ type }) => type === 'D').map(valuesOf);
  }

  /** Resolves when the server has handled a cancel request for this session. */
  async cancel(): Promise<void> {
    const key = this.greeting.find(({ type }) => type === 'K')!.body;
    const socket = connect(this.#port, '127.0.0.1').resume();
    socket.write(message('', int32(80_877_102), key));
    await once(socket, 'close');
  }

  async #scram(password: string): Promise<void> {
    const hmac = (key: Buffer, text: string): Buffer =>
      createHmac('sha256', key).update(text).digest();
    const first = 'n=,r=0123456789abcdefghijklmn';
    this.send(message('p', 'SCRAM-SHA-256', int32(first.length + 3), Buffer.from(`n,,${first}`)));
    const challenge = (await this.next()).body.toString('utf8', 4);
    const [nonce, salt, rounds] = challenge.split(',').map((part) => part.slice(2));
    const key = hmac(
      pbkdf2Sync(password, Buffer.from(salt!, 'base64'), Number(rounds), 32, 'sha256'),
      'Client Key',
    );
    const last = `c=biws,r=${nonce}`;
    const signature = hmac(
      createHash('sha256').update(key).digest(),
      [first, challenge, last].join(),
    );
    const proof = Buffer.from(key.map((byte, i) => byte ^ signature[i]!));
    this.send(message('p', Buffer.from(`${last},p=${proof.toString('base64')}`)));
  }
}
