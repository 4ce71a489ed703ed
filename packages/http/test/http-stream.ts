/** A client of `/rest/subscribe`, as docs/connect/subscribe.md describes it. */
import { request, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';

/** One message; which members it has depends on its type. */
export interface StreamMessage {
  readonly type: 'start' | 'rows' | 'idle' | 'failure';
  readonly token?: string;
  readonly topic?: string;
  readonly db?: string;
  readonly source?: string;
  readonly head?: readonly string[];
  readonly data?: readonly (readonly unknown[])[];
  readonly code?: number;
  readonly desc?: string;
  readonly detail?: string;
}

/** What a request has besides its parameters. */
export interface StreamOptions {
  readonly db?: string;
  /** Sent with POST. */
  readonly body?: string;
  /** `user:password`; default root's. Empty: no `Authorization`. */
  readonly auth?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A request that failed before its stream started. The message is `<status> <code> <desc>: <detail>`. */
export class StreamRefusal extends Error {
  override readonly name = 'StreamRefusal';
}

/** Sends the request on a connection of its own; the body is left unread. Throws StreamRefusal. */
export async function requestStream(
  rest: string,
  parameters: Readonly<Record<string, string>>,
  { db = '', body, auth = 'root:taosdata', headers = {} }: StreamOptions = {},
): Promise<IncomingMessage> {
  const url = `${rest}/rest/subscribe${db && `/${db}`}?${new URLSearchParams(parameters).toString()}`;
  const method = body === undefined ? 'GET' : 'POST';
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    request(url, { method, auth, headers, agent: false }, resolve).on('error', reject).end(body);
  });
  if (response.statusCode === 200) return response;
  const { code, desc } = JSON.parse((await response.toArray()).join('')) as StreamMessage;
  const detail = String(response.headers['x-taos-detail'] ?? '');
  throw new StreamRefusal(`${response.statusCode} ${code} ${desc}: ${detail}`);
}

/** An open stream of JSON lines. Its calls must not overlap. */
export class HttpStream {
  /** The token of the last message that was returned. */
  token = '';
  readonly #response: IncomingMessage;
  readonly #lines: AsyncIterator<string>;
  #start: StreamMessage | undefined;

  private constructor(response: IncomingMessage) {
    this.#response = response;
    this.#lines = createInterface({ input: response })[Symbol.asyncIterator]();
  }

  /** Resolves once the stream has started, so later writes are delivered. Throws StreamRefusal. */
  static async open(...request: Parameters<typeof requestStream>): Promise<HttpStream> {
    const stream = new HttpStream(await requestStream(...request));
    stream.#start = await stream.next();
    return stream;
  }

  /** The first message. */
  get start(): StreamMessage {
    return this.#start!;
  }

  /** The next message, or undefined after the last. Rejects if the connection breaks. */
  async next(): Promise<StreamMessage | undefined> {
    const line = await this.#lines.next();
    if (line.done === true) return undefined;
    const message = JSON.parse(line.value) as StreamMessage;
    this.token = message.token ?? this.token;
    return message;
  }

  /** The rows of the next messages, until there are at least `count`. Rejects if the stream ends first. */
  async rows(count: number): Promise<(readonly unknown[])[]> {
    const rows: (readonly unknown[])[] = [];
    while (rows.length < count) {
      const message = await this.next();
      if (message === undefined || message.type === 'failure')
        throw new Error(`the stream ended after ${rows.length} rows: ${JSON.stringify(message)}`);
      for (const row of message.data ?? []) rows.push(row);
    }
    return rows;
  }

  /** Reads to the end, and returns the last message. */
  async last(): Promise<StreamMessage | undefined> {
    let last: StreamMessage | undefined;
    for (let message = await this.next(); message !== undefined; message = await this.next())
      last = message;
    return last;
  }

  /** Disconnects. */
  close(): void {
    this.#response.destroy();
  }
}
