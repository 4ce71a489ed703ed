/** The console of this dnode: the page for browsers, and the events that it shows. */
import { systemClock, type Config } from '@tdnode/common';
import type { Dnode } from '@tdnode/dnode';
import { siteRoutes, type WebRoute } from '@tdnode/http';
import {
  ClusterWatch,
  demandRoom,
  eventRoute,
  type EventSource,
  type Monitor,
} from '@tdnode/monitor';
import type { MemoryGovernor } from './memory-governor.ts';

/** Its routes are for the REST port; it has to be closed before that, for its answers have no end. */
export interface Console {
  readonly routes: readonly WebRoute[];
  /** The lines that a user's page is sent; throws TaosError when too many look. */
  follow(user: string, signal: AbortSignal): AsyncIterable<string>;
  close(): void;
}

/** The page, and the events that `watch` tells. */
export function consoleRoutes(watch: EventSource): WebRoute[] {
  const files = async () => (await import('@tdnode/console')).files;
  return [eventRoute(watch), ...siteRoutes(files)];
}

/** The console over this dnode. */
export function newConsole(
  { version, timezone }: Config,
  dnode: Dnode,
  { meter }: Monitor,
  memory: MemoryGovernor,
): Console {
  const watch = new ClusterWatch({
    mnode: dnode.mnode,
    clock: systemClock,
    meter,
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
      demandRoom(watch);
      return watch.follow(user, signal);
    },
    close: () => watch.close(),
  };
}
