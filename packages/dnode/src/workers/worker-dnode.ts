import { MnodeClient } from '@tdnode/client';
import { systemRandom, type Clock, type Config, type VgId } from '@tdnode/common';
import {
  clientOf,
  routed,
  vnodeCalls,
  vnodeWrite,
  type CallClient,
  type CatalogUpdate,
  type MnodeService,
  type VnodeService,
} from '@tdnode/contracts';
import { toEnginePort, type DirectEngineClient } from '@tdnode/vnode';
import { MnodeRouter } from '../mnode/mnode-router.ts';
import { VnodeRouter } from '../routing/vnode-router.ts';
import { ClusterMap, UNSAVED } from '../state/cluster-map.ts';
import { absenceCalls, type ClusterView, type DnodeMessage } from './protocol.ts';
import { relayedVnodes } from './relay.ts';

/** Dependencies of a `WorkerDnode`. */
export interface WorkerDnodeOptions {
  readonly config: Pick<Config, 'electionTimeout' | 'slaveQuery'>;
  /** The channel to the main thread, which serves it with `WorkerAccess` and `serveMnode`. */
  readonly main: CallClient;
  readonly engines: DirectEngineClient;
  readonly clock: Clock;
  readonly featureLevel: () => number;
}

const NO_VIEW: ClusterView = {
  dnodeId: 0,
  dnodes: [],
  unreachable: [],
  hasArbitrator: false,
  vgIds: [],
};

/**
 * The cluster as an HTTP worker reaches it. The worker has the routers of a dnode without an mnode,
 * so it finds leaders and retries by itself, and calls the local engines directly. The main thread
 * passes on what is for the mnode or another dnode.
 */
export class WorkerDnode {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly #options: WorkerDnodeOptions;
  readonly #remoteMnode: MnodeClient;
  readonly #map = new ClusterMap(UNSAVED);
  #view = NO_VIEW;
  #vgIds: ReadonlySet<number> = new Set();

  constructor(options: WorkerDnodeOptions) {
    this.#options = options;
    const { main, clock, featureLevel } = options;
    this.#remoteMnode = new MnodeClient({
      client: main,
      mnodes: () => [''],
      clock,
      random: systemRandom,
      searchMs: 0, // the main thread locates the leader
    });
    const mnode = new MnodeRouter({
      remote: this.#remoteMnode,
      featureLevel,
      notReady: () => undefined, // the main thread refuses the call
      areWritesInOrder: () => false,
    });
    this.mnode = mnode;
    const { vnodes } = this.#newRouter(mnode);
    this.vnodes = {
      ...vnodes,
      // The main thread orders and numbers the changes of the whole process (`ChangeOrder`).
      write: (vgId, kind, payload) =>
        kind === 'change'
          ? main.call('', vnodeWrite, { vgId, kind, payload })
          : vnodes.write(vgId, kind, payload),
    };
  }

  /** Handles a message from `WorkerAccess`. */
  receive(message: DnodeMessage): void {
    switch (message.kind) {
      case 'view':
        this.#view = message.view;
        this.#vgIds = new Set(message.view.vgIds);
        this.#map.update(message.view.dnodes, []);
        return;
      case 'engine':
        this.#options.engines.connect(message.engine, message.engines, toEnginePort(message.port));
    }
  }

  /** Invalidates the caches that follow `mnode`. */
  applyChanges(news: CatalogUpdate): void {
    this.#remoteMnode.applyChanges(news);
  }

  #newRouter(placements: MnodeRouter): VnodeRouter {
    const { config, main, clock, featureLevel } = this.#options;
    const absences = clientOf(absenceCalls, main);
    return new VnodeRouter({
      self: () => this.#view.dnodeId,
      local: this.#localVnodes(),
      hasLocal: (vgId) => this.#vgIds.has(vgId),
      placements,
      mayBeReachable: (dnodeId) => !this.#view.unreachable.includes(dnodeId),
      absences: { isDown: (dnodeId, leastMs) => absences.isDown({ dnodeId, leastMs }) },
      hasArbitrator: () => this.#view.hasArbitrator,
      remote: (dnodeId) => relayedVnodes(main, () => dnodeId),
      map: this.#map,
      clock,
      electionTimeoutMs: config.electionTimeout,
      featureLevel,
      slaveQuery: config.slaveQuery === 1,
    });
  }

  /** The main thread takes the calls for an engine that is not running, since it supervises them. */
  #localVnodes(): VnodeService {
    const { main, engines } = this.#options;
    const relayed = relayedVnodes(main, () => this.#view.dnodeId);
    const serviceOf = (vgId: VgId): VnodeService =>
      engines.reaches(vgId) ? engines.vnodes : relayed;
    return {
      ...routed(vnodeCalls, (invoke, { vgId }) => invoke(serviceOf(vgId))),
      write: (vgId, kind, payload) => serviceOf(vgId).write(vgId, kind, payload),
    };
  }
}
