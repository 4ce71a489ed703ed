import { ARBITRATOR, holders, type ReplicaId } from '@tdnode/sync';
import { NO_DANGERS, type Cluster } from './cluster.ts';
import { CALM } from './network.ts';
import type { SimNode } from './node.ts';
import { stopInOrder } from './planned-stop.ts';

/** The base interval between faults. Each seed scales it by ¼ to 2. */
const FAULT_MS = 120;
/** The probability that a seed enables each crash point. It is higher in election-heavy groups. */
const DANGER_SHARE = 0.1;
const DANGER_SHARE_RESTLESS = 0.6;
/**
 * The probability that a seed enables a kind of fault, and that it boosts that kind by
 * `FOCUS_FACTOR`.
 */
const KIND_SHARE = 0.7;
const FOCUS_SHARE = 0.15;
const FOCUS_FACTOR = 10;
const NODES_MAX = 5;
const STORM_MS = 800;
/** Long enough for the votes of two campaigns to overlap. */
const STORM_DELAY_MS = 90;
const BAD_DELAY_MS = 40;
/** Quorum 2 is simulated only in groups of up to three, where it is a majority. */
const NODES_MAX_QUORUM_2 = 3;
/** A peer that is silent for this long is considered disconnected. */
const SILENCE_MS = 240;
const PAUSE_MS_MAX = 300;
const SYNC_MS_MAX = 150;
/** The paths that a full disk affects: WAL segments only, or all files. */
const FULL_FOR = ['.log', ''] as const;
const DAY_MS = 24 * 3600 * 1000;
/** The maximum wall clock errors: a second, a day, a year. */
const SKEWS_MS = [1000, DAY_MS, 365 * DAY_MS] as const;

/** A kind of fault and its relative frequency. */
interface Kind {
  readonly weight: number;
  readonly run: (node: SimNode) => void;
}

/**
 * Injects random faults from a table until `stop` is called; most are repaired after a while. Each
 * seed draws which kinds it uses and how often (swarm testing), so that a bug that needs several
 * faults of one kind in a row is not masked by the others.
 */
export class Faults {
  readonly #cluster: Cluster;
  readonly #kinds: readonly Kind[];
  readonly #pauseMs: number;
  #isOn = true;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    const { random } = cluster;
    this.#pauseMs = FAULT_MS * 2 ** Math.floor(random.next() * 4 - 2);
    this.#kinds = this.#table().map(({ weight, run }) => {
      const luck = random.next();
      const factor = luck < FOCUS_SHARE ? FOCUS_FACTOR : luck < KIND_SHARE ? 1 : 0;
      return { weight: weight * factor, run };
    });
    const dangerShare = cluster.group.isRestless ? DANGER_SHARE_RESTLESS : DANGER_SHARE;
    cluster.dangers = {
      voting: random.next() < dangerShare,
      leading: random.next() < dangerShare,
    };
    this.#setNetwork();
    this.#next();
  }

  #table(): readonly Kind[] {
    const cluster = this.#cluster;
    const whileMs = (): number => this.#whileMs();
    return [
      { weight: 12, run: (node) => cluster.crash(node, whileMs()) },
      { weight: 18, run: (node) => this.#crashSoon(node) },
      { weight: 8, run: (node) => stopInOrder(cluster, node, whileMs()) },
      { weight: 8, run: (node) => this.#pause(node) },
      { weight: 15, run: () => this.#cut() },
      { weight: 4, run: (node) => this.#breakConnection(node.id) },
      { weight: 2, run: () => this.#setNetwork() },
      { weight: 3, run: () => this.#storm() },
      { weight: 5, run: (node) => this.#fillDisk(node) },
      { weight: 2, run: (node) => node.failSync() },
      { weight: 3, run: (node) => this.#slowDisk(node) },
      { weight: 3, run: (node) => this.#setClock(node) },
      { weight: 2, run: () => cluster.blackout(whileMs()) },
      { weight: 8, run: (node) => this.#rot(node) },
      { weight: cluster.group.kind === 'list' ? 0 : 40, run: (node) => this.#damageFile(node) },
      { weight: cluster.group.kind === 'list' ? 0 : 8, run: () => cluster.damage.scrub() },
      { weight: 28, run: (node) => this.#commitFiles(node) },
      { weight: 3, run: (node) => this.#offerFiles(node) },
      { weight: 5, run: () => this.#transfer() },
      { weight: 7, run: () => this.#changeMembers() },
      { weight: 3, run: () => this.#crashArbitrator() },
    ];
  }

  /** Ends all faults and restarts all hosts that are down. */
  stop(): void {
    this.#isOn = false;
    this.#cluster.dangers = NO_DANGERS;
    const { network, nodes, arbitrator } = this.#cluster;
    network.heal();
    network.faults = CALM;
    const isNews = !this.#cluster.isConfigurationSteady;
    this.#cluster.isConfigurationSteady = true;
    for (const node of nodes.values()) {
      node.heal();
      node.crashAfter(Infinity);
      if (isNews) node.crash();
      this.#cluster.restart(node);
    }
    arbitrator?.crashAfter(Infinity);
    arbitrator?.start();
  }

  #next(): void {
    const { queue, random } = this.#cluster;
    queue.after(this.#pauseMs * (0.3 + 1.4 * random.next()), () => {
      if (!this.#isOn) return;
      this.#cluster.sweep();
      this.#one();
      this.#next();
    });
  }

  #one(): void {
    const all = this.#kinds.reduce((sum, { weight }) => sum + weight, 0);
    let luck = this.#cluster.random.next() * all;
    const kind = this.#kinds.find(({ weight }) => (luck -= weight) < 0);
    kind?.run(this.#victim());
  }

  /** Picks the host for a fault, preferring the leader half of the time. */
  #victim(): SimNode {
    const { random, nodes, master } = this.#cluster;
    if (master !== undefined && random.next() < 0.5) return master;
    return this.#cluster.pick([...nodes.values()])!;
  }

  /**
   * Forces an election with slow frames, in which voters crash and restart immediately after
   * voting.
   */
  #storm(): void {
    const { network, queue, master, group } = this.#cluster;
    const delayMs = group.isRestless ? BAD_DELAY_MS : STORM_DELAY_MS;
    network.faults = { drop: 0, repeat: 0.2, delayMs, isOrdered: group.isRestless };
    if (master !== undefined) this.#cluster.crash(master, STORM_MS);
    const { dangers } = this.#cluster;
    this.#cluster.dangers = { ...dangers, voting: true };
    queue.after(STORM_MS, () => {
      if (this.#isOn) this.#cluster.dangers = dangers;
    });
  }

  #whileMs(): number {
    return 30 + this.#cluster.random.next() * 700;
  }

  /** Crashes the process at one of its next writes or fsyncs. */
  #crashSoon(node: SimNode): void {
    const { queue, random } = this.#cluster;
    node.crashAfter(Math.floor(random.next() * 25));
    queue.after(this.#whileMs(), () => {
      if (!node.isUp) this.#cluster.restart(node);
      else if (this.#isOn) this.#cluster.crash(node, this.#whileMs());
    });
  }

  /** Pauses the process without its knowledge. Its peers may disconnect meanwhile. */
  #pause(node: SimNode): void {
    const { queue, random, nodes } = this.#cluster;
    const pauseMs = PAUSE_MS_MAX * random.next() ** 3;
    node.stall(pauseMs);
    if (pauseMs < SILENCE_MS || random.next() < 0.3) return;
    for (const id of nodes.keys())
      if (id !== node.id)
        queue.after(SILENCE_MS + random.next() * 60, () =>
          this.#cluster.breakConnection(id, node.id),
        );
  }

  #cut(): void {
    const { network, nodes, random, queue, arbitrator } = this.#cluster;
    const ids: ReplicaId[] = [...nodes.keys()];
    if (arbitrator !== undefined) ids.push(ARBITRATOR);
    const side = new Set(ids.filter(() => random.next() < 0.4));
    if (random.next() < 0.4) {
      side.clear();
      side.add(this.#victim().id);
    }
    const luck = random.next();
    const isNoticed = random.next() < 0.5;
    // When a dead switch recovers, all replicas campaign at once.
    const isSwitchDead = random.next() < 0.25;
    for (const a of ids) {
      for (const b of ids) {
        if (a === b || (!isSwitchDead && side.has(a) === side.has(b))) continue;
        if (!isSwitchDead && luck >= 0.5 && luck < 0.75 !== side.has(a)) continue;
        network.cut(a, b);
        if (isNoticed && random.next() < 0.6)
          queue.after(random.next() * SILENCE_MS, () => this.#cluster.breakConnection(a, b));
      }
    }
    queue.after(this.#whileMs(), () => network.heal());
  }

  /** Breaks one of a host's connections. Both ends stay up and are notified. */
  #breakConnection(id: ReplicaId): void {
    const { nodes, arbitrator } = this.#cluster;
    const others = [...nodes.keys(), ...(arbitrator === undefined ? [] : [ARBITRATOR])];
    const other = this.#cluster.pick(others.filter((one) => one !== id));
    if (other !== undefined) this.#cluster.breakConnection(id, other);
  }

  #setNetwork(): void {
    const { network, random, group } = this.#cluster;
    const isBad = group.isRestless || random.next() < 0.5;
    const delayMs = random.next() * BAD_DELAY_MS;
    const isOrdered = group.isRestless || random.next() < 0.5;
    network.faults = isBad
      ? { drop: random.next() ** 2 * 0.2, repeat: random.next() * 0.1, delayMs, isOrdered }
      : { drop: 0, repeat: 0.01, delayMs: 5, isOrdered };
  }

  #fillDisk(node: SimNode): void {
    const { random } = this.#cluster;
    const times = 1 + Math.floor(random.next() ** 3 * 40);
    node.fillDisk(times, this.#cluster.pick(FULL_FOR)!);
  }

  #slowDisk(node: SimNode): void {
    const { queue, random } = this.#cluster;
    node.syncMsMax = SYNC_MS_MAX * random.next() ** 2;
    queue.after(this.#whileMs(), () => (node.syncMsMax = 0));
  }

  /**
   * Corrupts a WAL segment or the state file. A lost replica is rebuilt from the others, so only
   * one host is hit at a time, and only if a majority of the others has everything. Members of an
   * uncommitted config may have nothing.
   */
  #rot(node: SimNode): void {
    const cluster = this.#cluster;
    if (cluster.group.style.durability === 'written' || !this.#damageable().includes(node)) return;
    const isLeft = cluster.random.next() < 0.25 ? node.rotState() : node.rot();
    if (isLeft !== undefined) cluster.rotten = { node, isLeft };
  }

  /**
   * Damages a file of the state machine, often followed by a restart or by a new member that needs
   * a snapshot.
   */
  #damageFile(node: SimNode): void {
    const { damage, master, random } = this.#cluster;
    this.#commitFiles(node);
    const voters = this.#damageable();
    if (!voters.includes(node)) return;
    const victims = damage.inject(node, voters);
    if (random.next() < 0.3) for (const one of victims) this.#cluster.crash(one, this.#whileMs());
    if (node === master && damage.isOpen && random.next() < 0.5) this.#changeMembers();
  }

  /** The voters, if there are three or more and no earlier damage is left. */
  #damageable(): SimNode[] {
    const cluster = this.#cluster;
    const { rotten, master, nodes } = cluster;
    if (rotten !== undefined && nodes.has(rotten.node.id) && rotten.isLeft()) return [];
    cluster.rotten = undefined;
    const { config, commit = 0 } = master?.replica ?? {};
    const members = config !== undefined && config.version <= commit ? config.config.voters : [];
    const voters = members.flatMap((id) => (cluster.leaving.has(id) ? [] : (nodes.get(id) ?? [])));
    return voters.length < 3 || cluster.damage.isOpen ? [] : voters;
  }

  #offerFiles(node: SimNode): void {
    node.isLavish = true;
    this.#cluster.queue.after(this.#whileMs(), () => (node.isLavish = false));
  }

  /** Sets the wall clock forwards or backwards for a while. */
  #setClock(node: SimNode): void {
    const { queue, random } = this.#cluster;
    node.clock.skewMs = this.#cluster.pick(SKEWS_MS)! * (2 * random.next() - 1);
    queue.after(this.#whileMs(), () => (node.clock.skewMs = 0));
  }

  #transfer(): void {
    const { master } = this.#cluster;
    const config = master?.replica?.config.config;
    const to = config === undefined ? undefined : this.#cluster.pick(holders(config));
    if (master === undefined || to === undefined) return;
    this.#cluster.act(master, () => master.act((process) => process.transfer(to), true));
  }

  #changeMembers(): void {
    const { master, random, group } = this.#cluster;
    if (master === undefined) return;
    const { config } = master.replica!.config;
    const voters = holders(config);
    const { learners } = config;
    const count = voters.length + learners.length;
    const countMax =
      typeof group.style.quorum === 'number' && group.style.quorum > 1
        ? NODES_MAX_QUORUM_2
        : NODES_MAX;
    if (count < countMax && random.next() < 0.55) {
      this.#cluster.addMember(master);
    } else if (this.#cluster.rotten === undefined && !this.#cluster.damage.isOpen) {
      // A group that started with several voters keeps at least two, so that one can take over.
      const goers = group.config.voters.length === 1 || voters.length > 2 ? voters : [];
      const id = this.#cluster.pick([...goers, ...learners].filter((one) => one !== master.id));
      if (id !== undefined) this.#remove(master, id);
    }
  }

  /**
   * A busy leader gets the request later. By then another replica may be corrupt, so check again
   * that a member can be spared.
   */
  #remove(master: SimNode, id: ReplicaId): void {
    this.#cluster.act(master, () => {
      if (this.#cluster.rotten !== undefined || this.#cluster.damage.isOpen) return;
      this.#cluster.leaving.add(id);
      master.act((process) => process.change({ kind: 'remove', id }), true);
    });
  }

  #commitFiles(node: SimNode): void {
    this.#cluster.act(node, () => node.act((process) => process.commitFiles(), false));
  }

  #crashArbitrator(): void {
    const { arbitrator, queue, random } = this.#cluster;
    if (arbitrator === undefined) return;
    if (random.next() < 0.5) arbitrator.crash();
    else arbitrator.crashAfter(Math.floor(random.next() * 8));
    queue.after(this.#whileMs(), () => arbitrator.start());
  }
}
