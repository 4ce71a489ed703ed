import {
  ReloadableRemotes,
  assert,
  describeProblem,
  parseConfig,
  type Clock,
  type LoadedConfig,
} from '@tdnode/common';
import { Coordinator, type CoordinatorOptions } from '@tdnode/coordinator';
import { PortOffset, configText, type Settings } from '@tdnode/launch';
import { openServer, startupMessage, type Core, type Server } from '@tdnode/server';
import {
  FIXTURE_SETTINGS,
  MemoryFileSystem,
  ServerClient,
  SlowDisk,
  until,
  type CrashOptions,
} from '@tdnode/testkit';
import { ClientSockets } from './client-sockets.ts';
import { DnodeClock } from './dnode-clock.ts';
import { localPlatform } from './local-platform.ts';
import { MemoryLog } from './memory-log.ts';
import type { Network } from './network.ts';

const HOST = { fqdn: 'localhost', timezone: 'UTC', locale: 'C.UTF-8' };

/** What lives from one start to the next stop or kill. */
interface Run {
  readonly server: Server;
  readonly clock: DnodeClock;
  readonly sockets: ClientSockets;
  readonly disk: SlowDisk<MemoryFileSystem> | undefined;
}

/** The parts that a dnode gets from its cluster. */
export interface DnodeParts {
  readonly port: number;
  readonly clock: Clock;
  readonly network: Network;
  readonly walSegmentBytes: number | undefined;
  readonly hasSlowDisk: boolean;
  readonly fs?: MemoryFileSystem | undefined;
}

/** A dnode of a `TestCluster`: the server of `openServer`, on this thread and on a disk in memory. */
export class LocalDnode extends ServerClient {
  readonly log: MemoryLog;
  readonly clock: Clock;
  /** The disk of the next start. A kill replaces it with a copy. */
  fs: MemoryFileSystem;
  /** How long a background sync takes, if the cluster `hasSlowDisks`. */
  syncMs = 0;
  /** How long the journal waits for further records before a sync. That of `taosd` waits up to 10 ms. */
  gatherMs = 0;
  /** By how much this host's wall clock is ahead of the cluster's. A change makes it step. */
  clockAheadMs = 0;
  readonly #hasSlowDisk: boolean;
  readonly #network: Network;
  readonly #walSegmentBytes: number | undefined;
  #settings: Settings;
  #run: Run | undefined;
  #ending: Promise<void> = Promise.resolve();

  /** `settings` are lines of taos.cfg. */
  constructor(settings: Settings, parts: DnodeParts) {
    const { port, clock, network, walSegmentBytes, fs } = parts;
    super(port);
    this.log = new MemoryLog(clock);
    this.clock = clock;
    this.fs = fs ?? new MemoryFileSystem();
    this.#hasSlowDisk = parts.hasSlowDisk;
    this.#network = network;
    this.#walSegmentBytes = walSegmentBytes;
    this.#settings = settings;
  }

  get isRunning(): boolean {
    return this.#run !== undefined;
  }

  /** The parts of the running server. */
  get core(): Core {
    assert(this.#run !== undefined, 'the dnode is running');
    return this.#run.server.core;
  }

  /** Another coordinator of this dnode, with its own caches, as an HTTP worker has. */
  newCoordinator(options: Partial<CoordinatorOptions> = {}): Coordinator {
    return new Coordinator({ ...this.core.coordinatorOptions, ...options });
  }

  /** Changes taos.cfg. The next start reads it, and `reload` its brokers and targets. */
  change(settings: Settings): void {
    this.#settings = { ...this.#settings, ...settings };
  }

  /** Takes the brokers and targets of the changed taos.cfg, as at SIGHUP. */
  reload(): void {
    this.core.remotes.replace(this.#file().config);
  }

  /** Resolves when the ports are open. The dnode may not have joined its cluster by then. */
  async start(): Promise<void> {
    assert(this.#run === undefined, 'the dnode is not running');
    await this.#ending;
    const { config, set } = this.#file();
    const clock = new DnodeClock(this.clock, () => this.clockAheadMs);
    const sockets = new ClientSockets(Object.values(PortOffset).map((one) => this.port + one));
    this.#network.setUnplugged(this.port, false);
    const disk = this.#hasSlowDisk ? this.#openSlowDisk() : undefined;
    const platform = localPlatform(config, {
      fs: disk?.fs ?? this.fs,
      clock,
      log: this.log,
      remotes: new ReloadableRemotes(config),
      fileParameters: set,
      route: this.#network.routeFrom(this.port),
      walSegmentBytes: this.#walSegmentBytes,
      gatherMs: () => this.gatherMs,
    });
    try {
      this.#run = { server: await openServer(config, platform), clock, sockets, disk };
    } catch (error) {
      clock.end();
      sockets.close();
      throw error;
    }
    void this.#stopWhenTold(this.#run);
  }

  /** Starts, and resolves once the dnode serves SQL. */
  async startServing(): Promise<void> {
    await this.start();
    await until(async () => (await this.sql('select server_status()')).status === 'succ');
  }

  /** Stops as at SIGTERM. Does nothing if the dnode is not running. */
  stop(): Promise<void> {
    const run = this.#run;
    this.#run = undefined;
    if (run !== undefined) this.#ending = end(run);
    return this.#ending;
  }

  /**
   * Stops as at SIGKILL: the next start finds the files as they are now, and no client or dnode hears
   * of this server again. Its shutdown then only frees the ports, on a disk that is thrown away.
   * Other `losses` make it a power failure.
   */
  kill(losses: CrashOptions = { data: 'keep', names: 'keep' }): Promise<void> {
    if (this.#run !== undefined) {
      this.fs = this.fs.crash(losses);
      this.#network.setUnplugged(this.port, true);
      this.#run.sockets.reset();
    }
    return this.stop();
  }

  /** Stops the server's timers, or lets them run again. `LocalCluster.setLink` can hold its packets too. */
  setPaused(isPaused: boolean): void {
    if (isPaused) this.#run?.clock.pause();
    else this.#run?.clock.resume();
  }

  /** Empties the system's cache of files, if the cluster `hasSlowDisks`. */
  evictFiles(): void {
    this.#run?.disk?.evictAll();
  }

  #openSlowDisk(): SlowDisk<MemoryFileSystem> {
    this.fs.later = (work) => void this.clock.after(this.syncMs, work);
    return new SlowDisk(this.fs, { isAutomatic: true });
  }

  async #stopWhenTold(run: Run): Promise<void> {
    const { dropped, lost } = run.server;
    this.log.error('DND', await Promise.race([dropped, lost.then(startupMessage)]));
    if (this.#run === run) await this.stop();
  }

  /** Throws if taos.cfg has a line that a server would refuse or ignore. */
  #file(): Pick<LoadedConfig, 'config' | 'set'> {
    const text = configText({
      fqdn: HOST.fqdn,
      firstEp: `${HOST.fqdn}:${this.port}`,
      serverPort: this.port,
      listenHost: '127.0.0.1',
      dataDir: '/data',
      logDir: '/log',
      ...FIXTURE_SETTINGS,
      monitor: 0,
      httpWorkers: 1,
      ...('postgresHost' in this.#settings && { postgresPort: this.postgresPort }),
      ...this.#settings,
    });
    const { config, set, problems } = parseConfig(text, 'taos.cfg', HOST);
    if (problems.length > 0) throw new Error(problems.map(describeProblem).join('\n'));
    return { config, set };
  }
}

async function end({ server, clock, sockets }: Run): Promise<void> {
  try {
    await server.stop();
  } finally {
    clock.end();
    sockets.close();
  }
}
