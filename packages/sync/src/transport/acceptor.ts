import type { IncomingMessage, Server } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { ErrorCode, TaosError, errorMessageOf } from '@tdnode/common';
import {
  ConnectionLimiter,
  LEVEL_HEADER,
  hostOf,
  interceptConnections,
  socketsWithin,
  followCertificate,
  secureContextOptions,
  watchTls,
  type Authenticator,
  type Caller,
  type TlsOptions,
} from '@tdnode/rpc';
import type { WebSocket, WebSocketServer } from 'ws';
import { PROTOCOL_VERSION } from '../messages/version.ts';
import { MAX_MESSAGE_BYTES, MAX_SOCKETS, SHARE_OF_FILES } from './limits.ts';
import { levelOfPeer, type PeerLevels } from './peer-levels.ts';
import { readPreamble, type Preamble } from './preamble.ts';

/**
 * The URL path of the transport. The two dnode ids are in the query string, so that the signature
 * covers them.
 */
export const SYNC_PATH = '/sync';
const SYNC_REQUEST =
  /^\/sync\?from=(\d{1,9})&to=(\d{1,9})(?:&protocol=(\d{1,9}))?(?:&thread=([\w-]{1,16}))?$/;
const MAX_HEADER_BYTES = 8192;
const HEADERS_TIMEOUT_MS = 5000;

/** The dnode that opened a connection. */
export interface SyncCaller {
  readonly dnodeId: number;
  /** The endpoint under which its cluster knows it. */
  readonly endPoint: string;
  readonly clusterId: string;
  /** The key that signed its request. */
  readonly key: Uint8Array;
}

/** Takes a connection that is for another thread, or destroys it. */
export type HandOff = (preamble: Preamble, socket: Socket) => void;

/** The dependencies and options of an `Acceptor`. */
export interface AcceptorOptions {
  readonly auth: Authenticator;
  readonly selfId: number;
  readonly clusterId: string;
  /** The `threadName` that requests must name. Omitted on the main thread. */
  readonly thread?: string;
  readonly tls: TlsOptions | undefined;
  /**
   * The maximum number of open connections. Default: `MAX_SOCKETS`, or fewer if the process's
   * open-file limit is low.
   */
  readonly maxSockets?: number | undefined;
  /** Returns why an authenticated dnode is refused, or undefined to accept it. */
  readonly refusalOf: (caller: SyncCaller) => string | undefined;
  /**
   * Returns the error message for a caller that fails authentication, based on its claimed
   * identity. Undefined selects the default message.
   */
  readonly refusalOfUnproved:
    | ((claimed: Pick<SyncCaller, 'endPoint' | 'clusterId'>) => string | undefined)
    | undefined;
  readonly levels?: PeerLevels | undefined;
  readonly onConnection: (caller: SyncCaller, socket: WebSocket, raw: Socket) => void;
  /** Called when a connection is refused. */
  readonly onRefused: (address: string, reason: string) => void;
}

/**
 * The listener for connections from other dnodes. It accepts WebSocket upgrades that are signed
 * with the cluster secret, come from this cluster and are addressed to this dnode. Any other
 * request gets an error message and is closed.
 */
export class Acceptor {
  readonly #options: AcceptorOptions;
  #server: Server | undefined;
  #upgrader: WebSocketServer | undefined;
  readonly #sockets = new Set<Socket>();
  /**
   * The connections of authenticated dnodes, by `nameOf`. They are never evicted to make way for
   * others.
   */
  readonly #authenticated = new Set<string>();
  #handOff: HandOff | undefined;

  constructor(options: AcceptorOptions) {
    this.#options = options;
  }

  /** Starts listening and returns the port. */
  async listen({ host, port }: { readonly host?: string; readonly port: number }): Promise<number> {
    const server = await this.#create();
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      server.listen({ port, ...(host === undefined ? {} : { host }) }, () => {
        server.off('error', reject);
        resolve();
      });
    });
    return (server.address() as AddressInfo).port;
  }

  /** Starts without a port; connections arrive through `adopt`. */
  async open(): Promise<void> {
    (await this.#create()).emit('listening'); // starts Node's request timeout checks
  }

  /** Serves a connection that another thread has accepted. */
  adopt(socket: Socket): void {
    this.#server!.emit('connection', socket);
  }

  /** Passes later connections that begin with a preamble to `handOff`. */
  share(handOff: HandOff): void {
    this.#handOff = handOff;
  }

  async #create(): Promise<Server> {
    const { WebSocketServer: Upgrader } = await import('ws');
    this.#upgrader = new Upgrader({
      noServer: true,
      clientTracking: false,
      perMessageDeflate: false,
      maxPayload: MAX_MESSAGE_BYTES,
      skipUTF8Validation: true,
    });
    const { tls, levels } = this.#options;
    if (levels !== undefined)
      this.#upgrader.on('headers', (headers) => headers.push(`${LEVEL_HEADER}: ${levels.own}`));
    const limits = { maxHeaderSize: MAX_HEADER_BYTES, headersTimeout: HEADERS_TIMEOUT_MS };
    const server =
      tls === undefined
        ? (await import('node:http')).createServer(limits)
        : followCertificate(
            (await import('node:https')).createServer({ ...limits, ...secureContextOptions(tls) }),
            tls,
          );
    this.#server = server;
    watchTls(server, tls !== undefined, this.#options.onRefused);
    const serve = interceptConnections(server, (socket) => {
      const handOff = this.#handOff;
      if (handOff === undefined) return serve(socket);
      readPreamble(socket, HEADERS_TIMEOUT_MS, (preamble) =>
        preamble === undefined ? serve(socket) : handOff(preamble, socket),
      );
    });
    const limiter = this.#newLimiter();
    server.on('connection', (socket: Socket) => {
      this.#sockets.add(socket);
      const name = nameOf(socket);
      socket.once('close', () => {
        this.#sockets.delete(socket);
        this.#authenticated.delete(name);
      });
      limiter.enter(socket);
    });
    server.on('request', (_request, response) => {
      response.writeHead(426, { connection: 'close' }).end('replication between dnodes only\n');
    });
    server.on('upgrade', (request, socket, head) => void this.#upgrade(request, socket, head));
    return server;
  }

  #newLimiter(): ConnectionLimiter {
    const { maxSockets = socketsWithin(MAX_SOCKETS, SHARE_OF_FILES), onRefused } = this.#options;
    return new ConnectionLimiter({
      max: maxSockets,
      isWorking: (socket) => this.#authenticated.has(nameOf(socket)),
      onFull: (address) =>
        onRefused(address, `it holds the largest share of the ${maxSockets} connections`),
    });
  }

  /** Closes the listener and its open connections. */
  async close(): Promise<void> {
    const server = this.#server;
    if (server === undefined) return;
    const closed = new Promise<void>((resolve) => server.close(() => resolve()));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  async #upgrade(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    socket.on('error', () => socket.destroy());
    let caller: SyncCaller;
    try {
      caller = this.#authenticate(request);
      await this.#checkLevel(caller, request);
    } catch (error) {
      const reason = errorMessageOf(error);
      this.#options.onRefused(hostOf(request.socket), reason);
      socket.end(
        `HTTP/1.1 403 Forbidden\r\nconnection: close\r\ncontent-type: text/plain; charset=utf-8\r\ncontent-length: ${Buffer.byteLength(reason)}\r\n\r\n${reason}`,
      );
      return;
    }
    if (socket.destroyed) return;
    this.#authenticated.add(nameOf(request.socket));
    this.#upgrader!.handleUpgrade(request, socket, head, (upgraded) =>
      this.#options.onConnection(caller, upgraded, request.socket),
    );
  }

  async #checkLevel(
    { dnodeId, endPoint }: SyncCaller,
    { headers }: IncomingMessage,
  ): Promise<void> {
    const level = levelOfPeer(headers);
    const detail = await this.#options.levels?.refusalOf({ dnodeId, endPoint, level });
    if (detail !== undefined)
      throw new TaosError(ErrorCode.RPC_INVALID_VERSION, undefined, { detail });
  }

  #verify({ headers }: IncomingMessage, path: string): Caller {
    const { auth, refusalOfUnproved } = this.#options;
    try {
      return auth.verify(headers, 'GET', path);
    } catch (error) {
      const [endPoint, clusterId] = [headers['x-td-from'], headers['x-td-cluster']].map((word) =>
        String(word)
          .replaceAll(/[^\w.:-]/g, '?')
          .slice(0, 133),
      ) as [string, string];
      const detail = refusalOfUnproved?.({ endPoint, clusterId });
      if (detail === undefined) throw error;
      throw new TaosError(ErrorCode.SYN_MISMATCHED_CLUSTERID, undefined, { detail });
    }
  }

  /** Authenticates the caller. Throws a TaosError whose detail is logged on both sides. */
  #authenticate(request: IncomingMessage): SyncCaller {
    const { auth, selfId, clusterId, refusalOf } = this.#options;
    const path = request.url ?? '';
    const caller = this.#verify(request, path);
    auth.admit(caller, 'any');
    const match = SYNC_REQUEST.exec(path);
    if (match === null || match[4] !== this.#options.thread)
      throw new TaosError(ErrorCode.RPC_INVALID_MSG_TYPE, undefined, { detail: `no path ${path}` });
    const [from, to] = [Number(match[1]), Number(match[2])];
    const refuse = (detail: string): never => {
      throw new TaosError(ErrorCode.SYN_MISMATCHED_CLUSTERID, undefined, { detail });
    };
    if (Number(match[3]) !== PROTOCOL_VERSION) {
      throw new TaosError(ErrorCode.RPC_INVALID_VERSION, undefined, {
        detail: `dnode ${from} (${caller.from}) uses replication protocol ${match[3] ?? '1 or 2'}, this one ${PROTOCOL_VERSION}: run the same version on all dnodes and the arbitrator`,
      });
    }
    if (clusterId !== '' && caller.clusterId !== clusterId) {
      refuse(
        `dnode ${from} (${caller.from}) belongs to cluster ${caller.clusterId}, this dnode to cluster ${clusterId}`,
      );
    }
    if (to !== selfId)
      refuse(
        `dnode ${from} (${caller.from}) tried to connect to dnode ${to} at ${caller.dialled} but reached dnode ${selfId}`,
      );
    const known = {
      dnodeId: from,
      endPoint: caller.from,
      clusterId: caller.clusterId,
      key: caller.key,
    };
    const refusal = refusalOf(known);
    if (refusal !== undefined) refuse(refusal);
    return known;
  }
}

/**
 * Identifies a connection by its remote address, which is the same for the TCP socket and its TLS
 * wrapper.
 */
function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
