/**
 * Starts real taosd processes from the build (`dist`) for end-to-end tests. Each has its own folder
 * and free loopback ports, and is stopped by process id.
 */
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  PortOffset,
  PortTakenError,
  TaosdProcess,
  configText,
  isListening,
  ownProgram,
  reservePorts,
  type PortBlock,
  type Settings,
} from '@tdnode/launch';
import { FIXTURE_SETTINGS, ServerClient } from '@tdnode/testkit';
import { newLogDir, readLog } from './logs.ts';
import { threadSettings } from './thread-settings.ts';

export type { Settings };

/** A client's view of a server that has a folder. */
export class Server extends ServerClient {
  /** The server's folder; taos.cfg is in its `cfg` subfolder. */
  readonly dir: string;

  constructor(port: number, dir: string) {
    super(port);
    this.dir = dir;
  }
}

/** A server process that the test owns. */
export class Taosd extends Server {
  readonly logDir: string;
  /** The `bin/taosd` of the next start. */
  program: string;
  /** Further arguments of the next start. */
  flags: readonly string[] = [];
  #settings: Settings;
  #ports: PortBlock;
  #hasServed = false;
  #process: TaosdProcess | undefined;

  constructor(settings: Settings, ports: PortBlock, program = ownProgram()) {
    super(ports.port, mkdtempSync(path.join(tmpdir(), 'tdnode-')));
    this.logDir = newLogDir(ports.port);
    symlinkSync(this.logDir, path.join(this.dir, 'log'));
    this.program = program;
    this.#settings = settings;
    this.#ports = ports;
    this.#configure();
  }

  get pid(): number {
    return this.#launched.pid;
  }

  /** What the process printed so far. */
  get output(): string {
    return this.#process?.output ?? '';
  }

  get dataDir(): string {
    return path.join(this.dir, 'data');
  }

  /** For a second `dataDir` line. */
  get secondDataDir(): string {
    return path.join(this.dir, 'second');
  }

  /**
   * Starts the process, prefixed by the `wrapper` command if given, and waits until it serves SQL.
   */
  async start(wrapper: readonly string[] = []): Promise<void> {
    this.launch(wrapper);
    await this.untilServing();
    this.#hasServed = true;
  }

  /**
   * Like `start`, but a server that has never served moves to other ports if another program took
   * its own.
   */
  async startOnFreePorts(): Promise<void> {
    try {
      await this.start();
    } catch (error) {
      if (!(error instanceof PortTakenError) || this.#hasServed) throw error;
      this.#ports.release();
      this.#ports = await reservePorts();
      this.port = this.#ports.port;
      for (const folder of [this.dataDir, this.secondDataDir])
        rmSync(folder, { recursive: true, force: true });
      this.#configure();
      await this.start();
    }
  }

  /** Starts the process without waiting for it. */
  launch(wrapper: readonly string[] = []): void {
    const words = [...wrapper, this.program, '-c', path.join(this.dir, 'cfg'), ...this.flags];
    this.#keepOutput();
    this.#process = new TaosdProcess(words);
  }

  /** Resolves once the server responds to SQL. Rejects if it exits first. */
  untilServing(): Promise<void> {
    return this.#launched.waitWhile(async () => {
      // A refused connection costs far less than a failed `fetch`.
      if (!(await isListening(this.port + PortOffset.rest))) return 'its REST port is closed';
      return this.sql('select server_status()').then(
        (answer) => (answer.status === 'succ' ? undefined : JSON.stringify(answer)),
        String,
      );
    });
  }

  /** Resolves with the exit code (null: ended by a signal) when the process has ended and `output` is complete. */
  ended(): Promise<number | null> {
    return this.#launched.ended();
  }

  /** Sends a signal and waits for the end; returns the exit code (null: ended by the signal). */
  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    return this.#process?.stop(signal) ?? null;
  }

  /** Stops the process if it runs and removes its folder, but not its log. */
  async dispose(): Promise<void> {
    await this.stop('SIGKILL');
    this.#keepOutput();
    this.#ports.release();
    rmSync(this.dir, { recursive: true, force: true });
  }

  /** Stops the process and returns the whole log. Only then can a test tell that something is not in it. */
  async finalLog(): Promise<string> {
    await this.stop();
    return readLog(this.logDir);
  }

  /** Changes taos.cfg; the next start reads it. */
  change(settings: Settings): void {
    this.#settings = { ...this.#settings, ...settings };
    this.#configure();
  }

  get #launched(): TaosdProcess {
    if (this.#process === undefined) throw new Error('taosd was never started');
    return this.#process;
  }

  /** Saves what the last process printed beside its log. */
  #keepOutput(): void {
    if (this.output !== '') appendFileSync(path.join(this.logDir, 'output'), this.output);
  }

  /** Writes taos.cfg from the test defaults and the settings that override them. */
  #configure(): void {
    const all = {
      fqdn: 'localhost',
      firstEp: `localhost:${this.port}`,
      serverPort: this.port,
      dataDir: this.dataDir,
      logDir: path.join(this.dir, 'log'),
      asyncLog: 0,
      timezone: 'UTC',
      charset: 'UTF-8',
      ...FIXTURE_SETTINGS,
      monitor: 0,
      ...threadSettings(this.#settings),
      ...('postgresHost' in this.#settings && { postgresPort: this.postgresPort }),
      ...this.#settings,
    };
    mkdirSync(path.join(this.dir, 'cfg'), { recursive: true });
    writeFileSync(path.join(this.dir, 'cfg/taos.cfg'), configText(all));
  }
}

/** A taosd with `settings` over the test defaults, not started yet. `program` replaces this checkout's build. */
export async function newTaosd(settings: Settings = {}, program?: string): Promise<Taosd> {
  return new Taosd(settings, await reservePorts(), program);
}

/** A started taosd. */
export async function startTaosd(settings: Settings = {}): Promise<Taosd> {
  const taosd = await newTaosd(settings);
  await taosd.startOnFreePorts();
  return taosd;
}
