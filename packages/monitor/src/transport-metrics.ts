import type { TransportTotals } from '@tdnode/dnode';
import { Counter, type Registry } from 'prom-client';

/** Registers the metrics of the ways to vnodes, and returns a function that sets them for one scrape. */
export function registerTransports(registry: Registry): (totals: TransportTotals) => void {
  const counter = (name: string, help: string, ...labelNames: string[]): Counter =>
    new Counter({ name, help, labelNames, registers: [registry] });
  const requests = counter(
    'tdnode_transport_requests_total',
    'Writes and query fragments given to a transport, one for each vgroup and attempt',
    'kind',
    'transport',
  );
  const fallbacks = counter(
    'tdnode_transport_fallbacks_total',
    'Writes and query fragments that took a costlier way to their vnode',
    'kind',
    'reason',
  );
  const frames = counter(
    'tdnode_transport_query_frames_total',
    'Frames that carried a fragment to another dnode, for any number of its vgroups',
  );
  return (totals) => {
    for (const metric of [requests, fallbacks, frames]) metric.reset();
    for (const { count, ...labels } of totals.requests) requests.inc(labels, count);
    for (const { count, ...labels } of totals.fallbacks) fallbacks.inc(labels, count);
    frames.inc(totals.queryFrames);
  };
}
