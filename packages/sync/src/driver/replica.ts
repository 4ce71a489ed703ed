/**
 * One replica of one vgroup: the core, its log, its durable state, and the state machine behind it. DESIGN.md.
 *
 * The owner calls it from one thread: `receive` and `tick`, `beginBatch`/`add`/`writeBatch` for proposals, and `persist` at the
 * end of each turn, where acknowledgements come from: one write a batch, one fsync a turn, in the order of `Output`.
 * Invariants: nothing leaves before the term and vote that it depends on are on the disk; an acknowledgement, own or to a master,
 * never covers a record that is not persisted; `applied` ≤ log.lastVersion.
 * A failed fsync, or a broken invariant, ends it (`failure`): it falls silent, and the others go on without it.
 */
import { assert, dnodeOf } from '@tdnode/common';
import { OWN_TYPES, type LogPiece, type LogRecord } from '@tdnode/wal';
import { holders } from '../core/config.ts';
import { ReplicaCore, type PeerView } from '../core/core.ts';
import type { AppendOrder, Input, Output } from '../core/step-types.ts';
import type { ConfigAt, ConfigChange, Refusal, ReplicaId, Role } from '../core/types.ts';
import type { Message } from '../messages/message.ts';
import { Restore } from '../restore/restore.ts';
import { Applier } from './applier.ts';
import { Damage } from './damage.ts';
import { checkedFrame, frameParts, isRestoreFrame, laneOf } from './frames.ts';
import { Holding } from './holding.ts';
import { openLog } from './open-log.ts';
import { OwnWriter } from './own-writer.ts';
import { Promises } from './promises.ts';
import { SupersededError, deposedError, isRefusal, refusalError } from './refusal-error.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { Core, ReplicaOptions, ReplicaServices } from './replica-services.ts';
import { replicasOn } from './replicas-on.ts';
import { STATE_FILE, type Anchor } from './replica-state.ts';
import { StableState } from './stable-state.ts';
import type { StagedFile } from './state-machine.ts';
import { TickClock } from './tick-clock.ts';
import { endTakeOver, isTakeOverOrdered } from './take-over.ts';

/** See the head of this file. */
export class Replica {
  /** Who this is: the owner that the state file names. */
  readonly id: ReplicaId;
  readonly #services: ReplicaServices;
  #options: ReplicaOptions;
  readonly #log: ReplicaLog;
  readonly #core: Core;
  readonly #restore: Restore;
  readonly #stable: StableState;
  readonly #applier: Applier;
  readonly #promises: Promises;
  readonly #holding: Holding;
  readonly #own: OwnWriter;
  readonly #ticks: TickClock;
  readonly #damage: Damage;
  #configVersion = -1;
  #role: Role = 'unsynced';
  #term = 0;
  /** Inputs, and the records that came with messages. */
  #queue: (readonly [Input, (Uint8Array<ArrayBuffer> | undefined)?])[] = [];
  #isStepping = false;
  #refused: Refusal | undefined;
  #failure: unknown;

  /** Opens the replica; the machine is open. Nothing is applied and nothing leaves before `start`. Throws CorruptionError. */
  static open(services: ReplicaServices, options: ReplicaOptions): Replica {
    return new Replica(services, options);
  }

  private constructor(services: ReplicaServices, wanted: ReplicaOptions) {
    const { state, log } = openLog({ ...services, ...wanted });
    const options = { ...wanted, id: state.owner };
    this.#services = services;
    this.#options = options;
    this.id = options.id;
    this.#stable = new StableState(services.fs, options.folder, state);
    this.#log = log;
    this.#own = new OwnWriter(log);
    this.#holding = new Holding(log, services.machine, (held) => this.#noteHeld(held));
    if (services.onSynced !== undefined) log.log.onSynced = services.onSynced;
    this.#ticks = new TickClock(services.clock, options.tickMs);
    this.#damage = new Damage({ ...services, ...options });
    this.#applier = new Applier(services.machine, log);
    this.#promises = new Promises(log.lastVersion);
    const takesOver = isTakeOverOrdered(services.fs, options.folder);
    const commit = services.machine.filesVersion;
    const start = { log, configs: log.configs(), commit, takesOver, ...state };
    this.#core = services.createCore?.(start, options) ?? new ReplicaCore(start, options);
    this.#restore = new Restore({
      anchorOf: (version) => this.#anchorOf(version),
      ...services,
      ...options,
      send: (to, parts, lane) => services.send(dnodeOf(to), parts, lane),
      term: () => this.#core.term,
      wants: ({ version, term }) => this.#core.wantsFiles(version, term),
      install: (files, anchor, time) => this.#install(files, anchor, time),
      lastTime: () => log.log.lastTime,
      peers: () => holders(this.#core.config.config).filter((id) => id !== this.id),
      isMaster: () => this.#role === 'master',
      sent: (to, version) => this.#step({ kind: 'filesSent', to, version }),
    });
    this.#noteMembers();
  }

  /** Begins: a group of one is master when this returns, and has applied its log. */
  start(): void {
    this.#guard(() => {
      this.#runQueue(this.#core.start());
      this.#persist();
      endTakeOver(this.#services.fs, this.#options.folder);
    });
  }

  /** Whether this copy is none of the group's any more: it has to be set aside, and this host needs a new one. */
  get isSuperseded(): boolean {
    return this.#failure instanceof SupersededError;
  }

  /** Why it has ended; undefined while it works. */
  get failure(): unknown {
    return this.#failure;
  }

  get role(): Role {
    return this.#role;
  }

  get term(): number {
    return this.#core.term;
  }

  /** Who is thought to be master; NOBODY. */
  get master(): ReplicaId {
    return this.#core.master;
  }

  /** Versions up to this one are held by a majority. */
  get commit(): number {
    return this.#core.commit;
  }

  /** Whether the group has this one replica: it needs no ticks then. */
  get isAlone(): boolean {
    return this.#stable.isAlone;
  }

  /** Whether `tick` has anything to do. */
  get needsTicks(): boolean {
    return !this.isAlone || this.#own.isWaiting || (this.logFailure ?? this.#failure) !== undefined;
  }

  /** Whether its log has a record that cannot be read back, and files are to take its place now. */
  get isDamaged(): boolean {
    return this.#damage.needsFiles && this.#log.damage !== undefined;
  }

  /** Set once a sync has failed: nobody knows what the disk has of the log. */
  get logFailure(): unknown {
    return this.#log.log.failure;
  }

  /** Versions up to this one are synced by a majority: nobody undoes them. */
  get finalVersion(): number {
    return this.#core.final;
  }

  /** Versions up to this one may go into files. The files of a group of one can contradict nobody, so it does not wait for its log. */
  get flushLimit(): number {
    return this.isAlone ? Infinity : this.#core.final;
  }

  /** Has all replicas sync up to `version` now, not when their timers say so. `finalVersion` follows at a later `persist`. */
  requestFinal(version: number): void {
    if (version <= Math.max(this.#core.final, this.#core.wanted)) return;
    this.#guard(() => {
      this.#step({ kind: 'wantFinal', version });
      this.#syncWanted();
    });
  }

  /** Versions up to this one are in the machine. */
  get applied(): number {
    return this.#applier.applied;
  }

  /** Clients waiting for versions up to this one may be answered. */
  get acknowledged(): number {
    return this.#promises.acknowledged;
  }

  /** The highest version that clients may have been promised here and that is not agreed upon yet; 0: there is none. */
  get owedVersion(): number {
    return this.#promises.owedAbove(this.#core.commit, this.#log.log);
  }

  get lastVersion(): number {
    return this.#log.lastVersion;
  }

  /** The newest config in the log. */
  get config(): ConfigAt {
    return this.#core.config;
  }

  /** Whether a slave may answer reads; one that was master may not while it shows what may still be undone. */
  get isReadable(): boolean {
    return this.#core.isReadable && (this.#role === 'master' || this.applied <= this.commit);
  }

  /** The master's view of the others. */
  get peers(): readonly PeerView[] {
    return this.#core.peers;
  }

  /** Why a proposal would be refused now. */
  refusal(): Refusal | undefined {
    return this.#core.refusal();
  }

  /** Begins a batch of proposals; throws the TaosError for clients when this replica takes none. */
  beginBatch(): void {
    this.wake();
    if (this.#failure !== undefined) throw this.#failure;
    const refused = this.#core.refusal();
    if (refused !== undefined) throw refusalError(refused);
    this.#retryOwn();
    this.#applyOwn();
    this.#log.log.term = this.#core.term;
    this.#log.log.beginBatch();
  }

  /** Adds a proposal as `Log.add` does: 32 bytes of room before the payload. Returns its version. */
  add(bytes: Uint8Array, at: number, length: number, type: number): number {
    assert(type < OWN_TYPES, 'record types of the group are its own');
    return this.#log.log.add(bytes, at, length, type);
  }

  /** Writes the batch to the log and sends it on. Throws TaosError, and nothing was written, when the disk refuses. */
  writeBatch(): void {
    const bytes = this.#log.writeBatch();
    if (bytes === 0) return;
    this.#holding.isDue = true;
    const { lastVersion } = this.#log; // the caller applies it at once
    if (this.#options.applyOn === 'persisted') this.#applier.applied = lastVersion;
    if (!this.isAlone) this.#guard(() => this.#step({ kind: 'appended', lastVersion, bytes }));
  }

  /**
   * The end of a turn: what was written counts as held (fsynced if so asked), is applied and, only here, acknowledged. Where that
   * waits for a disk that works off this thread, `ReplicaServices.onSynced` follows.
   */
  persist(): void {
    this.wake();
    this.#guard(() => this.#persist(this.#services.onSynced !== undefined));
  }

  /** Takes one frame that came from another replica; it may be kept. Unsound ones are dropped. */
  receive(frame: Uint8Array<ArrayBuffer>): void {
    this.wake();
    this.#guard(() => {
      if (isRestoreFrame(frame)) return this.#restore.receive(frame);
      const read = checkedFrame(frame, this.#options);
      if (typeof read === 'object')
        this.#step({ kind: 'message', message: read.message }, read.records);
      else if (read !== undefined)
        this.#services.logger.warn('SYN', `vgId:${this.#options.vgId}, frame dropped: ${read}`);
    });
  }

  /** Time passed; how long a tick is, is the owner's choice. */
  tick(): void {
    this.#guard(() => {
      if (this.logFailure !== undefined) throw this.logFailure;
      this.#retryOwn();
      this.#tick();
      const heir = this.#damage.heir(this.#log.damage, this.#core, this.#log.lastVersion);
      if (heir !== undefined) this.#step({ kind: 'transfer', to: heir });
      this.#restore.tick();
    });
  }

  /** To be called before a read is answered: who was paused hears of it first, and may not be master any more. */
  wake(): void {
    if (this.#ticks.isOverdue) this.#guard(() => this.#tick());
  }

  /** The connection to a dnode, or to the arbitrator (0), broke. */
  peerLost(dnodeId: number): void {
    this.wake();
    this.#guard(() => {
      for (const peer of replicasOn(this.#core, dnodeId)) this.#step({ kind: 'peerLost', peer });
    });
  }

  /** Takes changed options of the database. */
  setOptions({ quorum, durability }: Pick<ReplicaOptions, 'quorum' | 'durability'>): void {
    this.#options = { ...this.#options, quorum, durability };
    if (quorum !== 'majority') this.#guard(() => this.#step({ kind: 'quorum', quorum }));
  }

  /** Changes the members; undefined: under way, and done when `config` says so and it is committed. */
  change(change: ConfigChange): Refusal | undefined {
    // Others are going to rely on it: where the disk has no room for that, nothing begins.
    if (this.isAlone) {
      this.#stable.saveHardState({ term: this.term, votedFor: this.#options.id });
      this.#guard(() => this.sync()); // its files may be ahead of its log's last sync
    }
    return this.#ask({ kind: 'change', change });
  }

  /** Hands the mastership to `to`; undefined: under way. */
  transfer(to: ReplicaId): Refusal | undefined {
    return this.#ask({ kind: 'transfer', to });
  }

  /** For a leader that cannot serve: transfers leadership to a random follower that is in sync, if there is one. */
  resign(): void {
    const followers = this.peers.filter(({ role }) => role === 'slave');
    if (followers.length === 0 || this.refusal()?.reason === 'transferring') return;
    this.transfer(followers[Math.floor(this.#services.random.next() * followers.length)]!.id);
  }

  /** Rewrites the state file from memory if a copy in it is corrupt. Throws what the disk throws. */
  verifyState(): void {
    if (!this.#stable.restore()) return;
    const { vgId, folder } = this.#options;
    const what = `corrupt ${folder}/${STATE_FILE} was rewritten`;
    this.#services.logger.error('SYN', `vgId:${vgId}, ${what}`);
  }

  /** To be called before files that hold everything up to `version` become the machine's. Throws what the disk throws. */
  noteFiles(version: number): void {
    assert(version <= this.flushLimit, 'only what is final goes into files');
    this.#stable.filesWillEnd(this.#anchorOf(version), this.#services.machine.filesVersion);
  }

  /**
   * Has `reload` give the machine other files, which end at `version`, and applies the log again from there. The log must
   * reach back to that version. If this throws, the replica has ended.
   */
  reloadMachine(version: number, reload: () => void): void {
    this.#guard(() => {
      const { applied } = this.#applier;
      this.noteFiles(version);
      reload();
      this.#applier.applied = this.#services.machine.filesVersion;
      this.#applier.apply(applied);
    });
  }

  /** Forgets log segments that are in files, as far as followers that are online do not need them. */
  dropLog(): void {
    const { filesVersion } = this.#services.machine;
    this.#guard(() => this.#holding.inFiles());
    this.#log.flushed(filesVersion);
    const { sizeBytes } = this.#log.log;
    const copied = this.#restore.keepLogFrom(sizeBytes);
    const held = this.#services.heldFrom?.(sizeBytes) ?? Infinity;
    const needed = this.#log.neededFrom(Math.min(this.#core.keepLogFrom, copied, held));
    this.#log.dropBefore(Math.min(filesVersion + 1, needed), (version) =>
      this.#stable.logBegins(this.#anchorOf(version)),
    );
  }

  /** Brings the log to the disk, whatever `durability` says. */
  sync(): void {
    this.#log.log.sync();
  }

  /** Begins to bring the log to the disk, off this thread where that can be done. */
  syncLater(): void {
    this.#log.log.syncLater();
  }

  /** Versions up to this one are on this replica's disk. */
  get syncedVersion(): number {
    return this.#log.log.syncedVersion;
  }

  /** The oldest version that the log can still give. */
  get firstVersion(): number {
    return this.#log.firstVersion;
  }

  /** Term of a version in [firstVersion - 1, lastVersion]. */
  termOf(version: number): number {
    return this.#log.termOf(version);
  }

  /** Records [from, to] of the log, the group's own among them (types of `OWN_TYPES` and above). */
  records(from: number, to: number): Iterable<LogRecord> {
    return this.#log.read(from, to);
  }

  /**
   * Final records from `from` on, with their headers: about `maxBytes`, none if `from` is not final yet. Undefined: the log does not
   * have that version any more, or never had the one before. Throws DamagedRecordError.
   */
  copyFinal(
    from: number,
    maxBytes: number,
  ): { readonly bytes: Uint8Array<ArrayBuffer>; readonly last: number } | undefined {
    const { log } = this.#log;
    if (from < log.firstVersion || from > log.lastVersion + 1) return undefined;
    const final = Math.min(this.#core.final, log.lastVersion);
    if (from > final) return { bytes: new Uint8Array(0), last: from - 1 };
    const last = Math.min(final, log.take(from, maxBytes).to);
    return { bytes: log.readRecords(from, last)[0]!, last };
  }

  /** As `copyFinal`, backwards: records that end with `to`. Undefined: the log does not have that version, or it is not final. */
  copyFinalUpTo(to: number, maxBytes: number): Uint8Array<ArrayBuffer> | undefined {
    const { log } = this.#log;
    if (to < log.firstVersion || to > Math.min(this.#core.final, log.lastVersion)) return undefined;
    return log.readRecords(log.takeUpTo(to, maxBytes), to)[0];
  }

  /** The segments of the log, oldest first. */
  logPieces(): LogPiece[] {
    return this.#log.log.pieces();
  }

  /** Closes the log; the machine is its owner's. */
  close(): void {
    this.#restore.close();
    this.#log.log.close();
  }

  /** Runs `work` unless the replica has ended; what it throws ends it. */
  #guard(work: () => void): void {
    if (this.#failure !== undefined) return;
    try {
      work();
    } catch (error) {
      this.#failure = error;
      const why = error instanceof Error ? error.message : String(error);
      this.#services.logger.error('SYN', `vgId:${this.#options.vgId}, replica stopped: ${why}`);
      throw error;
    }
  }

  #tick(): void {
    this.#step({ kind: 'tick', luck: this.#services.random.next(), passed: this.#ticks.take() });
  }

  #ask(input: Extract<Input, { kind: 'change' | 'transfer' }>): Refusal | undefined {
    this.#refused = undefined;
    this.#guard(() => this.#step(input));
    return this.#refused;
  }

  #step(input: Input, records?: Uint8Array<ArrayBuffer>): void {
    this.#queue.push([input, records]);
    if (!this.#isStepping) this.#runQueue();
  }

  /** One input at a time: each Output is carried out whole before the next step. */
  #runQueue(first?: Output): void {
    this.#isStepping = true;
    try {
      if (first !== undefined) this.#carryOut(first, undefined);
      for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift())
        this.#carryOut(this.#core.step(next[0]), next[1]);
    } finally {
      this.#isStepping = false;
    }
  }

  /** Does what the core says, in the order of `Output`'s list. */
  #carryOut(output: Output, records: Uint8Array<ArrayBuffer> | undefined): void {
    if (output.superseded !== undefined) throw new SupersededError(output.superseded);
    if (output.refused !== undefined) this.#refused = output.refused;
    if (output.hardState !== undefined) this.#stable.saveHardState(output.hardState);
    else if (output.messages.length > 0) this.#stable.settle();
    if (this.#role === 'master' && (output.role !== 'master' || output.term !== this.#term))
      this.#services.machine.reject(deposedError());
    if (output.truncateAfter !== undefined) this.#truncateAfter(output.truncateAfter);
    if (output.append !== undefined) this.#append(output.append, records);
    for (const message of output.messages) this.#send(message);
    if (output.write !== undefined)
      this.#noteOwn(this.#own.write({ entries: output.write, term: output.term }));
    for (const to of output.files ?? []) this.#restore.offer(to);
    this.#applier.apply(output.appliable);
    this.#report(output);
  }

  #truncateAfter(version: number): void {
    this.#log.truncateAfter(version);
    this.#promises.cutAfter(version);
    this.#applier.cutAfter(version);
  }

  #append(order: AppendOrder, records: Uint8Array<ArrayBuffer> | undefined): void {
    assert(records !== undefined, 'entries came with a message');
    try {
      this.#log.append(records!, order);
      this.#holding.isDue = true;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#queue.push([{ kind: 'appendFailed' }]);
    }
  }

  #send(message: Message): void {
    const { vgId, quorum } = this.#options;
    const parts = frameParts(vgId, message, this.#log);
    if (parts !== undefined)
      this.#services.send(dnodeOf(message.to), parts, laneOf(message, quorum));
  }

  #retryOwn(): void {
    if (!this.#own.isWaiting) return;
    const { role, term } = this.#core;
    this.#noteOwn(this.#own.retry(role === 'master' ? term : undefined));
    if (!this.#isStepping) this.#runQueue();
  }

  #noteOwn(input: Input | undefined): void {
    if (input === undefined) return;
    this.#holding.isDue = true;
    this.#queue.push([input]);
  }

  #persist(mayBeLater = false): void {
    if (mayBeLater && this.#options.durability === 'synced') this.#holding.later();
    else this.#holding.now(() => this.#secure());
    this.#syncWanted();
    const { syncedVersion } = this.#log.log;
    // A group of one may have flushed, and dropped from its log, more than it has synced.
    if (syncedVersion <= this.#core.synced || syncedVersion < this.#log.firstVersion - 1) return;
    this.#noteHeld(syncedVersion);
    if (this.#holding.isDue) this.#persist(mayBeLater); // a change of members had waited for it
  }

  /** A config entry counts as held only on the disk, whatever the database thinks of its rows: it says who decides. */
  #secure(): void {
    const hasConfigOnDisk = this.#core.config.version <= this.#log.log.syncedVersion;
    if (this.#options.durability === 'written' && hasConfigOnDisk)
      this.#services.machine.unsynced?.();
    else this.sync();
  }

  /** Begins the sync that some replica waits for; `ReplicaServices.onSynced` follows. */
  #syncWanted(): void {
    const { log } = this.#log;
    const wanted = Math.min(this.#core.wanted, log.lastVersion);
    if (Math.max(log.syncedVersion, this.#core.synced) >= wanted) return;
    if (log.failure !== undefined) throw log.failure;
    if (!log.isSyncing) log.syncLater();
  }

  #noteHeld(version: number): void {
    if (this.#ticks.isOverdue) this.#tick(); // others may not have waited; what it writes is not synced yet
    const synced = this.#log.log.syncedVersion;
    this.#step({ kind: 'persisted', version, term: this.#log.termOf(version), synced });
  }

  #applyOwn(): void {
    if (this.#options.applyOn === 'persisted') this.#applier.apply(this.#log.lastVersion);
  }

  #report({ role, term, acknowledged }: Output): void {
    const { machine } = this.#services;
    if (role === 'master') machine.finalize?.(this.#core.final);
    if (role === 'master' && acknowledged > this.#promises.acknowledged) {
      this.#promises.acknowledged = acknowledged;
      machine.acknowledge(acknowledged);
    }
    if (this.#core.config.version !== this.#configVersion) this.#noteMembers();
    if (role === this.#role && term === this.#term) return;
    // Readers come to a master as soon as it is one; before its first entry is persisted, too.
    if (role === 'master') this.#applyOwn();
    this.#role = role;
    this.#term = term;
    machine.onRole(role, term);
  }

  /** A group of one keeps nothing for followers. */
  #noteMembers(): void {
    this.#configVersion = this.#core.config.version;
    this.#stable.isAlone = this.#core.isAlone;
    this.#log.keepsTail = !this.isAlone;
  }

  #anchorOf(version: number): Anchor {
    const known = this.#stable.anchor(version);
    if (known !== undefined) return known;
    return { version, term: this.#log.termOf(version), config: this.#core.configAt(version) };
  }

  /** Files have arrived whole: they take the place of everything, the log goes on after them. */
  #install(files: readonly StagedFile[], anchor: Anchor, time: number): void {
    const { machine } = this.#services;
    const { version, term, config } = anchor;
    this.#log.log.raiseTime(time);
    this.#stable.filesWillBeReplaced(anchor, machine.filesVersion, this.#log.log.lastTime);
    machine.install(files, version);
    this.#log.reset(anchor);
    this.#stable.logBegins(anchor);
    this.#applier.applied = version;
    this.#promises.cutAfter(version);
    this.#holding.isDue = false;
    this.#step({ kind: 'filesInstalled', version, term, config });
  }
}
