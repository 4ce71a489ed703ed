/** Simulates a graceful stop as in taosd, which transfers leadership before it closes. */
import { silentLogger } from '@tdnode/common';
import { Handovers } from '@tdnode/vnode';
import type { Cluster } from './cluster.ts';
import type { SimNode } from './node.ts';

/** Used only in log messages. */
const VG_ID = 2;
/** The interval at which the transfer is polled. */
const POLL_MS = 10;

/**
 * Stops a host gracefully and restarts it `downMs` later. A crash in the meantime cancels the stop.
 */
export function stopGracefully(cluster: Cluster, node: SimNode, downMs: number): void {
  const { process } = node;
  if (process === undefined) return;
  const handovers = new Handovers({ clock: node.clock, logger: silentLogger });
  const leaving = [{ vgId: VG_ID, replica: process.replica }];
  const isHere = (): boolean => node.process === process;
  const poll = (): void => {
    cluster.act(node, () => {
      if (!isHere()) return;
      // Like an engine, catch up on missed ticks first.
      node.act((running) => running.replica.wake(), false);
      if (isHere()) node.act(() => handovers.settle(), false);
      if (isHere()) cluster.queue.after(POLL_MS, poll);
    });
  };
  cluster.act(node, () => {
    if (!isHere()) return;
    node.act(() => handovers.begin(leaving, () => cluster.stop(node, downMs)), true);
    poll();
  });
}
