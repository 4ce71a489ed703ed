import type { Socket } from 'node:net';
import { MnodeClient } from '@tdnode/client';
import {
  systemRandom,
  waitAtMost,
  type Clock,
  type Config,
  type Logger,
  type VgId,
} from '@tdnode/common';
import {
  cacheCalls,
  clientOf,
  routed,
  serve,
  vnodeCalls,
  vnodeWrite,
  type CallClient,
  type CallServer,
  type CatalogUpdate,
  type MnodeService,
  type VnodeService,
} from '@tdnode/contracts';
import { ThreadLinks } from '@tdnode/sync';
import { toEnginePort, type DirectEngineClient } from '@tdnode/vnode';
import { TransportCounts } from '../forwarding/transport-counts.ts';
import { WorkerLink } from '../forwarding/worker-link.ts';
import { MnodeRouter } from '../mnode/mnode-router.ts';
import { VnodeRouter } from '../routing/vnode-router.ts';
import { ClusterMap, UNSAVED } from '../state/cluster-map.ts';
import { absenceCalls, adoptLink, type ClusterView, type DnodeMessage } from './protocol.ts';
import { relayedVnodes } from './relay.ts';

/** Dependencies of a `WorkerDnode`. */
export interface WorkerDnodeOptions {
  /** The thread's number, from 1. */
  readonly requester: number;
  readonly config: Pick<Config, 'electionTimeout' | 'slaveQuery'>;
  /** The channel to the main thread, which serves it with `WorkerAccess` and `serveMnode`. */
  readonly main: CallClient & CallServer;
  readonly engines: DirectEngineClient;
  /** Opens the socket that `ThreadSharing.detach` has taken from the main thread. */
  readonly socketOf: (descriptor: number) => Socket;
  /** The buffer of the dnode's `TransportCounts`. */
  readonly transports: SharedArrayBuffer;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly featureLevel: () => number;
}

/** How long a closing worker goes on serving other dnodes. */
const DRAIN_MS = 5_000;

const NO_VIEW: ClusterView = {
  dnodeId: 0,
  dnodes: [],
  unreachable: [],
  hasArbitrator: false,
  vgIds: [],
};

/**
 * The cluster as an HTTP worker reaches it. The worker has the routers of a dnode without an mnode,
 * so it finds leaders and retries by itself, and calls the local engines directly. Writes and
 * fragments for another dnode go to one of its workers. The main thread passes on all other calls,
 * and these too while there is no such connection.
 */
export class WorkerDnode {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly #options: WorkerDnodeOptions;
  readonly #remoteMnode: MnodeClient;
  readonly #map = new ClusterMap(UNSAVED);
  readonly #links: ThreadLinks<WorkerLink>;
  #view = NO_VIEW;
  #vgIds: ReadonlySet<number> = new Set();

  constructor(options: WorkerDnodeOptions) {
    this.#options = options;
    const { requester, config, main, socketOf, clock, logger, featureLevel } = options;
    this.#remoteMnode = new MnodeClient({
      client: main,
      mnodes: () => [''],
      clock,
      random: systemRandom,
      searchMs: 0, // the main thread locates the leader
    });
    const mnode = new MnodeRouter({
      remote: this.#remoteMnode,
      clock,
      notReady: () => undefined, // the main thread refuses the call
    });
    this.mnode = mnode;
    const counts = new TransportCounts(options.transports, requester);
    serve(main, cacheCalls, { invalidate: (changes) => mnode.invalidate(changes) });
    const linkOptions = {
      vnodes: this.#localVnodes(options.engines.vnodes),
      counts,
      clock,
      featureLevel,
      electionTimeoutMs: config.electionTimeout,
    };
    this.#links = new ThreadLinks({
      thread: { kind: 'worker', index: requester - 1 },
      logger,
      handlerOf: (link) => new WorkerLink(link, linkOptions),
    });
    main.handle(adoptLink, (descriptor) => this.#links.adopt(socketOf(descriptor)));
    const { vnodes } = this.#newRouter(mnode, counts);
    this.vnodes = {
      ...vnodes,
      // The main thread orders and numbers the changes of the whole process (`ChangeOrder`).
      write: (vgId, kind, payload) =>
        kind === 'change'
          ? main.call('', vnodeWrite, { vgId, kind, payload })
          : vnodes.write(vgId, kind, payload),
    };
  }

  /** The `fqdn:port` of all dnodes. */
  get endPoints(): readonly string[] {
    return this.#map.dnodes.map(({ endPoint }) => endPoint);
  }

  /** Handles a message from `WorkerAccess`. */
  receive(message: DnodeMessage): void {
    switch (message.kind) {
      case 'view':
        this.#view = message.view;
        this.#vgIds = new Set(message.view.vgIds);
        this.#map.update(message.view.dnodes, []);
        return;
      case 'links':
        return this.#links.update(message.settings);
      case 'engine':
        this.#options.engines.connect(message.engine, message.engines, toEnginePort(message.port));
    }
  }

  /** Invalidates the caches that follow `mnode`. */
  applyChanges(news: CatalogUpdate): void {
    this.#remoteMnode.applyChanges(news);
  }

  /**
   * Resolves when the other dnodes have got their responses and disconnected, which they do once
   * the workers are no longer offered, or after `DRAIN_MS`.
   */
  async drain(): Promise<void> {
    await waitAtMost(DRAIN_MS, this.#links.drain());
  }

  /** Ends the connections to other dnodes. */
  close(): Promise<void> {
    return this.#links.close();
  }

  #newRouter(placements: MnodeRouter, counts: TransportCounts): VnodeRouter {
    const { requester, config, main, clock, featureLevel } = this.#options;
    const absences = clientOf(absenceCalls, main);
    return new VnodeRouter({
      self: () => this.#view.dnodeId,
      local: this.#localVnodes(counts.counted(this.#options.engines.vnodes, 'local')),
      hasLocal: (vgId) => this.#vgIds.has(vgId),
      placements,
      mayBeReachable: (dnodeId) => !this.#view.unreachable.includes(dnodeId),
      absences: { isDown: (dnodeId, leastMs) => absences.isDown({ dnodeId, leastMs }) },
      hasArbitrator: () => this.#view.hasArbitrator,
      remote: (dnodeId) =>
        counts.counted(
          relayedVnodes(main, () => dnodeId),
          'no_thread_connection',
        ),
      connectionTo: (dnodeId) => this.#links.to(dnodeId, requester - 1),
      map: this.#map,
      clock,
      electionTimeoutMs: config.electionTimeout,
      featureLevel,
      slaveQuery: config.slaveQuery === 1,
    });
  }

  /** The main thread takes the calls for an engine that is not running, since it supervises them. */
  #localVnodes(direct: VnodeService): VnodeService {
    const { main, engines } = this.#options;
    const relayed = relayedVnodes(main, () => this.#view.dnodeId);
    const serviceOf = (vgId: VgId): VnodeService => (engines.reaches(vgId) ? direct : relayed);
    return {
      ...routed(vnodeCalls, (invoke, { vgId }) => invoke(serviceOf(vgId))),
      write: (vgId, kind, payload) => serviceOf(vgId).write(vgId, kind, payload),
    };
  }
}
