import { MessageChannel, type MessagePort } from 'node:worker_threads';
import type { EngineClient } from '@tdnode/vnode';
import type { ClusterMap } from '../state/cluster-map.ts';

/**
 * Gives other threads of this process (the HTTP workers) direct channels to the engines.
 * `singleDnodeFlag` tells those threads when they may use the channels.
 */
export class DirectEngineAccess {
  /**
   * The first byte is 1 while this is the cluster's only dnode, which means that every vnode is
   * local.
   */
  readonly singleDnodeFlag = new SharedArrayBuffer(1);
  readonly #engines: EngineClient;

  constructor(engines: EngineClient, map: ClusterMap) {
    this.#engines = engines;
    const isAlone = new Uint8Array(this.singleDnodeFlag);
    const updateFlag = (): void => void Atomics.store(isAlone, 0, map.isAlone ? 1 : 0);
    updateFlag();
    map.onChange(updateFlag);
  }

  /**
   * Connects the thread whose id is `requester` (above 0) to the engines. `onPort` receives the
   * index of an engine, the number of engines and a port: once per engine, and again whenever an
   * engine restarts. Returns a function that unsubscribes.
   */
  connect(
    requester: number,
    onPort: (engine: number, engines: number, port: MessagePort) => void,
  ): () => void {
    return this.#engines.onOpen((engine) => {
      const { port1, port2 } = new MessageChannel();
      this.#engines.attach(engine, requester, port1);
      onPort(engine, this.#engines.size, port2);
    });
  }
}
