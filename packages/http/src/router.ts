/**
 * Takes each request through authentication to its route's handler. Fastify finds the route; it is loaded after the port is open, so
 * that a start does not wait for it.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { BoundedCache, type Logger } from '@tdnode/common';
import type { Authenticator } from './authentication.ts';
import { BodyLimit } from './body-limit.ts';
import { BodyPool } from './body-pool.ts';
import { Responder } from './responder.ts';
import { WebRequest, pathOf, type BodyMemory } from './web-request.ts';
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

/** Bounds on the paths whose routes are remembered. */
const MAX_MATCHES = 256;
const MAX_PATH_LENGTH = 256;

/** The routes of one port. */
export class Router {
  readonly #options: RouterOptions;
  readonly #responder: Responder;
  readonly #bodies: BodyMemory;
  /** The routes that fastify has found for POST requests, by path. */
  readonly #matches = new BoundedCache<string, WebRoute>(MAX_MATCHES);
  #app: Listener | undefined;
  #loading: Promise<Listener> | undefined;

  constructor(options: RouterOptions) {
    this.#options = options;
    this.#bodies = { pool: new BodyPool(), limit: new BodyLimit(options.bodyBytes) };
    this.#responder = new Responder(options.authenticator, options.logger);
  }

  /** Serves one request. Never throws. */
  dispatch(raw: IncomingMessage, response: ServerResponse): void {
    raw.url = originForm(raw.url!);
    const route = raw.method === 'POST' ? this.#matches.get(pathOf(raw.url)) : undefined;
    if (route !== undefined) this.#serve(route, raw, response);
    else if (this.#app !== undefined) this.#app(raw, response);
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

  #serve(route: WebRoute, raw: IncomingMessage, response: ServerResponse): void {
    void this.#responder.respond(
      route,
      new WebRequest(raw, response, this.#bodies, route.encodings),
    );
  }

  #load(): Promise<Listener> {
    const { server, routes, fallback } = this.#options;
    return (this.#loading ??= import('./app.ts').then(async ({ buildApp }) => {
      this.#app = await buildApp(server, {
        routes,
        fallback,
        serve: (route, raw, response) => {
          const path = pathOf(raw.url);
          if (raw.method === 'POST' && route !== fallback && path.length <= MAX_PATH_LENGTH)
            this.#matches.set(path, route);
          this.#serve(route, raw, response);
        },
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
