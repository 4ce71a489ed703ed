/**
 * One simulated host with one replica: its disk, its clocks and its process. A crash takes the process and, if the power
 * goes, what was not synced; a start makes a new process on what is left. What happens here while the process is busy or
 * stopped waits for it.
 */
import { crc32 } from 'node:zlib';
import { CorruptionError, TaosError, type Clock, type Random } from '@tdnode/common';
import {
  ReplicaCore,
  type Config,
  type Core,
  type CoreOptions,
  type CoreStart,
  type HardState,
  type Replica,
  type ReplicaId,
} from '@tdnode/sync';
import { CrashError, FaultyFileSystem, MemoryFileSystem } from '@tdnode/testkit';
import { CheckError } from './check-error.ts';
import type { Claims } from './claims.ts';
import type { History, Mastership, Operation } from './history.ts';
import { HostClock } from './host-clock.ts';
import { changedCore, observedCore } from './observed-core.ts';
import {
  SYNC_BEHIND_MS,
  TICK_MS,
  type Machine,
  type ReplicaStyle,
  type SimProcess,
} from './process.ts';
import { tracedCore, type Trace } from './trace.ts';

/** What all hosts of a group have in common, and what they stand on. */
export interface HostServices {
  readonly clock: Clock;
  readonly random: Random;
  readonly history: History;
  readonly machine: Machine;
  readonly style: ReplicaStyle;
  /** Sends one frame; it leaves `delayMs` from now. */
  readonly send: (
    from: ReplicaId,
    to: ReplicaId,
    parts: readonly Uint8Array[],
    delayMs: number,
  ) => void;
  /** A process has begun, whoever began it: its ticks are to come. */
  readonly started: (node: SimNode) => void;
  /** The system tells the process of a host something, `delayMs` from now, if it still lives then. */
  readonly tellLater: (node: SimNode, delayMs: number, tell: () => void) => void;
  /** Whether a process that starts now is told of an arbitrator. */
  readonly hasArbitrator: () => boolean;
  readonly trace: Trace | undefined;
  readonly claims: Claims;
}

/** The longest that a sync in the background takes on a disk that is not slow, ms. */
const SYNC_MS = 10;

/** In so many of its newest files a log cannot tell damage from an end that was torn by a power cut. */
const NEWEST_LOGS = 2;

/** After so long what was late once is punctual again, ms. */
const CALM_MS = 300;

/** How a process ends: `kill` takes nothing from the disk, `power` what was not synced, `luck` decides. */
export type End = 'kill' | 'power' | 'luck';

/** See the head of this file. */
export class SimNode {
  readonly id: ReplicaId;
  readonly clock: HostClock;
  readonly #services: HostServices;
  #disk = new MemoryFileSystem();
  #faulty = new FaultyFileSystem(this.#disk);
  /** The process; undefined while it is down. */
  process: SimProcess | undefined;
  /** Whether this process has been master. */
  wasMaster = false;
  #busyUntil = 0;
  /** How long it has been busy or stopped, in one go or nearly, ms. */
  #lateMs = 0;
  /** What has happened here and waits for the process. */
  postponed: (() => void)[] = [];
  /** The longest that an fsync takes, ms. */
  syncMsMax = 0;
  /** Whether it offers files to everybody, as master. */
  isLavish = false;
  /** `syncedUntil` when the last process ended, unless another one has begun and synced what it found. */
  #leftUntil = Infinity;
  /** Whether its copy is of no use any more: damaged, or the others went on without it. It needs another one. */
  isLost = false;
  #hasVoted = false;
  /** A mastership whose first orders are being carried out. */
  #elected: Mastership | undefined;
  /** A term and vote that are being written. */
  #vote: HardState | undefined;
  /** Counted by how often it began; a process of an earlier one is dead. */
  #life = 0;

  /** A new host; `config` is what it knows of its group. */
  constructor(id: ReplicaId, services: HostServices, config: Config) {
    this.id = id;
    this.#services = services;
    this.clock = new HostClock(services.clock);
    this.#services.machine.found(this.#disk, { owner: id, config });
    this.#disk.syncAll();
    this.#listen();
  }

  get replica(): Replica | undefined {
    return this.process?.replica;
  }

  /** Changes whenever a process begins or ends. */
  get life(): number {
    return this.#life;
  }

  get isUp(): boolean {
    return this.process !== undefined;
  }

  /** Starts the process unless it runs; it may crash while it does. */
  start(): void {
    if (this.isUp || this.isLost) return;
    const life = ++this.#life;
    this.wasMaster = false;
    this.#alive(() => {
      const { random, history, send, machine, style, hasArbitrator } = this.#services;
      this.process = machine.open({
        id: this.id,
        fs: this.#faulty,
        clock: this.clock,
        random,
        style,
        hasArbitrator: hasArbitrator(),
        send: (to, parts) => {
          if (life === this.#life) send(this.id, to, parts, this.clock.spentMs);
        },
        createCore: (start, options) => this.#core(start, options),
        acknowledged: (operation) => {
          if (life === this.#life) {
            const { term } = this.process!.replica;
            history.acknowledged(operation, term, this.clock.monotonic());
          }
        },
      });
      this.#leftUntil = Infinity;
    });
    this.#services.started(this);
  }

  /** What was acknowledged here before is on the disk, ms. */
  get syncedUntil(): number {
    const now = this.clock.monotonic();
    const lateMs = now < this.#busyUntil + CALM_MS ? this.#lateMs : 0;
    return Math.min(
      this.#leftUntil,
      now - SYNC_BEHIND_MS - 2 * TICK_MS - SYNC_MS - this.syncMsMax - lateMs,
    );
  }

  /** Whether this replica has voted for another since the last time. */
  takeVoted(): boolean {
    const hasVoted = this.#hasVoted;
    this.#hasVoted = false;
    return hasVoted;
  }

  /** Who dies before its term is on the disk was never master: nobody heard of it, and it does not know itself. */
  #noteCarriedOut(): void {
    const { history, claims } = this.#services;
    if (this.#vote !== undefined) claims.noteVote(this.id, this.#vote);
    this.#vote = undefined;
    if (this.#elected !== undefined) history.mastered(this.#elected);
    this.#elected = undefined;
  }

  /** A master that offers files to followers who need none, as after an answer that was long on its way. */
  #lavishCore(core: Core): Core {
    const { random } = this.#services;
    return changedCore(core, (output, input) => {
      const isTime = this.isLavish && output.role === 'master' && input !== 'start';
      if (!isTime || input.kind !== 'tick' || output.files !== undefined) return output;
      const peer = core.peers[Math.floor(random.next() * core.peers.length)];
      return peer === undefined ? output : { ...output, files: [peer.id] };
    });
  }

  #core(start: CoreStart, options: CoreOptions): Core {
    const { trace, clock, history, claims } = this.#services;
    const lavish = this.#lavishCore(new ReplicaCore(start, options));
    const core = observedCore(claims.heldCore(options, lavish, start.log), {
      voted: () => (this.#hasVoted = true),
      votes: (vote) => (this.#vote = vote),
      carriedOut: () => this.#noteCarriedOut(),
      isMaster: (term, isHandover) => {
        this.wasMaster = true;
        this.#elected = { id: this.id, term, isHandover, at: clock.monotonic() };
      },
      cutTo: (version) => {
        if ((this.replica?.applied ?? 0) > version) history.counts.rollbacks++;
      },
      installed: () => history.counts.installs++,
    });
    if (trace === undefined) return core;
    return tracedCore(
      core,
      () => `${Math.round(clock.monotonic())} [${this.id}.${this.#life}]`,
      trace,
    );
  }

  /** The process is killed, or its host loses its power. A process that is down is not killed. */
  crash(end: End = 'luck'): void {
    if (this.process !== undefined || this.#faulty.crashed || end === 'power') this.#end(end);
  }

  /** A byte of a file in the log that is not its newest changes on the disk. The result tells whether that is still so; undefined: no such file. */
  rot(): (() => boolean) | undefined {
    const { random } = this.#services;
    const folder = `/${this.#disk.list('/')[0]!}/wal`;
    const names = this.#disk.list(folder).filter((name) => name.endsWith('.log'));
    const older = names.slice(0, -NEWEST_LOGS);
    const name = older[Math.floor(random.next() * older.length)];
    if (name === undefined) return undefined;
    const path = `${folder}/${name}`;
    this.#disk.damage(path, (bytes) => {
      bytes[Math.floor(random.next() * bytes.length)]! ^= 1 << Math.floor(random.next() * 8);
    });
    return () => !this.isUp || this.hasFile(path);
  }

  /** As `rot`, for both copies of term and vote: a replica that starts with them is lost. */
  rotState(): () => boolean {
    const path = `/${this.#disk.list('/')[0]!}/replica`;
    this.#disk.damage(path, (bytes) => bytes.map((byte) => byte ^ 0x10));
    const crc = this.crcOf(path);
    return () => !this.isUp || this.crcOf(path) === crc;
  }

  /** Paths of the files that hold the machine's state, if the machine can restore them. */
  machineFiles(): string[] {
    if (this.process?.files === undefined) return [];
    const root = `/${this.#disk.list('/')[0]!}`;
    return [root, `${root}/tsdb`, `${root}/meta`]
      .filter((folder) => this.#disk.exists(folder))
      .flatMap((folder) => this.#disk.list(folder).map((name) => `${folder}/${name}`));
  }

  /** Changes a file behind the process's back. */
  damage(path: string, change: (bytes: Uint8Array) => Uint8Array): void {
    this.#disk.damage(path, change);
  }

  /** Undefined: there is no such file. */
  crcOf(path: string): number | undefined {
    return this.hasFile(path) ? crc32(this.#disk.readFile(path)) : undefined;
  }

  /** Whether the disk has this file. */
  hasFile(path: string): boolean {
    return this.#disk.exists(path);
  }

  /** The process ends in good order: it closes what it has open. */
  stop(): void {
    this.#alive(() => this.process?.close());
    if (this.process !== undefined) this.#checkAllClosed();
    this.#services.trace?.(`${this.id} is stopped`);
    this.#forgetProcess();
  }

  #checkAllClosed(): void {
    const left = this.#disk.openPaths;
    if (left.length > 0)
      throw new CheckError(`replica ${this.id}: open after the end: ${left.join()}`);
  }

  /** A replica has ended while its process lives on: that closes it and opens it anew, or ends as well. */
  #closeEnded(process: SimProcess): void {
    if (this.#services.random.next() < 0.5) return;
    try {
      process.close();
    } catch (error) {
      const isDisk = error instanceof Error && 'code' in error;
      if (!isDisk && !(error instanceof CrashError)) throw error;
    }
    if (!this.#faulty.crashed) this.#checkAllClosed();
  }

  /** What is not synced stays at the mercy of the next power cut when only the process ends. */
  #end(end: End): void {
    const { random, history, trace, style } = this.#services;
    const luck = random.next();
    const mayLosePower = end === 'luck' && style.durability === 'synced';
    const isPowerCut = end === 'power' || (mayLosePower && luck < 0.75);
    const fate = luck < 0.4 ? 'random' : 'drop';
    trace?.(`${this.id} ${isPowerCut ? `loses its power, ${fate}` : 'is killed'}`);
    if (isPowerCut) this.#disk = this.#disk.crash({ data: fate, names: fate, random });
    this.#forgetProcess();
    history.counts.crashes++;
  }

  /** The copy is damaged, and of no use any more. */
  #lose(): void {
    this.#end('kill');
    this.isLost = true;
    this.#services.history.counts.lost++;
  }

  #forgetProcess(): void {
    this.#disk.endProcess();
    this.#faulty = new FaultyFileSystem(this.#disk);
    this.#listen();
    if (this.process !== undefined) this.#leftUntil = this.syncedUntil;
    this.process = undefined;
    this.#elected = undefined;
    this.#vote = undefined;
    this.postponed = [];
    this.#busyUntil = 0;
    this.#life++;
  }

  /** A slow disk takes its time, and what leaves the process after a sync that it waited for leaves later. */
  #listen(): void {
    const { random, tellLater } = this.#services;
    this.#disk.later = (work) =>
      tellLater(this, (SYNC_MS + this.syncMsMax) * random.next() ** 3, work);
    this.#faulty.onOperation = (operation) => {
      if (this.syncMsMax === 0 || (operation !== 'sync' && operation !== 'syncFolder')) return;
      this.clock.spentMs += this.syncMsMax * random.next() ** 3;
    };
  }

  /** The process dies `operations` changes of the disk from now. */
  crashAfter(operations: number): void {
    this.#faulty.stopAfter(operations);
  }

  /** The disk is full for the next `times` writes of files whose path has `pathPart` in it. */
  fillDisk(times: number, pathPart: string): void {
    const fault = { code: 'ENOSPC', pathPart, times } as const;
    this.#faulty.fail({ ...fault, operation: 'write', shortBytes: 20 });
    if (pathPart === '') this.#faulty.fail({ ...fault, operation: 'create' });
  }

  /** The next fsync of the log fails: what is on the disk then is anybody's guess. */
  failSync(): void {
    this.#faulty.fail({ operation: 'sync', code: 'EIO', pathPart: '.log' });
  }

  /** All is well with the disk and the clocks, and the process runs. */
  heal(): void {
    this.#faulty.heal();
    this.syncMsMax = 0;
    this.isLavish = false;
    this.clock.skewMs = 0;
  }

  /** The process does nothing for so long, and does not know it. */
  stall(ms: number): void {
    const now = this.#services.clock.monotonic();
    this.#lateMs = (now < this.#busyUntil + CALM_MS ? this.#lateMs : 0) + ms;
    this.#busyUntil = Math.max(this.#busyUntil, now + ms);
  }

  /** How long the process still does nothing, ms; less than a thousandth is a matter of rounding. */
  get busyMs(): number {
    const ms = this.#busyUntil - this.#services.clock.monotonic();
    return ms > 0.001 ? ms : 0;
  }

  /** Something happens in the process; afterwards its turn is over, or its next one is as well. */
  act(work: (process: SimProcess) => void, endsTurn: boolean): void {
    this.#alive(() => {
      const { process } = this;
      if (process === undefined) return;
      work(process);
      if (endsTurn) process.endTurn();
    });
  }

  /** Clients' writes, one batch. */
  write(operations: readonly Operation[]): void {
    this.act((process) => process.write(operations), this.#services.random.next() < 0.7);
  }

  /** Runs `work`; a dead disk ends the process, refusals are the clients' business. */
  #alive(work: () => void): void {
    const { clock } = this;
    try {
      work();
    } catch (error) {
      this.#services.trace?.(`${this.id} ${String(error)}`);
      const code = error instanceof Error && 'code' in error ? error.code : undefined;
      // What was not synced then may be gone.
      if (code === 'EIO')
        this.#end(this.#services.style.durability === 'synced' ? 'power' : 'kill');
      else if (error instanceof CrashError) this.#end('luck');
      else if (this.replica?.isSuperseded === true)
        throw new CheckError(`replica ${this.id}: the others went on without what its files hold`);
      else if (error instanceof CorruptionError) this.#lose();
      else if (!(error instanceof TaosError) && code !== 'ENOSPC') throw error;
    }
    const misused = this.#disk.misuses[0];
    if (misused !== undefined)
      throw new CheckError(`replica ${this.id}: a closed handle of ${misused} is used`);
    if (clock.spentMs > 0) this.stall(clock.spentMs);
    clock.spentMs = 0;
    const { process } = this;
    const isEnded = process?.replica.failure !== undefined;
    if (isEnded && !this.#faulty.crashed) this.#closeEnded(process);
    if (isEnded || this.#faulty.crashed) this.crash();
    else this.#noteCarriedOut();
  }
}
