import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { openFolders, type DnodeFolder } from './dnode-folder.ts';
import { Dnode, INITIAL_LOGIN } from './dnode.ts';
import { guardFolder } from './guard.ts';
import { LOOPBACK, PortOffset, reservePorts, reservePortsAt, type PortBlock } from './ports.ts';
import { PortTakenError, ownProgram } from './taosd-process.ts';
import type { LocalDnode, LocalServer, StartOptions } from './types.ts';

/** With a given `serverPort`, each further dnode adds this, as in scripts/cluster.sh. */
const PORT_STEP = 100;
const ATTEMPTS = 3;

/** The options of `start`, and those for running other builds. */
export interface ClusterOptions extends StartOptions {
  /** The `bin/taosd` of another build. */
  readonly program?: string;
  readonly env?: NodeJS.ProcessEnv;
  /** Whether a setting of which taosd only warns fails the start. */
  readonly isStrict?: boolean;
}

/** A cluster that can take more dnodes while it runs. */
export interface GrowingCluster extends LocalServer {
  /** Starts and adds dnodes until there are `count`, and returns the new ones. */
  growTo(count: number): Promise<readonly LocalDnode[]>;
}

/** Founds, opens or enlarges a cluster on loopback. A start that fails leaves no process behind. */
export async function startCluster(options: ClusterOptions): Promise<GrowingCluster> {
  for (let attempt = 1; ; attempt++) {
    const cluster = new Cluster(options);
    try {
      return await cluster.start();
    } catch (cause) {
      await cluster.stop('SIGKILL');
      if (cause instanceof PortTakenError && attempt < ATTEMPTS) continue;
      const place = options.dir === undefined ? '' : ` in ${options.dir}`;
      throw new Error(`TDnode did not start${place}: ${(cause as Error).message}`, { cause });
    }
  }
}

/** Owns what one attempt has acquired. */
class Cluster {
  /** The only folder that is ever removed. */
  readonly #tempDir = mkdtempSync(path.resolve(tmpdir(), 'tdnode-'));
  readonly #guard = guardFolder(this.#tempDir);
  readonly #options: ClusterOptions;
  readonly #blocks: PortBlock[] = [];
  #dnodes: readonly Dnode[] = [];
  #stopped: Promise<void> | undefined;

  constructor(options: ClusterOptions) {
    this.#options = options;
  }

  async start(): Promise<GrowingCluster> {
    const tempDir = this.#tempDir;
    const dir = path.resolve(this.#options.dir ?? tempDir);
    const folders = openFolders(dir, this.#options.dnodes);
    const dnodes = await this.#prepare(folders);
    const firstPort = this.#blocks[0]!.port;
    await this.#listen();
    await this.#assemble(Math.max(1, folders.filter(({ isMember }) => isMember).length));
    // Data that is about to be removed needs no flush.
    const stop = (): Promise<void> => this.stop(dir === tempDir ? 'SIGKILL' : 'SIGTERM');
    return {
      url: dnodes[0]!.url,
      urls: dnodes.map(({ url }) => url),
      postgresUrl: `postgresql://${INITIAL_LOGIN}@${LOOPBACK}:${firstPort + PortOffset.postgres}`,
      dir,
      dnodes: [...dnodes],
      growTo: (count) => this.#growInto(openFolders(dir, count)),
      stop,
      [Symbol.asyncDispose]: stop,
    };
  }

  stop(signal: NodeJS.Signals): Promise<void> {
    this.#stopped ??= this.#release(signal);
    return this.#stopped;
  }

  /** Returns a dnode, not yet started, for each of the folders that has none. */
  async #prepare(folders: readonly DnodeFolder[]): Promise<Dnode[]> {
    const { program = ownProgram(), env = process.env, settings = {} } = this.#options;
    const shared = { program, env, settings, tempDir: this.#tempDir };
    const added: Dnode[] = [];
    for (let index = this.#dnodes.length; index < folders.length; index++) {
      const block = await this.#reserve(folders, index);
      this.#blocks.push(block);
      added.push(new Dnode(folders[index]!.dir, block.port, this.#blocks[0]!.port, shared));
    }
    this.#dnodes = [...this.#dnodes, ...added];
    return added;
  }

  async #growInto(folders: readonly DnodeFolder[]): Promise<Dnode[]> {
    const memberCount = this.#dnodes.length;
    const added = await this.#prepare(folders);
    await Promise.all(added.map((dnode) => dnode.listen()));
    await this.#assemble(memberCount);
    return added;
  }

  /** A dnode keeps its ports if it can. On others, the cluster treats it as renamed. */
  async #reserve(folders: readonly DnodeFolder[], index: number): Promise<PortBlock> {
    const given = this.#options.settings?.['serverPort'];
    if (given !== undefined) {
      const port = Number(given) + index * PORT_STEP;
      const block = await reservePortsAt(port);
      if (block === undefined) throw new Error(`a port of serverPort ${port} is in use`);
      return block;
    }
    const { formerPort, isInPlace } = folders[index]!;
    // Copies of a folder look for each other on its ports, so none of them may listen there.
    const mayStay = isInPlace && formerPort !== undefined;
    const kept = mayStay ? await reservePortsAt(formerPort) : undefined;
    // Dnodes cannot swap their names.
    return kept ?? reservePorts(folders.flatMap((folder) => folder.formerPort ?? []));
  }

  /** The first dnode goes ahead: its data lock decides between two starts in one folder. */
  async #listen(): Promise<void> {
    const first = this.#dnodes[0]!;
    await first.listen();
    if (this.#options.isStrict === true && first.configWarnings.length > 0)
      throw new Error(`invalid settings: ${first.configWarnings.join('; ')}`);
    await Promise.all(this.#dnodes.slice(1).map((dnode) => dnode.listen()));
  }

  /** Waits for the dnodes that are members or found the cluster, and adds those after them. */
  async #assemble(memberCount: number): Promise<void> {
    const first = this.#dnodes[0]!;
    const members = this.#dnodes.slice(0, memberCount);
    const newcomers = this.#dnodes.slice(memberCount);
    await Promise.all(members.map((dnode) => dnode.untilKnows(members)));
    await Promise.all(members.map((dnode) => dnode.untilReady()));
    if (newcomers.length === 0) return;
    for (const { endpoint } of newcomers) await first.sql(`create dnode '${endpoint}'`);
    await Promise.all(newcomers.map((dnode) => dnode.untilReady()));
    await first.untilClusterIsWhole(this.#dnodes.length);
  }

  async #release(signal: NodeJS.Signals): Promise<void> {
    const stops = this.#dnodes.map((dnode) => dnode.close(signal));
    await Promise.allSettled(stops);
    for (const block of this.#blocks) block.release();
    await rm(this.#tempDir, { recursive: true, force: true });
    this.#guard.kill();
    // A failed shutdown is reported only now, when nothing is left behind.
    if (signal !== 'SIGKILL') await Promise.all(stops);
  }
}
