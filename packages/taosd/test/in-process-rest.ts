import { defaultConfig, silentLogger, timeZone, type Config } from '@tdnode/common';
import { RestServer } from '@tdnode/http';
import { defaultMnodeConfig } from '@tdnode/mnode';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { coordinatorSettings, restSettings } from '../src/serving.ts';
import { postSql, type SqlResponse } from './harness.ts';
import { Server } from './stream-server.ts';

const HTTP_THREADS = 1;
const DAY_MS = 86_400_000;

/** The server in memory behind the real REST API, for tests that only send SQL. It needs no process and no build. */
export class InProcessRest {
  readonly #server: Server;
  readonly #clock: ManualClock;
  readonly #http: RestServer;
  readonly #port: number;

  /** An empty server at this build's feature level. */
  static async open(settings: Partial<Config> = {}): Promise<InProcessRest> {
    const config = { ...defaultConfig(settings), restfulRowLimit: 100_000, ...settings };
    const fs = new MemoryFileSystem();
    fs.makeFolder('/data');
    const clock = new ManualClock(Date.now());
    const server = await Server.open(fs, clock, { ...defaultMnodeConfig, dropGraceMs: DAY_MS });
    await server.enableBuildLevel();
    const coordinator = coordinatorSettings(config, HTTP_THREADS, silentLogger);
    const zone = () => timeZone(config.timezone);
    const http = new RestServer({
      ...restSettings(config, HTTP_THREADS, undefined),
      service: server.newCoordinator({ ...coordinator, clock, zone }),
      zone,
      logger: silentLogger,
      host: '127.0.0.1',
      port: 0,
    });
    return new InProcessRest(server, clock, http, await http.listen());
  }

  private constructor(server: Server, clock: ManualClock, http: RestServer, port: number) {
    this.#server = server;
    this.#clock = clock;
    this.#http = http;
    this.#port = port;
  }

  /** Sends one statement, with a later `now` than the one before. */
  sql(text: string, url = '/rest/sql'): Promise<SqlResponse> {
    this.#clock.advance(1);
    return postSql(`http://127.0.0.1:${this.#port}${url}`, text);
  }

  /** Advances the clock and runs the continuous queries that become due. */
  advance(ms: number): Promise<void> {
    return this.#server.advance(ms);
  }

  async close(): Promise<void> {
    await this.#http.close();
    await this.#server.close();
  }
}
