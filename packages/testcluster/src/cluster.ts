import { reservePorts, reservePortsAt, type PortBlock, type Settings } from '@tdnode/launch';
import {
  FastClock,
  closeAfterFile,
  endPoint,
  sql,
  until,
  repeatUntil,
  type MemoryFileSystem,
  type TestClock,
  type Condition,
  dnodeState,
  type DnodeState,
} from '@tdnode/testkit';
import { TestRunner, expect, onTestFailed, onTestFinished } from 'vitest';
import { watchForBugs } from './bug-watch.ts';
import { LocalDnode } from './local-dnode.ts';
import { Network } from './network.ts';
import type { LinkState } from './passage.ts';
import { passTime } from './passing-time.ts';

const PRINTED_LINES = 25;

/** The options of `startCluster`. */
export interface ClusterOptions {
  /** Default: 1. */
  readonly dnodes?: number;
  /** The feature level at which the cluster stays. Default: this build's. */
  readonly level?: number;
  /** Lines of every dnode's taos.cfg. */
  readonly settings?: Settings;
  /** Default: a new `FastClock`. A `ManualClock` suits only a single dnode, since it stops heartbeats. */
  readonly clock?: TestClock;
  /** Small segments let a few rows outgrow the retained WAL. Default: those of `taosd`. */
  readonly walSegmentBytes?: number;
  /** Whether syncs and uncached reads end in the background, as in `taosd`. Default: all are done at once. */
  readonly hasSlowDisks?: boolean;
}

/** A disk from an earlier dnode, and the port that it had. */
export interface UsedDisk {
  readonly fs: MemoryFileSystem;
  readonly port: number | undefined;
}

/** Dnodes in this process, with one clock, and links between them that can be cut. */
export class LocalCluster {
  readonly dnodes: LocalDnode[] = [];
  readonly clock: TestClock;
  readonly #settings: Settings;
  readonly #walSegmentBytes: number | undefined;
  readonly #hasSlowDisks: boolean;
  readonly #network = new Network();
  readonly #ports: PortBlock[] = [];
  readonly #endBugWatch = watchForBugs();
  readonly #forget = closeAfterFile(() => this.close());
  #closing: Promise<void> | undefined;

  /** It has no dnode yet, and is closed after the file's last test at the latest. */
  constructor(options: Omit<ClusterOptions, 'dnodes'> = {}) {
    const { level, settings, clock = new FastClock() } = options;
    this.#walSegmentBytes = options.walSegmentBytes;
    this.#hasSlowDisks = options.hasSlowDisks ?? false;
    this.clock = clock;
    this.#settings = { ...(level !== undefined && { maxFeatureLevel: level }), ...settings };
  }

  /** The dnode that founded the cluster. */
  get first(): LocalDnode {
    const [first] = this.dnodes;
    if (first === undefined) throw new Error('the cluster has no dnode yet');
    return first;
  }

  /** Adds a dnode with the cluster's settings and its own, without starting it. The first one will found the cluster. */
  async add(settings: Settings = {}, disk?: UsedDisk): Promise<LocalDnode> {
    const former = disk?.port === undefined ? undefined : await reservePortsAt(disk.port);
    const ports = former ?? (await reservePorts());
    this.#ports.push(ports);
    await this.#network.add(ports.port);
    const firstEp = this.dnodes.length === 0 ? {} : { firstEp: endPoint(this.first) };
    const parts = {
      port: ports.port,
      clock: this.clock,
      network: this.#network,
      walSegmentBytes: this.#walSegmentBytes,
      hasSlowDisk: this.#hasSlowDisks,
      fs: disk?.fs,
    };
    const dnode = new LocalDnode({ ...firstEp, ...this.#settings, ...settings }, parts);
    this.dnodes.push(dnode);
    return dnode;
  }

  /** Adds and starts a dnode, and waits until it has joined. */
  async join(settings: Settings = {}): Promise<LocalDnode> {
    const dnode = await this.add(settings);
    if (dnode !== this.first) await sql(this.first, `create dnode '${endPoint(dnode)}'`);
    await dnode.start();
    await this.untilReady(dnode);
    return dnode;
  }

  /** Resolves once the mnode leader has heard from a dnode that runs, and that dnode knows it. */
  untilReady(dnode: LocalDnode): Promise<void> {
    return until(() => expect(dnode.core.dnode.health().isOnline).toBe(true));
  }

  /** The dnode as `show dnodes` on the first one prints it. */
  stateOf(dnode: LocalDnode): Promise<DnodeState | undefined> {
    return dnodeState(this.first, dnode);
  }

  /** Lets `ms` pass, and resolves when the dnodes have done what became due. */
  advance(ms: number): Promise<void> {
    return passTime(this.clock, ms);
  }

  /** Lets time pass in steps until `condition` holds, as `until` defines that. */
  advanceUntil(stepMs: number, condition: Condition): Promise<void> {
    return repeatUntil(condition, () => this.advance(stepMs));
  }

  /** Lets the dnodes so far reach a program on a port of loopback, such as an arbitrator. */
  connectTo(port: number): Promise<void> {
    return this.#network.addProgram(port);
  }

  /** Breaks the connections between two dnodes, and refuses new ones until `heal`. Clients still reach both. */
  cut(a: LocalDnode, b: LocalDnode): void {
    this.#network.setCut(a.port, b.port, true);
  }

  heal(a: LocalDnode, b: LocalDnode): void {
    this.#network.setCut(a.port, b.port, false);
  }

  /** Silences, delays or restores the packets in one direction. Unlike `cut`, it tells neither end. */
  setLink(from: LocalDnode, to: LocalDnode, state: LinkState): void {
    this.#network.setLink(from.port, to.port, state);
  }

  /** The end of each dnode's log. */
  lastLogLines(): string {
    const linesOf = (dnode: LocalDnode): string[] => dnode.log.lines.slice(-PRINTED_LINES);
    return this.dnodes
      .flatMap((one) => [`==> ${endPoint(one)} <==`, ...linesOf(one), ''])
      .join('\n');
  }

  /** Stops all dnodes. Rejects if a server in this process has reported a bug. */
  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  async #close(): Promise<void> {
    this.#forget();
    try {
      await Promise.all(this.dnodes.map((dnode) => dnode.kill()));
    } finally {
      this.#network.close();
      for (const ports of this.#ports) ports.release();
      this.#endBugWatch();
    }
  }
}

/** Starts a cluster. One that a test starts ends with that test, and prints its logs if the test fails. */
export async function startCluster(options: ClusterOptions = {}): Promise<LocalCluster> {
  const cluster = new LocalCluster(options);
  if (TestRunner.getCurrentTest() !== undefined) {
    onTestFinished(() => cluster.close());
    onTestFailed(() => void process.stderr.write(cluster.lastLogLines()));
  }
  for (let i = 0; i < (options.dnodes ?? 1); i++) await cluster.join();
  await untilMnodesRun(cluster);
  return cluster;
}

/** Dnodes join here before the leader has given them mnodes, which would move the vgroups that a test has just placed. */
async function untilMnodesRun({ dnodes }: LocalCluster): Promise<void> {
  const [first, second] = dnodes;
  if (first === undefined || second === undefined) return;
  const wanted = Math.min(dnodes.length, first.core.config.numOfMnodes);
  await until(async () => {
    const roles = (await first.sql('show mnodes')).data?.map(([, , role]) => role) ?? [];
    expect(roles.filter((role) => role === 'master' || role === 'slave')).toHaveLength(wanted);
  });
}

/** Starts a cluster of one dnode, and returns that dnode. */
export async function startDnode(settings: Settings = {}, clock?: TestClock): Promise<LocalDnode> {
  return (await startCluster({ settings, ...(clock && { clock }) })).first;
}
