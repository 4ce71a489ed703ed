/**
 * Posts JSON to targets. A URL may hold secrets in any part, so failures are described without it
 * and without the response's body.
 */
import { unescape } from 'node:querystring';
import { reportIfBug, type AlertTarget } from '@tdnode/common';
import type { Agent } from 'undici';

/** Why a request did not succeed. */
export interface PostFailure {
  readonly reason: string;
  /** The same request may succeed later. */
  readonly isTransient: boolean;
}

/** Sends one request; resolves with undefined if the target accepted it. Never rejects. */
export type Post = (target: AlertTarget, body: string) => Promise<PostFailure | undefined>;

const TIMEOUT_MS = 10_000;
const TRANSIENT_STATUSES: ReadonlySet<number> = new Set([408, 429]);

/** Keeps the connections to all targets. It loads undici at the first request, and follows no redirects. */
export class HttpPoster {
  readonly #timeoutMs: number;
  #agent: Promise<Agent> | undefined;

  /** `timeoutMs` covers the connection, the request and the response. */
  constructor(timeoutMs = TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs;
  }

  readonly post: Post = async (target, body) => {
    const url = new URL(target.url);
    if (target.kind === 'alertmanager')
      url.pathname = `${url.pathname.replace(/(?<!\/)\/+$/, '')}/api/v2/alerts`;
    const signal = AbortSignal.timeout(this.#timeoutMs);
    try {
      // Existing targets have only been sent HTTP/1.1, so HTTP/2 is not offered to them.
      const options = { connect: { timeout: this.#timeoutMs }, allowH2: false };
      this.#agent ??= import('undici').then((undici) => new undici.Agent(options));
      const agent = await this.#agent;
      const response = await agent.request({
        origin: url.origin,
        path: url.pathname + url.search,
        method: 'POST',
        headers: headersOf(url),
        body,
        signal,
      });
      await response.body.dump(); // ends with the request's signal too
      return failureOf(response.statusCode);
    } catch (error) {
      reportIfBug(error);
      const reason = signal.aborted
        ? `no response within ${this.#timeoutMs / 1000} s`
        : `the request failed with ${codeOf(error)}`;
      return { reason, isTransient: true };
    }
  };

  /** Ends the open requests, which then fail. */
  async close(): Promise<void> {
    await (await this.#agent)?.destroy();
  }
}

function headersOf({ username, password }: URL): Record<string, string> {
  const headers = { 'content-type': 'application/json', 'user-agent': 'TDnode' };
  if (username === '' && password === '') return headers;
  const login = Buffer.from(`${unescape(username)}:${unescape(password)}`);
  return { ...headers, authorization: `Basic ${login.toString('base64')}` };
}

function failureOf(status: number): PostFailure | undefined {
  if (status >= 200 && status < 300) return undefined;
  const remark = status >= 300 && status < 400 ? '; redirects are not followed' : '';
  const isTransient = status >= 500 || TRANSIENT_STATUSES.has(status);
  return { reason: `the response has HTTP status ${status}${remark}`, isTransient };
}

/** Such as ECONNREFUSED or CERT_HAS_EXPIRED. */
function codeOf(error: unknown): string {
  const { code, name } = error as Partial<NodeJS.ErrnoException>;
  return typeof code === 'string' ? code : String(name);
}
