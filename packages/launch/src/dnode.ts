import { writeFileSync } from 'node:fs';
import { request, type IncomingMessage } from 'node:http';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { configText } from './config-text.ts';
import { knownEndpoints, recordConfig } from './dnode-folder.ts';
import { LOOPBACK, PortOffset } from './ports.ts';
import { TaosdProcess } from './taosd-process.ts';
import type { LocalDnode, Settings } from './types.ts';

/** The user and password of a new cluster. */
export const INITIAL_LOGIN = 'root:taosdata';
const REQUEST_LIMIT_MS = 30_000;

/** What the dnodes of a cluster have in common. */
export interface DnodeOptions {
  readonly program: string;
  readonly env: NodeJS.ProcessEnv;
  readonly settings: Settings;
  /** A private folder for taos.cfg, which another start on the same data must not overwrite. */
  readonly tempDir: string;
}

/** A dnode of a local cluster, over all runs of its process. */
export class Dnode implements LocalDnode {
  readonly dir: string;
  readonly url: string;
  readonly endpoint: string;
  readonly #options: DnodeOptions;
  readonly #config: string;
  #process: TaosdProcess | undefined;
  #stopping: Promise<number | null> | undefined;
  #isClosed = false;

  constructor(dir: string, port: number, firstPort: number, options: DnodeOptions) {
    this.dir = dir;
    this.url = `http://${LOOPBACK}:${port + PortOffset.rest}`;
    this.endpoint = `${LOOPBACK}:${port}`;
    this.#options = options;
    this.#config = configText({
      fqdn: LOOPBACK,
      listenHost: LOOPBACK,
      firstEp: `${LOOPBACK}:${firstPort}`,
      postgresPort: port + PortOffset.postgres,
      // Relative, because taos.cfg cannot hold a path of more than 128 bytes.
      dataDir: 'data',
      logDir: 'log',
      ...options.settings,
      serverPort: port,
    });
  }

  get pid(): number | undefined {
    return this.#process?.isRunning === true ? this.#process.pid : undefined;
  }

  /** What taosd has said about lines of its taos.cfg that it did not take as they are. */
  get configWarnings(): string[] {
    return this.#process?.output.match(/(?<=\.cfg:\d{1,9}: ).*/gu) ?? [];
  }

  async start(): Promise<void> {
    await this.listen();
    await this.untilReady();
  }

  /** Starts the process unless it runs, and waits until it holds its data folder and its ports. */
  async listen(): Promise<void> {
    await this.#stopping;
    if (this.#isClosed) throw new Error(`the cluster of dnode ${this.endpoint} was stopped`);
    if (this.pid === undefined) {
      const { program, env, tempDir } = this.#options;
      const file = path.join(tempDir, `${path.basename(this.dir)}.cfg`);
      writeFileSync(file, this.#config);
      // Detached, it does not get the terminal's Ctrl-C, so its parent can still write then.
      const options = { cwd: this.dir, env, detached: true };
      this.#process = new TaosdProcess([program, '-c', file], options);
    }
    await this.#untilPasses('/-/healthy');
    recordConfig(this.dir, this.#config);
  }

  /** Needs no password, which may have changed in a folder that is opened again. */
  untilReady(): Promise<void> {
    return this.#untilPasses('/-/ready');
  }

  /** After a change of ports, a dnode can be ready and yet send statements to the former ones. */
  untilKnows(members: readonly Dnode[]): Promise<void> {
    return this.#process!.waitWhile(async () => {
      const known = knownEndpoints(this.dir);
      const unknown = members.find(({ endpoint }) => !known.includes(endpoint));
      return unknown && `${this.endpoint} has not heard of ${unknown.endpoint}`;
    });
  }

  /** Waits until all dnodes have reported and the mnodes are in sync, so that any dnode may fail. */
  async untilClusterIsWhole(size: number): Promise<void> {
    const settings = await this.sql('show variables');
    const [, numOfMnodes] = settings.find(([name]) => name === 'numOfMnodes')!;
    await this.#process!.waitWhile(async () => {
      const mnodes = await this.sql('show mnodes');
      if (mnodes.length < Math.min(size, Number(numOfMnodes))) return 'mnodes are missing';
      const [status] = (await this.sql('show cluster alive')).flat();
      if (status === 1) return undefined;
      return `the cluster is incomplete: ${JSON.stringify(await this.sql('show dnodes'))}`;
    });
  }

  /** Runs a statement with the initial login, and returns its rows. */
  async sql(statement: string): Promise<unknown[][]> {
    const body = await this.#send('/rest/sql?dialect=2&response_format=2', statement);
    return (JSON.parse(body) as { data: unknown[][] }).data;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    const taosd = this.#process;
    if (taosd === undefined) return;
    this.#stopping = taosd.stop(signal);
    const status = await this.#stopping;
    if (status !== null && status !== 0)
      throw new Error(`taosd stopped with ${status}, see ${this.dir}/log: ${taosd.output}`);
  }

  /** Stops it for good. */
  close(signal: NodeJS.Signals): Promise<void> {
    this.#isClosed = true;
    return this.stop(signal);
  }

  #untilPasses(check: string): Promise<void> {
    return this.#process!.waitWhile(() => this.#send(check).then(() => undefined, String));
  }

  /** Avoids `fetch` and the global agent, which the caller may have mocked or given a proxy. */
  async #send(route: string, statement?: string): Promise<string> {
    const call = request(this.url + route, {
      agent: false,
      signal: AbortSignal.timeout(REQUEST_LIMIT_MS),
      ...(statement !== undefined && { method: 'POST', auth: INITIAL_LOGIN }),
    });
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      call.on('response', resolve).on('error', reject).end(statement);
    });
    const body = await text(response);
    if (response.statusCode !== 200) throw new Error(`${statement ?? route}: ${body}`);
    return body;
  }
}
