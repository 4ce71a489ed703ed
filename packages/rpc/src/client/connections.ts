import type * as Undici from 'undici';
import type { ClientTls } from '../auth/tls.ts';
import {
  CLIENT_IDLE_MS,
  CONNECT_TIMEOUT_MS,
  MAX_CONTROL_SOCKETS,
  MAX_DATA_SOCKETS,
  MAX_FEED_SOCKETS,
  MAX_HEADER_BYTES,
  MAX_QUERY_SOCKETS,
  QUERY_SHARE_OF_FILES,
} from '../limits/limits.ts';
import { socketsWithin } from '../limits/open-files.ts';

const SOCKETS = {
  control: MAX_CONTROL_SOCKETS,
  data: MAX_DATA_SOCKETS,
  query: Math.max(MAX_DATA_SOCKETS, socketsWithin(MAX_QUERY_SOCKETS, QUERY_SHARE_OF_FILES)),
  feed: MAX_FEED_SOCKETS,
};

/** Returns the `host:port` to dial for an endpoint. A test cluster puts links between its dnodes with it. */
export type Route = (endPoint: string) => string;

/** Dials each endpoint itself. */
export const directRoute: Route = (endPoint) => endPoint;

/** A class of traffic with its own socket pool. */
export type Lane = keyof typeof SOCKETS;

/**
 * Socket pools to other dnodes, one per endpoint and lane, so that heartbeats never queue behind
 * data, nor data behind queries or subscribers. Names are resolved again for every new socket.
 *
 * undici is loaded by the first request, so that engine threads, which import this package for its
 * codecs, do not pay for it.
 */
export class Connections {
  readonly #tls: ClientTls | undefined;
  readonly #connectTimeoutMs: number;
  readonly #route: Route;
  readonly #pools = new Map<string, Undici.Pool>();
  #loading: Promise<typeof Undici> | undefined;
  #isClosed = false;

  constructor(
    tls: ClientTls | undefined,
    connectTimeoutMs = CONNECT_TIMEOUT_MS,
    route = directRoute,
  ) {
    this.#route = route;
    this.#tls = tls;
    this.#connectTimeoutMs = connectTimeoutMs;
  }

  /** Sends one request to `fqdn:port`. The caller enforces timeouts through the signal. */
  async request(
    endPoint: string,
    lane: Lane,
    options: Undici.Dispatcher.RequestOptions,
  ): Promise<Undici.Dispatcher.ResponseData> {
    this.#loading ??= import('undici');
    const undici = await this.#loading;
    if (this.#isClosed) throw new Error('the client is closed');
    return this.#pool(undici, endPoint, lane).request(options);
  }

  /**
   * Destroys all sockets to an endpoint. Pending requests fail immediately, and later ones
   * reconnect.
   */
  drop(endPoint: string, reason: Error): void {
    for (const lane of Object.keys(SOCKETS)) {
      const key = `${lane} ${endPoint}`;
      const pool = this.#pools.get(key);
      this.#pools.delete(key);
      pool?.destroy(reason).catch(() => undefined);
    }
  }

  /** Destroys all sockets; later requests fail. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const pools = [...this.#pools.values()];
    this.#pools.clear();
    await Promise.all(pools.map((pool) => pool.destroy(new Error('the client is closed'))));
  }

  #pool(undici: typeof Undici, endPoint: string, lane: Lane): Undici.Pool {
    const key = `${lane} ${endPoint}`;
    let pool = this.#pools.get(key);
    if (pool === undefined) {
      const scheme = this.#tls === undefined ? 'http' : 'https';
      pool = new undici.Pool(`${scheme}://${this.#route(endPoint)}`, {
        connections: SOCKETS[lane],
        pipelining: 1,
        // Each request has a socket to itself, so that none waits behind another's bytes.
        allowH2: false,
        keepAliveTimeout: CLIENT_IDLE_MS,
        keepAliveMaxTimeout: CLIENT_IDLE_MS,
        headersTimeout: 0,
        bodyTimeout: 0,
        maxHeaderSize: MAX_HEADER_BYTES,
        connect: this.#connector(undici),
      });
      this.#pools.set(key, pool);
    }
    return pool;
  }

  /** Opens each socket with the current authorities, because a pool outlives a reload of tlsCa. */
  #connector(undici: typeof Undici): Undici.buildConnector.connector {
    let ca: string | undefined;
    let connect: Undici.buildConnector.connector | undefined;
    return (options, callback) => {
      if (connect === undefined || ca !== this.#tls?.ca) {
        ca = this.#tls?.ca;
        connect = undici.buildConnector({
          timeout: this.#connectTimeoutMs,
          minVersion: 'TLSv1.2',
          allowH2: false,
          ca,
        });
      }
      return connect(options, callback);
    };
  }
}
