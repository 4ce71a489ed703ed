/**
 * Real taosd processes on separate lab hosts (scripts/netlab), each with its own name, address and
 * link on this machine. The test cannot reach the hosts over the network, so a small client on each
 * host sends the statements.
 */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Writable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { TaosdProcess, configText, ownProgram } from '@tdnode/launch';
import type { SqlResponse } from '@tdnode/testkit';
import { newLogDir } from '../logs.ts';
import { threadSettings } from '../thread-settings.ts';

const here = path.dirname(fileURLToPath(import.meta.url));
const netlab = path.resolve(here, '../../../../scripts/netlab');
const client = path.resolve(here, 'lab-client.mjs');

/** Whether network namespaces can be made here. */
export const hasLab = process.getuid?.() === 0 && spawnSync('ip', ['netns']).status === 0;

/** Hosts `hadoop1`, `hadoop2`, …. The caller must always call `dispose`. */
export class Lab {
  readonly hosts: LabHost[];
  /** The prefix of the lab's namespace names. */
  readonly name: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #dir = mkdtempSync(path.join(tmpdir(), 'tdnode-lab-'));

  constructor(name: string, size: number, settings: Record<string, string | number> = {}) {
    this.name = `${name}${process.pid}`;
    this.#env = { ...process.env, LAB: this.name };
    this.run('up', String(size));
    this.hosts = Array.from({ length: size }, (_, i) => {
      const host = `hadoop${i + 1}`;
      return new LabHost(host, path.join(this.#dir, host), this.#env, settings);
    });
  }

  /** Runs a netlab command and returns its output. */
  run(...words: readonly string[]): string {
    const { status, stdout, stderr } = spawnSync(netlab, words, {
      env: this.#env,
      encoding: 'utf8',
    });
    if (status !== 0) throw new Error(`netlab ${words.join(' ')}: ${stderr}`);
    return stdout;
  }

  async dispose(): Promise<void> {
    try {
      await Promise.all(this.hosts.map((host) => host.dispose()));
    } finally {
      this.run('down');
      rmSync(this.#dir, { recursive: true, force: true });
    }
  }
}

/** The statistics of a finished load. */
export interface LoadResult {
  readonly statements: number;
  readonly failures: readonly string[];
  /** The longest gap between two successful responses. */
  readonly longestPauseMs: number;
  /** Rows that were acknowledged. */
  readonly rows: number;
}

/** The pipes to the process on a host that sends statements. */
interface SqlClient {
  readonly stdin: Writable;
  readonly responses: AsyncIterator<string>;
}

/** One host with a taosd. */
export class LabHost {
  readonly name: string;
  readonly logDir: string;
  readonly #dir: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #clients: ChildProcess[] = [];
  #server: TaosdProcess | undefined;
  #sqlClient: SqlClient | undefined;
  /** Settles when the last queued statement has its response. */
  #lastRequest: Promise<unknown> = Promise.resolve();

  constructor(
    name: string,
    dir: string,
    env: NodeJS.ProcessEnv,
    settings: Record<string, string | number>,
  ) {
    this.name = name;
    this.#dir = dir;
    this.#env = env;
    mkdirSync(path.join(dir, 'cfg'), { recursive: true });
    this.logDir = newLogDir(name);
    symlinkSync(this.logDir, path.join(dir, 'log'));
    const all = {
      fqdn: name,
      firstEp: 'hadoop1:6030',
      serverPort: 6030,
      dataDir: path.join(dir, 'data'),
      logDir: path.join(dir, 'log'),
      asyncLog: 0,
      monitor: 0,
      timezone: 'UTC',
      charset: 'UTF-8',
      ...threadSettings(settings),
      ...settings,
    };
    writeFileSync(path.join(dir, 'cfg/taos.cfg'), configText(all));
  }

  get dataDir(): string {
    return path.join(this.#dir, 'data');
  }

  get output(): string {
    return this.#server?.output ?? '';
  }

  /** Starts taosd on this host. `netlab exec` replaces itself with it, so signals reach it. */
  launch(): void {
    const command = [netlab, 'exec', this.name, ownProgram(), '-c', path.join(this.#dir, 'cfg')];
    this.#server = new TaosdProcess(command, { env: this.#env });
  }

  get isRunning(): boolean {
    return this.#server?.isRunning === true;
  }

  /** Resolves with the exit status when taosd ends. */
  async ended(): Promise<number | null> {
    if (this.#server === undefined) throw new Error('taosd does not run');
    return this.#server.ended();
  }

  /** Sends taosd a signal and waits for it to exit. */
  async stop(signal: NodeJS.Signals): Promise<void> {
    await this.#server?.stop(signal);
  }

  /**
   * Sends a statement from this host to its own taosd. A connection failure is returned as an error
   * response.
   */
  async sql(text: string): Promise<SqlResponse> {
    const request = this.#lastRequest.then(async () => {
      this.#sqlClient ??= this.#newSqlClient();
      this.#sqlClient.stdin.write(`${JSON.stringify(text)}\n`);
      const { value, done } = await this.#sqlClient.responses.next();
      if (done === true) throw new Error(`the client on ${this.name} ended`);
      return JSON.parse(value) as SqlResponse;
    });
    this.#lastRequest = request.catch(() => undefined);
    return request;
  }

  #newSqlClient(): SqlClient {
    const { stdin, stdout } = this.start(client, 'sql');
    if (stdin === null || stdout === null) throw new Error('the client has no pipes');
    return { stdin, responses: createInterface({ input: stdout })[Symbol.asyncIterator]() };
  }

  /**
   * Starts sending statements sequentially from this host. The returned function stops the load.
   */
  load(kind: 'write' | 'read', table: string): () => Promise<LoadResult> {
    const child = this.start(client, kind, table);
    let output = '';
    child.stdout?.setEncoding('utf8').on('data', (chunk: string) => (output += chunk));
    const closed = new Promise((resolve) => child.once('close', resolve));
    return async () => {
      child.kill('SIGTERM');
      await closed;
      return JSON.parse(output) as LoadResult;
    };
  }

  /** Starts a Node.js script on this host. It is killed when the lab is disposed. */
  start(script: string, ...words: readonly string[]): ChildProcess {
    const command = ['exec', this.name, process.execPath, script, ...words];
    const child = spawn(netlab, command, { env: this.#env });
    this.#clients.push(child);
    return child;
  }

  async dispose(): Promise<void> {
    for (const child of this.#clients) child.kill('SIGKILL');
    await this.stop('SIGKILL');
  }
}
