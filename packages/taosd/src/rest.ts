/** The REST port and the threads that serve it. */
import { systemClock } from '@tdnode/common';
import type { StreamProgress } from '@tdnode/contracts';
import { RestServer, type MetricsSource } from '@tdnode/http';
import type { Protocols } from '@tdnode/protocols';
import type { Audit, DataService } from '@tdnode/taosc';
import { webSocketRoutes } from '@tdnode/websocket';
import type { Console } from './console.ts';
import { startDoors, type DoorThreadsOptions } from './door-threads/door-threads.ts';
import { metricsSource } from './monitoring.ts';
import { quietMoment } from './quiet-moment.ts';
import { restSettings, subscribeSettings } from './serving.ts';
import { portError, reasonOf } from './startup-error.ts';

/** The services that the REST port depends on. */
export interface RestParts extends Omit<DoorThreadsOptions, 'metrics' | 'follow'> {
  readonly service: DataService;
  readonly audit: Audit;
  readonly protocols: Protocols;
  readonly console: Console;
  /** The continuous queries of this dnode, by uid. */
  readonly progress: ReadonlyMap<number, StreamProgress>;
}

/**
 * Opens the REST port, unless `http` is 0, and returns a handle that closes it. Throws
 * StartupError.
 */
export async function startRest(
  parts: RestParts,
): Promise<{ readonly close: () => Promise<void> } | undefined> {
  const { config, monitor, service, protocols, console, isReady } = parts;
  if (config.http !== 1) return undefined;
  const settings = restSettings(config, 1, parts.certificates.tls); // validates the settings before any worker starts
  const doors = await startDoors({
    ...parts,
    metrics: () => metrics,
    follow: (user, signal) => console.follow(user, signal),
  });
  const metrics: MetricsSource = metricsSource(config, monitor, { ...parts, doors });
  const { logger } = monitor;
  const threads = doors === undefined ? 1 : parts.doors;
  const rest = new RestServer({
    ...restSettings(config, threads, parts.certificates.tls),
    service,
    subscriptions: subscribeSettings(config, threads, service),
    logger,
    isReady,
    metrics,
    routes: [...protocols.routes, ...console.routes],
    sockets: webSocketRoutes(service, systemClock),
    ...(doors === undefined ? {} : { passOn: (socket) => doors.passOn(socket) }),
  });
  try {
    await rest.listen();
  } catch (error) {
    await doors?.close();
    throw portError(settings.port, 'REST', error);
  }
  logger.info('HTP', `HTTP server listening on port ${settings.port}`);
  rest.loadFramework(quietMoment).catch((error: unknown) => {
    logger.error('HTP', `HTTP requests cannot be served: ${reasonOf(error)}`);
  });
  return { close: async () => void (await Promise.all([rest.close(), doors?.close()])) };
}
