import { seededRandom, type Random } from '@tdnode/common';
import { ARBITRATOR, replicas, type Config, type ConfigChange, type ReplicaId } from '@tdnode/sync';
import { ArbitratorNode } from './arbitrator-node.ts';
import { Checkers } from './checkers.ts';
import { NO_CRASH_POINTS, type CrashPoints } from './crash-points.ts';
import { StepInvariants } from './step-invariants.ts';
import { EventQueue } from './events.ts';
import { FileDamage } from './file-damage.ts';
import { History, type Operation, type Removal } from './history.ts';
import { isFull } from './meters.ts';
import { drawGroup, type Group } from './group.ts';
import { SimNetwork } from './network.ts';
import { SimNode, type CrashKind } from './node.ts';
import { TICK_MS } from './process.ts';
import type { Trace } from './trace.ts';

/**
 * The interval between client writes; each seed picks one. With fewer writes, a run covers more
 * time.
 */
const WRITE_MS = [12, 30, 80] as const;
const BATCH_MAX = 3;
/** The share of client writes that remove an existing value. */
const REMOVAL_SHARE = 0.08;
/** The microtasks that an mnode's response needs to reach its client. */
const RESPONSE_MICROTASKS = 6;
/**
 * Payload sizes. Half of the groups use few sizes, so that stale bytes may line up as records
 * again.
 */
const VALUE_BYTES = [
  [8, 16],
  [8, 16, 40, 64, 96, 120],
] as const;

/**
 * With `CrashPoints.leading`, the maximum time until a new leader crashes, and its maximum
 * downtime.
 */
const SHORT_TERM_MS = 80;
/** The probability of a crash at an enabled crash point. */
const CRASH_SHARE = 0.7;

/** The options of `runSeed`. */
export interface SeedOptions {
  /** Receives the cores' inputs and outputs. */
  readonly trace?: Trace | undefined;
}

/**
 * A simulated vgroup in virtual time: hosts, an optional arbitrator, a network and clients. One
 * seed determines the whole run, and the checkers run after every step. `faults.ts` injects the
 * faults.
 */
export class Cluster {
  readonly random: Random;
  readonly queue = new EventQueue();
  readonly history = new History();
  readonly group: Group;
  readonly network: SimNetwork;
  readonly checkers: Checkers;
  readonly invariants = new StepInvariants((id) => this.nodes.get(id)?.replica);
  readonly nodes = new Map<ReplicaId, SimNode>();
  readonly arbitrator: ArbitratorNode | undefined;
  /** Whether clients write. */
  isWriting = true;
  crashPoints = NO_CRASH_POINTS;
  /** Whether the hosts have an arbitrator configured once the faults have stopped. */
  readonly hasArbitrator: boolean;
  /** Whether the arbitrator setting is the same at every start. */
  isConfigurationSteady: boolean;
  readonly #options: SeedOptions;
  /** Members whose removal was requested, whether or not it has happened. */
  readonly leaving = new Set<ReplicaId>();
  /** A damaged WAL or state file that has not been detected or restored yet. */
  corrupted: { readonly node: SimNode; readonly isLeft: () => boolean } | undefined;
  readonly damage: FileDamage = new FileDamage(this);
  readonly #valueBytes: readonly number[];
  readonly #writeMs: number;
  #nextId: number;

  constructor(seed: number, options: SeedOptions = {}) {
    this.#options = options;
    this.random = seededRandom(seed);
    this.group = drawGroup(this.random);
    this.#valueBytes = VALUE_BYTES[Math.floor(this.random.next() * 2)]!;
    this.#writeMs = this.group.isElectionHeavy ? WRITE_MS[0] : this.pick(WRITE_MS)!;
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

  /** Starts a new host whose disk has only the initial config. */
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
      notifyLater: this.#notifyLater,
      hasArbitrator: () => this.#drawArbitratorSetting(),
      trace,
      invariants: this.invariants,
    };
    const node = new SimNode(id, services, config);
    this.nodes.set(id, node);
    node.start();
    return node;
  }

  /** Whether a replica may still have damage, so that no other may get any. */
  get hasOpenDamage(): boolean {
    const { corrupted } = this;
    if (corrupted !== undefined && this.nodes.has(corrupted.node.id) && corrupted.isLeft())
      return true;
    this.corrupted = undefined;
    return this.damage.isOpen;
  }

  /** The hosts that consider themselves leader. */
  get leaders(): SimNode[] {
    return [...this.nodes.values()].filter((node) => node.replica?.role === 'master');
  }

  /** The leader with the highest term. */
  get leader(): SimNode | undefined {
    let best: SimNode | undefined;
    for (const node of this.nodes.values()) {
      const { replica } = node;
      if (replica?.role === 'master' && !(replica.term <= (best?.replica!.term ?? -1))) best = node;
    }
    return best;
  }

  /**
   * Drops removed replicas as the mnode does: only if their host is up. The others restart unaware
   * of their removal, and are dropped later. A lost replica is removed from the group and replaced
   * on a new host.
   */
  sweep(): void {
    const { leader } = this;
    const replica = leader?.replica;
    if (replica === undefined || replica.term !== this.history.leaders.at(-1)?.term) return;
    const { version, config } = replica.config;
    if (replica.commit < version || replica.termOf(replica.commit) !== replica.term) return;
    const members = replicas(config);
    const lost = [...this.nodes.values()].filter(({ isLost }) => isLost);
    for (const [id, { isUp }] of this.nodes)
      if (isUp && !members.includes(id)) this.nodes.delete(id);
    for (const { id } of lost) {
      if (members.includes(id)) this.change(leader!, { kind: 'remove', id });
      else this.#replace(leader!, id);
    }
  }

  #replace(leader: SimNode, lost: ReplicaId): void {
    this.nodes.delete(lost);
    this.addMember(leader);
  }

  /** Adds a learner on a new host. */
  addMember(leader: SimNode): void {
    const id = this.#nextId++;
    const { voters } = this.group.config;
    const { arbitrator } = leader.replica!.config.config;
    this.addNode(id, { voters, learners: [id], arbitrator });
    this.change(leader, { kind: 'addLearner', id });
  }

  /** Requests a membership change, which the leader may refuse. */
  change(leader: SimNode, change: ConfigChange): void {
    if (change.kind === 'remove') this.leaving.add(change.id);
    this.act(leader, () => leader.act((process) => process.change(change), true));
  }

  /**
   * Cuts the power of all hosts at once, and restarts them at different times. With `written`
   * durability, the latest acknowledged writes may be lost, but older ones may not.
   */
  blackout(downMs: number): void {
    const { history, group } = this;
    if (group.style.durability === 'written') {
      history.markUnknownSince(
        Math.min(...[...this.nodes.values()].map((node) => node.syncedUntil)),
      );
      this.checkers.noteBlackout();
    }
    history.counts.blackouts++;
    this.network.loseAll();
    this.arbitrator?.crash();
    this.queue.after(downMs, () => this.arbitrator?.start());
    for (const node of this.nodes.values())
      this.crash(node, downMs * (0.5 + this.random.next()), 'power');
  }

  /**
   * Cuts a host's power, and restarts it after `downMs`. With `written` durability all hosts lose
   * power, because the checkers know only what a blackout may lose.
   */
  cutPower(node: SimNode, downMs: number): void {
    if (this.group.style.durability === 'written') this.blackout(downMs);
    else this.crash(node, downMs, 'power');
  }

  /** Picks a random element. */
  pick<T>(from: readonly T[]): T | undefined {
    return from[Math.floor(this.random.next() * from.length)];
  }

  /** Crashes a process or its host, and restarts it after `downMs`. */
  crash(node: SimNode, downMs: number, end?: CrashKind): void {
    node.crash(end);
    this.#onDown(node, downMs);
  }

  /** Stops a process gracefully, and restarts it after `downMs`. */
  stop(node: SimNode, downMs: number): void {
    node.stop();
    this.#onDown(node, downMs);
  }

  #onDown(node: SimNode, downMs: number): void {
    for (const other of this.nodes.values())
      if (other !== node && this.random.next() < 0.5) this.notifyPeerLost(other.id, node.id);
    if (downMs < Infinity) this.queue.after(downMs, () => this.restart(node));
  }

  /**
   * Breaks the connection between two live hosts. Frames in flight are lost, and both sides are
   * notified.
   */
  breakConnection(a: ReplicaId, b: ReplicaId): void {
    this.network.breakConnection(a, b);
    this.notifyPeerLost(a, b);
    this.notifyPeerLost(b, a);
  }

  /** Notifies `to`, after a short delay, that its connection to `lost` broke. */
  notifyPeerLost(to: ReplicaId, lost: ReplicaId): void {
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

  /** Restarts the process if it is down and still part of the cluster. */
  restart(node: SimNode): void {
    if (this.nodes.get(node.id) !== node || node.isUp || node.isLost) return;
    this.act(node, () => node.start());
  }

  /** See `HostServices.notifyLater`. */
  readonly #notifyLater = (node: SimNode, delayMs: number, notify: () => void): void => {
    const { generation } = node;
    this.queue.after(delayMs, () => {
      if (this.nodes.get(node.id) === node && node.generation === generation)
        this.act(node, () => node.act(notify, true));
    });
  };

  /** Runs `work` on a host as soon as its process is not busy, and then runs the checkers. */
  act(node: SimNode, work: () => void): void {
    if (node.busyMs > 0) {
      node.postponed.push(work);
      if (node.postponed.length === 1) this.#resumeLater(node);
      return;
    }
    const { length } = this.history.leaders;
    work();
    this.invariants.check();
    this.checkers.check(node);
    this.damage.check(node);
    for (const point of node.takeCrashPoints()) this.#mayCrashAt(point, node);
    if (this.history.leaders.length > length) this.#mayCrashAt('leading', node);
  }

  #mayCrashAt(point: keyof CrashPoints, node: SimNode): void {
    if (!this.crashPoints[point] || this.random.next() >= CRASH_SHARE) return;
    switch (point) {
      case 'voting':
        return this.crash(node, 1 + this.random.next() * 5);
      case 'leading':
        return this.#crashNewLeader(node);
      case 'truncating':
      case 'changingMembers':
        return this.cutPower(node, SHORT_TERM_MS * this.random.next());
    }
  }

  /**
   * Crashes a new leader soon, and cuts it off from some peers until then, so that its log has
   * entries that theirs lack.
   */
  #crashNewLeader(node: SimNode): void {
    const { network, random } = this;
    const cutOff = [...this.nodes.keys()].filter((id) => id !== node.id && random.next() < 0.4);
    for (const id of cutOff) network.cut(node.id, id);
    this.queue.after(SHORT_TERM_MS * random.next() ** 2, () => {
      for (const id of cutOff) network.mend(node.id, id);
      this.crash(node, SHORT_TERM_MS * random.next());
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

  /** Runs for `ms` of virtual time. */
  async run(ms: number): Promise<void> {
    const end = this.queue.now + ms;
    while (this.queue.now < end) await this.step();
  }

  /** Runs the next event and the promise continuations that it triggers. */
  async step(): Promise<void> {
    this.queue.step();
    if (this.group.kind !== 'mnode') return;
    for (let i = 0; i < RESPONSE_MICROTASKS; i++) await Promise.resolve();
  }

  readonly #send = (
    from: ReplicaId,
    to: ReplicaId,
    parts: readonly Uint8Array[],
    delayMs: number,
  ): void => this.network.send(from, to, parts, delayMs);

  #deliver(to: ReplicaId, frame: Uint8Array<ArrayBuffer>): void {
    if (to === ARBITRATOR) {
      this.#deliverToArbitrator(frame);
      return;
    }
    const node = this.nodes.get(to);
    if (node === undefined) return;
    const endsIteration = this.random.next() < 0.7;
    this.act(node, () => node.act((process) => process.receive(frame), endsIteration));
  }

  #deliverToArbitrator(frame: Uint8Array<ArrayBuffer>): void {
    const { arbitrator } = this;
    if (arbitrator === undefined) return;
    arbitrator.receive(frame);
    const { vote } = arbitrator;
    if (vote !== undefined) this.invariants.noteVote(ARBITRATOR, vote);
    this.invariants.check();
    if (!this.crashPoints.voting || !arbitrator.takeVoted() || this.random.next() < 0.3) return;
    arbitrator.crash();
    if (this.random.next() < 0.5) arbitrator.start();
    else this.queue.after(1 + this.random.next() * 5, () => arbitrator.start());
  }

  /**
   * Schedules a process's ticks. A busy or paused process gets one tick however many it missed,
   * either before or after its postponed work.
   */
  #tick(node: SimNode, afterMs = TICK_MS * (0.9 + 0.2 * this.random.next())): void {
    const { generation } = node;
    this.queue.after(afterMs, () => {
      if (this.nodes.get(node.id) !== node || node.generation !== generation) return;
      if (node.busyMs > 0) {
        this.#tick(node, node.busyMs + (this.random.next() < 0.5 ? 0 : 1));
        return;
      }
      this.act(node, () => node.act((process) => process.tick(), true));
      this.checkers.checkNewLeader(node);
      if (node.generation === generation || !node.isUp) this.#tick(node);
    });
  }

  #tickArbitrator(): void {
    this.queue.after(TICK_MS, () => {
      this.arbitrator!.tick();
      this.#tickArbitrator();
    });
  }

  /** Schedules client writes, most of which go to a leader. */
  #write(): void {
    this.queue.after(this.#writeMs * (0.5 + this.random.next()), () => {
      if (this.isWriting) {
        const all = [...this.nodes.values()];
        const node = this.random.next() < 0.9 ? this.pick(this.leaders) : this.pick(all);
        if (node !== undefined) this.write(node, 1 + Math.floor(this.random.next() * BATCH_MAX));
      }
      this.#write();
    });
  }

  /** Reads at a random host, as a client that has seen the latest acknowledgement. */
  readAnywhere(): void {
    const node = this.pick([...this.nodes.values()]);
    const { seenVersion } = this.history;
    if (node === undefined) return;
    this.act(node, () => {
      // Like an engine, catch up on missed ticks before serving a read.
      node.act((process) => process.replica.wake(), false);
      this.checkers.checkFollower(node, seenVersion);
    });
  }

  /** Submits a batch of writes to one host. */
  write(node: SimNode, count: number): readonly Operation[] {
    const operations = Array.from({ length: count }, () =>
      this.history.begin(this.pick(this.#valueBytes)!, this.#removal()),
    );
    this.act(node, () => node.write(operations));
    return operations;
  }

  /**
   * Occasionally picks an acknowledged value for a write to remove. Lists do not support removal.
   */
  #removal(): Removal | undefined {
    const { kind } = this.group;
    if (kind === 'list' || this.random.next() >= REMOVAL_SHARE) return undefined;
    const { operations } = this.history;
    const one = this.pick(operations);
    if (one?.state !== 'acknowledged' || one.removes > 0) return undefined;
    const clearsPlace = kind === 'vnode' && isFull(one.value, operations.length);
    return { removes: one.value, clearsPlace: clearsPlace && this.random.next() < 0.5 };
  }

  #drawArbitratorSetting(): boolean {
    return this.isConfigurationSteady ? this.hasArbitrator : this.random.next() < 0.5;
  }
}
