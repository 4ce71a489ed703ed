/** All protocol adapters of one thread: routes for the REST port, and listeners on ports of their own. */
import { ROOT_USER, type Clock, type Logger } from '@tdnode/common';
import { RateLimitedLog } from '@tdnode/rpc';
import type { Coordinator, PointCounts } from '@tdnode/coordinator';
import type { FastifyPluginAsync } from 'fastify';
import { influxRoutes } from './influx/routes.ts';
import { putRoutes } from './opentsdb/put-routes.ts';
import { TelnetListener } from './opentsdb/telnet-listener.ts';
import { otlpRoute } from './otlp/routes.ts';
import { remoteReadRoute } from './prometheus/read-routes.ts';
import { remoteWriteRoute } from './prometheus/write-routes.ts';
import type { ProtocolServices } from './services.ts';
import { StatsdListener } from './statsd/listener.ts';
import { telegrafRoute } from './telegraf/routes.ts';

/** Ports without authentication; 0: closed. */
export interface OpenPorts {
  readonly host: string;
  readonly statsd: number;
  readonly telnet: number;
}

/** Totals since the start, for `/metrics`. */
export interface ProtocolCounts extends PointCounts {
  readonly unstoredItems: number;
}

/** The databases of the ports without authentication. */
const STATSD_DB = 'statsd';
const TELNET_DB = 'opentsdb_telnet';

/** The adapters over one coordinator. */
export class Protocols {
  readonly routes: readonly FastifyPluginAsync[];
  readonly #coordinator: Coordinator;
  readonly #services: ProtocolServices;
  readonly #listeners: (StatsdListener | TelnetListener)[] = [];
  #unstoredItems = 0;

  constructor(coordinator: Coordinator, clock: Clock, logger: Logger) {
    const log = new RateLimitedLog(logger, 'HTP', clock);
    const noteUnstored = (what: string, count: number): void => {
      if (count === 0) return;
      this.#unstoredItems += count;
      log.warn(what, `${what} are not stored: ${count} in one request`);
    };
    const services = { data: coordinator, clock, logger, noteUnstored };
    this.#coordinator = coordinator;
    this.#services = services;
    this.routes = [
      influxRoutes(services),
      remoteWriteRoute(services),
      remoteReadRoute(services),
      putRoutes(services),
      otlpRoute(services),
      telegrafRoute(services),
    ];
  }

  get counts(): ProtocolCounts {
    return { ...this.#coordinator.pointCounts, unstoredItems: this.#unstoredItems };
  }

  /** Opens the configured ports. Rejects if one is in use. */
  async listen({ host, statsd, telnet }: OpenPorts): Promise<void> {
    const shared = { ...this.#services, host, user: ROOT_USER };
    if (statsd > 0)
      await this.#open(
        'StatsD',
        host,
        new StatsdListener({ ...shared, port: statsd, db: STATSD_DB }),
      );
    if (telnet > 0)
      await this.#open(
        'OpenTSDB telnet',
        host,
        new TelnetListener({ ...shared, port: telnet, db: TELNET_DB }),
      );
  }

  /** Closes the ports, after writing the values collected so far. */
  async close(): Promise<void> {
    for (const listener of this.#listeners) await listener.close();
  }

  async #open(
    name: string,
    host: string,
    listener: StatsdListener | TelnetListener,
  ): Promise<void> {
    const port = await listener.listen();
    this.#services.logger.info(
      'HTP',
      `${name} listening on ${host}:${port}, without authentication`,
    );
    this.#listeners.push(listener);
  }
}
