/**
 * Takes each request through authentication to its route's handler. Fastify finds the route; it is loaded after the port is open, so
 * that a start does not wait for it.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Logger } from '@tdnode/common';
import type { Authenticator } from './authentication.ts';
import { BodyLimit } from './body-limit.ts';
import { BodyPool } from './body-pool.ts';
import { Responder } from './responder.ts';
import { WebRequest, type BodyMemory } from './web-request.ts';
import type { WebRoute } from './web-route.ts';

/** Dependencies of the `Router`. */
export interface RouterOptions {
  readonly server: Server;
  readonly routes: readonly WebRoute[];
  readonly fallback: WebRoute;
  readonly authenticator: Authenticator;
  readonly logger: Logger;
  /** See `BodyLimit`. */
  readonly bodyBytes: number;
}

type Listener = (request: IncomingMessage, response: ServerResponse) => void;

/** The routes of one port. */
export class Router {
  readonly #options: RouterOptions;
  readonly #responder: Responder;
  readonly #bodies: BodyMemory;
  #app: Listener | undefined;
  #loading: Promise<Listener> | undefined;

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#bodies = { pool: new BodyPool(), limit: new BodyLimit(options.bodyBytes) };
    this.#responder = new Responder(options.logger);
  }

  /** Serves one request. Never throws. */
  dispatch(raw: IncomingMessage, response: ServerResponse): void {
    raw.url = originForm(raw.url!);
    if (this.#app !== undefined) this.#app(raw, response);
    else
      this.#load().then(
        (app) => app(raw, response),
        () => response.destroy(), // `preload` reports why
      );
  }

  /**
   * Loads fastify, unless a request already has. This blocks the thread for 150 ms in two steps,
   * each of which waits for `quiet`.
   */
  async preload(quiet: () => Promise<void>): Promise<void> {
    await quiet();
    if (this.#loading === undefined) {
      await import('./app.ts');
      await quiet();
    }
    await this.#load();
  }

  #authenticate(route: WebRoute, request: WebRequest, proceed: () => void): void {
    let checking: Promise<void> | undefined;
    try {
      checking = this.#options.authenticator.authenticate(route.auth, request);
    } catch (error) {
      this.#responder.fail(route, request, error);
      return;
    }
    if (checking === undefined) proceed();
    else checking.then(proceed, (error: unknown) => this.#responder.fail(route, request, error));
  }

  #load(): Promise<Listener> {
    const { server, routes, fallback } = this.#options;
    return (this.#loading ??= import('./app.ts').then(async ({ buildApp }) => {
      this.#app = await buildApp(server, {
        routes,
        fallback,
        open: (route, raw, response) =>
          new WebRequest(raw, response, this.#bodies, route.encodings),
        authenticate: (route, request, proceed) => this.#authenticate(route, request, proceed),
        respond: (route, request) => void this.#responder.respond(route, request),
      });
      return this.#app;
    }));
  }
}

/** `http://host/path`, which a server must accept too (RFC 9112, 3.2.2), without its scheme and host. */
function originForm(url: string): string {
  if (url.startsWith('/')) return url;
  return url.replace(/^https?:\/\/[^/?]*/iu, '') || '/';
}
