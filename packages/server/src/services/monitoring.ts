/** Wires up the monitor's writes to the log database, and the checks of readiness. */
import type { ReadinessCheck } from '@tdnode/dnode';
import { readHostCounters, type Monitor } from '@tdnode/monitor';
import type { StreamRunner } from '@tdnode/streams';
import type { Core } from '../core.ts';

/**
 * Starts the monitor's writes, which happen while `monitor` is 1 and this dnode belongs to a
 * cluster.
 */
export function startMonitor(
  {
    monitor,
    coordinator,
    dnode,
    settings,
  }: Pick<Core, 'monitor' | 'coordinator' | 'dnode' | 'settings'>,
  points: () => number,
): void {
  const { fqdn, serverPort } = settings.config;
  monitor.start({
    service: coordinator,
    writer: () =>
      settings.config.monitor === 1 && dnode.dnodeId > 0
        ? { dnodeId: dnode.dnodeId, endPoint: `${fqdn}:${serverPort}` }
        : undefined,
    intervalSeconds: () => settings.config.monitorInterval,
    points,
    counters: () => readHostCounters(dnode.health().disks),
  });
}

/** Returns the components besides the dnode that must respond for the server to be ready. */
export function readinessChecks(monitor: Monitor, streams: StreamRunner): ReadinessCheck[] {
  return [
    { name: 'the monitor', probe: async () => monitor.requireResponsive() },
    { name: 'continuous queries', probe: async () => streams.checkForHungRuns() },
  ];
}
