import { seededRandom, type Random } from '@tdnode/common';
import { ArbitratorCore, NEW_ARBITRATOR_STATE } from '../src/core/arbitrator.ts';
import type { Output } from '../src/core/step-types.ts';
import { ARBITRATOR, type Config, type CoreOptions, type ReplicaId } from '../src/core/types.ts';
import { ModelReplica, type Entry, type Packet } from './model-replica.ts';

/** The options of a `Model`. */
export interface ModelOptions {
  readonly voters: readonly ReplicaId[];
  /** Hosts that exist without being members yet. */
  readonly spares?: readonly ReplicaId[];
  readonly arbitrator?: boolean;
  readonly core: Omit<CoreOptions, 'id'>;
  /** Disables the checks on committed entries, which power failures may lose. */
  readonly losesPower?: boolean;
}

/**
 * Several cores and an arbitrator in memory, connected by a list of packets. After every step it
 * checks that each term has one leader, that committed entries are stable and identical everywhere,
 * that a new leader has all of them, and that `quorum` ≥ 2 acknowledges only committed entries.
 */
export class Model {
  readonly replicas = new Map<ReplicaId, ModelReplica>();
  readonly random: Random;
  arbitrator: ArbitratorCore;
  isArbitratorUp = true;
  network: Packet[] = [];
  /** The `from>to` pairs whose packets are dropped. */
  cut = new Set<string>();
  readonly committed: Entry[] = [];
  readonly leaders = new Map<number, ReplicaId>();
  readonly #options: ModelOptions;
  readonly #commits = new Map<ReplicaId, number>();

  constructor(options: ModelOptions, random: Random = seededRandom(1)) {
    this.#options = options;
    this.random = random;
    this.arbitrator = new ArbitratorCore(NEW_ARBITRATOR_STATE, options.core);
    const arbitrator = options.arbitrator === true;
    const initial: Config = { voters: options.voters, learners: [], arbitrator };
    const none: Config = { voters: [], learners: [], arbitrator };
    for (const id of options.voters) this.#add(id, initial);
    for (const id of options.spares ?? []) this.#add(id, none);
  }

  #add(id: ReplicaId, initial: Config): void {
    const hooks = {
      send: (packet: Packet) => this.network.push(packet),
      stepped: (replica: ModelReplica, output: Output) => this.#check(replica, output),
    };
    this.replicas.set(id, new ModelReplica({ ...this.#options.core, id }, initial, hooks));
  }

  replica(id: ReplicaId): ModelReplica {
    return this.replicas.get(id)!;
  }

  /** The running leader with the highest term. */
  get leader(): ModelReplica | undefined {
    return [...this.replicas.values()]
      .filter(({ isUp, core }) => isUp && core.role === 'master')
      .toSorted((a, b) => b.core.term - a.core.term)[0];
  }

  tick(id: ReplicaId, elapsedTicks = 1): void {
    if (id === ARBITRATOR) this.#stepArbitrator({ kind: 'tick' });
    else if (this.replica(id).isUp)
      this.replica(id).step({ kind: 'tick', jitter: this.random.next(), elapsedTicks });
  }

  tickAll(): void {
    for (const id of this.replicas.keys()) this.tick(id);
    this.tick(ARBITRATOR);
  }

  #stepArbitrator(input: Parameters<ArbitratorCore['step']>[0]): void {
    if (!this.isArbitratorUp) return;
    for (const message of this.arbitrator.step(input).messages)
      this.network.push({ kind: 'message', message, entries: [] });
  }

  /** Forces a takeover by `id`. Committed entries that it lacks count as lost. */
  takeOver(id: ReplicaId): void {
    const replica = this.replica(id);
    this.committed.length = Math.min(this.committed.length, replica.log.lastVersion + 1);
    replica.boot(true);
  }

  /**
   * Removes the last `count` entries of `replica`, as a power failure does with unsynced ones. They
   * count as lost.
   */
  forget(replica: ModelReplica, count: number): void {
    replica.log.entries.length -= count;
    if (count > 0)
      this.committed.length = Math.min(this.committed.length, replica.log.lastVersion + 1);
  }

  /** Restarts the arbitrator from its persistent state. */
  restartArbitrator(): void {
    this.arbitrator = new ArbitratorCore(this.arbitrator.state, this.#options.core);
    this.isArbitratorUp = true;
  }

  /**
   * Delivers the packet at `index` unless its link is cut. With `isCopy`, the packet also stays in
   * the network.
   */
  deliverAt(index: number, isCopy = false): void {
    const packet = this.network[index]!;
    if (!isCopy) this.network.splice(index, 1);
    const { from, to } = packet.kind === 'message' ? packet.message : packet;
    if (packet.kind === 'files') {
      const target = this.replicas.get(to);
      const isThrough = target?.isUp === true && !this.cut.has(`${from}>${to}`);
      const version = isThrough ? packet.version : undefined;
      if (isThrough) target.install(packet);
      const source = this.replica(from);
      if (source.isUp) source.step({ kind: 'filesSent', to, version });
      return;
    }
    if (this.cut.has(`${from}>${to}`)) return;
    if (to === ARBITRATOR) this.#stepArbitrator({ kind: 'message', message: packet.message });
    else if (this.replicas.get(to)?.isUp === true)
      this.replica(to).step({ kind: 'message', message: packet.message }, packet.entries);
  }

  /** Drops the packet at `index`. The sender of a snapshot is notified. */
  dropAt(index: number): void {
    const [packet] = this.network.splice(index, 1);
    if (packet?.kind === 'files' && this.replica(packet.from).isUp)
      this.replica(packet.from).step({ kind: 'filesSent', to: packet.to, version: undefined });
  }

  /** Persists and delivers until the network is empty. `trace` is called before each delivery. */
  stabilize(trace?: (packet: Packet) => void): void {
    for (let round = 0; round < 10_000; round++) {
      for (const replica of this.replicas.values()) if (replica.isUp) replica.persist();
      const packet = this.network[0];
      if (packet === undefined) return;
      trace?.(packet);
      this.deliverAt(0);
    }
    throw new Error('the network never falls silent');
  }

  #check(replica: ModelReplica, output: Output): void {
    const { core, id, log } = replica;
    const known = this.#commits.get(id) ?? 0;
    const mayFall = this.#options.losesPower === true;
    if (
      !mayFall &&
      output.commit < known &&
      replica.last !== undefined &&
      replica.isUp &&
      log.base >= known
    )
      throw new Error(`${id}: commit fell from ${known} to ${output.commit}`);
    this.#commits.set(id, output.commit);
    if (this.#options.losesPower !== true) this.#checkCommitted(replica, output.commit);
    if (output.role !== 'master') return;
    const other = this.leaders.get(core.term);
    if (other !== undefined && other !== id)
      throw new Error(`term ${core.term} has two masters: ${other} and ${id}`);
    if (other === undefined) this.#checkComplete(replica);
    this.leaders.set(core.term, id);
    const { quorum } = this.#options.core;
    if (quorum !== 1 && core.config.config.voters.length > 1 && output.acknowledged > output.commit)
      throw new Error(`${id}: ${output.acknowledged} acknowledged, ${output.commit} committed`);
  }

  /** State Machine Safety: all replicas commit the same entry at each version. */
  #checkCommitted({ id, log }: ModelReplica, commit: number): void {
    for (let version = Math.max(log.firstVersion, 1); version <= commit; version++) {
      const entry = log.at(version);
      const agreed = this.committed[version];
      if (entry === undefined) throw new Error(`${id}: committed ${version} is not in its log`);
      if (agreed === undefined) this.committed[version] = entry;
      else if (agreed.term !== entry.term || agreed.data !== entry.data)
        throw new Error(`${id}: committed ${version} is ${entry.data}, was ${agreed.data}`);
    }
  }

  /** Leader Completeness: a new leader has every committed entry. */
  #checkComplete({ id, log }: ModelReplica): void {
    for (let version = log.firstVersion; version < this.committed.length; version++) {
      const agreed = this.committed[version];
      const entry = log.at(version);
      if (agreed !== undefined && (entry?.term !== agreed.term || entry.data !== agreed.data))
        throw new Error(`${id} is master without committed ${version} (${agreed.data})`);
    }
  }

  /** Log Matching: logs with the same term at a version are identical up to it. */
  checkLogs(): void {
    const all = [...this.replicas.values()];
    for (const a of all) for (const b of all) if (a.id < b.id) checkPair(a, b);
  }
}

function checkPair(a: ModelReplica, b: ModelReplica): void {
  let isBelowEqual = false;
  const first = Math.max(a.log.firstVersion, b.log.firstVersion);
  for (let v = Math.min(a.log.lastVersion, b.log.lastVersion); v >= first; v--) {
    const [x, y] = [a.log.at(v)!, b.log.at(v)!];
    if (x.term === y.term && x.data !== y.data)
      throw new Error(`${a.id} and ${b.id} differ at ${v} in term ${x.term}`);
    if (x.term === y.term) isBelowEqual = true;
    else if (isBelowEqual)
      throw new Error(`${a.id} and ${b.id} differ at ${v} below an equal entry`);
  }
}
