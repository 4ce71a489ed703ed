/** The HTTP connection from a pipe to its target. No message quotes the target's URL or token. */
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';
import { decode, encode } from '@tdnode/codec';
import {
  ErrorCode,
  Input,
  RateLimit,
  TaosError,
  gzipUpTo,
  type Account,
  type Clock,
  type PipeTarget,
} from '@tdnode/common';
import {
  OLDEST_LEVEL,
  OLDEST_RELEASE,
  failureShape,
  implement,
  type Call,
} from '@tdnode/contracts';
import type { Agent, Dispatcher } from 'undici';
import {
  CALLS_LEVEL,
  CALLS_PATH,
  CONTENT_TYPE,
  requestShape,
  targetCalls,
  type Sender,
  type TargetService,
} from '../protocol/calls.ts';
import { pipeError } from '../protocol/pipe-error.ts';

const CONNECT_MS = 5000;
/** How long the target may be silent, besides the time that the request takes at `SLOWEST_BYTES_PER_MS`. */
const SILENCE_MS = 30_000;
const SLOWEST_BYTES_PER_MS = 8;
/** The target may have to read far more rows than the sender has. */
const DIGEST_MS = 600_000;
/** When TCP starts to probe a silent connection. */
const KEEP_ALIVE_MS = 10_000;
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024;
/** Higher levels save a few percent, in several times the CPU time. */
const GZIP_LEVEL = 1;
/** A smaller request is compressed in under a millisecond, which is less than another thread would cost. */
const SYNC_GZIP_BYTES = 64 * 1024;
const GZIP = gzipUpTo(
  RESPONSE_BYTES_MAX,
  () => new Error(`the response exceeds ${RESPONSE_BYTES_MAX} bytes`),
);

/** The settings of a `Link`. */
export interface LinkOptions {
  readonly target: PipeTarget;
  readonly db: string;
  readonly sender: () => Sender;
  /** 0 for no limit. */
  readonly bytesPerSecond: number;
  readonly clock: Clock;
  /** Pays for responses, and ends the link. */
  readonly account: Account;
  /** Receives the size of each request that was answered. */
  readonly onSent: (bytes: number) => void;
}

/**
 * Sends calls one after the other, while later ones are being compressed. Once a call has failed, all
 * later ones fail, so none can overtake it.
 */
export class Link {
  readonly calls: TargetService = implement(targetCalls, (call, name) => (request) => {
    this.#last = this.#call(name, call as Call<unknown, unknown>, request);
    return this.#last;
  });
  readonly #options: LinkOptions;
  readonly #rate: RateLimit;
  readonly #stop = new AbortController();
  /** The first call tries all of the target's URLs, and leaves the one that has answered. */
  #urls: readonly string[];
  #agent: Agent | undefined;
  #last: Promise<unknown> = Promise.resolve();

  constructor(options: LinkOptions) {
    this.#options = options;
    this.#urls = options.target.urls;
    this.#rate = new RateLimit(options.clock, options.bytesPerSecond);
    const { account } = options;
    account.addEventListener('abort', () => this.#stop.abort(account.reason));
  }

  /** Ends the open calls, which then fail. */
  async close(): Promise<void> {
    this.#stop.abort();
    await Promise.allSettled([this.#last]);
    await this.#agent?.destroy();
  }

  async #call<Q, R>(name: string, call: Call<Q, R>, request: Q): Promise<R> {
    const { sender, account, onSent } = this.#options;
    account.throwIfAborted();
    const plain = encode(requestShape(call.request), { sender: sender(), request }, CALLS_LEVEL);
    const [body] = await Promise.all([compressed(plain), this.#last]);
    await this.#rate.take(body.length, this.#stop.signal);
    const failures: unknown[] = [];
    for (const url of this.#urls)
      try {
        const content = await this.#post(new URL(url), CALLS_PATH + name, body);
        const response = decode(call.response, content, CALLS_LEVEL);
        this.#urls = [url];
        onSent(body.length);
        return response;
      } catch (error) {
        account.throwIfAborted();
        failures.push(error);
      }
    throw (
      failures.find((error) => error instanceof TaosError) ?? this.#unreachable(codeOf(failures[0]))
    );
  }

  async #post(url: URL, path: string, body: Buffer): Promise<Uint8Array> {
    const { target, db } = this.#options;
    this.#agent ??= await agentFor(target);
    const response = await this.#agent.request({
      origin: url.origin,
      path: `${url.pathname.replace(/\/$/, '')}${path}?db=${encodeURIComponent(db)}`,
      method: 'POST',
      headers: {
        authorization: `Bearer ${target.token}`,
        'content-type': CONTENT_TYPE,
        'content-encoding': 'gzip',
      },
      body,
      signal: this.#stop.signal,
      headersTimeout: path.endsWith('/digest')
        ? DIGEST_MS
        : SILENCE_MS + Math.ceil(body.length / SLOWEST_BYTES_PER_MS),
    });
    return this.#contentOf(response);
  }

  async #contentOf({ statusCode, headers, body }: Dispatcher.ResponseData): Promise<Uint8Array> {
    const content = await this.#receive(body, headers['content-encoding'] === 'gzip');
    if (headers['content-type'] !== CONTENT_TYPE)
      throw this.#unreachable(foreignResponse(statusCode));
    if (statusCode === 200) return content;
    const { text, detail } = decode(failureShape, content);
    throw pipeError(
      'Request refused',
      `target ${this.#options.target.name} responds: ${text}${detail === undefined ? '' : `: ${detail}`}`,
    );
  }

  async #receive(body: AsyncIterable<Buffer>, isGzip: boolean): Promise<Uint8Array> {
    using input = new Input(this.#options.account, undefined, RESPONSE_BYTES_MAX);
    // Copied, because the HTTP parser goes on using its buffer.
    for await (const chunk of body) await input.append(Buffer.from(chunk));
    if (isGzip) await input.decompress(GZIP);
    return await input.read();
  }

  #unreachable(cause: string): TaosError {
    return new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, {
      detail: `target ${this.#options.target.name} cannot be reached: ${cause}`,
    });
  }
}

/** Describes a response that is not one to a call. */
function foreignResponse(status: number): string {
  const subject = `the response, with HTTP status ${status}, is not that of the REST port of TDnode`;
  // A target that is too old responds like this to `status` or `keptFrom`, before anything is sent.
  const isUnknownPath = status === 403 || status === 404;
  if (!isUnknownPath) return subject;
  return `${subject} ${OLDEST_RELEASE} or later at feature level ${OLDEST_LEVEL}: upgrade the target, or check its URL`;
}

async function compressed(plain: Uint8Array): Promise<Buffer> {
  const options = { level: GZIP_LEVEL };
  if (plain.length <= SYNC_GZIP_BYTES) return gzipSync(plain, options);
  return promisify(gzip)(plain, options);
}

async function agentFor({ name, ca: file }: PipeTarget): Promise<Agent> {
  const unreadable = (error: unknown): never => {
    throw pipeError(
      'Unreadable file',
      `the file ca=${file} of target ${name} cannot be read: ${codeOf(error)}`,
    );
  };
  const ca = file === undefined ? {} : { ca: await readFile(file).catch(unreadable) };
  const undici = await import('undici');
  return new undici.Agent({
    // A proxy may offer HTTP/2, but the timeouts here are chosen for a connection per request.
    allowH2: false,
    connect: { ...ca, timeout: CONNECT_MS, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS },
    bodyTimeout: SILENCE_MS,
    maxResponseSize: RESPONSE_BYTES_MAX,
  });
}

/** Such as ECONNREFUSED or CERT_HAS_EXPIRED. */
function codeOf(error: unknown): string {
  const { code, name } = error as Partial<NodeJS.ErrnoException>;
  if (code === 'UND_ERR_SOCKET') return 'the connection was closed';
  return String(code).endsWith('_TIMEOUT') ? 'it does not respond' : String(code ?? name);
}
