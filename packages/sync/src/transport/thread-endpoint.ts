import { randomBytes } from 'node:crypto';
import { isIP, type Socket } from 'node:net';
import { systemClock, type Logger } from '@tdnode/common';
import { Authenticator, RateLimitedLog, ReloadableTls, type TlsPem } from '@tdnode/rpc';
import type * as Ws from 'ws';
import { Acceptor, type SyncCaller } from './acceptor.ts';
import { dial } from './dialler.ts';
import { acceptorHandshake, diallerHandshake, type HandshakeContext } from './handshake.ts';
import type { TransportTiming } from './limits.ts';
import type { LinkOptions } from './link.ts';
import type { PeerAddress } from './peer.ts';
import {
  acceptPreamble,
  connectToThread,
  threadName,
  type LinkThread,
  type Preamble,
} from './preamble.ts';

/** What a thread needs to speak for its dnode. Only `keys` and `pem` change. */
export interface LinkCredentials {
  readonly self: { readonly dnodeId: number; readonly endPoint: string };
  readonly clusterId: string;
  /** The cluster's `transport` keys, of which the first signs. */
  readonly keys: readonly Uint8Array[];
  readonly pem: TlsPem | undefined;
  readonly timing: TransportTiming;
}

/** An upgraded connection, ready for its handshake. */
export type LinkEnd = Pick<
  LinkOptions,
  'socket' | 'raw' | 'key' | 'handshake' | 'hasTls' | 'isDialled'
>;

/** The dependencies and callbacks of a `ThreadEndpoint`. */
export interface ThreadEndpointOptions {
  readonly thread: LinkThread;
  readonly logger: Logger;
  readonly isPeer: (dnodeId: number) => boolean;
  readonly onAccepted: (dnodeId: number, end: LinkEnd) => void;
}

/** Opens and accepts a thread's connections, with the authentication and TLS of a `Transport`. */
export class ThreadEndpoint {
  readonly #options: ThreadEndpointOptions;
  readonly #auth: Authenticator;
  readonly #tls: ReloadableTls | undefined;
  readonly #instance = randomBytes(12).toString('hex');
  #credentials: LinkCredentials;
  /** Opened by the first connection, since it loads `ws`. */
  #acceptor: Promise<Acceptor> | undefined;

  constructor(options: ThreadEndpointOptions, credentials: LinkCredentials) {
    const { self, clusterId, pem } = credentials;
    this.#options = options;
    this.#credentials = credentials;
    const identity = { clusterId: () => clusterId, endPoint: self.endPoint };
    this.#auth = new Authenticator(() => this.#credentials.keys, identity, systemClock);
    this.#tls = pem === undefined ? undefined : new ReloadableTls(pem);
  }

  /** Uses renewed keys and certificates for later connections. */
  renew(credentials: LinkCredentials): void {
    const { pem } = credentials;
    const isRenewed = JSON.stringify(pem) !== JSON.stringify(this.#credentials.pem);
    this.#credentials = credentials;
    if (pem !== undefined && isRenewed) this.#tls?.replace(pem);
  }

  /** Takes over a connection whose preamble the main thread has read. */
  async adopt(socket: Socket): Promise<void> {
    socket.on('error', () => socket.destroy()); // the dialler reports it
    const acceptor = await (this.#acceptor ??= this.#openAcceptor());
    if (socket.destroyed) return;
    acceptPreamble(socket);
    acceptor.adopt(socket);
  }

  /**
   * Connects to a thread of another dnode, or rejects with the reason. `onOpen` is a callback
   * because it must listen before the first message is delivered.
   */
  async dial(
    address: PeerAddress,
    target: Omit<Preamble, 'from'>,
    onOpen: (end: LinkEnd) => void,
  ): Promise<void> {
    const { self, timing } = this.#credentials;
    const { handshakeMs } = timing;
    const tls = this.#tls;
    const ws = await import('ws');
    const secure = tls === undefined ? undefined : (await import('node:tls')).connect;
    const tcp = await connectToThread(address, { ...target, from: self.dnodeId }, handshakeMs);
    const { host } = address;
    const servername = isIP(host) === 0 ? host : '';
    const thread = {
      name: threadName(target.thread),
      connect: () => secure?.({ socket: tcp, host, servername, ca: tls?.ca }) ?? tcp,
    };
    const options = { auth: this.#auth, selfId: self.dnodeId, tls, handshakeMs, thread };
    await new Promise<void>((resolve, reject) => {
      dial(ws, address, options, {
        onFailed: (reason) => reject(new Error(reason)),
        onOpen: (socket, raw, key) => {
          const context = this.#context(self.dnodeId, address.dnodeId, key);
          const handshake = diallerHandshake(context, randomBytes(12).toString('hex'));
          onOpen({ socket, raw, key, handshake, hasTls: tls !== undefined, isDialled: true });
          resolve();
        },
      });
    });
  }

  async close(): Promise<void> {
    await (await this.#acceptor)?.close();
  }

  async #openAcceptor(): Promise<Acceptor> {
    const { thread, logger, isPeer } = this.#options;
    const { self, clusterId } = this.#credentials;
    const name = threadName(thread);
    const log = new RateLimitedLog(logger, 'SYN', systemClock);
    const acceptor = new Acceptor({
      auth: this.#auth,
      selfId: self.dnodeId,
      clusterId,
      thread: name,
      tls: this.#tls,
      refusalOf: ({ dnodeId }) =>
        isPeer(dnodeId) ? undefined : `dnode ${dnodeId} has no replication connection here`,
      refusalOfUnproved: undefined,
      onConnection: (caller, socket, raw) => this.#accepted(caller, socket, raw),
      onRefused: (address, reason) =>
        log.warn(address, `a connection from ${address} to ${name} is refused: ${reason}`),
    });
    await acceptor.open();
    return acceptor;
  }

  #accepted({ dnodeId, key }: SyncCaller, socket: Ws.WebSocket, raw: Socket): void {
    const handshake = acceptorHandshake(
      this.#context(dnodeId, this.#credentials.self.dnodeId, key),
    );
    const hasTls = this.#tls !== undefined;
    this.#options.onAccepted(dnodeId, { socket, raw, key, handshake, hasTls, isDialled: false });
  }

  #context(dialler: number, acceptor: number, key: Uint8Array): HandshakeContext {
    const { clusterId } = this.#credentials;
    const nonce = randomBytes(32).toString('hex');
    return { key, dialler, acceptor, clusterId, instance: this.#instance, nonce };
  }
}
