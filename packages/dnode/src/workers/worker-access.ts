import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { serve, vnodeWrite, type CallServer } from '@tdnode/contracts';
import type { EngineClient } from '@tdnode/vnode';
import type { Absences } from '../routing/absences.ts';
import type { VnodeRouter } from '../routing/vnode-router.ts';
import { absenceCalls, type ClusterView, type DnodeMessage } from './protocol.ts';
import { serveRelay } from './relay.ts';

/** The parts of the dnode that its workers use. */
export interface WorkerAccessOptions {
  readonly engines: Pick<EngineClient, 'onOpen' | 'attach' | 'size'>;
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
   * Connects the thread whose number is `requester` (above 0). The returned function is for when it
   * has exited.
   */
  connect(requester: number, server: CallServer, post: PostToWorker): () => void {
    const { engines, router, absences, view } = this.#options;
    serveRelay(server, (dnodeId) => router.vnodesOn(dnodeId));
    serve(server, absenceCalls, {
      isDown: ({ dnodeId, leastMs }) => absences.isDown(dnodeId, leastMs),
    });
    server.handle(vnodeWrite, (write) =>
      router.vnodes.write(write.vgId, write.kind, write.payload),
    );
    this.#workers.add(post);
    post({ kind: 'view', view: view() }, []);
    const stopAttaching = engines.onOpen((engine) => {
      const { port1, port2: port } = new MessageChannel();
      engines.attach(engine, requester, port1);
      post({ kind: 'engine', engine, engines: engines.size, port }, [port]);
    });
    return () => {
      stopAttaching();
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
