import { errorMessageOf, type Config } from '@tdnode/common';
import { StatusLogins } from '@tdnode/monitor';
import { Protocols } from '@tdnode/protocols';
import { openCore, type Core, type Endings } from './core.ts';
import { PasswordReset } from './password-reset/submit.ts';
import type { Platform } from './platform.ts';
import { startRest } from './rest/rest.ts';
import { startAlerts } from './services/alerts.ts';
import { newConsole } from './services/console.ts';
import { readinessChecks, startMonitor } from './services/monitoring.ts';
import { startPostgres } from './services/postgres.ts';
import { openPorts } from './services/protocols.ts';
import { newStreams } from './services/streams.ts';
import { newTransfers } from './services/transfers.ts';
import { Shutdown } from './shutdown.ts';
import { portError } from './startup-error.ts';

/** A running server. */
export interface Server {
  readonly core: Core;
  /** Resolves with a message when this dnode has been dropped from its cluster and must stop. */
  readonly dropped: Promise<string>;
  /** Resolves with the cause when a component fails that cannot be restarted within this process. */
  readonly lost: Promise<Error>;
  /** Refuses new work, lets running work finish, flushes, closes. */
  stop(): Promise<void>;
}

/**
 * The one wiring of a server: opens its data and ports, and starts its background work. Throws
 * StartupError if a port or a folder cannot be opened, after closing what it has opened.
 */
export async function openServer(config: Config, platform: Platform): Promise<Server> {
  const shutdown = new Shutdown();
  const { dropped, lost, endings } = newEndings();
  try {
    const core = await openCore(config, platform, endings, shutdown);
    await startServices(core, platform, shutdown);
    return { core, dropped, lost, stop: () => shutdown.run() };
  } catch (error) {
    // The operator needs the first error most, so a second one is only logged.
    await shutdown.run().catch((second: unknown) => {
      platform.log.error('DND', `shutdown failed: ${errorMessageOf(second)}`);
    });
    throw error;
  }
}

async function startServices(core: Core, platform: Platform, shutdown: Shutdown): Promise<void> {
  const { config, clock, logger, dnode, coordinator, monitor } = core;

  const passwordReset = shutdown.add('watchers', new PasswordReset(core));
  await joinCluster(core);
  await passwordReset.submit(dnode.mnode); // before any port can accept the old password

  const protocols = shutdown.add('clients', new Protocols(coordinator, clock, logger));
  const logins = new StatusLogins({ service: coordinator, mnode: dnode.mnode, clock });
  const console = shutdown.add('watchers', newConsole(core, logins));
  const streams = shutdown.add('background', newStreams(core));
  const isReady = (): Promise<void> => dnode.ready(readinessChecks(monitor, streams));
  const postgres = shutdown.add('clients', await startPostgres(core));
  const rest = await startRest(core, platform.threads, {
    protocols,
    console,
    logins,
    isReady,
    postgres,
  });
  shutdown.add('clients', rest);
  await openPorts(protocols, config);

  startMonitor(core, () => protocols.counts.points + (rest?.workerPoints() ?? 0));
  const transfers = shutdown.add('background', newTransfers(core));
  streams.start(() => transfers.tick()); // they share one timer
  shutdown.add('background', startAlerts(core));
}

async function joinCluster({ config, dnode, coordinator }: Core): Promise<void> {
  try {
    await dnode.join(coordinator);
  } catch (error) {
    throw portError(config.serverPort, 'dnodes and shells', error);
  }
}

/** Creates the callbacks with which the parts end the server, and the promises that they settle. */
function newEndings(): Pick<Server, 'dropped' | 'lost'> & { readonly endings: Endings } {
  const { promise: dropped, resolve: onDropped } = Promise.withResolvers<string>();
  const { promise: lost, resolve: onLost } = Promise.withResolvers<Error>();
  return { dropped, lost, endings: { onDropped, onLost } };
}
