import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Clock, Logger, Random } from '@tdnode/common';
import { Authenticator, RateLimitedLog, type TlsOptions, type SigningKeys } from '@tdnode/rpc';
import type * as Ws from 'ws';
import { Acceptor, type AcceptorOptions, type HandOff, type SyncCaller } from './acceptor.ts';
import { dial } from './dialler.ts';
import { acceptorHandshake, diallerHandshake, type HandshakeContext } from './handshake.ts';
import { BULK_BYTES_PER_SECOND, STANDARD_TIMING, type TransportTiming } from './limits.ts';
import { Link, type LinkOptions } from './link.ts';
import { LinkPump } from './link-pump.ts';
import { Peer, type Dialling, type PeerAddress } from './peer.ts';
import type { PeerLevels } from './peer-levels.ts';
import type { Lane, SendLane } from './send-queue.ts';
import { TokenBucket } from './token-bucket.ts';

/** The dependencies and options of a `Transport`. */
export interface TransportOptions {
  /** This dnode. `endPoint` is the name under which peers know and log it. */
  readonly self: { readonly dnodeId: number; readonly endPoint: string };
  /** Port 0 selects any free port. */
  readonly listen: { readonly host?: string; readonly port: number };
  /** The cluster's `transport` keys (see `deriveClusterKeys`). */
  readonly keys: SigningKeys;
  /**
   * The id of this dnode's cluster. Empty to accept dnodes of any cluster, as the arbitrator does.
   */
  readonly clusterId: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly tls?: TlsOptions | undefined;
  /** See `AcceptorOptions`. */
  readonly maxSockets?: number;
  /**
   * If set, authenticated dnodes need not be in `setPeers`, and are accepted unless this returns an
   * error message. Used by the arbitrator.
   */
  readonly refusalOfUnknownDnode?: (caller: SyncCaller) => string | undefined;
  /**
   * Returns the error message for a caller that fails authentication, based on its claimed
   * identity. Undefined selects the default message.
   */
  readonly refusalOfUnproved?: AcceptorOptions['refusalOfUnproved'];
  /** Omitted by the arbitrator, which reads no records and so works with any build. */
  readonly levels?: PeerLevels;
  readonly bulkBytesPerSecond?: number;
  readonly timing?: TransportTiming;
}

/** A change in a peer's connection. */
export type PeerEvent =
  | { readonly kind: 'up'; readonly dnodeId: number }
  /** All frames in flight, in both directions, are lost. */
  | { readonly kind: 'down'; readonly dnodeId: number; readonly reason: string }
  /** The queue has drained after `send` found it full. */
  | { readonly kind: 'room'; readonly dnodeId: number };

/**
 * Receives a frame. `bytes` is 8-byte aligned, shares its buffer with other frames, and may be
 * retained.
 */
export type FrameListener = (from: number, vgId: number, bytes: Uint8Array, lane: Lane) => void;

/**
 * The replication transport: one connection (`Link`) per pair of dnodes, which carries the frames
 * of all vgroups as opaque bytes, apart from those that `ThreadLinks` take. See docs/internals/protocols/transport.md. Each frame is sent in
 * a lane: `live` for urgent Raft messages, `lazy` for other Raft messages, or `bulk` for files.
 *
 * Guarantees:
 * - Frames of one lane to one peer arrive in order, complete and at most once.
 * - `send` returns false if the peer is down or its queue is full. In the latter case a `room`
 *   event follows.
 * - An accepted frame is lost only with its connection. A `down` event reports that, after which
 *   nothing is in flight.
 * - A peer is reported down within 1.5 s, at the default timing, if either direction carries no
 *   data.
 * - Lazy frames are ordered with live ones, but may wait LAZY_MS to be batched.
 * - Live frames do not queue behind bulk frames, whose rate and in-flight bytes are bounded.
 */
export class Transport {
  readonly #options: TransportOptions;
  readonly #timing: TransportTiming;
  readonly #auth: Authenticator;
  readonly #log: RateLimitedLog;
  readonly #acceptor: Acceptor;
  readonly #bulkRate: TokenBucket;
  readonly #instance = randomBytes(12).toString('hex');
  readonly #peers = new Map<number, Peer>();
  readonly #links = new Set<Link>();
  readonly #pump = new LinkPump();
  readonly #frameListeners: FrameListener[] = [];
  readonly #peerListeners: ((event: PeerEvent) => void)[] = [];
  #ws: typeof Ws | undefined;
  #ticker: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(options: TransportOptions) {
    const { self, clusterId, keys, clock, logger } = options;
    this.#options = options;
    this.#timing = options.timing ?? STANDARD_TIMING;
    this.#auth = new Authenticator(
      keys,
      { clusterId: () => clusterId, endPoint: self.endPoint },
      clock,
    );
    this.#log = new RateLimitedLog(logger, 'SYN', clock);
    this.#bulkRate = new TokenBucket(
      options.bulkBytesPerSecond ?? BULK_BYTES_PER_SECOND,
      clock.monotonic(),
    );
    this.#acceptor = new Acceptor({
      auth: this.#auth,
      selfId: self.dnodeId,
      clusterId,
      tls: options.tls,
      maxSockets: options.maxSockets,
      refusalOf: (caller) => this.#refusalOf(caller),
      refusalOfUnproved: options.refusalOfUnproved,
      levels: options.levels,
      onConnection: (caller, socket, raw) => this.#accepted(caller, socket, raw),
      onRefused: (address, reason) =>
        this.#log.warn(
          `refused ${address}`,
          `a replication connection from ${address} is refused: ${reason}`,
        ),
    });
  }

  /** Starts listening and returns the port. */
  async start(): Promise<number> {
    this.#ws = await import('ws');
    const port = await this.#acceptor.listen(this.#options.listen);
    this.#ticker = setInterval(() => this.#tick(), this.#timing.heartbeatMs);
    return port;
  }

  /**
   * Sets the complete list of other dnodes, and disconnects those not in it. Call it after `start`.
   */
  setPeers(addresses: readonly PeerAddress[]): void {
    const wanted = new Map(addresses.map((address) => [address.dnodeId, address]));
    wanted.delete(this.#options.self.dnodeId);
    for (const [id, peer] of this.#peers) {
      if (wanted.has(id)) continue;
      this.#peers.delete(id);
      peer.close('this dnode is no longer in the dnode list');
    }
    for (const [id, address] of wanted) this.#peer(id).setAddress(address);
  }

  /** Whether there is a connection to this peer. */
  isUp(dnodeId: number): boolean {
    return this.#peers.get(dnodeId)?.link !== undefined;
  }

  /** The bytes queued for this peer. */
  queuedBytes(dnodeId: number): number {
    return this.#peers.get(dnodeId)?.link?.queuedBytes ?? 0;
  }

  /**
   * Copies a frame, the concatenation of `parts`, and sends it at the end of this event loop
   * iteration. A lazy frame is sent with the peer's next live one, or after LAZY_MS. Returns false
   * if the frame is not accepted.
   */
  send(dnodeId: number, vgId: number, parts: readonly Uint8Array[], lane: SendLane): boolean {
    const link = this.#peers.get(dnodeId)?.link;
    return link !== undefined && this.#pump.send(link, vgId, parts, lane);
  }

  /** From now on, passes the connections that are for other threads to `handOff`. Call it after `start`. */
  shareListener(handOff: HandOff): void {
    this.#acceptor.share(handOff);
  }

  /** Registers a listener for incoming frames. */
  onFrame(listener: FrameListener): void {
    this.#frameListeners.push(listener);
  }

  /** Registers a listener for peer events. */
  onPeer(listener: (event: PeerEvent) => void): void {
    this.#peerListeners.push(listener);
  }

  /** Closes the listener and all connections. */
  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#ticker);
    for (const peer of this.#peers.values()) peer.close('this dnode is stopping');
    for (const link of this.#links) link.terminate('this dnode is stopping');
    await this.#acceptor.close();
  }

  #refusalOf(caller: SyncCaller): string | undefined {
    const { refusalOfUnknownDnode } = this.#options;
    if (refusalOfUnknownDnode !== undefined) return refusalOfUnknownDnode(caller);
    if (this.#peers.has(caller.dnodeId)) return undefined;
    return `dnode ${caller.dnodeId} (${caller.endPoint}) is not in the list of dnodes here`;
  }

  #tick(): void {
    const now = this.#options.clock.monotonic();
    for (const link of this.#links) link.tick(now);
  }

  #peer(dnodeId: number): Peer {
    let peer = this.#peers.get(dnodeId);
    if (peer === undefined) {
      peer = new Peer(dnodeId, {
        selfId: this.#options.self.dnodeId,
        timing: this.#timing,
        random: this.#options.random,
        dial: (address) => this.#dial(address),
        onUp: () => this.#emit({ kind: 'up', dnodeId }),
        onDown: (reason) => this.#emit({ kind: 'down', dnodeId, reason }),
      });
      this.#peers.set(dnodeId, peer);
    }
    return peer;
  }

  #emit(event: PeerEvent): void {
    if (!this.#isClosed) {
      const what = event.kind === 'down' ? `down: ${event.reason}` : event.kind;
      this.#options.logger.debug('SYN', () => `connection to dnode ${event.dnodeId} is ${what}`);
    }
    for (const listener of this.#peerListeners) listener(event);
  }

  #accepted({ dnodeId, clusterId, key }: SyncCaller, socket: Ws.WebSocket, raw: Socket): void {
    const { self } = this.#options;
    const context = {
      ...this.#context(dnodeId, self.dnodeId, key),
      clusterId, // the caller's id, because an arbitrator has no cluster id
    };
    const end = { socket, raw, key, isDialled: false };
    this.#link(this.#peer(dnodeId), end, acceptorHandshake(context), () => {});
  }

  #dial(address: PeerAddress): Dialling {
    const { self, tls, levels } = this.#options;
    const peer = this.#peer(address.dnodeId);
    let link: Link | undefined;
    const fail = (reason: string): void => {
      if (this.#isClosed) return;
      this.#log.warn(
        `dial ${address.dnodeId}`,
        `no replication connection to dnode ${address.dnodeId}: ${reason}`,
      );
      peer.dialFailed();
    };
    const dialling = dial(
      this.#ws!,
      address,
      {
        auth: this.#auth,
        selfId: self.dnodeId,
        tls,
        levels,
        handshakeMs: this.#timing.handshakeMs,
      },
      {
        onFailed: fail,
        onOpen: (socket, raw, key) => {
          const context = this.#context(self.dnodeId, address.dnodeId, key);
          const handshake = diallerHandshake(context, randomBytes(12).toString('hex'));
          link = this.#link(peer, { socket, raw, key, isDialled: true }, handshake, fail);
        },
      },
    );
    return {
      abort: () => {
        if (link === undefined) dialling.abort();
        else if (link.facts === undefined) link.terminate('connection attempt abandoned');
      },
    };
  }

  #context(dialler: number, acceptor: number, key: Uint8Array): HandshakeContext {
    return {
      key,
      dialler,
      acceptor,
      clusterId: this.#options.clusterId,
      instance: this.#instance,
      nonce: randomBytes(32).toString('hex'),
    };
  }

  #link(
    peer: Peer,
    end: Pick<LinkOptions, 'socket' | 'raw' | 'isDialled' | 'key'>,
    handshake: ReturnType<typeof acceptorHandshake>,
    onUnproved: (reason: string) => void,
  ): Link {
    const selfId = this.#options.self.dnodeId;
    const link = new Link({
      ...end,
      hasTls: this.#options.tls !== undefined,
      handshake,
      isDialledByLower: end.isDialled === selfId < peer.dnodeId,
      clock: this.#options.clock,
      timing: this.#timing,
      bulkRate: this.#bulkRate,
      onProved: (proved, facts) => peer.onAuthenticated(proved, facts),
      onFrame: (_link, vgId, bytes, lane) => {
        for (const listener of this.#frameListeners) listener(peer.dnodeId, vgId, bytes, lane);
      },
      onDrain: () => this.#emit({ kind: 'room', dnodeId: peer.dnodeId }),
      onEnd: (ended, reason) => {
        this.#links.delete(ended);
        if (ended.facts === undefined) onUnproved(reason);
        peer.ended(ended, reason);
      },
    });
    this.#links.add(link);
    return link;
  }
}
