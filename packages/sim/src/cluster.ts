/**
 * A simulated vgroup: hosts, an arbitrator perhaps, the network between them, virtual time, clients. What happens
 * is decided by one seed; checkers look after every step. `faults.ts` says what goes wrong.
 */
import { seededRandom, type Random } from '@tdnode/common';
import { ARBITRATOR, replicas, type Config, type ConfigChange, type ReplicaId } from '@tdnode/sync';
import { ArbitratorNode } from './arbitrator-node.ts';
import { Checkers } from './checkers.ts';
import { Claims } from './claims.ts';
import { EventQueue } from './events.ts';
import { FileDamage } from './file-damage.ts';
import { History, type Operation, type Removal } from './history.ts';
import { isFull } from './meters.ts';
import { drawGroup, type Group } from './group.ts';
import { SimNetwork } from './network.ts';
import { SimNode, type End } from './node.ts';
import { TICK_MS } from './process.ts';
import type { Trace } from './trace.ts';

/** Time between two clients' writes, ms: one of these a seed. Where little is written, more time passes. */
const WRITE_MS = [12, 30, 80] as const;
const BATCH_MAX = 3;
/** How many clients' writes take something away that is there. */
const REMOVAL_SHARE = 0.08;
/** Promises that stand between an mnode's answer and its client. */
const ANSWER_TURNS = 6;
/** Bytes of the values: half of the groups have few lengths, so that old bytes may look like records again. */
const VALUE_BYTES = [
  [8, 16],
  [8, 16, 40, 64, 96, 120],
] as const;

/** Moments at which processes mostly go down, to come back at once: what they have just said must still hold. */
export interface Dangers {
  /** After a vote. */
  readonly voting: boolean;
  /** Soon after becoming master. */
  readonly leading: boolean;
}

/** Going down has nothing to do with elections. */
export const NO_DANGERS: Dangers = { voting: false, leading: false };
/** How long a master lives where that is dangerous, ms, and then stays away. */
const REIGN_MS = 80;

/** How a seed is run. */
export interface SeedOptions {
  /** Hears what the cores are told and answer. */
  readonly trace?: Trace | undefined;
}

/** See the head of this file. */
export class Cluster {
  readonly random: Random;
  readonly queue = new EventQueue();
  readonly history = new History();
  readonly group: Group;
  readonly network: SimNetwork;
  readonly checkers: Checkers;
  readonly claims = new Claims((id) => this.nodes.get(id)?.replica);
  readonly nodes = new Map<ReplicaId, SimNode>();
  readonly arbitrator: ArbitratorNode | undefined;
  /** Whether clients write. */
  isWriting = true;
  dangers = NO_DANGERS;
  /** Whether the hosts are told of an arbitrator, once faults have stopped. */
  readonly hasArbitrator: boolean;
  /** Whether what hosts are told is the same at every start. */
  isConfigurationSteady: boolean;
  readonly #options: SeedOptions;
  /** Members that were asked to go, whether or not they have gone yet. */
  readonly leaving = new Set<ReplicaId>();
  /** A file that has rotted and was not noticed yet. */
  rotten: { readonly node: SimNode; readonly isLeft: () => boolean } | undefined;
  readonly damage: FileDamage = new FileDamage(this);
  readonly #valueBytes: readonly number[];
  readonly #writeMs: number;
  #nextId: number;

  constructor(seed: number, options: SeedOptions = {}) {
    this.#options = options;
    this.random = seededRandom(seed);
    this.group = drawGroup(this.random);
    this.#valueBytes = VALUE_BYTES[Math.floor(this.random.next() * 2)]!;
    this.#writeMs = this.group.isRestless ? WRITE_MS[0] : this.pick(WRITE_MS)!;
    this.network = new SimNetwork(
      this.random,
      () => this.queue.now,
      (delay, deliver) => this.queue.after(delay, deliver),
      (to, frame) => this.#deliver(to, frame),
    );
    this.checkers = new Checkers(this.history, this.group.style);
    const { voters, arbitrator } = this.group.config;
    const isChanging = this.group.isArbitratorChanging;
    this.isConfigurationSteady = !isChanging;
    this.hasArbitrator = isChanging ? this.random.next() < 0.5 : arbitrator;
    const { electionTicks } = this.group.style;
    if (arbitrator || isChanging)
      this.arbitrator = new ArbitratorNode(this.random, electionTicks, this.#send);
    for (const id of voters) this.addNode(id, this.group.config);
    this.#nextId = voters.length + 1;
    if (this.arbitrator !== undefined) this.#tickArbitrator();
    this.#write();
  }

  /** A new host, with nothing on its disk but what the group was made with. */
  addNode(id: ReplicaId, config: Config): SimNode {
    const { random, history, group } = this;
    const { trace } = this.#options;
    const services = {
      clock: this.queue.clock,
      random,
      history,
      machine: group.machine,
      style: group.style,
      send: this.#send,
      started: (begun: SimNode) => this.#tick(begun),
      tellLater: this.#tellLater,
      hasArbitrator: () => this.#tellsArbitrator(),
      trace,
      claims: this.claims,
    };
    const node = new SimNode(id, services, config);
    this.nodes.set(id, node);
    node.start();
    return node;
  }

  /** Masters, as they see themselves. */
  get masters(): SimNode[] {
    return [...this.nodes.values()].filter((node) => node.replica?.role === 'master');
  }

  /** The master of the highest term. */
  get master(): SimNode | undefined {
    let best: SimNode | undefined;
    for (const node of this.nodes.values()) {
      const { replica } = node;
      if (replica?.role === 'master' && !(replica.term <= (best?.replica!.term ?? -1))) best = node;
    }
    return best;
  }

  /**
   * Drops the replicas that are out of the group for good, as the mnode does: only those whose host is up. Others come
   * back, know nothing of it, and are dropped later. A copy that is lost leaves the group, and another host gets one.
   */
  sweep(): void {
    const { master } = this;
    const replica = master?.replica;
    if (replica === undefined || replica.term !== this.history.masters.at(-1)?.term) return;
    const { version, config } = replica.config;
    if (replica.commit < version || replica.termOf(replica.commit) !== replica.term) return;
    const members = replicas(config);
    const lost = [...this.nodes.values()].filter(({ isLost }) => isLost);
    for (const [id, { isUp }] of this.nodes)
      if (isUp && !members.includes(id)) this.nodes.delete(id);
    for (const { id } of lost) {
      if (members.includes(id)) this.change(master!, { kind: 'remove', id });
      else this.#replace(master!, id);
    }
  }

  #replace(master: SimNode, lost: ReplicaId): void {
    this.nodes.delete(lost);
    this.addMember(master);
  }

  /** A new host gets a copy. */
  addMember(master: SimNode): void {
    const id = this.#nextId++;
    const { voters } = this.group.config;
    const { arbitrator } = master.replica!.config.config;
    this.addNode(id, { voters, learners: [id], arbitrator });
    this.change(master, { kind: 'addLearner', id });
  }

  /** Asks a master for other members; it may refuse. */
  change(master: SimNode, change: ConfigChange): void {
    if (change.kind === 'remove') this.leaving.add(change.id);
    this.act(master, () => master.act((process) => process.change(change), true));
  }

  /**
   * All hosts lose their power at once, and come back one after the other. Where answers do not wait for the disk, the newest
   * are lost with it, and older ones are not.
   */
  blackout(downMs: number): void {
    const { history, group } = this;
    if (group.style.durability === 'written') {
      history.forgive(Math.min(...[...this.nodes.values()].map((node) => node.syncedUntil)));
      this.checkers.noteBlackout();
    }
    history.counts.blackouts++;
    this.network.loseAll();
    this.arbitrator?.crash();
    this.queue.after(downMs, () => this.arbitrator?.start());
    for (const node of this.nodes.values())
      this.crash(node, downMs * (0.5 + this.random.next()), 'power');
  }

  /** Any of them, by luck. */
  pick<T>(from: readonly T[]): T | undefined {
    return from[Math.floor(this.random.next() * from.length)];
  }

  /** A process or its host goes, and comes back after `downMs`. */
  crash(node: SimNode, downMs: number, end?: End): void {
    node.crash(end);
    this.#gone(node, downMs);
  }

  /** A process closes what it has open and ends; it comes back after `downMs`. */
  stop(node: SimNode, downMs: number): void {
    node.stop();
    this.#gone(node, downMs);
  }

  #gone(node: SimNode, downMs: number): void {
    for (const other of this.nodes.values())
      if (other !== node && this.random.next() < 0.5) this.#tellLost(other.id, node.id);
    if (downMs < Infinity) this.queue.after(downMs, () => this.restart(node));
  }

  /** The connection between two that live breaks: what is under way is lost, and each side hears of it. */
  breakConnection(a: ReplicaId, b: ReplicaId): void {
    this.network.breakConnection(a, b);
    this.#tellLost(a, b);
    this.#tellLost(b, a);
  }

  /** `to` hears soon that its connection to `lost` broke. */
  #tellLost(to: ReplicaId, lost: ReplicaId): void {
    this.queue.after(1 + this.random.next() * 5, () => {
      if (to === ARBITRATOR) {
        this.arbitrator?.peerLost(lost);
        return;
      }
      const node = this.nodes.get(to);
      if (node !== undefined)
        this.act(node, () => node.act((process) => process.peerLost(lost), true));
    });
  }

  /** Starts the process again, if it is still of the cluster and down. */
  restart(node: SimNode): void {
    if (this.nodes.get(node.id) !== node || node.isUp || node.isLost) return;
    this.act(node, () => node.start());
  }

  /** See `HostServices.tellLater`. */
  readonly #tellLater = (node: SimNode, delayMs: number, tell: () => void): void => {
    const { life } = node;
    this.queue.after(delayMs, () => {
      if (this.nodes.get(node.id) === node && node.life === life)
        this.act(node, () => node.act(tell, true));
    });
  };

  /** Something happens on a host, as soon as its process has time; then it is checked. */
  act(node: SimNode, work: () => void): void {
    if (node.busyMs > 0) {
      node.postponed.push(work);
      if (node.postponed.length === 1) this.#resumeLater(node);
      return;
    }
    const { length } = this.history.masters;
    work();
    this.claims.check();
    this.checkers.check(node);
    this.damage.check(node);
    if (node.takeVoted() && this.dangers.voting && this.random.next() < 0.7)
      this.crash(node, 1 + this.random.next() * 5);
    if (this.dangers.leading && this.history.masters.length > length && this.random.next() < 0.7)
      this.#endReign(node);
  }

  /** A new master goes down soon; some of the others do not hear it until then, and its log has what theirs lack. */
  #endReign(node: SimNode): void {
    const { network, random } = this;
    const deaf = [...this.nodes.keys()].filter((id) => id !== node.id && random.next() < 0.4);
    for (const id of deaf) network.cut(node.id, id);
    this.queue.after(REIGN_MS * random.next() ** 2, () => {
      for (const id of deaf) network.mend(node.id, id);
      this.crash(node, REIGN_MS * random.next());
    });
  }

  #resumeLater(node: SimNode): void {
    this.queue.after(node.busyMs, () => {
      if (node.postponed.length === 0) return;
      if (node.busyMs > 0) {
        this.#resumeLater(node);
        return;
      }
      const waiting = node.postponed;
      node.postponed = [];
      for (const work of waiting) this.act(node, work);
    });
  }

  /** Lets `ms` pass. */
  async run(ms: number): Promise<void> {
    const end = this.queue.now + ms;
    while (this.queue.now < end) await this.step();
  }

  /** Lets the next thing happen, and whoever waited for it go on. */
  async step(): Promise<void> {
    this.queue.step();
    if (this.group.kind !== 'mnode') return;
    for (let i = 0; i < ANSWER_TURNS; i++) await Promise.resolve();
  }

  readonly #send = (
    from: ReplicaId,
    to: ReplicaId,
    parts: readonly Uint8Array[],
    delayMs: number,
  ): void => this.network.send(from, to, parts, delayMs);

  #deliver(to: ReplicaId, frame: Uint8Array<ArrayBuffer>): void {
    if (to === ARBITRATOR) {
      this.#tellArbitrator(frame);
      return;
    }
    const node = this.nodes.get(to);
    if (node === undefined) return;
    const endsTurn = this.random.next() < 0.7;
    this.act(node, () => node.act((process) => process.receive(frame), endsTurn));
  }

  #tellArbitrator(frame: Uint8Array<ArrayBuffer>): void {
    const { arbitrator } = this;
    if (arbitrator === undefined) return;
    arbitrator.receive(frame);
    const { vote } = arbitrator;
    if (vote !== undefined) this.claims.noteVote(ARBITRATOR, vote);
    this.claims.check();
    if (!this.dangers.voting || !arbitrator.takeVoted() || this.random.next() < 0.3) return;
    arbitrator.crash();
    if (this.random.next() < 0.5) arbitrator.start();
    else this.queue.after(1 + this.random.next() * 5, () => arbitrator.start());
  }

  /** Ticks of one process. One that was busy or stopped takes one tick, however many it missed; before what waits for it, or after. */
  #tick(node: SimNode, afterMs = TICK_MS * (0.9 + 0.2 * this.random.next())): void {
    const { life } = node;
    this.queue.after(afterMs, () => {
      if (this.nodes.get(node.id) !== node || node.life !== life) return;
      if (node.busyMs > 0) {
        this.#tick(node, node.busyMs + (this.random.next() < 0.5 ? 0 : 1));
        return;
      }
      this.act(node, () => node.act((process) => process.tick(), true));
      this.checkers.checkNewMaster(node);
      if (node.life === life || !node.isUp) this.#tick(node);
    });
  }

  #tickArbitrator(): void {
    this.queue.after(TICK_MS, () => {
      this.arbitrator!.tick();
      this.#tickArbitrator();
    });
  }

  /** Clients mostly know who is master. */
  #write(): void {
    this.queue.after(this.#writeMs * (0.5 + this.random.next()), () => {
      if (this.isWriting) {
        const all = [...this.nodes.values()];
        const node = this.random.next() < 0.9 ? this.pick(this.masters) : this.pick(all);
        if (node !== undefined) this.write(node, 1 + Math.floor(this.random.next() * BATCH_MAX));
      }
      this.#write();
    });
  }

  /** A client that has seen the last acknowledgement reads at a host that may be a slave. */
  readAnywhere(): void {
    const node = this.pick([...this.nodes.values()]);
    const { seenVersion } = this.history;
    if (node === undefined) return;
    this.act(node, () => {
      // As engines do: whoever was paused hears of it before it answers.
      node.act((process) => process.replica.wake(), false);
      this.checkers.checkSlave(node, seenVersion);
    });
  }

  /** A batch of writes at one host. */
  write(node: SimNode, count: number): readonly Operation[] {
    const operations = Array.from({ length: count }, () =>
      this.history.begin(this.pick(this.#valueBytes)!, this.#removal()),
    );
    this.act(node, () => node.write(operations));
    return operations;
  }

  /** What a write takes away: something that is surely there. Lists have nothing that could be taken away. */
  #removal(): Removal | undefined {
    const { kind } = this.group;
    if (kind === 'list' || this.random.next() >= REMOVAL_SHARE) return undefined;
    const { operations } = this.history;
    const one = this.pick(operations);
    if (one?.state !== 'acknowledged' || one.removes > 0) return undefined;
    const clearsPlace = kind === 'vnode' && isFull(one.value, operations.length);
    return { removes: one.value, clearsPlace: clearsPlace && this.random.next() < 0.5 };
  }

  #tellsArbitrator(): boolean {
    return this.isConfigurationSteady ? this.hasArbitrator : this.random.next() < 0.5;
  }
}
