/** The REST port and the threads that serve it. */
import { systemClock } from '@tdnode/common';
import type { StreamProgress, TransferProgress } from '@tdnode/contracts';
import { RestServer, type MetricsSource } from '@tdnode/http';
import type { Protocols } from '@tdnode/protocols';
import type { Audit, Coordinator } from '@tdnode/coordinator';
import { webSocketRoutes } from '@tdnode/websocket';
import { clientRoutes } from './client-routes.ts';
import type { Console } from './console.ts';
import { startHttpWorkers, type HttpWorkersOptions } from './http-workers/http-workers.ts';
import type { MemoryGovernor } from './memory-governor.ts';
import { metricsSource } from './monitoring.ts';
import { waitUntilIdle } from './wait-until-idle.ts';
import { restSettings, subscribeSettings } from './serving.ts';
import { portError, reasonOf } from './startup-error.ts';
import { transferRoutes } from './transfer-routes.ts';

/** The services that the REST port depends on. */
export interface RestParts extends Omit<HttpWorkersOptions, 'metrics' | 'follow'> {
  readonly service: Coordinator;
  readonly audit: Audit;
  readonly memory: MemoryGovernor;
  readonly protocols: Protocols;
  readonly console: Console;
  /** The continuous queries of this dnode, by uid. */
  readonly progress: ReadonlyMap<number, StreamProgress>;
  /** Likewise its sources and pipes. */
  readonly transferRuns: ReadonlyMap<number, TransferProgress>;
}

/** The open REST port. */
interface RestPort {
  /** The schemaless points that its HTTP workers have reported as stored. */
  readonly workerPoints: () => number;
  readonly close: () => Promise<void>;
}

/** Opens the REST port, unless `http` is 0. Throws StartupError. */
export async function startRest(parts: RestParts): Promise<RestPort | undefined> {
  const { config, monitor, service, protocols, console, isReady, isHealthy } = parts;
  if (config.http !== 1) return undefined;
  const settings = restSettings(config, 1, parts.certificates.tls); // validates the settings before any worker starts
  const workers = await startHttpWorkers({
    ...parts,
    metrics: () => metrics,
    follow: (user, signal) => console.follow(user, signal),
  });
  const metrics: MetricsSource = metricsSource(config, monitor, { ...parts, workers });
  const { logger } = monitor;
  const threads = workers === undefined ? 1 : parts.httpThreads;
  const rest = new RestServer({
    ...restSettings(config, threads, parts.certificates.tls),
    service,
    zone: parts.dnode.settings.timeZone.current,
    subscriptions: subscribeSettings(config, threads, service),
    logger,
    isReady,
    isHealthy,
    metrics,
    checkStatusLogin: (login, client) => parts.logins.check(login, client),
    routes: [
      clientRoutes(service),
      ...protocols.routes,
      ...console.routes,
      transferRoutes({
        data: service,
        mnode: parts.dnode.mnode,
        clock: systemClock,
        brokers: () => parts.remotes.of('mqttBroker'),
      }),
    ],
    sockets: webSocketRoutes(service, systemClock),
    ...(workers === undefined ? {} : { handOff: (socket) => workers.dispatch(socket) }),
  });
  try {
    await rest.listen();
  } catch (error) {
    await workers?.close();
    throw portError(settings.port, 'REST', error);
  }
  logger.info('HTP', `HTTP server listening on port ${settings.port}`);
  rest.loadFramework(waitUntilIdle).catch((error: unknown) => {
    logger.error('HTP', `HTTP requests cannot be served: ${reasonOf(error)}`);
  });
  return {
    workerPoints: () => workers?.counts.points ?? 0,
    close: async () => void (await Promise.all([rest.close(), workers?.close()])),
  };
}
