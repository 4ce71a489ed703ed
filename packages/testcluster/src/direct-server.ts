/** A single dnode under a manual clock, whose coordinator a test calls without HTTP. */
import {
  replaceFile,
  vectorValue,
  type Batch,
  type FileSystem,
  type SqlDialect,
} from '@tdnode/common';
import type { StreamProgress, VnodeService } from '@tdnode/contracts';
import type { Coordinator, CoordinatorOptions, SelectEnvironment } from '@tdnode/coordinator';
import type { Settings } from '@tdnode/launch';
import { LineParser, timeUnitOf } from '@tdnode/protocols';
import { MemoryFileSystem, type ManualClock, type Condition } from '@tdnode/testkit';
import { LocalCluster } from './cluster.ts';
import type { LocalDnode } from './local-dnode.ts';

/** Remembers the port of a disk, so that a server that is opened on it again has not moved. */
const PORT_FILE = '/etc/port';

const WAL_SEGMENT_BYTES = 16_384;

/** Its statements run as root in the database `d`, and throw their errors. */
export class DirectServer {
  readonly dnode: LocalDnode;
  readonly #cluster: LocalCluster;

  /** Opens a server on a new or used disk. `settings` are lines of taos.cfg. */
  static async open(
    fs: MemoryFileSystem,
    clock: ManualClock,
    settings: Settings = {},
  ): Promise<DirectServer> {
    const cluster = new LocalCluster({
      clock,
      walSegmentBytes: WAL_SEGMENT_BYTES,
      settings: { maxFirstStreamCompDelay: 1000, ...settings },
    });
    const port = fs.exists(PORT_FILE) ? Number(Buffer.from(fs.readFile(PORT_FILE))) : undefined;
    const dnode = await cluster.add({}, { fs, port });
    fs.makeFolder('/etc');
    replaceFile(fs, PORT_FILE, Buffer.from(String(dnode.port)));
    await dnode.start();
    await cluster.untilReady(dnode);
    return new DirectServer(cluster);
  }

  private constructor(cluster: LocalCluster) {
    this.#cluster = cluster;
    this.dnode = cluster.first;
  }

  get coordinator(): Coordinator {
    return this.dnode.core.coordinator;
  }

  get environment(): SelectEnvironment {
    return this.dnode.core.environment;
  }

  get vnodes(): VnodeService {
    return this.dnode.core.dnode.vnodes;
  }

  /** The progress of the continuous queries, by uid. */
  get progress(): Map<number, StreamProgress> {
    return this.dnode.core.streamRuns;
  }

  /** Another coordinator of this server, with its own caches, as an HTTP worker has. */
  newCoordinator(options: Partial<CoordinatorOptions> = {}): Coordinator {
    return this.dnode.newCoordinator(options);
  }

  /** Runs a statement and returns its rows. */
  async sql(text: string, user = 'root'): Promise<unknown[][]> {
    const result = await this.coordinator.execute(Buffer.from(text), {
      user,
      password: '',
      pathDb: 'd',
      dialect: undefined,
      signal: undefined,
      clientAddress: '127.0.0.1',
    });
    return result.kind === 'affected' ? [] : allRowsOf(result.batches);
  }

  /** Runs a query, by default in dialect 3. */
  async query(
    text: string,
    timezone = 'UTC',
    dialect: SqlDialect = 3,
  ): Promise<{ rows: unknown[][]; warning: string | undefined }> {
    const { batches, warning } = await this.coordinator.query(text, {
      user: 'root',
      password: '',
      pathDb: 'd',
      dialect,
      timezone,
      signal: undefined,
      clientAddress: '127.0.0.1',
    });
    return { rows: await allRowsOf(batches), warning };
  }

  /** Writes line protocol, with times in ms. */
  async writeLines(lines: string): Promise<void> {
    const nowMs = this.dnode.clock.now();
    const { refusals } = await this.coordinator.writePoints(
      'd',
      (batch) => new LineParser().parse(Buffer.from(lines), timeUnitOf('ms')!, nowMs, batch),
      { user: 'root' },
    );
    if (refusals.length > 0) throw new Error(refusals[0]!.reason);
  }

  /** Advances the clock and runs everything that is due. */
  advance(ms: number): Promise<void> {
    return this.#cluster.advance(ms);
  }

  /** Advances in steps until `condition` holds, as `until` defines that. */
  advanceUntil(stepMs: number, condition: Condition): Promise<void> {
    return this.#cluster.advanceUntil(stepMs, condition);
  }

  /** Flushes and stops. */
  async close(): Promise<void> {
    await this.dnode.stop();
    await this.#cluster.close();
  }
}

/** Opens a new server with the supertable `d.m` and its child tables `a` and `b`. `options` are those of `d`. */
export async function openWithTables(
  clock: ManualClock,
  options = '',
  settings: Settings = {},
): Promise<{ server: DirectServer; fs: MemoryFileSystem }> {
  const fs = new MemoryFileSystem();
  const server = await DirectServer.open(fs, clock, settings);
  await server.sql(`create database d ${options}`);
  await server.sql('create table m (ts timestamp, v int, f double, s nchar(8)) tags (g int)');
  await server.sql('create table a using m tags (1) b using m tags (2)');
  return { server, fs };
}

/** Closes the server, and returns a copy of its files. */
export async function closeAndCopy(
  server: DirectServer,
  fs: MemoryFileSystem,
): Promise<MemoryFileSystem> {
  await server.close();
  return copyFiles(fs);
}

/** Returns a copy of a server's files, as a kill would leave them. */
export function copyFiles(fs: MemoryFileSystem): MemoryFileSystem {
  fs.syncAll();
  return fs.crash({ data: 'drop', names: 'drop' });
}

/** Replaces the files of a vnode with those of an earlier copy, and leaves the mnode's as they are. */
export function putVnodeBack(fs: FileSystem, copy: FileSystem, vgId = 2): void {
  const root = `/data/vnode/vnode${vgId}`;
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

/** Reads a whole result. */
export async function allRowsOf(
  batches: AsyncIterable<Batch> | Iterable<Batch>,
): Promise<unknown[][]> {
  const rows: unknown[][] = [];
  for await (const batch of batches) rows.push(...rowsOf(batch));
  return rows;
}
