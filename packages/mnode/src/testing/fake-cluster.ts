/**
 * Fake dnodes for tests. Their replicas elect leaders, replicate and change members like real ones,
 * but without messages. Commands and their responses can be lost, and dnodes can stop and start.
 *
 * Invariants checked throughout: a vgroup's data is never discarded, an empty replica never votes
 * in a vgroup that has begun, and a member's vnode is never dropped.
 */
import {
  ErrorCode,
  TaosError,
  dnodeOf,
  isLaterIncarnation,
  incarnationOf,
  replicaIdOf,
  type Random,
  type VgId,
} from '@tdnode/common';
import {
  optionsHash,
  versionWithLevel,
  type ClusterParameters,
  type DnodeCommands,
  type DiskReport,
  type HostLoad,
  type ImageService,
  type VerificationReport,
  type MemberChange,
  type StatusResponse,
  type StatusReport,
  type VgroupMembers,
  type VnodeConfig,
  type VnodeReport,
} from '@tdnode/contracts';
import { defaultParameters } from '../cluster/parameters.ts';
import { MNODE_VGID } from '../cluster/view.ts';
import { defaultMnodeConfig } from '../config.ts';
import { FakeVnodes, noImages } from './fake-vnodes.ts';

const mnodeReplica: VnodeConfig = {
  vgId: MNODE_VGID as VgId,
  db: '',
  options: defaultMnodeConfig.dbDefaults,
  replicas: [],
};

interface FakeReplica {
  readonly id: number;
  config: VnodeConfig;
  version: number;
}

/** What all replicas of a vgroup agree on. */
interface FakeVgroup {
  members: VgroupMembers;
  term: number;
  leader: number | undefined;
  /** The last write that a majority has. */
  committed: number;
}

export class FakeDnode {
  dnodeId = 0;
  clusterId = '';
  isUp = true;
  /** Set when the mnode responded that this dnode was dropped. */
  hasExited = false;
  cores = 4;
  zone = '';
  unreachable: readonly number[] = [];
  stalledShare = 0;
  /** Set if damage has put all its vnodes out of service. */
  damage: string | undefined;
  role: 0 | 1 | 2 = 0;
  version = versionWithLevel('2.1.2.0');
  load: HostLoad = { cpu: 0, memory: 0, disk: 0, bandwidth: 0 };
  disks: readonly DiskReport[] = [];
  capacity: StatusReport['capacity'];
  memoryLimitBytes: number | undefined;
  parameters: ClusterParameters = defaultParameters;
  lastResponse: StatusResponse | undefined;
  readonly endPoint: string;
  readonly replicas = new Map<number, FakeReplica>();
  /** The vgroups that have a copy in its vnode_bak. */
  readonly dropped = new Set<number>();
  /** What its replicas report when they verify their files, and how often they began to. */
  verification: VerificationReport = { isComplete: true, percent: 100 };
  verifications = 0;
  /** How many queries read each of its vnodes. */
  runningReads = 0;

  constructor(endPoint: string) {
    this.endPoint = endPoint;
  }
}

export class FakeCluster {
  /** Whether one of two replicas counts as a majority. */
  hasArbitrator = false;
  readonly dnodes: FakeDnode[] = [];
  readonly vgroups = new Map<number, FakeVgroup>();
  /** Receives the metadata changes, with one vnode per vgroup. */
  readonly vnodes = new FakeVnodes();
  /** What the vnodes of a vgroup report as their size and stored rows, by vgId. */
  readonly loads = new Map<
    number,
    Partial<Pick<VnodeReport, 'storage' | 'rows' | 'tableMemory' | 'space' | 'usage'>>
  >();
  /** Fraction of commands that are lost. */
  lossRate = 0;
  /** Incremented at each mnode restart. Commands from an earlier generation are lost. */
  generation = 0;
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  add(endPoint: string): FakeDnode {
    const dnode = new FakeDnode(endPoint);
    this.dnodes.push(dnode);
    return dnode;
  }

  byId(dnodeId: number): FakeDnode | undefined {
    return this.dnodes.find((dnode) => dnode.dnodeId === dnodeId && dnode.isUp);
  }

  /** Returns a dnode's command interface for one generation of the mnode. */
  commandsOf(generation: number, id: number): DnodeCommands {
    const only = async <T>(call: () => Promise<T>): Promise<T> => {
      if (generation !== this.generation) throw lost('the mnode is gone');
      if (this.#random.next() < this.lossRate / 2) throw lost('lost on the way');
      const result = await call();
      if (this.#random.next() < this.lossRate / 2) throw lost('answer lost');
      return result;
    };
    return {
      createVnode: ({ config, life }) => only(() => this.createVnode(id, config, life)),
      alterVnode: (config) => only(() => this.alterVnode(id, config)),
      dropVnode: ({ vgId }) => only(() => this.dropVnode(id, vgId)),
      changeMembers: ({ vgId, change }) => only(() => this.changeMembers(id, vgId, change)),
      vnodeReport: ({ vgId }) => only(() => this.vnodeReport(id, vgId)),
      retireVnode: () => only(async () => this.#reach(id).runningReads),
    };
  }

  /** Returns the image calls of a dnode that moves use. */
  imagesOf(id: number): ImageService {
    return {
      ...noImages(),
      purge: async ({ vgId }) => void this.#reach(id).dropped.delete(vgId),
      verify: async ({ restarts }) => {
        const dnode = this.#reach(id);
        if (restarts) dnode.verifications++;
        return dnode.verification;
      },
    };
  }

  async createVnode(dnodeId: number, config: VnodeConfig, life: number): Promise<void> {
    const dnode = this.#reach(dnodeId);
    const { vgId } = config;
    const id = replicaIdOf(life, dnodeId);
    const existing = dnode.replicas.get(vgId);
    if (existing !== undefined && !isLaterIncarnation(life, incarnationOf(existing.id))) return;
    if (existing !== undefined) await this.dropVnode(dnodeId, vgId);
    if (this.#created.has(`${vgId}:${id}`)) throw new Error(`vgId:${vgId} replica ${id} forgets`);
    this.#created.add(`${vgId}:${id}`);
    let vgroup = this.vgroups.get(vgId);
    if (vgroup === undefined) {
      if (life > 0) throw new Error(`vgId:${vgId} begins with a learner`);
      const voters = config.replicas.map((replica) => replica.dnodeId).sort((a, b) => a - b);
      const members = { version: 0, voters, learners: [] };
      vgroup = { members, term: 0, leader: undefined, committed: 0 };
      this.vgroups.set(vgId, vgroup);
      await this.vnodes.create(config);
    }
    if (life === 0 && vgroup.committed > 0)
      throw new Error(`vgId:${vgId} gets an empty voter on dnode ${dnodeId}`);
    dnode.replicas.set(vgId, { id, config, version: 0 });
  }

  async alterVnode(dnodeId: number, config: VnodeConfig): Promise<void> {
    const replica = this.#reach(dnodeId).replicas.get(config.vgId);
    if (replica === undefined) throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID);
    replica.config = config;
  }

  async dropVnode(dnodeId: number, vgId: number): Promise<void> {
    const dnode = this.#reach(dnodeId);
    const vgroup = this.vgroups.get(vgId);
    const isWanted = this.vnodes.vnodes.has(vgId);
    const { voters = [], learners = [] } = vgroup?.members ?? {};
    const id = dnode.replicas.get(vgId)?.id ?? -1;
    if (isWanted && [...voters, ...learners].includes(id) && !this.dropping.has(vgId))
      throw new Error(`vgId:${vgId} loses its member on dnode ${dnodeId}`);
    if (dnode.replicas.delete(vgId)) dnode.dropped.add(vgId);
  }

  /** Vgroups whose database a test is dropping. */
  readonly dropping = new Set<number>();
  /** Every replica ever created, to check that no id is created twice. */
  readonly #created = new Set<string>();

  async changeMembers(dnodeId: number, vgId: number, change: MemberChange): Promise<void> {
    this.#reach(dnodeId);
    const vgroup = this.vgroups.get(vgId);
    if (vgroup?.leader === undefined || dnodeOf(vgroup.leader) !== dnodeId)
      throw lost(`dnode ${dnodeId} is not master of ${vgId}`);
    const { voters, learners } = vgroup.members;
    const { kind, replicaId: id } = change;
    if (kind === 'transfer') {
      const target = this.#copy(vgId, id);
      if (!voters.includes(id) || target === undefined) throw lost('no transfer target');
      target.version = vgroup.committed;
      vgroup.leader = id;
      vgroup.term++;
      return;
    }
    if (kind === 'addLearner' && !voters.includes(id) && !learners.includes(id))
      this.#put(vgId, vgroup, voters, [...learners, id]);
    if (kind === 'promote' && learners.includes(id)) this.#promote(vgId, vgroup, id);
    if (kind === 'remove' && (voters.includes(id) || learners.includes(id))) {
      if (id === vgroup.leader) throw new Error('the master removes itself');
      const others = (ids: readonly number[]): number[] => ids.filter((one) => one !== id);
      if (others(voters).length === 0) throw new Error('the last voter is removed');
      this.#put(vgId, vgroup, others(voters), others(learners));
    }
  }

  async vnodeReport(dnodeId: number, vgId: number): Promise<VnodeReport | undefined> {
    const dnode = this.#reach(dnodeId);
    return dnode.replicas.has(vgId) ? this.#report(dnode, vgId) : undefined;
  }

  /** Builds a dnode's current status report. */
  reportOf(dnode: FakeDnode): StatusReport {
    const { dnodeId, endPoint, clusterId, version, cores, role, load, disks, parameters } = dnode;
    const vnodes = [...dnode.replicas.keys()].map((vgId) => this.#report(dnode, vgId));
    // A dnode learns the cluster's feature level from the response to its first report.
    const zone = dnodeId === 0 ? {} : { zone: dnode.zone };
    return {
      ...zone,
      fitness: { unreachable: dnode.unreachable, stalledShare: dnode.stalledShare },
      dnodeId,
      endPoint,
      clusterId,
      version,
      cores,
      role,
      load,
      disks,
      ...(dnode.capacity && { capacity: dnode.capacity }),
      ...(dnode.memoryLimitBytes !== undefined && { memoryLimitBytes: dnode.memoryLimitBytes }),
      parameters,
      vnodes,
    };
  }

  /** Applies a status response to a dnode. */
  async applyResponse(dnode: FakeDnode, answer: StatusResponse): Promise<void> {
    dnode.lastResponse = answer;
    if (answer.kind === 'dropped') {
      dnode.hasExited = true;
      dnode.isUp = false;
    }
    if (answer.kind !== 'welcome') return;
    dnode.dnodeId = answer.dnodeId;
    dnode.clusterId = answer.clusterId;
    this.#applyMnodeId(dnode, answer.mnodeId);
    for (const command of answer.commands) {
      if (command.kind === 'create')
        await this.createVnode(dnode.dnodeId, command.config, command.life);
      else if (command.kind === 'alter') await this.alterVnode(dnode.dnodeId, command.config);
      else await this.dropVnode(dnode.dnodeId, command.vgId);
    }
  }

  /** Makes dnodes report the mnode's vgroup 1 too, with the first dnode as its leader. */
  replicateMnode(first: FakeDnode): void {
    const members = { version: 0, voters: [first.dnodeId], learners: [] };
    this.vgroups.set(MNODE_VGID, { members, term: 1, leader: first.dnodeId, committed: 0 });
    this.#applyMnodeId(first, first.dnodeId);
  }

  #applyMnodeId({ replicas }: FakeDnode, id: number): void {
    if (!this.vgroups.has(MNODE_VGID) || (replicas.get(MNODE_VGID)?.id ?? 0) === id) return;
    if (id === 0) replicas.delete(MNODE_VGID);
    else replicas.set(MNODE_VGID, { id, config: mnodeReplica, version: 0 });
  }

  /**
   * Advances every vgroup by one step: an election if needed, one write, and replication at varying
   * speeds.
   */
  step(): void {
    for (const [vgId, vgroup] of this.vgroups) {
      if (vgId !== MNODE_VGID && !this.vnodes.vnodes.has(vgId)) continue;
      const alive = vgroup.members.voters.filter((id) => this.#copy(vgId, id) !== undefined);
      const { length: voters } = vgroup.members.voters;
      const hasMajority = alive.length * 2 + Number(this.hasArbitrator && voters === 2) > voters;
      if (vgroup.leader !== undefined && (!alive.includes(vgroup.leader) || !hasMajority))
        vgroup.leader = undefined;
      if (!hasMajority) continue;
      if (vgroup.leader === undefined) this.#elect(vgId, vgroup, alive);
      vgroup.committed++;
      const slow = [...vgroup.members.voters, ...vgroup.members.learners];
      for (const id of slow) this.#replicate(vgId, vgroup, id);
    }
  }

  #elect(vgId: number, vgroup: FakeVgroup, alive: readonly number[]): void {
    const version = (id: number): number => this.#copy(vgId, id)!.version;
    vgroup.leader = alive.reduce((best, id) => (version(id) > version(best) ? id : best));
    vgroup.term++;
    if (version(vgroup.leader) < vgroup.committed - 1)
      throw new Error(`vgId:${vgId} loses writes: dnode ${vgroup.leader} is master`);
  }

  #replicate(vgId: number, vgroup: FakeVgroup, id: number): void {
    const replica = this.#copy(vgId, id);
    if (replica === undefined) return;
    const isLearner = vgroup.members.learners.includes(id);
    if (!isLearner || this.#random.next() < 0.4) replica.version = vgroup.committed;
    if (isLearner && this.#random.next() < 0.1) this.#promote(vgId, vgroup, id);
  }

  #promote(vgId: number, vgroup: FakeVgroup, id: number): void {
    const replica = this.#copy(vgId, id);
    if (replica === undefined || replica.version < vgroup.committed) return;
    const { voters, learners } = vgroup.members;
    const rest = learners.filter((one) => one !== id);
    this.#put(
      vgId,
      vgroup,
      [...voters, id].sort((a, b) => a - b),
      rest,
    );
  }

  #put(
    vgId: number,
    vgroup: FakeVgroup,
    voters: readonly number[],
    learners: readonly number[],
  ): void {
    vgroup.committed++;
    vgroup.members = { version: vgroup.committed, voters, learners };
    for (const id of voters) this.#replicate(vgId, vgroup, id);
  }

  #report(dnode: FakeDnode, vgId: number): VnodeReport {
    const vgroup = this.vgroups.get(vgId)!;
    const { id, config, version } = dnode.replicas.get(vgId)!;
    const isLeader = vgroup.leader === id;
    const isVoter = vgroup.members.voters.includes(id);
    const behind = isVoter || version === vgroup.committed ? 'slave' : 'syncing';
    const sizes = { tables: 0, rows: 0, points: 0, storage: 0, ...this.loads.get(vgId) };
    const common = { vgId, replicaId: id, term: vgroup.term, version, ...sizes };
    if (dnode.damage !== undefined) return { ...common, role: 'unsynced', damage: dnode.damage };
    const hash = optionsHash(config.options, config.stableKeeps);
    if (isLeader) return { ...common, role: 'master', optionsHash: hash, members: vgroup.members };
    return { ...common, role: behind, optionsHash: hash };
  }

  /** Returns the replica with this id if its dnode is up. */
  #copy(vgId: number, id: number): FakeReplica | undefined {
    const replica = this.byId(dnodeOf(id))?.replicas.get(vgId);
    return replica?.id === id ? replica : undefined;
  }

  #reach(dnodeId: number): FakeDnode {
    const dnode = this.byId(dnodeId);
    if (dnode === undefined) throw lost(`dnode ${dnodeId} is down`);
    return dnode;
  }
}

function lost(detail: string): TaosError {
  return new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL, undefined, { detail });
}
