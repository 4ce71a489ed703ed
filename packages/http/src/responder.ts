/** Authenticates a request, runs its route's handler, and writes its response, or the response to its failure. */
import type { ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { ErrorCode, type Logger } from '@tdnode/common';
import { asTaosError, sendError } from './responses.ts';
import type { Authenticator } from './authentication.ts';
import { discardBody } from './body.ts';
import type { WebRequest } from './web-request.ts';
import type { WebResponse, WebRoute } from './web-route.ts';

/** Its methods never reject. */
export class Responder {
  readonly #authenticator: Authenticator;
  readonly #logger: Logger;

  constructor(authenticator: Authenticator, logger: Logger) {
    this.#authenticator = authenticator;
    this.#logger = logger;
  }

  /** Serves a request. No handler runs without the login that its route requires. */
  async respond(route: WebRoute, request: WebRequest): Promise<void> {
    try {
      const checking = this.#authenticator.authenticate(route.auth, request);
      if (checking !== undefined) await checking;
      const result = await route.handle(request);
      discardBody(request.raw);
      if (result !== undefined) await send(request.response, result);
    } catch (error) {
      this.#fail(route, request, error);
    } finally {
      request.end();
    }
  }

  /** Responds with an error, or closes the connection if the response has begun. */
  #fail(route: WebRoute, request: WebRequest, thrown: unknown): void {
    const { raw, response } = request;
    discardBody(raw);
    const own =
      response.headersSent || response.destroyed ? undefined : route.failure?.(thrown, request);
    if (own !== undefined) {
      void send(response, own).catch(() => response.destroy());
      return;
    }
    const error = asTaosError(thrown);
    if (error.code === ErrorCode.RPC_APP_ERROR && !response.destroyed)
      this.#logger.error('HTP', `a request failed unexpectedly: ${describeError(thrown)}`);
    if (response.writableEnded || response.destroyed) return;
    if (response.headersSent) response.destroy();
    else sendError(response, error);
  }
}

/** Formats an unexpected error for the log. */
export function describeError(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

async function send(
  response: ServerResponse,
  { status, headers = {}, body = '' }: WebResponse,
): Promise<void> {
  if (typeof body !== 'string' && !(body instanceof Uint8Array)) {
    response.writeHead(status, headers);
    response.flushHeaders();
    await pipeline(Readable.from(body, { objectMode: false }), response);
    return;
  }
  const length = Buffer.byteLength(body);
  response.writeHead(status, status === 204 ? headers : { ...headers, 'Content-Length': length });
  response.end(body);
}
