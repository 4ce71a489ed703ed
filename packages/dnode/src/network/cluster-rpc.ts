import {
  listenAddress,
  type Clock,
  type Config,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import {
  cacheCalls,
  commandCalls,
  entrust,
  greet,
  imageCalls,
  requestJoin,
  operationCalls,
  ping,
  renewSecret,
  serve,
  serveVnodes,
  status,
  versionWithLevel,
  type DnodeAddress,
  type DnodeCommands,
  type DnodeOperations,
  type ImageService,
  type StatusResponse,
  type StatusReport,
  type JoinCaller,
  type VnodeService,
} from '@tdnode/contracts';
import type { Mnode } from '@tdnode/mnode';
import {
  Authenticator,
  ClusterSecret,
  RateLimitedLog,
  RpcClient,
  RpcServer,
  type TlsOptions,
  type Route,
} from '@tdnode/rpc';
import { Admission } from '../membership/admission.ts';
import type { IncomingQueries } from '../forwarding/incoming-queries.ts';
import { LostReaders } from './lost-readers.ts';
import type { MnodeRouter } from '../mnode/mnode-router.ts';
import { localLeaderSource, serveMnode } from '../serve/serve-mnode.ts';
import { serveSqlClients, type SqlBackend } from '../serve/serve-sql.ts';

/** Dependencies of `ClusterRpc`. */
export interface ClusterRpcOptions {
  readonly config: Config;
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  readonly route?: Route | undefined;
  /** Empty before this dnode has joined a cluster. */
  readonly clusterId: () => string;
  /** 0 before this dnode has joined a cluster. */
  readonly dnodeId: () => number;
  /** Whether dataDir records a cluster membership. */
  readonly isMember: boolean;
  /** See `StartPlan`. */
  readonly seedNodes: readonly string[];
  /** Called when this dnode has received the cluster secret. */
  readonly onSecret: () => void;
  readonly featureLevel: () => number;
  /** Whether the dnode at an endpoint has a replication connection to this one. */
  readonly isConnected: (endPoint: string) => boolean;
}

/** The services that are exposed on serverPort. */
export interface RpcServices {
  /** Local vnodes only: a request for any other fails instead of being forwarded. */
  readonly vnodes: VnodeService;
  readonly mnodes: MnodeRouter;
  readonly commands: DnodeCommands;
  readonly images: ImageService;
  readonly operations: DnodeOperations;
  /** The coordinator, which executes users' statements. */
  readonly sql: SqlBackend;
  /** Called with every status report, also if this dnode does not host the mnode leader. */
  readonly onReport: (report: StatusReport) => void;
  /** Called with the claimed identity of each caller of `greet`. */
  readonly onGreeting: (caller: JoinCaller) => void;
  /** Throws RedirectError unless this dnode hosts the mnode leader. */
  readonly requireLeader: () => void;
  /**
   * Applies the lists of dnodes and mnodes that the local mnode has just put in a status response.
   * This dnode may need the reporting dnode's vnodes at once, before its own next status report.
   */
  readonly updateClusterMap: (
    dnodes: readonly DnodeAddress[],
    mnodes: readonly DnodeAddress[],
  ) => void;
}

/**
 * This dnode's RPC server on serverPort, and its client for calls to other dnodes
 * (docs/internals/protocols/rpc.md). Calls between dnodes are signed with a key derived from the
 * cluster secret; users' statements carry a name and password. Unauthenticated callers can only use
 * the join protocol, which tells them this dnode's identity and why they have not been admitted.
 */
export class ClusterRpc {
  readonly client: RpcClient;
  readonly secret: ClusterSecret;
  readonly admission: Admission;
  readonly tls: TlsOptions | undefined;
  readonly featureLevel: () => number;
  /** The fragments that the replication connections have started, which `vnode.query` takes over. */
  startedQueries: Pick<IncomingQueries, 'take'> | undefined;
  readonly #options: ClusterRpcOptions;
  readonly #server: RpcServer;
  readonly #lostReaders: LostReaders;
  readonly #endPoint: string;
  readonly #log: RateLimitedLog;
  #stopChanges: (() => void) | undefined;

  constructor(options: ClusterRpcOptions) {
    const { config, fs, clock, logger, clusterId, dnodeId, isMember, seedNodes, onSecret } =
      options;
    this.#options = options;
    this.#endPoint = `${config.fqdn}:${config.serverPort}`;
    this.#log = new RateLimitedLog(logger, 'DND', clock);
    this.secret = new ClusterSecret({
      fs,
      file: `${config.dataDir}/dnode/secret.json`,
      preset: config.clusterSecret,
      isMember,
    });
    this.tls = options.tls;
    this.featureLevel = options.featureLevel;
    const auth = new Authenticator(this.secret.rpc, { clusterId, endPoint: this.#endPoint }, clock);
    this.#server = new RpcServer({ auth, clock, logger, tls: this.tls });
    const electionTimeoutMs = config.electionTimeout;
    this.client = new RpcClient({
      auth,
      clock,
      tls: this.tls,
      route: options.route,
      level: options.featureLevel,
      electionTimeoutMs,
    });
    this.#lostReaders = new LostReaders({
      server: this.#server,
      isConnected: options.isConnected,
      ping: (endPoint) => this.client.call(endPoint, ping, undefined),
      clock,
    });
    this.admission = new Admission({
      electionTimeoutMs,
      secret: this.secret,
      endPoint: this.#endPoint,
      version: versionWithLevel(config.version),
      clusterId,
      dnodeId,
      client: this.client,
      seedNodes,
      clock,
      logger,
      tls: this.tls,
      onSecretReceived: onSecret,
    });
  }

  /** Registers the handlers and starts listening. */
  async open(services: RpcServices): Promise<void> {
    const { config } = this.#options;
    const { vnodes, mnodes, images, requireLeader } = services;
    const server = this.#server;
    const metadata = localLeaderSource(mnodes, requireLeader);
    const leader = metadata.current;
    serveVnodes(server, {
      ...vnodes,
      query: (request) => this.startedQueries?.take(request) ?? vnodes.query(request),
    });
    serve(server, commandCalls, services.commands);
    serve(server, imageCalls, images);
    serve(server, operationCalls, services.operations);
    serve(server, cacheCalls, { invalidate: (changes) => mnodes.invalidate(changes) });
    this.#stopChanges = serveMnode(server, metadata);
    serveSqlClients(server, services.sql);
    server.handle(status, (report, { caller }) => {
      services.onReport(report);
      return this.#status(services, leader(), report, caller.dialled);
    });
    server.handleUnsigned(greet, async (peer) => {
      services.onGreeting(peer);
      return this.admission.greet();
    });
    server.handle(renewSecret, async (renewal) => this.admission.receiveRenewal(renewal));
    server.handleUnsigned(entrust, (sealedSecret) => this.admission.receiveSecret(sealedSecret));
    server.handleUnsigned(requestJoin, async (peer) => leader().onJoinRequest(peer));
    server.handle(ping, () => this.admission.greet());
    await server.listen(listenAddress(config.listenHost, config.serverPort));
    this.#lostReaders.start();
  }

  /** Ends the calls to and from a dnode that has become unreachable, and frees what they hold. */
  drop(endPoint: string): void {
    this.client.drop(endPoint);
    this.#server.drop(endPoint);
  }

  /** Stops the server; the client stays usable. */
  async close(): Promise<void> {
    this.#stopChanges?.();
    this.#lostReaders.stop();
    await this.#server.close();
  }

  /** Closes the client; pending calls fail. */
  async closeClient(): Promise<void> {
    await this.client.close();
  }

  async #status(
    services: RpcServices,
    mnode: Mnode,
    report: StatusReport,
    dialled: string,
  ): Promise<StatusResponse> {
    if (dialled.toLowerCase() !== this.#endPoint.toLowerCase())
      this.#log.warn(
        `dialled ${report.endPoint}`,
        `${report.endPoint} tried to connect to ${dialled} but reached ${this.#endPoint}: that name resolves to this host`,
      );
    const answer = await mnode.onStatus(report);
    if (answer.kind === 'welcome') services.updateClusterMap(answer.dnodes, answer.mnodes);
    return answer;
  }
}
