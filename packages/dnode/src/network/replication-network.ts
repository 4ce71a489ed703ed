import {
  ErrorCode,
  TaosError,
  errorMessageOf,
  listenAddress,
  systemCodeOf,
  systemRandom,
  systemClock,
  type Clock,
  type Config,
  type Logger,
  type VgId,
  type Timer,
} from '@tdnode/common';
import { BUILD_LEVEL, vnodeCalls, type DnodeAddress, type VnodeService } from '@tdnode/contracts';
import { MNODE_VGID } from '@tdnode/mnode';
import { directRoute, type Route } from '@tdnode/rpc';
import {
  Transport,
  isSilence,
  transportTiming,
  type LinkCredentials,
  type MetPeer,
  type PeerAddress,
  type SendLane,
} from '@tdnode/sync';
import type { EngineClient } from '@tdnode/vnode';
import type { ClusterMap } from '../state/cluster-map.ts';
import type { ClusterRpc } from './cluster-rpc.ts';
import type { FeatureLevel } from '../state/feature-level.ts';
import type { IdentityFiles } from '../state/identity.ts';
import { IncomingQueries } from '../forwarding/incoming-queries.ts';
import { KnownArbitrator } from '../state/known-arbitrator.ts';
import type { MnodeHost } from '../mnode/mnode-host.ts';
import { QueryForwarder } from '../forwarding/query-forwarder.ts';
import {
  encodeQueryFrame,
  isResponse,
  readQueryFrame,
  type SendQueryFrame,
} from '../forwarding/query-frames.ts';
import type { TransportCounts } from '../forwarding/transport-counts.ts';
import { NO_VGROUP } from '../forwarding/write-frames.ts';
import { refusalOfBuild } from './peer-builds.ts';
import { ThreadOffers, type ThreadSharing } from './thread-offers.ts';
import { WriteForwarder } from '../forwarding/write-forwarder.ts';

/** The replication transport listens on serverPort plus this offset. */
export const TRANSPORT_OFFSET = 10;
/** The arbitrator's peer id, which no dnode has. */
const ARBITRATOR_ID = 0;
/** Used if `arbitrator` in taos.cfg has no port. */
const ARBITRATOR_PORT = 6042;
/** Delay between attempts to open the port. */
const RETRY_MS = 5_000;
/** Interval at which a disconnected arbitrator is asked whether it needs the secret. */
const OFFER_SECRET_MS = 1_000;
/** Interval between checks for overdue forwarded queries, and for news for the other threads. */
const EXPIRY_CHECK_MS = 1_000;

/** Dependencies of `ReplicationNetwork`. */
export interface ReplicationNetworkOptions {
  readonly config: Config;
  /** The cluster setting, which may change; `updatePeers` must then be called. */
  readonly arbitrator: () => string;
  readonly engines: Pick<EngineClient, 'onSend' | 'receiveFrame' | 'peerLost' | 'vnodes'>;
  readonly mnode: Pick<MnodeHost, 'receiveFrame' | 'peerLost'>;
  readonly map: ClusterMap;
  readonly rpc: Pick<
    ClusterRpc,
    'admission' | 'secret' | 'tls' | 'client' | 'featureLevel' | 'startedQueries'
  >;
  readonly features: Pick<FeatureLevel, 'current' | 'isConfirmed'>;
  readonly route?: Route | undefined;
  /** Stores the address of the arbitrator that has proved that it knows the cluster secret. */
  readonly files: IdentityFiles;
  readonly counts: TransportCounts;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Called when a connected dnode has become unreachable. */
  readonly onDnodeLost: (dnodeId: number) => void;
  /** Called when `mayBeReachable` may have changed for any dnode. */
  readonly onReachability: () => void;
  /** This dnode's identity; the id is 0 before it has joined. */
  readonly identity: () => { readonly dnodeId: number; readonly clusterId: string };
}

/**
 * The replication connections to the other dnodes, on serverPort + 10. Frames pass between the
 * transport and the engines or the mnode as opaque bytes. The only dnode of a cluster opens no port
 * and does not load the transport, unless there is an arbitrator.
 */
export class ReplicationNetwork {
  /** The connections that engines and HTTP workers have besides these. */
  readonly offers: ThreadOffers;
  readonly #options: ReplicationNetworkOptions;
  readonly #writes: WriteForwarder;
  readonly #queries: QueryForwarder;
  readonly #incomingQueries: IncomingQueries;
  readonly #arbitrator: KnownArbitrator;
  /** When each dnode was last heard before its connection broke, in monotonic ms. */
  readonly #heardAt = new Map<number, number>();
  #transport: Transport | undefined;
  #arbitratorSince = 0;
  #dialledArbitrator = '';
  #isStarting = false;
  #isClosed = false;
  #retry: Timer | undefined;
  #expiryTimer: Timer | undefined;
  #offerTimer: Timer | undefined;

  constructor(options: ReplicationNetworkOptions) {
    this.#options = options;
    const { engines, map, clock, files, logger, rpc, identity, counts } = options;
    this.#arbitrator = new KnownArbitrator(files, logger, clock);
    this.#writes = new WriteForwarder({
      electionTimeoutMs: options.config.electionTimeout,
      vnodes: engines.vnodes,
      clock,
      send: (dnodeId, vgId, parts) => this.send(dnodeId, vgId, parts, 'live'),
    });
    const send: SendQueryFrame = (dnodeId, frame) =>
      !this.#isClosed && this.send(dnodeId, NO_VGROUP, [encodeQueryFrame(frame)], 'live');
    this.#queries = new QueryForwarder({
      self: () => identity().dnodeId,
      featureLevel: rpc.featureLevel,
      byRpc: (dnodeId, request) => {
        counts.add('query', 'rpc');
        return rpc.client.stream(map.endPointOf(dnodeId), vnodeCalls.query, request);
      },
      counts,
      send,
      clock,
      random: systemRandom,
    });
    this.#incomingQueries = new IncomingQueries({ vnodes: engines.vnodes, send, clock });
    this.offers = new ThreadOffers({
      credentials: () => this.#credentials(),
      connected: () =>
        map.dnodes
          .filter(({ dnodeId }) => this.#transport?.isUp(dnodeId) === true)
          .map((dnode) => peerOf(dnode, options.route)),
      send: (dnodeId, frame) => this.send(dnodeId, NO_VGROUP, [frame], 'live'),
    });
    rpc.startedQueries = this.#incomingQueries;
    engines.onSend(({ vgId, peer, bytes, lane }) => this.send(peer, vgId, [bytes], lane));
    map.onChange(() => this.updatePeers());
  }

  /**
   * Makes the set of peers match the cluster map, and starts the transport when it is first needed.
   */
  updatePeers(): void {
    const { map, identity, clock, route } = this.#options;
    if (this.#isClosed || identity().dnodeId === 0) return;
    const arbitrator = this.#options.arbitrator();
    if (this.#transport !== undefined) {
      const peers = map.dnodes.map((dnode) => peerOf(dnode, route));
      for (const { dnodeId } of peers)
        if (!this.#heardAt.has(dnodeId)) this.#heardAt.set(dnodeId, clock.monotonic());
      // A peer keeps its connection when its address changes. But a new address may belong to
      // another arbitrator, so the old one is removed from the peers first.
      if (arbitrator !== this.#dialledArbitrator) this.#transport.setPeers(peers);
      this.#dialledArbitrator = arbitrator;
      this.#transport.setPeers(
        arbitrator === '' ? peers : [...peers, arbitratorOf(arbitrator, route)],
      );
    } else if (!(map.isAlone && arbitrator === '') && !this.#isStarting) {
      void this.#start();
    }
  }

  /** Lets other threads have connections of their own, or changes how many do. */
  share(sharing: ThreadSharing): void {
    this.#shareListener();
    this.offers.share(sharing);
  }

  /** Returns false only if the dnode is known to be unreachable at this moment. */
  mayBeReachable(dnodeId: number): boolean {
    return this.#transport?.isUp(dnodeId) ?? true;
  }

  /** Whether a dnode of the cluster is at an endpoint, and has a connection to this one. */
  isConnected(endPoint: string): boolean {
    const dnodeId = this.#options.map.idOf(endPoint);
    return dnodeId !== undefined && this.#transport?.isUp(dnodeId) === true;
  }

  /** Returns for how long a dnode has not been heard, or dialled in vain; 0 if it may be reachable. */
  silentMs(dnodeId: number): number {
    const heardAt = this.#heardAt.get(dnodeId);
    if (heardAt === undefined || this.mayBeReachable(dnodeId)) return 0;
    return this.#options.clock.monotonic() - heardAt;
  }

  /** When the arbitrator connected, in epoch ms; undefined while it is disconnected. */
  get arbitratorSince(): number | undefined {
    return this.#transport?.isUp(ARBITRATOR_ID) === true ? this.#arbitratorSince : undefined;
  }

  /** Throws if the cluster has other dnodes and the replication port is not open. */
  requireOpen(): void {
    const { map, config } = this.#options;
    if (map.isAlone || this.#transport !== undefined) return;
    throw new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, {
      detail: `port ${config.serverPort + TRANSPORT_OFFSET} (replication) is not open`,
    });
  }

  /** Returns the calls that use the connection to a dnode, or undefined while it is disconnected. */
  connectionTo(dnodeId: number): Pick<VnodeService, 'write' | 'query'> | undefined {
    if (this.#transport?.isUp(dnodeId) !== true) return undefined;
    const { counts } = this.#options;
    return {
      write: (vgId, kind, payload) => {
        counts.add('write', 'forwarded');
        return this.#writes.write(dnodeId, vgId, kind, payload);
      },
      query: (request) => {
        counts.add('query', 'forwarded');
        return this.#queries.query(dnodeId, request);
      },
    };
  }

  /**
   * Sends a frame without a delivery guarantee. Returns false if the transport did not accept it.
   */
  send(dnodeId: number, vgId: number, parts: readonly Uint8Array[], lane: SendLane): boolean {
    return this.#transport?.send(dnodeId, vgId, parts, lane) === true;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#retry?.cancel();
    this.#offerTimer?.cancel();
    this.#expiryTimer?.cancel();
    this.#expireQueries(Infinity);
    await this.#writes.close();
    await this.#transport?.close();
  }

  #shareListener(): void {
    this.#transport?.shareListener((preamble, socket) => this.offers.handOff(preamble, socket));
  }

  #credentials(): LinkCredentials {
    const { config, rpc, identity } = this.#options;
    const { dnodeId, clusterId } = identity();
    const { tls } = rpc;
    return {
      self: { dnodeId, endPoint: `${config.fqdn}:${config.serverPort}` },
      clusterId,
      keys: rpc.secret.replication(),
      pem: tls && { cert: tls.cert, key: tls.key, ca: tls.ca },
      timing: transportTiming(config.electionTimeout),
    };
  }

  #expireQueries(now: number): void {
    this.#queries.expire(now);
    this.#incomingQueries.expire(now);
  }

  /** Handles an offer of threads, or a frame of a forwarded write or query. */
  #receiveForwarded(from: number, bytes: Uint8Array): void {
    if (this.offers.receive(from, bytes)) return;
    const frame = readQueryFrame(bytes);
    if (frame === undefined) this.#writes.receive(from, bytes);
    else if (isResponse(frame)) this.#queries.receive(from, frame);
    else if (!this.#isClosed) this.#incomingQueries.receive(from, frame);
  }

  async #start(): Promise<void> {
    const { config, logger, clock } = this.#options;
    const port = config.serverPort + TRANSPORT_OFFSET;
    this.#isStarting = true;
    try {
      const transport = await this.#open(port);
      if (this.#isClosed) return await transport.close();
      this.#transport = transport;
      if (this.offers.isSharing) this.#shareListener();
      this.#expiryTimer = clock.every(EXPIRY_CHECK_MS, () => {
        this.#expireQueries(clock.monotonic());
        this.offers.refresh();
      });
      logger.info('SYN', `replication server listening on port ${port}`);
      this.#offerTimer = clock.every(OFFER_SECRET_MS, () => void this.#offerSecret(transport));
      this.updatePeers();
      this.#options.onReachability();
    } catch (error) {
      const isTaken = systemCodeOf(error) === 'EADDRINUSE';
      const what = isTaken ? 'is in use by another program' : `cannot be opened: ${String(error)}`;
      const again = `retrying every ${RETRY_MS / 1000} s`;
      logger.error('SYN', `port ${port} (replication) ${what}; ${again}`);
      this.#retry = clock.after(RETRY_MS, () => this.updatePeers());
    } finally {
      this.#isStarting = false;
    }
  }

  /**
   * Runs periodically. While the arbitrator is disconnected, offers it the cluster secret, without
   * which it refuses all replication connections. Once it has connected, records its address, so
   * that the secret is never sent there again.
   */
  async #offerSecret(transport: Transport): Promise<void> {
    const { rpc, arbitrator, logger } = this.#options;
    if (arbitrator() === '') return;
    const { host, port } = arbitratorOf(arbitrator());
    const address = `${host}:${port}`;
    try {
      if (transport.isUp(ARBITRATOR_ID)) this.#arbitrator.markVerified(address);
      else if (this.#arbitrator.maySendSecret(address))
        await rpc.admission.sendSecretToArbitrator(address);
    } catch (error) {
      logger.debug(
        'SYN',
        () => `the arbitrator did not accept the secret: ${errorMessageOf(error)}`,
      );
    }
  }

  async #refusalOf({ dnodeId, endPoint: signed, level }: MetPeer): Promise<string | undefined> {
    if (dnodeId === ARBITRATOR_ID) return undefined;
    const { map, rpc, features } = this.#options;
    const endPoint = signed ?? map.dnodes.find((one) => one.dnodeId === dnodeId)?.endPoint;
    if (endPoint === undefined) return 'it is no longer in the list of dnodes';
    return refusalOfBuild({ dnodeId, endPoint, level }, features, rpc.client);
  }

  async #open(port: number): Promise<Transport> {
    const { config, rpc, engines, mnode, clock, logger } = this.#options;
    const { self, clusterId, timing } = this.#credentials();
    const transport = new Transport({
      self,
      listen: listenAddress(config.listenHost, port),
      keys: rpc.secret.replication,
      clusterId,
      clock: systemClock, // it times sockets, with timers of its own
      random: systemRandom,
      logger,
      tls: rpc.tls,
      timing,
      levels: { own: BUILD_LEVEL, refusalOf: (peer) => this.#refusalOf(peer) },
    });
    transport.onFrame((from, vgId, bytes) => {
      if (vgId === NO_VGROUP) this.#receiveForwarded(from, bytes);
      else if (vgId === MNODE_VGID) mnode.receiveFrame(bytes);
      else engines.receiveFrame(vgId as VgId, bytes);
    });
    transport.onPeer((event) => {
      const { kind, dnodeId } = event;
      if (kind === 'up' && dnodeId === ARBITRATOR_ID) this.#arbitratorSince = clock.now();
      if (kind !== 'room') this.#options.onReachability();
      if (kind === 'up') this.offers.refresh();
      if (kind !== 'down') return;
      this.offers.peerLost(dnodeId);
      const wasSilent = isSilence(event.reason);
      this.#heardAt.set(dnodeId, clock.monotonic() - (wasSilent ? timing.silenceMs : 0));
      this.#writes.peerLost(dnodeId);
      this.#queries.peerLost(dnodeId);
      this.#incomingQueries.peerLost(dnodeId);
      mnode.peerLost(dnodeId);
      engines.peerLost(dnodeId);
      setImmediate(() => {
        if (!transport.isUp(dnodeId)) this.#options.onDnodeLost(dnodeId); // not just a reconnect
      });
    });
    await transport.start();
    return transport;
  }
}

function peerOf({ dnodeId, endPoint }: DnodeAddress, route: Route = directRoute): PeerAddress {
  const { host, port } = split(endPoint);
  return { dnodeId, ...split(route(`${host}:${port + TRANSPORT_OFFSET}`)) };
}

/**
 * Returns the arbitrator's address. `tarbitrator` listens on the configured port itself, without
 * `TRANSPORT_OFFSET`, and never opens connections.
 */
function arbitratorOf(endPoint: string, route: Route = directRoute): PeerAddress {
  const { host, port } = split(endPoint);
  return { dnodeId: ARBITRATOR_ID, ...split(route(`${host}:${port}`)), neverDials: true };
}

function split(endPoint: string): { readonly host: string; readonly port: number } {
  const colon = endPoint.lastIndexOf(':');
  if (colon < 0) return { host: endPoint, port: ARBITRATOR_PORT };
  return { host: endPoint.slice(0, colon), port: Number(endPoint.slice(colon + 1)) };
}
