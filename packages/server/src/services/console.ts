/** Wires up the web console: its static page, its event stream, and the manual. */
import { readOwnManual } from '@tdnode/common';
import { manualRoutes, siteRoutes } from '@tdnode/http';
import {
  ClusterWatch,
  requireConsoleCapacity,
  eventRoute,
  type EventSource,
  type StatusLogins,
} from '@tdnode/monitor';
import type { FastifyPluginAsync } from 'fastify';
import type { Core } from '../core.ts';

/**
 * The console's routes on the REST port. Close it before the port, because its event streams never
 * end by themselves.
 */
export interface Console {
  readonly routes: readonly FastifyPluginAsync[];
  /** Streams the event lines for a user's page. Throws TaosError if there are too many viewers. */
  follow(user: string, signal: AbortSignal): AsyncIterable<string>;
  close(): void;
}

/** Returns the routes for the page, for the manual and for the events of `watch`. */
export function consoleRoutes(watch: EventSource): FastifyPluginAsync[] {
  const files = async () => (await import('@tdnode/console')).files;
  return [eventRoute(watch), siteRoutes(files), manualRoutes(readOwnManual)];
}

type Parts = Pick<Core, 'config' | 'clock' | 'dnode' | 'monitor' | 'memory'>;

/** Creates the console for this dnode. */
export function newConsole(
  { config, clock, dnode, monitor, memory }: Parts,
  logins: StatusLogins,
): Console {
  const { version, timezone } = config;
  const watch = new ClusterWatch({
    mnode: dnode.mnode,
    clock,
    meter: monitor.meter,
    logins,
    health: () => dnode.health(),
    version,
    timezone,
    dnodeId: () => dnode.dnodeId,
    memory: () => memory.report(),
    compactionBacklog: async () => {
      const vnodes = await dnode.vnodeStats();
      return vnodes.reduce((sum, { stats }) => sum + (stats?.compactionBacklog ?? 0), 0);
    },
  });
  return {
    routes: consoleRoutes(watch),
    follow: (user, signal) => {
      requireConsoleCapacity(watch);
      return watch.follow(user, signal);
    },
    close: () => watch.close(),
  };
}
