import { ARBITRATOR, votersAndStandby, type ReplicaId } from '@tdnode/sync';
import type { Cluster } from './cluster.ts';
import { NO_CRASH_POINTS } from './crash-points.ts';
import { NO_NETWORK_FAULTS } from './network.ts';
import type { SimNode } from './node.ts';
import { stopGracefully } from './planned-stop.ts';
import { zeroLogEndSoon } from './zeroed-log-end.ts';

/** The base interval between faults. Each seed scales it by ¼ to 2. */
const FAULT_MS = 120;
/** The probability that a seed enables each crash point of elections. It is higher in election-heavy groups. */
const CRASH_POINT_SHARE = 0.1;
const CRASH_POINT_SHARE_ELECTION_HEAVY = 0.6;
/** The same for the crash points that cut the power, whose moments are rare. */
const POWER_POINT_SHARE = 0.5;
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
/** The paths whose sync may fail: WAL and meta log segments, the state file, staged files, or any. */
const UNSYNCABLE = ['.log', '.log', '/replica', '.part', ''] as const;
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
      const roll = random.next();
      const factor = roll < FOCUS_SHARE ? FOCUS_FACTOR : roll < KIND_SHARE ? 1 : 0;
      return { weight: weight * factor, run };
    });
    const crashPointShare = cluster.group.isElectionHeavy
      ? CRASH_POINT_SHARE_ELECTION_HEAVY
      : CRASH_POINT_SHARE;
    cluster.crashPoints = {
      voting: random.next() < crashPointShare,
      leading: random.next() < crashPointShare,
      truncating: random.next() < POWER_POINT_SHARE,
      changingMembers: random.next() < POWER_POINT_SHARE,
    };
    this.#setNetwork();
    this.#next();
  }

  #table(): readonly Kind[] {
    const cluster = this.#cluster;
    const drawDurationMs = (): number => this.#drawDurationMs();
    return [
      { weight: 12, run: (node) => cluster.crash(node, drawDurationMs()) },
      { weight: 18, run: (node) => this.#crashSoon(node) },
      { weight: 8, run: (node) => stopGracefully(cluster, node, drawDurationMs()) },
      { weight: 8, run: (node) => this.#pause(node) },
      { weight: 15, run: () => this.#cut() },
      { weight: 4, run: (node) => this.#breakConnection(node.id) },
      { weight: 2, run: () => this.#setNetwork() },
      { weight: 3, run: () => this.#storm() },
      { weight: 4, run: () => this.#stopWrites() },
      { weight: 5, run: (node) => this.#fillDisk(node) },
      { weight: 8, run: (node) => this.#failSync(node) },
      { weight: 3, run: (node) => this.#slowDisk(node) },
      { weight: 3, run: (node) => this.#setClock(node) },
      { weight: 2, run: () => cluster.blackout(drawDurationMs()) },
      { weight: 8, run: (node) => this.#corruptLog(node) },
      { weight: 8, run: () => zeroLogEndSoon(cluster, () => this.#isOn) },
      { weight: cluster.group.kind === 'list' ? 0 : 40, run: (node) => this.#damageFile(node) },
      { weight: cluster.group.kind === 'list' ? 0 : 8, run: () => cluster.damage.scrub() },
      { weight: 28, run: (node) => this.#flush(node) },
      { weight: 3, run: (node) => this.#offerNeedlessSnapshots(node) },
      { weight: 5, run: () => this.#transfer() },
      { weight: 7, run: () => this.#changeMembers() },
      { weight: 3, run: () => this.#crashArbitrator() },
    ];
  }

  /** Ends all faults and restarts all hosts that are down. */
  stop(): void {
    this.#isOn = false;
    this.#cluster.crashPoints = NO_CRASH_POINTS;
    const { network, nodes, arbitrator } = this.#cluster;
    network.heal();
    network.faults = NO_NETWORK_FAULTS;
    const needsRestart = !this.#cluster.isConfigurationSteady;
    this.#cluster.isConfigurationSteady = true;
    for (const node of nodes.values()) {
      node.heal();
      node.crashAfter(Infinity);
      if (needsRestart) node.crash();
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
      this.#injectOne();
      this.#next();
    });
  }

  #injectOne(): void {
    const all = this.#kinds.reduce((sum, { weight }) => sum + weight, 0);
    let roll = this.#cluster.random.next() * all;
    const kind = this.#kinds.find(({ weight }) => (roll -= weight) < 0);
    kind?.run(this.#victim());
  }

  /** Picks the host for a fault, preferring the leader half of the time. */
  #victim(): SimNode {
    const { random, nodes, leader } = this.#cluster;
    if (leader !== undefined && random.next() < 0.5) return leader;
    return this.#cluster.pick([...nodes.values()])!;
  }

  /**
   * Forces an election with slow frames, in which voters crash and restart immediately after
   * voting.
   */
  #storm(): void {
    const { network, queue, leader, group } = this.#cluster;
    const delayMs = group.isElectionHeavy ? BAD_DELAY_MS : STORM_DELAY_MS;
    network.faults = { drop: 0, repeat: 0.2, delayMs, isOrdered: group.isElectionHeavy };
    if (leader !== undefined) this.#cluster.crash(leader, STORM_MS);
    const { crashPoints } = this.#cluster;
    this.#cluster.crashPoints = { ...crashPoints, voting: true };
    queue.after(STORM_MS, () => {
      if (this.#isOn) this.#cluster.crashPoints = crashPoints;
    });
  }

  /** Lets the replicas become idle, so that other faults meet them in that state. */
  #stopWrites(): void {
    this.#cluster.isWriting = false;
    this.#cluster.queue.after(2 * this.#drawDurationMs(), () => {
      if (this.#isOn) this.#cluster.isWriting = true;
    });
  }

  #drawDurationMs(): number {
    return 30 + this.#cluster.random.next() * 700;
  }

  /** Crashes the process at one of its next writes or fsyncs. */
  #crashSoon(node: SimNode): void {
    const { queue, random } = this.#cluster;
    node.crashAfter(Math.floor(random.next() * 25));
    queue.after(this.#drawDurationMs(), () => {
      if (!node.isUp) this.#cluster.restart(node);
      else if (this.#isOn) this.#cluster.crash(node, this.#drawDurationMs());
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
    const roll = random.next();
    const isNoticed = random.next() < 0.5;
    // When a dead switch recovers, all replicas campaign at once.
    const isSwitchDead = random.next() < 0.25;
    for (const a of ids) {
      for (const b of ids) {
        if (a === b || (!isSwitchDead && side.has(a) === side.has(b))) continue;
        if (!isSwitchDead && roll >= 0.5 && roll < 0.75 !== side.has(a)) continue;
        network.cut(a, b);
        if (isNoticed && random.next() < 0.6)
          queue.after(random.next() * SILENCE_MS, () => this.#cluster.breakConnection(a, b));
      }
    }
    queue.after(this.#drawDurationMs(), () => network.heal());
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
    const isBad = group.isElectionHeavy || random.next() < 0.5;
    const delayMs = random.next() * BAD_DELAY_MS;
    const isOrdered = group.isElectionHeavy || random.next() < 0.5;
    network.faults = isBad
      ? { drop: random.next() ** 2 * 0.2, repeat: random.next() * 0.1, delayMs, isOrdered }
      : { drop: 0, repeat: 0.01, delayMs: 5, isOrdered };
  }

  #fillDisk(node: SimNode): void {
    const { random } = this.#cluster;
    const times = 1 + Math.floor(random.next() ** 3 * 40);
    node.fillDisk(times, this.#cluster.pick(FULL_FOR)!);
  }

  /**
   * Fails a sync, and starts a new process on the same page cache. The power fails only after that
   * process has had time to acknowledge writes that lie behind the bytes of the failed sync.
   */
  #failSync(node: SimNode): void {
    const cluster = this.#cluster;
    node.failSync(cluster.pick(UNSYNCABLE)!);
    cluster.queue.after(this.#drawDurationMs(), () => {
      cluster.restart(node);
      cluster.queue.after(this.#drawDurationMs(), () => {
        if (this.#isOn) cluster.cutPower(node, this.#drawDurationMs());
      });
    });
  }

  #slowDisk(node: SimNode): void {
    const { queue, random } = this.#cluster;
    node.syncMsMax = SYNC_MS_MAX * random.next() ** 2;
    queue.after(this.#drawDurationMs(), () => (node.syncMsMax = 0));
  }

  /**
   * Corrupts a WAL segment or the state file. A lost replica is rebuilt from the others, so only
   * one host is hit at a time, and only if a majority of the others has everything. Members of an
   * uncommitted config may have nothing.
   */
  #corruptLog(node: SimNode): void {
    const cluster = this.#cluster;
    if (cluster.group.style.durability === 'written' || !this.#damageable().includes(node)) return;
    const isLeft = cluster.random.next() < 0.25 ? node.corruptState() : node.corruptLog();
    if (isLeft !== undefined) cluster.corrupted = { node, isLeft };
  }

  /**
   * Damages a file of the state machine, often followed by a restart or by a new member that needs
   * a snapshot.
   */
  #damageFile(node: SimNode): void {
    const { damage, leader, random } = this.#cluster;
    this.#flush(node);
    const voters = this.#damageable();
    if (!voters.includes(node)) return;
    const victims = damage.inject(node, voters);
    if (random.next() < 0.3)
      for (const one of victims) this.#cluster.crash(one, this.#drawDurationMs());
    if (node === leader && damage.isOpen && random.next() < 0.5) this.#changeMembers();
  }

  /** The voters, if there are three or more and no earlier damage is left. */
  #damageable(): SimNode[] {
    const cluster = this.#cluster;
    const { leader, nodes } = cluster;
    if (cluster.hasOpenDamage) return [];
    const { config, commit = 0 } = leader?.replica ?? {};
    const members = config !== undefined && config.version <= commit ? config.config.voters : [];
    const voters = members.flatMap((id) => (cluster.leaving.has(id) ? [] : (nodes.get(id) ?? [])));
    return voters.length < 3 ? [] : voters;
  }

  #offerNeedlessSnapshots(node: SimNode): void {
    node.offersNeedlessSnapshots = true;
    this.#cluster.queue.after(this.#drawDurationMs(), () => (node.offersNeedlessSnapshots = false));
  }

  /** Sets the wall clock forwards or backwards for a while. */
  #setClock(node: SimNode): void {
    const { queue, random } = this.#cluster;
    node.clock.skewMs = this.#cluster.pick(SKEWS_MS)! * (2 * random.next() - 1);
    queue.after(this.#drawDurationMs(), () => (node.clock.skewMs = 0));
  }

  #transfer(): void {
    const { leader } = this.#cluster;
    const config = leader?.replica?.config.config;
    const to = config === undefined ? undefined : this.#cluster.pick(votersAndStandby(config));
    if (leader === undefined || to === undefined) return;
    this.#cluster.act(leader, () => leader.act((process) => process.transfer(to), true));
  }

  #changeMembers(): void {
    const { leader, random, group } = this.#cluster;
    if (leader === undefined) return;
    const { config } = leader.replica!.config;
    const voters = votersAndStandby(config);
    const { learners } = config;
    const count = voters.length + learners.length;
    const countMax =
      typeof group.style.quorum === 'number' && group.style.quorum > 1
        ? NODES_MAX_QUORUM_2
        : NODES_MAX;
    if (count < countMax && random.next() < 0.55) {
      this.#cluster.addMember(leader);
    } else if (!this.#cluster.hasOpenDamage) {
      // A group that started with several voters keeps at least two, so that one can take over.
      const removable = group.config.voters.length === 1 || voters.length > 2 ? voters : [];
      const id = this.#cluster.pick([...removable, ...learners].filter((one) => one !== leader.id));
      if (id !== undefined) this.#remove(leader, id);
    }
  }

  /**
   * A busy leader gets the request later. By then another replica may be corrupt, so check again
   * that a member can be spared.
   */
  #remove(leader: SimNode, id: ReplicaId): void {
    this.#cluster.act(leader, () => {
      if (this.#cluster.hasOpenDamage) return;
      this.#cluster.leaving.add(id);
      leader.act((process) => process.change({ kind: 'remove', id }), true);
    });
  }

  #flush(node: SimNode): void {
    this.#cluster.act(node, () => node.act((process) => process.flush(), false));
  }

  #crashArbitrator(): void {
    const { arbitrator, queue, random } = this.#cluster;
    if (arbitrator === undefined) return;
    if (random.next() < 0.5) arbitrator.crash();
    else arbitrator.crashAfter(Math.floor(random.next() * 8));
    queue.after(this.#drawDurationMs(), () => arbitrator.start());
  }
}
