/** A test harness with an mnode on the first of several fake dnodes, in virtual time. */
import { ErrorCode, TaosError, seededRandom, silentLogger } from '@tdnode/common';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import type { Ping } from '../cluster/prober.ts';
import { defaultMnodeConfig, type MnodeConfig } from '../config.ts';
import type { Context } from '../context.ts';
import { openMnode, type Mnode } from '../mnode.ts';
import { FakeCluster, type FakeDnode } from './fake-cluster.ts';
import { noJobs } from './fake-vnodes.ts';
import { responseOf, type RestResponse } from './harness.ts';

/** Interval of `Mnode.tick`. */
const TICK_MS = 100;
const REPORT_TICKS = 10;

/** Settings that give each table its own vgroup. */
export const oneTableEach = {
  placement: {
    ...defaultMnodeConfig.placement,
    minTablesPerVnode: 1,
    tableIncStepPerVnode: 1,
    maxVgroupsPerDb: 64,
  },
};

export class ClusterHarness {
  readonly cluster: FakeCluster;
  readonly clock = new ManualClock();
  readonly first: FakeDnode;
  /** The current mnode's, as its jobs get it. */
  context!: Context;
  mnode!: Mnode;
  /** Since when the arbitrator has been connected. */
  arbitratorSince: number | undefined;
  /** Dnodes whose replication port is unreachable. */
  readonly cutOff = new Set<number>();
  /** How silent dnodes respond to a probe. If undefined, they are unreachable. */
  ping: Ping | undefined;
  readonly #fs = new MemoryFileSystem();
  readonly #config: MnodeConfig;
  #ticks = 0;

  private constructor(seed: number, config: MnodeConfig) {
    this.cluster = new FakeCluster(seededRandom(seed));
    this.first = this.cluster.add('h1:6030');
    this.first.parameters = config.cluster;
    this.#config = config;
  }

  /** Opens a cluster that consists of `h1:6030`. `version` is what that dnode reports. */
  static async open(
    seed = 1,
    config: Partial<MnodeConfig> = {},
    version?: string,
  ): Promise<ClusterHarness> {
    const harness = new ClusterHarness(seed, { ...defaultMnodeConfig, ...config });
    harness.first.version = version ?? harness.first.version;
    await harness.restartMnode();
    harness.first.dnodeId = 1;
    harness.first.clusterId = harness.mnode.clusterId;
    await harness.run(1);
    return harness;
  }

  /** Abandons the mnode, as `kill -9` would, and opens a new one on the same files. */
  async restartMnode(): Promise<void> {
    const generation = ++this.cluster.generation;
    this.mnode = await openMnode({
      fs: this.#fs,
      dir: '/data/mnode',
      clock: this.clock,
      logger: silentLogger,
      vnodes: this.cluster.vnodes,
      config: this.#config,
      dnode: { id: 1, endPoint: this.first.endPoint, cores: this.first.cores },
      variables: () => [],
      arbitratorSince: () => this.arbitratorSince,
      isConnected: (dnodeId) => !this.cutOff.has(dnodeId),
      ping: (endPoint) => (this.ping ?? silent)(endPoint),
      commands: (dnodeId) => this.cluster.commandsOf(generation, dnodeId),
      images: (dnodeId) => this.cluster.imagesOf(dnodeId),
      openJobs: (context) => {
        this.context = context;
        return noJobs();
      },
    });
  }

  /** Adds a dnode by SQL, starts it, and waits until it has joined. */
  async join(endPoint: string, change: (dnode: FakeDnode) => void = () => {}): Promise<FakeDnode> {
    const dnode = this.cluster.add(endPoint);
    dnode.parameters = this.#config.cluster;
    change(dnode);
    await this.sql(`create dnode '${endPoint}'`);
    await this.run(2);
    return dnode;
  }

  /** Advances virtual time by `seconds`, calling `each` before every tick. */
  async run(seconds: number, each: () => void | Promise<void> = () => {}): Promise<void> {
    for (let i = 0; i < (seconds * 1000) / TICK_MS; i++) {
      await each();
      this.clock.advance(TICK_MS);
      this.cluster.step();
      this.#ticks++;
      for (const [index, dnode] of this.cluster.dnodes.entries())
        if (dnode.isUp && (this.#ticks + index) % REPORT_TICKS === 0) await this.report(dnode);
      await this.mnode.tick();
      await drainEventLoop();
    }
  }

  /** Sends one status report and applies the response. */
  async report(dnode: FakeDnode): Promise<void> {
    await this.cluster.applyResponse(
      dnode,
      await this.mnode.onStatus(this.cluster.reportOf(dnode)),
    );
  }

  /** Runs a statement that must succeed, and returns its rows. */
  async sql(sql: string, db?: string): Promise<readonly (readonly unknown[])[]> {
    const responseTo = await this.responseTo(sql, db);
    if (responseTo.status === 'error')
      throw new Error(`${sql}: ${responseTo.code} ${responseTo.desc}`);
    return responseTo.data ?? [];
  }

  responseTo(sql: string, db?: string): Promise<RestResponse> {
    return responseOf(this.mnode, sql, { user: 'root', db, timezone: 'UTC', dialect: 2 });
  }

  /** Creates a database with `vgroups` vgroups and one table in each. */
  async fill(db: string, vgroups: number, options = ''): Promise<void> {
    await this.sql(`create database ${db} ${options}`);
    await this.sql('create table s (ts timestamp, v int) tags (g int)', db);
    for (let i = 0; i < vgroups; i++) await this.sql(`create table t${i} using s tags (${i})`, db);
  }

  /** Returns the vnode count per dnode according to `show dnodes`. */
  async vnodes(): Promise<Record<string, number>> {
    const rows = await this.sql('show dnodes');
    return Object.fromEntries(rows.map(([id, , vnodes]) => [String(id), Number(vnodes)]));
  }

  /** Returns the actual vnode count per dnode. */
  copies(): Record<string, number> {
    return Object.fromEntries(
      this.cluster.dnodes.map(({ dnodeId, replicas }) => [
        String(dnodeId),
        replicas.size - (replicas.has(1) ? 1 : 0),
      ]),
    );
  }
}

const silent: Ping = async (endPoint) => {
  throw new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail: endPoint });
};

/** Yields enough event loop iterations for fsyncs and the steps that follow them. */
async function drainEventLoop(): Promise<void> {
  for (let i = 0; i < 12; i++) await new Promise((resolve) => setImmediate(resolve));
}
