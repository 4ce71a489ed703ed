/** A server in memory that runs continuous queries, under a clock that the test moves. */
import {
  assert,
  replaceFile,
  silentLogger,
  vectorValue,
  type Batch,
  type FileSystem,
  timeZone,
} from '@tdnode/common';
import {
  BUILD_LEVEL,
  versionWithLevel,
  type StreamProgress,
  type VnodeService,
} from '@tdnode/contracts';
import { VnodeExecutor } from '@tdnode/dnode';
import { openJobs } from '@tdnode/jobs';
import { defaultMnodeConfig, openMnode, type Mnode } from '@tdnode/mnode';
import { LineParser, timeUnitOf } from '@tdnode/protocols';
import { runFragment } from '@tdnode/query';
import { StreamRunner } from '@tdnode/streams';
import { Coordinator, type CoordinatorOptions, type SelectEnvironment } from '@tdnode/coordinator';
import { MemoryFileSystem, type ManualClock } from '@tdnode/testkit';
import { nodeScheduler, startLocalEngine, type EngineClient } from '@tdnode/vnode';

const DELAYS = { ratio: 0.1, maxMs: 20_000, firstMs: 1000, retryMs: 10_000 };
const VERSION = '2.1.2.0';

/** A server on `fs`; every open one is closed before the next is opened. */
export class Server {
  readonly progress: Map<number, StreamProgress>;
  readonly coordinator: Coordinator;
  readonly #clock: ManualClock;
  readonly #engine: EngineClient;
  readonly environment: SelectEnvironment;
  readonly #mnode: Mnode;
  readonly #runner: StreamRunner;

  static async open(
    fs: FileSystem,
    clock: ManualClock,
    config = defaultMnodeConfig,
  ): Promise<Server> {
    const engine = await startLocalEngine({
      place: { fs, dataDir: '/data', keepDropped: false },
      clock,
      logger: silentLogger,
      scheduler: nodeScheduler,
      runFragment,
      dnodeId: 1,
      segmentBytes: 16_384,
    });
    const executor = new VnodeExecutor(engine, { logger: silentLogger, clock, disks: [] });
    const progress = new Map<number, StreamProgress>();
    const mnode = await openMnode({
      openJobs,
      fs,
      dir: '/data/mnode',
      clock,
      logger: silentLogger,
      vnodes: engine.vnodes,
      commands: () => executor.commands,
      images: () => executor.images,
      config,
      dnode: { id: 1, endPoint: 'localhost:6030', cores: 2 },
      variables: () => [],
      streamRuns: progress,
    });
    return new Server(clock, engine, mnode, progress);
  }

  private constructor(
    clock: ManualClock,
    engine: EngineClient,
    mnode: Mnode,
    progress: Map<number, StreamProgress>,
  ) {
    this.progress = progress;
    this.#clock = clock;
    this.#engine = engine;
    this.#mnode = mnode;
    this.coordinator = this.newCoordinator();
    this.environment = {
      mnode,
      vnodes: engine.vnodes,
      featureLevel: () => BUILD_LEVEL,
      version: VERSION,
      keepColumnName: false,
      memoryBudgetBytes: 64 << 20,
      clock,
    };
    this.#runner = new StreamRunner({
      environment: { ...this.environment, featureLevel: () => mnode.featureLevel },
      writer: this.coordinator,
      clock,
      logger: silentLogger,
      definitions: () => mnode.streams(),
      isOn: () => true,
      finish: async ({ id }) => {
        await mnode.execute(`kill stream ${id}`, {
          user: 'root',
          db: undefined,
          timezone: 'UTC',
          dialect: 2,
        });
      },
      delays: DELAYS,
      progress: this.progress,
    });
  }

  /** Another coordinator of this server, with its own caches. */
  newCoordinator(options: Partial<CoordinatorOptions> = {}): Coordinator {
    return new Coordinator({
      mnode: this.#mnode,
      vnodes: this.#engine.vnodes,
      featureLevel: () => BUILD_LEVEL,
      clock: this.#clock,
      zone: () => timeZone('UTC'),
      dialect: 2,
      version: VERSION,
      maxSqlLength: 1 << 20,
      keepColumnName: false,
      queryMemoryBytes: 64 << 20,
      ...options,
    });
  }

  /** Runs a statement and returns its rows. */
  async sql(text: string, user = 'root'): Promise<unknown[][]> {
    const result = await this.coordinator.execute(Buffer.from(text), {
      user,
      password: '',
      pathDb: 'd',
      signal: undefined,
      clientAddress: '127.0.0.1',
    });
    if (result.kind === 'affected') return [];
    const rows: unknown[][] = [];
    for await (const batch of result.batches) rows.push(...rowsOf(batch));
    return rows;
  }

  /** Runs a query in dialect 3. */
  async query(
    text: string,
    timezone = 'UTC',
  ): Promise<{ rows: unknown[][]; warning: string | undefined }> {
    const { batches, warning } = await this.coordinator.query(text, {
      user: 'root',
      password: '',
      pathDb: 'd',
      dialect: 3,
      timezone,
      signal: undefined,
      clientAddress: '127.0.0.1',
    });
    const rows: unknown[][] = [];
    for await (const batch of batches) rows.push(...rowsOf(batch));
    return { rows, warning };
  }

  /** Writes line protocol, with times in ms. */
  async writeLines(lines: string): Promise<void> {
    const { refusals } = await this.coordinator.writePoints(
      'd',
      (batch) =>
        new LineParser().parse(Buffer.from(lines), timeUnitOf('ms')!, this.#clock.now(), batch),
      { user: 'root' },
    );
    if (refusals.length > 0) throw new Error(refusals[0]!.reason);
  }

  /** Advances the clock and runs everything that becomes due. */
  async advance(ms: number): Promise<void> {
    this.#clock.advance(ms);
    for (let i = 0; i < 4; i++) {
      this.#runner.tick();
      await this.#runner.idle();
    }
  }

  /** Starts the mnode's background work that is due. */
  tickMnode(): Promise<void> {
    return this.#mnode.tick();
  }

  /** Makes the mnode enable this build's feature level. Must precede the first vgroup. */
  async enableBuildLevel(): Promise<void> {
    const response = await this.#mnode.onStatus({
      dnodeId: 1,
      clusterId: this.#mnode.clusterId,
      endPoint: 'localhost:6030',
      version: versionWithLevel(VERSION),
      cores: 2,
      role: 0,
      load: { cpu: 0, memory: 0, disk: 0, bandwidth: 0 },
      parameters: defaultMnodeConfig.cluster,
      vnodes: [],
    });
    assert(response.kind === 'welcome' && response.featureLevel === BUILD_LEVEL, 'it is enabled');
  }

  get vnodes(): VnodeService {
    return this.#engine.vnodes;
  }

  get streams(): number {
    return this.#mnode.streams().length;
  }

  async close(): Promise<void> {
    await this.#runner.close();
    await this.#mnode.close();
    await this.#engine.close();
  }
}

/** Closes the server, and returns a copy of its files. */
export async function closeAndCopy(server: Server, fs: FileSystem): Promise<MemoryFileSystem> {
  await server.close();
  return copyFiles(fs);
}

/** Returns a copy of a server's files, as a kill would leave them. */
export function copyFiles(fs: FileSystem): MemoryFileSystem {
  assert(fs instanceof MemoryFileSystem, 'the server runs in memory');
  fs.syncAll();
  return fs.crash({ data: 'drop', names: 'drop' });
}

/** Replaces the files of vnode 2 with those of an earlier copy, and leaves the mnode's as they are. */
export function putVnodeBack(fs: FileSystem, copy: FileSystem): void {
  const root = '/data/vnode/vnode2';
  const folders = new Set(['wal', 'meta', 'tsdb', 'removed']);
  const put = (folder: string): void => {
    fs.makeFolder(folder);
    for (const name of copy.list(folder)) {
      const path = `${folder}/${name}`;
      if (folders.has(name)) put(path);
      else replaceFile(fs, path, copy.readFile(path));
    }
  };
  fs.removeFolder(root);
  put(root);
}

/** A batch as rows, with strings decoded. */
export function rowsOf(batch: Batch): unknown[][] {
  return Array.from({ length: batch.rows }, (_, row) =>
    batch.columns.map((vector) => {
      const value = vectorValue(vector, row);
      return value instanceof Uint8Array ? Buffer.from(value).toString() : value;
    }),
  );
}

/** Opens a new server with the supertable `d.m` and its child tables `a` and `b`. */
export async function openServer(
  clock: ManualClock,
  options = '',
  config = defaultMnodeConfig,
  isAtBuildLevel = false,
): Promise<{ server: Server; fs: FileSystem }> {
  const fs = new MemoryFileSystem();
  fs.makeFolder('/data');
  fs.syncAll();
  const server = await Server.open(fs, clock, config);
  if (isAtBuildLevel) await server.enableBuildLevel();
  await server.sql(`create database d ${options}`);
  await server.sql('create table m (ts timestamp, v int, f double, s nchar(8)) tags (g int)');
  await server.sql('create table a using m tags (1) b using m tags (2)');
  return { server, fs };
}

/** Like `openServer`, with this build's feature level and drops that can be undone. */
export function openCurrentServer(clock: ManualClock, options = ''): ReturnType<typeof openServer> {
  return openServer(clock, options, { ...defaultMnodeConfig, dropGraceMs: 86_400_000 }, true);
}
