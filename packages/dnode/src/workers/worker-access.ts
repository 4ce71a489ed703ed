import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { serve, vnodeWrite, type CallClient, type CallServer } from '@tdnode/contracts';
import type { EngineClient } from '@tdnode/vnode';
import type { ReplicationNetwork } from '../network/replication-network.ts';
import type { ThreadSharing } from '../network/thread-offers.ts';
import type { Absences } from '../routing/absences.ts';
import type { VnodeRouter } from '../routing/vnode-router.ts';
import { absenceCalls, adoptLink, type ClusterView, type DnodeMessage } from './protocol.ts';
import { serveRelay } from './relay.ts';

/** The parts of the dnode that its workers use. */
export interface WorkerAccessOptions {
  readonly engines: Pick<
    EngineClient,
    'onOpen' | 'isOpen' | 'attach' | 'postLinks' | 'ping' | 'size'
  >;
  readonly network: Pick<ReplicationNetwork, 'share' | 'offers'>;
  readonly router: Pick<VnodeRouter, 'vnodes' | 'vnodesOn'>;
  readonly absences: Pick<Absences, 'isDown'>;
  readonly view: () => ClusterView;
}

/** Sends a message to a worker's `WorkerDnode`. */
export type PostToWorker = (message: DnodeMessage, transfer: readonly MessagePort[]) => void;

/**
 * The main thread's end of each `WorkerDnode`. It gives the HTTP workers channels to the engines,
 * keeps their view of the cluster current, and serves the calls that they cannot make themselves.
 */
export class WorkerAccess {
  readonly #options: WorkerAccessOptions;
  readonly #workers = new Set<PostToWorker>();

  constructor(options: WorkerAccessOptions) {
    this.#options = options;
  }

  /**
   * Lets the engines and that many workers have their own connections to other dnodes. Call it once.
   * The returned function asks those dnodes to stop using the workers, before they close.
   */
  shareConnections(workers: number, detach: ThreadSharing['detach']): () => void {
    const { engines, network } = this.#options;
    engines.onOpen((index) => this.#linkEngine(index));
    const share = (worker: number): void =>
      network.share({ threads: { engine: engines.size, worker }, detach });
    share(workers);
    return () => share(0);
  }

  /** An engine that has exited is skipped, and registered anew when it has restarted. */
  #linkEngine(index: number): void {
    const { engines, network } = this.#options;
    network.offers.add(
      { kind: 'engine', index },
      {
        isRunning: () => engines.isOpen(index),
        update: (settings) => engines.postLinks(index, { kind: 'links', settings }),
        adopt: (descriptor) => {
          engines.postLinks(index, { kind: 'adopt', descriptor });
          return engines.ping(index);
        },
      },
    );
  }

  /**
   * Connects the thread whose number is `requester` (above 0). The returned function is for when it
   * has exited.
   */
  connect(requester: number, server: CallServer & CallClient, post: PostToWorker): () => void {
    const { engines, network, router, absences, view } = this.#options;
    serveRelay(server, (dnodeId) => router.vnodesOn(dnodeId));
    serve(server, absenceCalls, {
      isDown: ({ dnodeId, leastMs }) => absences.isDown(dnodeId, leastMs),
    });
    server.handle(vnodeWrite, (write) =>
      router.vnodes.write(write.vgId, write.kind, write.payload),
    );
    this.#workers.add(post);
    post({ kind: 'view', view: view() }, []);
    const unlink = network.offers.add(
      { kind: 'worker', index: requester - 1 },
      {
        update: (settings) => post({ kind: 'links', settings }, []),
        adopt: (descriptor) => server.call('', adoptLink, descriptor),
      },
    );
    const stopAttaching = engines.onOpen((engine) => {
      const { port1, port2: port } = new MessageChannel();
      engines.attach(engine, requester, port1);
      post({ kind: 'engine', engine, engines: engines.size, port }, [port]);
    });
    return () => {
      stopAttaching();
      unlink();
      this.#workers.delete(post);
    };
  }

  /**
   * Must be called after each change of the view. It posts at once, so a worker has the view before
   * any response that follows from the change.
   */
  publish(): void {
    if (this.#workers.size === 0) return;
    const view = this.#options.view();
    for (const post of this.#workers) post({ kind: 'view', view }, []);
  }
}
