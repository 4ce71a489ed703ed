import { crc32 } from 'node:zlib';
import {
  CorruptionError,
  TaosError,
  isOutOfSpace,
  isSystemError,
  isUnreadable,
  silentLogger,
  type Clock,
  type Random,
} from '@tdnode/common';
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
import { LocalJournal, recoverJournal, type JournaledFileSystem } from '@tdnode/wal';
import { CheckError } from './check-error.ts';
import type { CrashPoints } from './crash-points.ts';
import type { EntryId, StepInvariants } from './step-invariants.ts';
import type { History, Leadership, Operation } from './history.ts';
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

/** The settings and dependencies that all hosts of a group share. */
export interface HostServices {
  readonly clock: Clock;
  readonly random: Random;
  readonly history: History;
  readonly machine: Machine;
  readonly style: ReplicaStyle;
  /** Sends a frame after `delayMs`. */
  readonly send: (
    from: ReplicaId,
    to: ReplicaId,
    parts: readonly Uint8Array[],
    delayMs: number,
  ) => void;
  /** Called whenever a process has started, so that its ticks get scheduled. */
  readonly started: (node: SimNode) => void;
  /** Runs an OS callback in the host's process after `delayMs`, if that process is still alive. */
  readonly notifyLater: (node: SimNode, delayMs: number, notify: () => void) => void;
  /** Whether a process that starts now has an arbitrator configured. */
  readonly hasArbitrator: () => boolean;
  readonly trace: Trace | undefined;
  readonly invariants: StepInvariants;
}

/** The maximum duration of a background sync on a healthy disk. */
const SYNC_MS = 10;

/**
 * In this many of its newest segments, a log may be unable to distinguish damage from a torn tail.
 */
const NEWEST_LOGS = 2;

/** Four blocks, so that the journal's files are reused often. */
const JOURNAL_FILE_BYTES = 4 * 4096;

/** A stalled process is assumed to have caught up after this long. */
const CATCH_UP_MS = 300;

/**
 * How a process crashes: `kill` leaves the disk intact, `power` loses unsynced data, and `luck`
 * picks one at random.
 */
export type CrashKind = 'kill' | 'power' | 'luck';

/**
 * A simulated host with one replica: a disk, clocks and a process. A crash ends the process and, in
 * a power failure, loses unsynced data; `start` runs a new process on what is left. Events wait
 * while the process is busy or paused.
 */
export class SimNode {
  readonly id: ReplicaId;
  readonly clock: HostClock;
  readonly #services: HostServices;
  #disk = new MemoryFileSystem();
  #faulty = new FaultyFileSystem(this.#disk);
  /** The running process's. */
  #journal: LocalJournal | undefined;
  /** Undefined while the process is down. */
  process: SimProcess | undefined;
  /** Whether the current process has been leader. */
  wasLeader = false;
  #busyUntil = 0;
  /** The total length of its recent consecutive stalls. */
  #lateMs = 0;
  /** The events that are waiting for the stalled process. */
  postponed: (() => void)[] = [];
  /** The maximum duration of an fsync on a slow disk; 0 otherwise. */
  syncMsMax = 0;
  /** Whether, as leader, it offers snapshots to followers that need none. */
  offersNeedlessSnapshots = false;
  /**
   * `syncedUntil` when the last process ended. Reset once a new process has synced what it found.
   */
  #leftUntil = Infinity;
  /** Whether its replica is corrupt and must be replaced. */
  isLost = false;
  /** The crash points that the process has passed since `takeCrashPoints`. */
  #passed: (keyof CrashPoints)[] = [];
  /** An election whose first output is being executed. */
  #elected: Leadership | undefined;
  /** A term and vote that are being written. */
  #vote: HardState | undefined;
  /** The first entry that a running truncation removes. */
  #truncation: EntryId | undefined;
  /** Incremented on every start and stop, to ignore the callbacks of dead processes. */
  #generation = 0;

  /** Creates a host whose replica starts with `config`. */
  constructor(id: ReplicaId, services: HostServices, config: Config) {
    this.id = id;
    this.#services = services;
    this.clock = new HostClock(services.clock);
    this.#services.machine.bootstrap(this.#disk, { owner: id, config });
    this.#disk.syncAll();
    this.#installDiskHooks();
  }

  get replica(): Replica | undefined {
    return this.process?.replica;
  }

  /** Changes whenever a process starts or ends. */
  get generation(): number {
    return this.#generation;
  }

  get isUp(): boolean {
    return this.process !== undefined;
  }

  /** Starts the process unless it is running. It may crash during startup. */
  start(): void {
    if (this.isUp || this.isLost) return;
    const generation = ++this.#generation;
    this.wasLeader = false;
    this.#guard(() => {
      const { random, history, send, machine, style, hasArbitrator } = this.#services;
      const isConfigured = hasArbitrator();
      this.process = machine.open({
        id: this.id,
        fs: this.#openJournal(),
        clock: this.clock,
        random,
        style,
        hasArbitrator: () => isConfigured,
        send: (to, parts) => {
          if (generation === this.#generation) send(this.id, to, parts, this.clock.spentMs);
        },
        createCore: (start, options) => this.#core(start, options),
        acknowledged: (operation) => {
          if (generation === this.#generation) {
            const { term, commit } = this.process!.replica;
            // A failover rarely comes at the right moment to lose such a write, so do not wait for one.
            if (style.quorum !== 1 && operation.version > commit)
              throw new CheckError(
                `replica ${this.id}: version ${operation.version} is acknowledged, and ${commit} committed`,
              );
            history.acknowledged(operation, term, this.clock.monotonic());
          }
        },
      });
      this.#leftUntil = Infinity;
    });
    this.#services.started(this);
  }

  /** Recovers the journal, and returns the file system for a new process. Even ids have no journal. */
  #openJournal(): JournaledFileSystem {
    if (this.id % 2 === 0) return this.#faulty;
    const local = new LocalJournal({
      fs: this.#faulty,
      clock: this.clock,
      logger: silentLogger,
      dataDir: this.#root,
      fileBytes: JOURNAL_FILE_BYTES,
      soon: (task) => this.#services.notifyLater(this, 0, task),
      afterSync: (task) => this.#disk.later!(task),
    });
    this.#journal = local;
    return Object.assign(this.#faulty, { journalOf: () => local.journal });
  }

  /** The replica's folder. */
  get #root(): string {
    return `/${this.#disk.list('/')[0]!}`;
  }

  /** Writes that this host acknowledged before this time, in ms, are synced. */
  get syncedUntil(): number {
    const now = this.clock.monotonic();
    const lateMs = now < this.#busyUntil + CATCH_UP_MS ? this.#lateMs : 0;
    return Math.min(
      this.#leftUntil,
      now - SYNC_BEHIND_MS - 2 * TICK_MS - SYNC_MS - this.syncMsMax - lateMs,
    );
  }

  /** Returns the crash points that the process has passed since the last call. */
  takeCrashPoints(): (keyof CrashPoints)[] {
    return this.#passed.splice(0);
  }

  /**
   * Records a vote, truncation or election only after its output was executed. A replica that dies before its
   * term is durable was never leader, to its peers or to itself.
   */
  #onExecuted(): void {
    const { history, invariants } = this.#services;
    if (this.#vote !== undefined) invariants.noteVote(this.id, this.#vote);
    this.#vote = undefined;
    if (this.#truncation !== undefined) invariants.noteTruncated(this.id, this.#truncation);
    this.#truncation = undefined;
    if (this.#elected !== undefined) history.recordElection(this.#elected);
    this.#elected = undefined;
  }

  /**
   * Makes a leader offer snapshots to followers that need none, as it would after a long-delayed
   * response.
   */
  #withNeedlessSnapshots(core: Core): Core {
    const { random } = this.#services;
    return changedCore(core, (output, input) => {
      const isTime = this.offersNeedlessSnapshots && output.role === 'master' && input !== 'start';
      if (!isTime || input.kind !== 'tick' || output.files !== undefined) return output;
      const peer = core.peers[Math.floor(random.next() * core.peers.length)];
      return peer === undefined ? output : { ...output, files: [peer.id] };
    });
  }

  #core(start: CoreStart, options: CoreOptions): Core {
    const { trace, clock, history, invariants } = this.#services;
    const wrapped = this.#withNeedlessSnapshots(new ReplicaCore(start, options));
    const core = observedCore(invariants.checkedCore(options, wrapped, start.log), {
      voted: () => this.#passed.push('voting'),
      changedMembers: () => this.#passed.push('changingMembers'),
      savingVote: (vote) => (this.#vote = vote),
      executed: () => this.#onExecuted(),
      elected: (term, isTransfer) => {
        this.wasLeader = true;
        this.#elected = { id: this.id, term, isTransfer, at: clock.monotonic() };
      },
      truncating: (version) => {
        this.#passed.push('truncating');
        this.#truncation = { version: version + 1, term: start.log.termOf(version + 1) };
        if ((this.replica?.applied ?? 0) > version) history.counts.rollbacks++;
      },
      installed: () => history.counts.installs++,
    });
    if (trace === undefined) return core;
    return tracedCore(
      core,
      () => `${Math.round(clock.monotonic())} [${this.id}.${this.#generation}]`,
      trace,
    );
  }

  /** Kills the process or cuts the host's power. Killing a process that is down does nothing. */
  crash(end: CrashKind = 'luck'): void {
    if (this.process !== undefined || this.#faulty.crashed || end === 'power') this.#end(end);
  }

  /**
   * Flips a bit in an older WAL segment. Returns a function that reports whether the damage may
   * remain, or undefined if there is no such segment.
   */
  corruptLog(): (() => boolean) | undefined {
    const { random } = this.#services;
    const folder = `${this.#root}/wal`;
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

  /**
   * Like `corruptLog`, but for both copies in the state file. A replica that starts with that file
   * is lost.
   */
  corruptState(): () => boolean {
    const path = `${this.#root}/replica`;
    this.#disk.damage(path, (bytes) => bytes.map((byte) => byte ^ 0x10));
    const crc = this.crcOf(path);
    return () => !this.isUp || this.crcOf(path) === crc;
  }

  /**
   * Cuts the power, and zeroes the newest WAL segment from a random byte on, although that is
   * synced. No evidence of the sync is left, so the next start takes it for a torn tail.
   */
  zeroLogEnd(): void {
    this.crash('power');
    recoverJournal(this.#disk, this.#root); // its entries would be evidence
    const folder = `${this.#root}/wal`;
    const name = this.#disk.list(folder).findLast((one) => one.endsWith('.log'))!;
    this.#disk.damage(`${folder}/${name}`, (bytes) => {
      bytes.fill(0, Math.floor(this.#services.random.next() * bytes.length));
    });
    this.#services.invariants.forgetFinal(this.id);
    this.#services.history.counts.zeroedLogs++;
  }

  /** Paths of the files that hold the machine's state, if the machine can restore them. */
  machineFiles(): string[] {
    if (this.process?.files === undefined) return [];
    const root = this.#root;
    return [root, `${root}/tsdb`, `${root}/meta`]
      .filter((folder) => this.#disk.exists(folder))
      .flatMap((folder) => this.#disk.list(folder).map((name) => `${folder}/${name}`));
  }

  /** Modifies a file without the process's knowledge. */
  damage(path: string, change: (bytes: Uint8Array) => Uint8Array): void {
    this.#disk.damage(path, change);
  }

  /** The file's checksum, or undefined if it does not exist. */
  crcOf(path: string): number | undefined {
    return this.hasFile(path) ? crc32(this.#disk.readFile(path)) : undefined;
  }

  /** Whether the file exists and contains `text`. */
  fileIncludes(path: string, text: string): boolean {
    return this.hasFile(path) && Buffer.from(this.#disk.readFile(path)).includes(text);
  }

  /** Whether the disk has this file. */
  hasFile(path: string): boolean {
    return this.#disk.exists(path);
  }

  /** Stops the process gracefully, and checks that it closes all its files. */
  stop(): void {
    this.#guard(() => this.#close());
    if (this.process !== undefined) this.#checkAllClosed();
    this.#services.trace?.(`${this.id} is stopped`);
    this.#forgetProcess();
  }

  #close(): void {
    try {
      this.process?.close();
    } finally {
      this.#journal?.close();
    }
  }

  #checkAllClosed(): void {
    const left = this.#disk.openPaths;
    if (left.length > 0)
      throw new CheckError(`replica ${this.id}: open after the end: ${left.join()}`);
  }

  /**
   * Called when a replica has failed in a live process. At random, the process closes it first or
   * just dies.
   */
  #closeEnded(): void {
    if (this.#services.random.next() < 0.5) return;
    try {
      this.#close();
    } catch (error) {
      const isDisk = isSystemError(error) || error instanceof TaosError;
      if (!isDisk && !(error instanceof CrashError)) throw error;
    }
    if (!this.#faulty.crashed) this.#checkAllClosed();
  }

  /**
   * Ends the process. If it is only killed, unsynced data can still be lost in a later power
   * failure.
   */
  #end(end: CrashKind): void {
    const { random, history, trace, style } = this.#services;
    const roll = random.next();
    const mayLosePower = end === 'luck' && style.durability === 'synced';
    const isPowerCut = end === 'power' || (mayLosePower && roll < 0.75);
    const fate = roll < 0.4 ? 'random' : 'drop';
    trace?.(`${this.id} ${isPowerCut ? `loses its power, ${fate}` : 'is killed'}`);
    if (isPowerCut) this.#disk = this.#disk.crash({ data: fate, names: fate, random });
    this.#forgetProcess();
    history.counts.crashes++;
  }

  /** Marks the replica as corrupt and lost. */
  #lose(): void {
    this.#end('kill');
    this.isLost = true;
    this.#services.history.counts.lost++;
  }

  #forgetProcess(): void {
    this.#disk.endProcess();
    this.#faulty = new FaultyFileSystem(this.#disk);
    this.#installDiskHooks();
    if (this.process !== undefined) this.#leftUntil = this.syncedUntil;
    this.process = undefined;
    this.#journal = undefined;
    this.#elected = undefined;
    this.#vote = undefined;
    this.#truncation = undefined;
    this.postponed = [];
    this.#busyUntil = 0;
    this.#generation++;
  }

  /** Simulates sync latency. Frames sent after a blocking sync are delayed by its duration. */
  #installDiskHooks(): void {
    const { random, notifyLater } = this.#services;
    this.#disk.later = (work) =>
      notifyLater(this, (SYNC_MS + this.syncMsMax) * random.next() ** 3, work);
    this.#faulty.onOperation = (operation) => {
      if (this.syncMsMax === 0 || (operation !== 'sync' && operation !== 'syncFolder')) return;
      this.clock.spentMs += this.syncMsMax * random.next() ** 3;
    };
  }

  /** Crashes the process after `operations` more disk operations. */
  crashAfter(operations: number): void {
    this.#faulty.stopAfter(operations);
  }

  /** Fails the next `times` writes to paths that contain `pathPart` with ENOSPC. */
  fillDisk(times: number, pathPart: string): void {
    const fault = { code: 'ENOSPC', pathPart, times } as const;
    this.#faulty.fail({ ...fault, operation: 'write', shortBytes: 20 });
    if (pathPart === '') this.#faulty.fail({ ...fault, operation: 'create' });
  }

  /** Fails the next fsync of a path that contains `pathPart`. Its bytes stay readable until a power failure. */
  failSync(pathPart: string): void {
    this.#faulty.fail({ operation: 'sync', code: 'EIO', pathPart });
  }

  /** Ends all disk, clock and snapshot faults. */
  heal(): void {
    this.#faulty.heal();
    this.syncMsMax = 0;
    this.offersNeedlessSnapshots = false;
    this.clock.skewMs = 0;
  }

  /** Pauses the process for `ms` without its knowledge. */
  stall(ms: number): void {
    const now = this.#services.clock.monotonic();
    this.#lateMs = (now < this.#busyUntil + CATCH_UP_MS ? this.#lateMs : 0) + ms;
    this.#busyUntil = Math.max(this.#busyUntil, now + ms);
  }

  /** The remaining stall time. Less than a microsecond is a rounding error, and counts as 0. */
  get busyMs(): number {
    const ms = this.#busyUntil - this.#services.clock.monotonic();
    return ms > 0.001 ? ms : 0;
  }

  /**
   * Runs `work` in the process. Unless `endsIteration` is set, the next event shares its event loop
   * iteration.
   */
  act(work: (process: SimProcess) => void, endsIteration: boolean): void {
    this.#guard(() => {
      const { process } = this;
      if (process === undefined) return;
      work(process);
      if (endsIteration) process.endIteration();
    });
  }

  /** Submits a batch of client writes. */
  write(operations: readonly Operation[]): void {
    this.act((process) => process.write(operations), this.#services.random.next() < 0.7);
  }

  /**
   * Runs `work` in the process. A disk failure ends the process; refusals are left to the clients.
   */
  #guard(work: () => void): void {
    const { clock } = this;
    try {
      work();
    } catch (error) {
      this.#services.trace?.(`${this.id} ${String(error)}`);
      if (isUnreadable(error) || error instanceof CrashError) this.#end('luck');
      else if (this.replica?.isSuperseded === true)
        throw new CheckError(`replica ${this.id}: the others went on without what its files hold`);
      else if (error instanceof CorruptionError) this.#lose();
      else if (!(error instanceof TaosError) && !isOutOfSpace(error)) throw error;
    }
    const misused = this.#disk.misuses[0];
    if (misused !== undefined)
      throw new CheckError(`replica ${this.id}: a closed handle of ${misused} is used`);
    if (clock.spentMs > 0) this.stall(clock.spentMs);
    clock.spentMs = 0;
    const { process } = this;
    const isEnded = process?.replica.failure !== undefined;
    if (isEnded && !this.#faulty.crashed) this.#closeEnded();
    if (isEnded || this.#faulty.crashed) this.crash();
    else this.#onExecuted();
  }
}
