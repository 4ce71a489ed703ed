/** The REST port and the threads that serve it. */
import { RestServer, type MetricsSource, type ReadyProbe } from '@tdnode/http';
import type { StatusLogins } from '@tdnode/monitor';
import type { PostgresServer } from '@tdnode/postgres';
import type { Protocols } from '@tdnode/protocols';
import { webSocketRoutes } from '@tdnode/websocket';
import type { Core } from '../core.ts';
import type { Threads } from '../platform.ts';
import type { Console } from '../services/console.ts';
import { restDefaults, restSettings, subscribeSettings } from '../settings/serving.ts';
import { portError, reasonOf } from '../startup-error.ts';
import { clientRoutes } from './client-routes.ts';
import { metricsSource } from './metrics.ts';
import { transferRoutes } from './transfer-routes.ts';

/** The services that the REST port serves besides SQL. */
interface RestServices {
  readonly protocols: Protocols;
  readonly console: Console;
  readonly logins: StatusLogins;
  readonly isReady: ReadyProbe;
  /** Its sessions run on the HTTP workers too. */
  readonly postgres: PostgresServer | undefined;
}

/** The open REST port. */
interface RestPort {
  /** The schemaless points that its HTTP workers have reported as stored. */
  readonly workerPoints: () => number;
  readonly close: () => Promise<void>;
}

/** Opens the REST port, unless `http` is 0. Throws StartupError. */
export async function startRest(
  core: Core,
  threads: Pick<Threads, 'startHttpWorkers' | 'untilIdle'>,
  { protocols, console, logins, isReady, postgres }: RestServices,
): Promise<RestPort | undefined> {
  const { config, clock, logger, remotes, certificates, dnode, coordinator } = core;
  if (config.http !== 1) return undefined;
  const { port } = restSettings(config, 1, certificates.tls); // validates the settings before any worker starts
  const isHealthy = (): Promise<void> => core.disks.isHealthy();
  const workers = await threads.startHttpWorkers({
    config,
    httpThreads: core.httpThreads,
    certificates,
    remotes,
    dnode,
    postgres,
    monitor: core.monitor,
    logins,
    work: core.work,
    use: core.use,
    pool: core.pool,
    setVariable: (name, value) => core.settings.change(name, value),
    isReady,
    isHealthy,
    metrics: () => metrics,
    follow: (user, signal) => console.follow(user, signal),
  });
  const metrics: MetricsSource = metricsSource(core, { logins, protocols, workers });
  const httpThreads = workers === undefined ? 1 : core.httpThreads;
  const rest = new RestServer({
    ...restSettings(config, httpThreads, certificates.tls),
    service: coordinator,
    ...restDefaults(dnode.settings.shared),
    subscriptions: subscribeSettings(config, httpThreads, coordinator),
    logger,
    isReady,
    isHealthy,
    metrics,
    checkStatusLogin: (login, client) => logins.check(login, client),
    routes: [
      clientRoutes(coordinator),
      ...protocols.routes,
      ...console.routes,
      transferRoutes({
        data: coordinator,
        mnode: dnode.mnode,
        clock,
        brokers: () => remotes.of('mqttBroker'),
      }),
    ],
    sockets: webSocketRoutes(coordinator, clock),
    ...(workers === undefined ? {} : { handOff: (socket) => workers.dispatch(socket) }),
  });
  try {
    await rest.listen();
  } catch (error) {
    await workers?.close();
    throw portError(port, 'REST', error);
  }
  logger.info('HTP', `HTTP server listening on port ${port}`);
  rest
    .loadFramework(() => threads.untilIdle())
    .catch((error) => logger.error('HTP', `HTTP requests cannot be served: ${reasonOf(error)}`));
  return {
    workerPoints: () => workers?.counts.points ?? 0,
    close: async () => {
      await Promise.all([rest.close(), workers?.close()]);
    },
  };
}
