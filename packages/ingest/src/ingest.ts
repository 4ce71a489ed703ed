/** All doors that this package opens. */
import type { Clock, Logger } from '@tdnode/common';
import type { MnodeService, VnodeService } from '@tdnode/rpc';
import {
  ThirdGeneration,
  type SqlService,
  type WebRoute,
  type WebSocketRoute,
} from '@tdnode/taosc';
import { pingRoutes } from './influx/ping-routes.ts';
import { queryRoutes } from './influx/query-routes.ts';
import { writeRoutes } from './influx/write-routes.ts';
import { jsonPointRoutes } from './opentsdb/put-routes.ts';
import { prometheusReadRoutes } from './prometheus/read-routes.ts';
import { prometheusWriteRoutes } from './prometheus/write-routes.ts';
import { otlpRoutes } from './otlp/routes.ts';
import { telegrafRoutes } from './telegraf/routes.ts';
import { StatsdListener } from './listeners/statsd.ts';
import { TelnetListener } from './listeners/telnet.ts';
import { TaosSession } from './taos-ws/session.ts';
import { PointStore, type DoorCounts } from './store/point-store.ts';

/** What the doors work with. */
export interface IngestOptions {
  readonly mnode: MnodeService;
  readonly vnodes: VnodeService;
  readonly sql: SqlService;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly timezone: string;
  /** smlAutoCreateDB: a write makes the database that it names. */
  readonly createsDatabases: boolean;
  /** smlMaxSeries. */
  readonly maxSeries: number;
}

/** Ports without passwords; 0: closed. */
export interface OpenPorts {
  readonly host: string;
  readonly statsd: number;
  readonly telnet: number;
}

/** Databases of the ports without passwords. */
const STATSD_DB = 'statsd';
const TELNET_DB = 'opentsdb_telnet';

/** The doors of a dnode: routes for `http`, and ports of their own. */
export class Ingest {
  readonly routes: readonly WebRoute[];
  readonly sockets: readonly WebSocketRoute[];
  readonly #options: IngestOptions;
  readonly #store: PointStore;
  readonly #listeners: (StatsdListener | TelnetListener)[] = [];

  constructor(options: IngestOptions) {
    const { clock, timezone } = options;
    this.#options = options;
    this.#store = new PointStore(options);
    this.routes = [
      ...pingRoutes(),
      ...writeRoutes({ store: this.#store, clock, timezone }),
      ...queryRoutes(options),
      ...prometheusWriteRoutes(this.#store, timezone),
      ...prometheusReadRoutes(options),
      ...jsonPointRoutes(this.#store, timezone),
      ...otlpRoutes(this.#store, timezone),
      ...telegrafRoutes(this.#store, timezone),
    ];
    const { mnode, vnodes } = options;
    const sql = new ThirdGeneration(options.sql);
    const services = { mnode, vnodes, sql, store: this.#store, clock, timezone };
    this.sockets = ['/ws', '/rest/ws'].map((path) => ({
      path,
      accept: (peer) => new TaosSession(peer, services),
    }));
  }

  /** What came by all doors, for `/metrics`. */
  get counts(): DoorCounts {
    return this.#store.counts;
  }

  /** Opens the ports that are given; rejects when one is taken. */
  async listen({ host, statsd, telnet }: OpenPorts): Promise<void> {
    const { clock, logger, timezone } = this.#options;
    const session = { user: 'root', db: undefined, timezone };
    const shared = { host, store: this.#store, session, logger };
    if (statsd > 0) {
      const listener = new StatsdListener({ ...shared, port: statsd, db: STATSD_DB, clock });
      logger.info(
        'HTP',
        `StatsD listening on ${host}:${await listener.listen()}, without authentication`,
      );
      this.#listeners.push(listener);
    }
    if (telnet > 0) {
      const listener = new TelnetListener({ ...shared, port: telnet, db: TELNET_DB });
      logger.info(
        'HTP',
        `OpenTSDB telnet listening on ${host}:${await listener.listen()}, without authentication`,
      );
      this.#listeners.push(listener);
    }
  }

  /** Closes the ports; what was collected is written first. */
  async close(): Promise<void> {
    for (const listener of this.#listeners) await listener.close();
    this.#store.close();
  }
}
