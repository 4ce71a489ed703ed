/** Single HTTP requests of a user to a dnode. Whatever goes wrong with one becomes a TaosError. */
import { decode } from '@tdnode/codec';
import { DRIVER_HEADER, ErrorCode, TaosError } from '@tdnode/common';
import { NetworkError, errorOf, failureShape } from '@tdnode/contracts';
import { Connections, networkFailure, type ClientTls, type TlsAdvice } from '@tdnode/rpc';
import { SilenceWatch } from './silence-watch.ts';

/** The login and the network settings of a client. */
export interface TransportOptions {
  readonly user: string;
  /** Or a token. */
  readonly password: string;
  readonly tls?: ClientTls | undefined;
  /** For a client that is not configured by taos.cfg. */
  readonly tlsAdvice?: TlsAdvice;
  /** Asks for the server's dialect for drivers, instead of that for the shell. */
  readonly isDriver?: boolean;
  /** See `SilenceWatch`. By default, a request waits for as long as its socket is open. */
  readonly silenceTimeoutMs?: number;
}

/** A POST request. */
export interface Post {
  readonly path: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: Uint8Array | string;
  readonly signal?: AbortSignal | undefined;
  /** The longest wait for the headers, and for each chunk. Default: none. */
  readonly timeoutMs?: number;
  /** Subscriptions and greetings have their own sockets, so that nothing waits for another kind. */
  readonly lane?: 'data' | 'feed' | 'control';
}

/** A successful response. Its chunks must be read, and leaving their loop cancels the request. */
export interface Reply {
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly chunks: AsyncGenerator<Buffer, void>;
}

const BINARY_TYPE = 'application/octet-stream';
const FEED_TYPE = 'application/x-ndjson';

/** Owns the sockets of one client. */
export class Transport {
  readonly #options: TransportOptions;
  readonly #connections: Connections;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #watches = new Map<string, SilenceWatch>();
  /** The dnodes that have ever responded, and so agree with this client on TLS. */
  readonly #responded = new Set<string>();
  #isClosed = false;

  constructor(options: TransportOptions) {
    this.#options = options;
    this.#connections = new Connections(options.tls);
    const login = Buffer.from(`${options.user}:${options.password}`).toString('base64');
    this.#headers = {
      authorization: `Basic ${login}`,
      'content-type': BINARY_TYPE,
      'x-taos-stateless': '1',
      ...(options.isDriver === true && { [DRIVER_HEADER]: '1' }),
    };
  }

  /** Resolves when the headers of a successful response have arrived. */
  async post(endPoint: string, request: Post): Promise<Reply> {
    const { path, signal, timeoutMs = 0, lane = 'data' } = request;
    const watch = this.#watchOf(endPoint);
    const toError = (cause: unknown): TaosError => this.#errorOf(cause, endPoint, signal);
    watch?.enter();
    const { statusCode, headers, body } = await this.#connections
      .request(endPoint, lane, {
        method: 'POST',
        path,
        headers: { ...this.#headers, ...request.headers },
        body: request.body,
        signal: signal ?? null,
        headersTimeout: timeoutMs,
        bodyTimeout: timeoutMs,
      })
      .catch((cause: unknown) => {
        watch?.leave();
        throw toError(cause);
      });
    this.#responded.add(endPoint);
    watch?.noteAnswer();
    body.once('close', () => watch?.leave());

    const reply = { headers, chunks: chunksOf(body, toError) };
    if (statusCode === 200 && hasType(reply, lane === 'feed' ? FEED_TYPE : BINARY_TYPE))
      return reply;
    throw await refusalOf(reply, statusCode, endPoint);
  }

  /** Closes all sockets. Running and later requests fail. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#connections.close();
  }

  #watchOf(endPoint: string): SilenceWatch | undefined {
    const { silenceTimeoutMs } = this.#options;
    if (silenceTimeoutMs === undefined) return undefined;
    return this.#watches.getOrInsertComputed(
      endPoint,
      () => new SilenceWatch(this.#connections, endPoint, silenceTimeoutMs),
    );
  }

  #errorOf(cause: unknown, endPoint: string, signal: AbortSignal | undefined): TaosError {
    if (signal?.aborted === true) return cancelled(signal);
    if (this.#isClosed)
      return new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, {
        detail: 'the connection was closed',
      });
    return networkFailure(endPoint, cause, this.#responded.has(endPoint), this.#options.tlsAdvice);
  }
}

/** The error of a request whose signal was aborted. */
export function cancelled(signal: AbortSignal): TaosError {
  return new TaosError(ErrorCode.TSC_QUERY_CANCELLED, undefined, { cause: signal.reason });
}

/** Reads a short body. */
export async function bytesOf({ chunks }: Reply): Promise<Buffer> {
  const parts: Buffer[] = [];
  for await (const chunk of chunks) parts.push(chunk);
  return Buffer.concat(parts);
}

async function* chunksOf(
  body: AsyncIterable<Buffer>,
  toError: (cause: unknown) => TaosError,
): AsyncGenerator<Buffer, void> {
  try {
    yield* body;
  } catch (cause) {
    throw toError(cause);
  }
}

function hasType({ headers }: Reply, type: string): boolean {
  return String(headers['content-type']).startsWith(type);
}

/** A call fails in its own format, the REST port refuses in JSON, and a proxy may send anything. */
async function refusalOf(reply: Reply, status: number, endPoint: string): Promise<TaosError> {
  const bytes = await bytesOf(reply);
  if (hasType(reply, BINARY_TYPE)) return errorOf(decode(failureShape, bytes));

  const text = bytes.toString();
  if (status !== 404 && text.startsWith('{"status":"error","code":')) {
    const { code, desc } = JSON.parse(text) as { code: number; desc: string };
    const detail = reply.headers['x-taos-detail']
      ?.toString()
      .replaceAll(/\\u[\da-f]{4}/gu, (escape) => JSON.parse(`"${escape}"`) as string);
    return new TaosError(code, desc, detail === undefined ? {} : { detail });
  }

  // A proxy also sends these when it has lost the response.
  const wasSent = status >= 500;
  const hint = wasSent ? '' : ', not as a dnode: check the port (serverPort 6030, or REST 6041)';
  const detail = `${endPoint} answers with HTTP status ${status}${hint}`;
  return new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, wasSent, detail);
}
