import { silentLogger, type Random } from '@tdnode/common';
import { ARBITRATOR, Arbitrator, type HardState, type ReplicaId } from '@tdnode/sync';
import { CrashError, FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import type { HostServices } from './node.ts';
import { TICK_MS } from './process.ts';

const FOLDER = '/arbitrator';

/** The arbitrator's simulated host: a disk and a process. */
export class ArbitratorNode {
  readonly #random: Random;
  readonly #electionTicks: number;
  readonly #send: HostServices['send'];
  #disk = new MemoryFileSystem();
  #faulty = new FaultyFileSystem(this.#disk);
  #arbitrator: Arbitrator | undefined;
  /** The last term that `takeVoted` saw. */
  #votedIn = 0;

  constructor(random: Random, electionTicks: number, send: HostServices['send']) {
    this.#electionTicks = electionTicks;
    this.#random = random;
    this.#send = send;
    this.#disk.makeFolder(FOLDER);
    this.#disk.syncAll();
    this.start();
  }

  get isUp(): boolean {
    return this.#arbitrator !== undefined;
  }

  start(): void {
    if (this.isUp) return;
    this.#guard(() => {
      this.#arbitrator = new Arbitrator({
        fs: this.#faulty,
        logger: silentLogger,
        folder: FOLDER,
        tickMs: TICK_MS,
        electionTicks: this.#electionTicks,
        send: (to, parts) => this.#send(ARBITRATOR, to, parts, 0),
      });
    });
  }

  /** Kills the process or cuts the host's power, at random. */
  crash(): void {
    this.#arbitrator = undefined;
    if (this.#random.next() < 0.7)
      this.#disk = this.#disk.crash({ data: 'random', names: 'random', random: this.#random });
    this.#faulty = new FaultyFileSystem(this.#disk);
  }

  /** Crashes the process after `operations` more disk operations. */
  crashAfter(operations: number): void {
    this.#faulty.stopAfter(operations);
  }

  /** Its stored term and vote. Undefined if it is down or knows no vgroup yet. */
  get vote(): HardState | undefined {
    const arbitrator = this.#arbitrator;
    const vgId = arbitrator?.vgroups[0];
    return vgId === undefined ? undefined : arbitrator!.state(vgId);
  }

  /** Whether it has voted in a new term since the last call. */
  takeVoted(): boolean {
    const { term } = this.vote ?? { term: this.#votedIn };
    const hasVoted = term > this.#votedIn;
    this.#votedIn = term;
    return hasVoted;
  }

  receive(frame: Uint8Array<ArrayBuffer>): void {
    this.#guard(() => this.#arbitrator?.receive(frame));
  }

  peerLost(peer: ReplicaId): void {
    this.#guard(() => this.#arbitrator?.peerLost(peer));
  }

  tick(): void {
    this.#guard(() => this.#arbitrator?.tick());
  }

  #guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof CrashError)) throw error;
      this.crash();
    }
  }
}
