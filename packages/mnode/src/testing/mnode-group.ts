import { TaosError, dnodeOf, seededRandom, silentLogger, type Random } from '@tdnode/common';
import {
  versionWithLevel,
  type DnodeCommands,
  type StatusResponse,
  type VnodeCommand,
  type VnodeReport,
} from '@tdnode/contracts';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { defaultMnodeConfig, type MnodeConfig } from '../config.ts';
import { openMnode, type Mnode } from '../mnode.ts';
import { MNODE_TICK_MS, type JoinMnodes, type MnodeReplication } from '../sdb/replication.ts';
import { FakeVnodes, noImages, noJobs } from './fake-vnodes.ts';
import { responseOf, rootSession, type RestResponse } from './harness.ts';

const DIR = '/data/mnode';
const REPORT_STEPS = 20;
const WORK_STEPS = 2;
/** How long `sql` looks for a leader. */
const TIMEOUT_STEPS = 400;

const config: MnodeConfig = {
  ...defaultMnodeConfig,
  placement: {
    maxVgroupsPerDb: 3,
    minTablesPerVnode: 4,
    tableIncStepPerVnode: 4,
    maxTablesPerVnode: 1000,
  },
  cluster: { ...defaultMnodeConfig.cluster, balance: 0 },
  adjustMaster: false,
};

/** Small WAL and checkpoint sizes make a few records trigger rollovers and checkpoints. */
export type Sizes = Pick<
  MnodeReplication,
  'segmentBytes' | 'checkpointAfterWalBytes' | 'inlinePageBytes'
>;

/** The state of one simulated host. */
export interface Host {
  readonly endPoint: string;
  /** 0: not joined yet. */
  id: number;
  fs: MemoryFileSystem;
  mnode: Mnode | undefined;
  isUp: boolean;
  isOpening: boolean;
  /** Set when its mnode's role has changed, so that it reports in the next step. */
  isDue: boolean;
  /** The incarnation of the process. Calls from an earlier one never complete. */
  incarnation: number;
}

interface Frame {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly at: number;
}

/**
 * Several mnodes with separate disks, on a simulated network and in virtual time. Dnodes only
 * report, and host an mnode when the leader assigns one. Vnodes are shared and always reachable.
 */
export class MnodeGroup {
  readonly vnodes = new FakeVnodes();
  readonly hosts: Host[] = [];
  readonly random: Random;
  /** Fraction of frames that are lost. */
  loss = 0;
  readonly #clock = new ManualClock();
  readonly #sizes: Sizes;
  /** Dnodes that can neither send nor receive. */
  readonly #cut = new Set<number>();
  /** Dnodes that can send but not receive. */
  readonly #incomingDropped = new Set<number>();
  #frames: Frame[] = [];
  #steps = 0;

  private constructor(seed: number, sizes: Sizes) {
    this.random = seededRandom(seed);
    this.#sizes = sizes;
  }

  /** Creates a cluster that consists of `h1:6030`, on the given disk if there is one. */
  static async found(seed: number, sizes: Sizes = {}, fs?: MemoryFileSystem): Promise<MnodeGroup> {
    const group = new MnodeGroup(seed, sizes);
    const first = group.#host('h1:6030');
    first.id = 1;
    first.fs = fs ?? first.fs;
    await group.#open(first);
    return group;
  }

  /**
   * Creates a cluster of `h1:6030` to `h<count>:6030`, with as many mnodes as `numOfMnodes` allows.
   */
  static async of(count: number, seed: number, sizes: Sizes = {}): Promise<MnodeGroup> {
    const group = await MnodeGroup.found(seed, sizes);
    for (let i = 2; i <= count; i++) await group.join(`h${i}:6030`);
    await group.until(() => group.voters.length === Math.min(count, 3));
    return group;
  }

  /** The leader, ignoring partitioned hosts. */
  get leader(): Host | undefined {
    return this.hosts.find(
      ({ id, isUp, mnode }) => isUp && mnode?.isLeader === true && !this.#cut.has(id),
    );
  }

  /** Dnodes of the voters, according to the leader's log. */
  get voters(): readonly number[] {
    return (this.leader?.mnode?.report().members?.voters ?? []).map(dnodeOf);
  }

  /** Returns the replica id of a dnode's mnode. */
  replicaId(id: number): number {
    return this.host(id).mnode!.report().replicaId;
  }

  host(id: number): Host {
    return this.hosts.find((host) => host.id === id)!;
  }

  async join(endPoint: string): Promise<Host> {
    const host = this.#host(endPoint);
    await this.sql(`create dnode '${endPoint}'`);
    await this.until(() => host.id > 0);
    return host;
  }

  /** Kills a process. Unsynced writes may be lost. */
  kill(id: number): void {
    const host = this.host(id);
    host.isUp = false;
    host.incarnation++;
    host.mnode = undefined;
    host.fs = host.fs.crash({ data: 'random', names: 'random', random: this.random });
    for (const { id: other, isUp, mnode } of this.hosts)
      if (isUp && other !== id) mnode?.peerLost(id);
  }

  /** Restarts a killed process. */
  async restart(id: number): Promise<void> {
    const host = this.host(id);
    host.isUp = true;
    if (host.fs.exists(`${DIR}/wal`)) await this.#open(host);
  }

  /** Drops all frames from and to this dnode. */
  cut(id: number): void {
    this.#cut.add(id);
  }

  /** Drops the frames to this dnode, but not those from it. */
  dropIncoming(id: number): void {
    this.#incomingDropped.add(id);
  }

  /** Whether any dnode is partitioned. */
  get isCut(): boolean {
    return this.#cut.size > 0;
  }

  /** Removes all partitions. */
  heal(): void {
    this.#cut.clear();
    this.#incomingDropped.clear();
  }

  /** Runs a statement on the leader, retrying while there is none. */
  async sql(sql: string, db?: string): Promise<RestResponse> {
    let last: RestResponse = { status: 'error', code: 828 };
    for (let i = 0; i < TIMEOUT_STEPS; i++) {
      const mnode = this.leader?.mnode;
      if (mnode !== undefined) {
        const response = await this.waitFor(responseOf(mnode, sql, { ...rootSession, db }));
        if (response === undefined) continue; // That leader never responded.
        if (response.code !== 828 && response.code !== 1) return response;
        last = response;
      }
      await this.step();
    }
    return last;
  }

  /**
   * Steps until `work` is done. Returns undefined on timeout, which means that its process died.
   */
  async waitFor<T>(work: Promise<T>): Promise<T | undefined> {
    let result: { readonly value: T } | undefined;
    let failure: unknown;
    work.then(
      (value) => (result = { value }),
      (error: unknown) => (failure = error ?? new Error('failed')),
    );
    for (let i = 0; i < TIMEOUT_STEPS / 4; i++) {
      await yieldIterations(4);
      if (result !== undefined) return result.value;
      if (failure !== undefined) throw failure;
      await this.step();
    }
    return undefined;
  }

  /** Steps until `condition` holds and returns the elapsed ms. Throws after a minute. */
  async until(condition: () => boolean): Promise<number> {
    for (let i = 0; i < 1200; i++) {
      if (condition()) return i * MNODE_TICK_MS;
      await this.step();
    }
    throw new Error('waited for a minute');
  }

  /** Advances all hosts by one tick. */
  async step(): Promise<void> {
    this.#clock.advance(MNODE_TICK_MS);
    this.#steps++;
    for (const { isUp, mnode } of this.hosts) if (isUp) mnode?.tickReplica();
    await yieldIterations(2);
    // Several hops per tick, so that responses arrive within a step, as on a real network.
    for (let hop = 0; hop < 4; hop++) {
      this.#deliver();
      await yieldIterations(2);
    }
    if (this.#steps % WORK_STEPS === 0) void this.leader?.mnode?.tick();
    for (const [i, host] of this.hosts.entries())
      if (host.isUp && (host.isDue || (this.#steps + i) % REPORT_STEPS === 0))
        await this.#report(host);
    await yieldIterations(4);
  }

  #host(endPoint: string): Host {
    const fs = new MemoryFileSystem();
    fs.makeFolder('/data');
    fs.syncAll();
    const host: Host = {
      endPoint,
      id: 0,
      fs,
      mnode: undefined,
      isUp: true,
      isOpening: false,
      isDue: false,
      incarnation: 0,
    };
    this.hosts.push(host);
    return host;
  }

  async #open(host: Host, join?: JoinMnodes): Promise<void> {
    const incarnation = ++host.incarnation;
    const isAlive = (): boolean => host.isUp && host.incarnation === incarnation;
    host.isOpening = true;
    const mnode = await openMnode({
      fs: host.fs,
      dir: DIR,
      clock: this.#clock,
      logger: silentLogger,
      vnodes: guarded(this.vnodes, isAlive),
      config,
      dnode: { id: host.id, endPoint: host.endPoint, cores: 2 },
      variables: () => [],
      commands: (dnodeId) => guarded(this.#commands(dnodeId), isAlive),
      images: noImages,
      openJobs: noJobs,
      replication: {
        random: this.random,
        send: (to, parts) => {
          if (isAlive()) this.#send(host.id, to, parts);
        },
        onRole: () => (host.isDue = true),
        ...(join === undefined ? {} : { join }),
        ...this.#sizes,
      },
    });
    host.isOpening = false;
    host.mnode = mnode;
  }

  #commands(dnodeId: number): DnodeCommands {
    return {
      ...this.vnodes.commands,
      changeMembers: async ({ change }) => this.host(dnodeId).mnode?.changeMembers(change),
    };
  }

  #send(from: number, to: number, parts: readonly Uint8Array[]): void {
    if (this.random.next() < this.loss) return;
    const bytes = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
    let at = 0;
    for (const part of parts) {
      bytes.set(part, at);
      at += part.length;
    }
    const delay = this.random.next() < 0.1 ? 1 : 0;
    this.#frames.push({ from, to, bytes, at: this.#steps + delay });
  }

  #deliver(): void {
    const ready = this.#frames.filter(({ at }) => at <= this.#steps);
    this.#frames = this.#frames.filter(({ at }) => at > this.#steps);
    for (const { from, to, bytes } of ready) {
      if (this.#cut.has(from) || this.#cut.has(to) || this.#incomingDropped.has(to)) continue;
      const host = this.hosts.find(({ id }) => id === to);
      if (host?.isUp === true) host.mnode?.receiveFrame(bytes);
    }
  }

  async #report(host: Host): Promise<void> {
    const mnode = this.leader?.mnode;
    if (mnode === undefined || this.#cut.has(host.id)) return;
    host.isDue = false;
    let response: StatusResponse | undefined;
    try {
      response = await this.waitForReport(
        mnode.onStatus({
          dnodeId: host.id,
          endPoint: host.endPoint,
          clusterId: host.id === 0 ? '' : mnode.clusterId,
          version: versionWithLevel(config.version),
          cores: 2,
          role: 0,
          load: { cpu: 0, memory: 0, disk: 0, bandwidth: 0 },
          parameters: config.cluster,
          vnodes: this.#vnodeReports(host),
        }),
      );
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
    }
    if (response !== undefined) await this.#applyResponse(host, response);
  }

  /** Returns undefined if the leader dies before it responds to the report. */
  async waitForReport<T>(work: Promise<T>): Promise<T | undefined> {
    const late = yieldIterations(40).then(() => undefined);
    return Promise.race([work, late]);
  }

  #vnodeReports({ id, mnode }: Host): VnodeReport[] {
    const own = mnode === undefined ? [] : [mnode.report()];
    const rest = { tables: 0, rows: 0, points: 0, storage: 0 };
    return own.concat(
      [...this.vnodes.vnodes.values()].flatMap(({ config: { vgId, replicas }, version }) => {
        const voters = replicas.map(({ dnodeId }) => dnodeId);
        if (!voters.includes(id)) return [];
        const members = { version: 0, voters, learners: [] };
        return [
          { vgId, replicaId: id, role: 'master' as const, term: 1, version, members, ...rest },
        ];
      }),
    );
  }

  async #applyResponse(host: Host, response: StatusResponse): Promise<void> {
    if (response.kind === 'dropped') {
      host.isUp = false;
      host.mnode = undefined;
      host.incarnation++;
    }
    if (response.kind !== 'welcome') return;
    host.id = response.dnodeId;
    const { mnodeId: replicaId } = response;
    const { mnode } = host;
    if (mnode !== undefined && mnode.report().replicaId !== replicaId) {
      host.mnode = undefined;
      await mnode.close();
      host.fs.removeFolder(DIR);
    }
    if (replicaId !== 0 && host.mnode === undefined && !host.isOpening)
      await this.#open(host, {
        replicaId,
        dnodeIds: response.mnodes.map(({ dnodeId }) => dnodeId),
      });
    for (const command of response.commands) await this.#runCommand(host.id, command);
  }

  async #runCommand(id: number, command: VnodeCommand): Promise<void> {
    const commands = this.#commands(id);
    if (command.kind === 'create') await commands.createVnode(command);
    else if (command.kind === 'alter') await commands.alterVnode(command.config);
    else await commands.dropVnode({ vgId: command.vgId as never });
  }
}

/** Wraps `target` so that calls never complete once the calling process has died. */
function guarded<T extends object>(target: T, isAlive: () => boolean): T {
  return new Proxy(target, {
    get(object, name) {
      const member: unknown = Reflect.get(object, name);
      if (typeof member !== 'function') return member;
      return (...args: readonly unknown[]): unknown =>
        isAlive() ? Reflect.apply(member, object, args) : new Promise(() => {});
    },
  });
}

async function yieldIterations(count: number): Promise<void> {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
}
