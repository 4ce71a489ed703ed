import { assert, dnodeOf, errorMessageOf, type NextRead, type TaosError } from '@tdnode/common';
import { FIRST_INTERNAL_TYPE, type Log, type LogPiece, type LogRecord } from '@tdnode/wal';
import { votersAndStandby } from '../core/config.ts';
import { ReplicaCore, type PeerView } from '../core/core.ts';
import { CUT_TAIL_WAIT_MS } from '../core/cut-tail.ts';
import type { AppendRange, Input, Output } from '../core/step-types.ts';
import type { ConfigAt, ConfigChange, Refusal, ReplicaId, Role } from '../core/types.ts';
import type { Message } from '../messages/message.ts';
import type { LoadServices } from '../snapshot/snapshot-prefetch.ts';
import { SnapshotTransfer } from '../snapshot/snapshot-transfer.ts';
import { Applier } from './applier.ts';
import { CatchUpPrefetch } from './catch-up-prefetch.ts';
import { WalDamageHandler } from './wal-damage-handler.ts';
import { checkedFrame, frameParts, isSnapshotFrame, type ReplicaFrame } from './frames.ts';
import { DiskPolicy } from './disk-policy.ts';
import { DurabilityTracker } from './durability-tracker.ts';
import { IdleDriver } from './idle-driver.ts';
import { LaneChooser } from './lane-chooser.ts';
import { OversizedAppends } from './oversized-appends.ts';
import { openLog } from './open-log.ts';
import { PredecessorWatch, type Predecessor } from './predecessor-watch.ts';
import { InternalEntryWriter } from './internal-entry-writer.ts';
import { AckTracker } from './ack-tracker.ts';
import { SupersededError, deposedError, isRefusal, refusalError } from './refusal-error.ts';
import type { ReplicaLog } from './replica-log.ts';
import type { Core, ReplicaOptions, ReplicaServices } from './replica-services.ts';
import { replicasOn } from './replicas-on.ts';
import { STATE_FILE, type SnapshotMeta } from './replica-state.ts';
import { StateFile } from './state-file.ts';
import type { PreparedInstall } from './state-machine.ts';
import { TickClock } from './tick-clock.ts';
import { endTakeOver, isTakeOverRequested } from './take-over.ts';
import { WritePause } from './write-pause.ts';

/** An idle replica looks for other work, such as damage that a read has found, once in so many ticks. */
const CHORE_CHECK_TICKS = 10;

/**
 * One replica of a vgroup. It drives the Raft core and connects it to the WAL, the state file and
 * the state machine. See DESIGN.md.
 *
 * The owner calls it from one thread: `receive` and `tick`; `beginBatch`, `add` and `writeBatch`
 * for proposals; and `persist` at the end of each event loop iteration, which produces the
 * acknowledgements. This costs one write per batch and one fsync per iteration.
 *
 * Invariants: no message is sent before the term and vote that it depends on are synced. No
 * acknowledgement, to a client or to the leader, covers a record that is not persisted. `applied` ≤
 * log.lastVersion.
 *
 * A failed fsync, a failed or stalled disk, or a broken invariant stops the replica (see `failure`),
 * and the group continues without it.
 */
export class Replica {
  /** The id from the state file. */
  readonly id: ReplicaId;
  readonly #services: ReplicaServices;
  #options: ReplicaOptions;
  readonly #log: ReplicaLog;
  readonly #core: Core;
  readonly #snapshots: SnapshotTransfer;
  readonly #stateFile: StateFile;
  readonly #applier: Applier;
  readonly #acks: AckTracker;
  readonly #durability: DurabilityTracker;
  readonly #internalWriter: InternalEntryWriter;
  readonly #ticks: TickClock;
  readonly #predecessors: PredecessorWatch;
  readonly #damage: WalDamageHandler;
  readonly #disk: DiskPolicy;
  /** What the core was last told with the input `space`. */
  readonly #pause: WritePause;
  #isFull = false;
  readonly #lanes = new LaneChooser();
  readonly #oversized: OversizedAppends;
  /** Set from a tick that finds the core idle until its next step. */
  #idle: IdleDriver | undefined;
  #idleTicks = 0;
  #configVersion = -1;
  /**
   * The role as `show vgroups` prints it: `master` is the leader, `slave` a follower that has
   * caught up, `unsynced` a replica that knows no leader, and `offline` one that has stopped.
   */
  #role: Role = 'unsynced';
  #term = 0;
  /** Pending inputs, each with its frame, if it is a message. */
  #queue: (readonly [Input, (ReplicaFrame | undefined)?])[] = [];
  #isStepping = false;
  /** Whether data that an append or a snapshot transfer waits for has been loaded from the disk. */
  #hasLoaded = false;
  #refused: Refusal | undefined;
  #failure: unknown;

  /**
   * Opens the replica over an open state machine. Nothing is applied or sent before `start`. Throws
   * CorruptionError.
   */
  static open(services: ReplicaServices, options: ReplicaOptions): Replica {
    return new Replica(services, options);
  }

  private constructor(services: ReplicaServices, wanted: ReplicaOptions) {
    const { state, log } = openLog({ ...services, ...wanted });
    const options = { ...wanted, id: state.owner, defersNotices: () => this.#defersNotices };
    this.#services = services;
    this.#oversized = new OversizedAppends(services.clock);
    this.#options = options;
    this.id = options.id;
    this.#stateFile = new StateFile(services.fs, options.folder, state);
    this.#log = log;
    this.#internalWriter = new InternalEntryWriter(log);
    this.#durability = new DurabilityTracker(log, services.machine, (version) =>
      this.#onDurable(version),
    );
    if (services.onSynced !== undefined) log.log.onSynced = services.onSynced;
    log.log.isAwaited = this.#awaitsSyncs;
    const loading = this.#loadServices();
    log.catchUp = loading && new CatchUpPrefetch(log.log, loading);
    this.#ticks = new TickClock(services.clock, options.tickMs);
    this.#predecessors = new PredecessorWatch(services.clock);
    this.#damage = new WalDamageHandler({ ...services, ...options });
    this.#pause = new WritePause(options.vgId, services.clock);
    this.#disk = new DiskPolicy(services.fs.diskOf?.(options.folder), services.clock);
    this.#applier = new Applier(services.machine, log);
    this.#acks = new AckTracker(log.lastVersion);
    const takesOver = isTakeOverRequested(services.fs, options.folder);
    const commit = services.machine.filesVersion;
    const start = { log, configs: log.configs(), commit, takesOver, ...state };
    this.#core = services.createCore?.(start, options) ?? new ReplicaCore(start, options);
    this.#snapshots = new SnapshotTransfer({
      snapshotMetaAt: (version) => this.#snapshotMetaAt(version),
      ...services,
      ...options,
      loading,
      send: (to, parts, lane) => services.send(dnodeOf(to), parts, lane),
      term: () => this.#core.term,
      wants: ({ version, term }) => this.#core.needsSnapshot(version, term),
      install: (prepared, snapshotMeta, time) => this.#install(prepared, snapshotMeta, time),
      lastTime: () => log.log.lastTime,
      peers: () => votersAndStandby(this.#core.config.config).filter((id) => id !== this.id),
      isLeader: () => this.#role === 'master',
      sent: (to, version) => this.#step({ kind: 'filesSent', to, version }),
    });
    this.#onConfigChanged();
    if (state.hasCutTail === true && !this.isAlone && !takesOver) this.#warnOfCutTail();
  }

  #warnOfCutTail(): void {
    const minutes = CUT_TAIL_WAIT_MS / 60_000;
    const rule = `until a leader restores it, this replica votes only when all others have responded, or after ${minutes} minutes`;
    this.#services.logger.warn(
      'SYN',
      `vgId:${this.#options.vgId}, the WAL has lost its end; ${rule}`,
    );
  }

  /**
   * Lets appends and snapshot transfers load files in the background. After a load they resume in
   * `persist`, because the owner then sends their frames and sees their errors.
   */
  #loadServices(): LoadServices | undefined {
    const { fs, onSynced } = this.#services;
    if (fs.loads === undefined || onSynced === undefined) return undefined;
    const onLoaded = (): void => {
      this.#hasLoaded = true;
      onSynced();
    };
    return { loads: fs.loads, onLoaded };
  }

  /**
   * Starts the replica. When this returns, a single-replica group is leader and has applied its
   * log.
   */
  start(): void {
    this.#guard(() => {
      this.#runQueue(this.#core.start());
      this.#persist();
      endTakeOver(this.#services.fs, this.#options.folder);
    });
  }

  /**
   * Whether this replica's data can no longer be part of the group, as after another replica's
   * forced takeover, and must be set aside and replaced.
   */
  get isSuperseded(): boolean {
    return this.#failure instanceof SupersededError;
  }

  /** The error that stopped the replica, or undefined while it runs. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Whether the owner may now close this stopped replica and open it again. */
  get mayReopen(): boolean {
    return this.#disk.mayReopen;
  }

  get role(): Role {
    return this.#role;
  }

  get term(): number {
    return this.#core.term;
  }

  /** The known leader, or NO_REPLICA. */
  get leader(): ReplicaId {
    return this.#core.leader;
  }

  /** The commit index: versions up to this one are persisted on a majority. */
  get commit(): number {
    return this.#core.commit;
  }

  /** Whether this replica is the group's only member. */
  get isAlone(): boolean {
    return this.#stateFile.isAlone;
  }

  /** Whether `tick` has anything to do. */
  get needsTicks(): boolean {
    return (
      !this.isAlone ||
      this.#internalWriter.isWaiting ||
      (this.logFailure ?? this.#failure) !== undefined
    );
  }

  /**
   * Whether the log has an unreadable record and the state machine must flush now, so that the log
   * segment with that record can be dropped.
   */
  get needsFlushForDamage(): boolean {
    return this.#damage.needsFlush && this.#log.damage !== undefined;
  }

  /** Set once a WAL sync has failed, after which the WAL's contents on disk are unknown. */
  get logFailure(): unknown {
    return this.#log.log.failure;
  }

  /** Versions up to this one are synced on a majority and are never truncated. */
  get finalVersion(): number {
    return this.#core.final;
  }

  /**
   * Versions up to this one may be flushed. A single-replica group does not wait for its WAL,
   * because its files cannot conflict with another replica.
   */
  get flushableVersion(): number {
    return this.isAlone ? Infinity : this.#core.final;
  }

  /**
   * Asks all replicas to sync up to `version` without waiting for their timers. `finalVersion`
   * advances in a later `persist`.
   */
  requestFinal(version: number): void {
    if (version <= Math.max(this.#core.final, this.#core.wanted)) return;
    this.#guard(() => {
      this.#step({ kind: 'wantFinal', version });
      this.#syncWanted();
    });
  }

  /**
   * For a read that waits until this follower has applied `version`: asks the leader to announce
   * that commit without delay. Only entries in the log are asked for, so repeat it while waiting.
   */
  requestNotice(version: number): void {
    if (this.#defersNotices) this.requestFinal(Math.min(version, this.#log.lastVersion));
  }

  get #defersNotices(): boolean {
    return this.#options.requestsNotices === true && this.#options.durability === 'synced';
  }

  /** The highest version applied to the state machine. */
  get applied(): number {
    return this.#applier.applied;
  }

  /** Clients that wait for versions up to this one may get their response. */
  get acknowledged(): number {
    return this.#acks.acknowledged;
  }

  /**
   * The highest version that may have been acknowledged to a client but is not committed, or 0 if
   * there is none.
   */
  get uncommittedAckedVersion(): number {
    return this.#acks.acknowledgedAbove(this.#core.commit, this.#log.log);
  }

  get lastVersion(): number {
    return this.#log.lastVersion;
  }

  /** The latest config in the log. */
  get config(): ConfigAt {
    return this.#core.config;
  }

  /**
   * Whether reads may be served: on a leader with a lease, or on a caught-up follower with a live
   * leader. A former leader may not serve them while it has applied uncommitted entries.
   */
  get isReadable(): boolean {
    if (this.#role === 'offline') return false;
    if (this.#role === 'master') return this.hasLease();
    return this.#core.isReadable && this.applied <= this.commit;
  }

  /**
   * Whether this replica leads, and its lease shows that no other leader had been elected at the
   * monotonic `time`, by default now. A read that has waited passes the time of its arrival, so it
   * is served even if the responses to heartbeats take longer than any lease lasts.
   */
  hasLease(time?: number): boolean {
    if (this.#role !== 'master') return false;
    const { leaseTicks } = this.#core;
    // A sole voter's reads need no look at the clock.
    return leaseTicks === Infinity || this.#ticks.ticksTo(time) < leaseTicks;
  }

  /** The rest of the lease: 0 without one, and Infinity for a sole voter. */
  get leaseMs(): number {
    if (this.#role !== 'master') return 0;
    return Math.max(0, this.#core.leaseTicks - this.#ticks.ticksTo()) * this.#options.tickMs;
  }

  /**
   * On a leader, the previous leader, if every lease that it held is known to have ended. That is
   * not known after a leadership transfer, or after a term in which a third replica may have led.
   */
  get predecessor(): Predecessor | undefined {
    if (!this.#core.hasOutlastedPledges) return undefined;
    return this.#predecessors.before(this.#core.term);
  }

  /** The leader's view of its followers. Empty on other replicas. */
  get peers(): readonly PeerView[] {
    return this.#core.peers;
  }

  /** Returns why a proposal would be refused now, or undefined. */
  refusal(): Refusal | undefined {
    return this.#core.refusal();
  }

  /**
   * Returns the error for proposals that add data, if the group lacks disk space for them. Other
   * proposals may use the disks' reserves.
   */
  spaceRefusal(): TaosError | undefined {
    return this.#disk.spaceRefusal(this.#options.vgId, this.#core.blockingFullFollowers);
  }

  /**
   * Starts a batch of proposals. Throws a TaosError for the client if this replica cannot accept
   * writes.
   */
  beginBatch(): void {
    this.wake();
    if (this.#failure !== undefined) throw this.#failure;
    const refused = this.#core.refusal();
    if (refused !== undefined) throw refusalError(refused);
    this.#retryInternalEntries();
    this.#applyLocalEntries();
    this.#log.log.term = this.#core.term;
    this.#log.log.beginBatch();
  }

  /**
   * Adds a proposal and returns its version. As for `Log.add`, 32 bytes must be free before the
   * payload.
   */
  add(bytes: Uint8Array, at: number, length: number, type: number): number {
    assert(type < FIRST_INTERNAL_TYPE, 'types from FIRST_INTERNAL_TYPE on are reserved for Raft');
    return this.#log.log.add(bytes, at, length, type);
  }

  /**
   * Writes the batch to the WAL and sends it to the followers. If the disk refuses it, throws
   * TaosError and writes nothing.
   */
  writeBatch(): void {
    this.#idle = undefined; // also if the disk refuses the batch, which the next tick must see
    const bytes = this.#log.writeBatch();
    if (bytes === 0) return;
    this.#durability.hasUnreportedRecords = true;
    const { lastVersion } = this.#log; // with applyOn 'persisted', the caller applies the batch
    if (this.#options.applyOn === 'persisted') this.#applier.applied = lastVersion;
    if (!this.isAlone) this.#guard(() => this.#step({ kind: 'appended', lastVersion, bytes }));
  }

  /**
   * Persists written records, which includes a sync only if `durability` requires one, and then
   * applies and acknowledges them. Call this method at the end of each event loop iteration. If the
   * sync runs in the background, `ReplicaServices.onSynced` signals when to call it again.
   */
  persist(): void {
    this.wake();
    this.#guard(() => this.#persist(this.#services.onSynced !== undefined));
    if (this.#hasLoaded) this.#guard(() => this.#resumeReaders());
  }

  #resumeReaders(): void {
    this.#hasLoaded = false;
    this.#step({ kind: 'loaded' });
    this.#snapshots.resume();
  }

  /**
   * Handles a frame from another replica, and may retain its buffer. Invalid frames are dropped.
   */
  receive(frame: Uint8Array<ArrayBuffer>): void {
    if (this.receiveIdle(frame) || this.#pause.receive(frame)) return;
    this.wake();
    this.#guard(() => {
      if (isSnapshotFrame(frame)) {
        this.#idle = undefined; // a transfer may begin without a step, and needs ticks
        // Incoming files would use up the reserve. The leader offers them again.
        if (this.#role === 'master' || !this.#disk.isFull) this.#snapshots.receive(frame);
        return;
      }
      const read = checkedFrame(frame, this.#options);
      if (typeof read === 'object') this.#stepMessage(read);
      else if (read !== undefined)
        this.#services.logger.warn('SYN', `vgId:${this.#options.vgId}, frame dropped: ${read}`);
    });
  }

  /** Advances the timers. The owner calls it every `tickMs`. */
  tick(): void {
    if (this.tickIdle()) return;
    this.#guard(() => {
      if (this.logFailure !== undefined) throw this.logFailure;
      this.#checkDisk();
      this.#retryInternalEntries();
      this.#tick();
      const target = this.#damage.tick(this.#log.damage, this.#core, this.#log.lastVersion);
      if (target !== undefined) this.#step({ kind: 'transfer', to: target });
      this.#snapshots.tick();
      const idle = this.#hasChores ? undefined : this.#core.idle();
      this.#idle = idle && new IdleDriver(idle, this.#options.vgId, this.#services.send);
    });
  }

  /**
   * Like `receive`, if the replica is idle and stays so (`core/idle.ts`). Nothing has then changed
   * for the owner, and no `persist` is needed. Otherwise returns false, and `receive` must follow.
   */
  receiveIdle(frame: Uint8Array): boolean {
    return this.#idle !== undefined && !this.#ticks.isOverdue && this.#idle.receive(frame);
  }

  /** The counterpart of `receiveIdle` for `tick`. */
  tickIdle(): boolean {
    const idle = this.#idle;
    if (idle === undefined) return false;
    if (this.#disk.isSound && this.#staysWithoutChores() && idle.tick(this.#ticks)) return true;
    this.#idle = undefined;
    return false;
  }

  /** Counts an idle tick. The search for chores costs more than the rest of it, so most skip that. */
  #staysWithoutChores(): boolean {
    if (++this.#idleTicks < CHORE_CHECK_TICKS) return true;
    this.#idleTicks = 0;
    this.#snapshots.skipTicks(CHORE_CHECK_TICKS);
    return !this.#hasChores;
  }

  /** Whether a tick has work outside the core. */
  get #hasChores(): boolean {
    const { log, damage } = this.#log;
    const isLogFaulty = log.isRefusing || log.failure !== undefined || damage !== undefined;
    return isLogFaulty || this.#internalWriter.isWaiting || this.#snapshots.needsTicks;
  }

  /** Whether `wake` has anything to do. */
  get hasMissedTicks(): boolean {
    return this.#ticks.isOverdue;
  }

  /**
   * Catches up on missed ticks. Call it before serving a read, because a paused leader may have to
   * step down.
   */
  wake(): void {
    if (this.#ticks.isOverdue) this.#guard(() => this.#tick());
  }

  /** Called when the connection to a dnode, or to the arbitrator (0), breaks. */
  peerLost(dnodeId: number): void {
    this.wake();
    this.#guard(() => {
      for (const peer of replicasOn(this.#core, dnodeId)) this.#step({ kind: 'peerLost', peer });
    });
  }

  /** Applies altered database options. */
  setOptions({ quorum, durability }: Pick<ReplicaOptions, 'quorum' | 'durability'>): void {
    this.#options = { ...this.#options, quorum, durability };
    this.#log.log.isAwaited = this.#awaitsSyncs;
    this.#guard(() => this.#step({ kind: 'quorum', quorum }));
  }

  /**
   * Starts a membership change, or returns why it is refused. The change is complete once `config`
   * shows it and is committed. A stopped replica does nothing and returns undefined.
   */
  change(change: ConfigChange): Refusal | undefined {
    // A single-replica group does not save its term and vote, but other replicas will rely on them,
    // so save them now. If that throws, the change does not start.
    if (this.isAlone) {
      this.#stateFile.saveHardState({ term: this.term, votedFor: this.#options.id });
      this.#guard(() => this.sync()); // the flushed files may be ahead of the synced WAL
    }
    return this.#request({ kind: 'change', change });
  }

  /** Starts a leadership transfer to `to`, or returns why it is refused. */
  transfer(to: ReplicaId): Refusal | undefined {
    return this.#request({ kind: 'transfer', to });
  }

  /**
   * For a leader that cannot serve: transfers leadership to a random follower that has caught up
   * (role `slave`), if there is one. Returns whether a transfer has begun.
   */
  resign(): boolean {
    const followers = this.peers.filter(({ role }) => role === 'slave');
    if (followers.length === 0 || this.refusal()?.reason === 'transferring') return false;
    const successor = followers[Math.floor(this.#services.random.next() * followers.length)]!;
    return this.transfer(successor.id) === undefined;
  }

  /** Rewrites the state file from memory if one of its copies is corrupt. Throws on I/O errors. */
  repairStateFile(): void {
    if (!this.#stateFile.repair()) return;
    const { vgId, folder } = this.#options;
    const what = `corrupt ${folder}/${STATE_FILE} was rewritten`;
    this.#services.logger.error('SYN', `vgId:${vgId}, ${what}`);
  }

  /**
   * Saves the snapshot metadata for `version`. Must be called before the machine installs files
   * flushed up to that version. Throws on I/O errors.
   */
  prepareFlush(version: number): void {
    assert(version <= this.flushableVersion, 'only final entries are flushed');
    this.#stateFile.prepareFlush(
      this.#snapshotMetaAt(version),
      this.#services.machine.filesVersion,
    );
  }

  /**
   * Calls `reload`, which replaces the state machine's files with ones that end at `version`, and
   * reapplies the log from there up to `applied`. The log must reach back to `version`. An error
   * stops the replica.
   */
  reloadMachine(version: number, reload: () => void): void {
    this.#guard(() => {
      const { applied } = this.#applier;
      this.prepareFlush(version);
      reload();
      this.#applier.applied = this.#services.machine.filesVersion;
      this.#applier.apply(applied);
    });
  }

  /**
   * Drops flushed WAL segments that no responsive follower, snapshot transfer or outside reader
   * needs, and those below `withdrawnBefore` in any case.
   */
  trimLog(withdrawnBefore = 0): void {
    const { filesVersion } = this.#services.machine;
    this.#guard(() => this.#durability.reportFlushed());
    this.#log.evictUpTo(filesVersion);
    const { sizeBytes } = this.#log.log;
    const neededBySnapshots = this.#snapshots.keepLogFrom(sizeBytes);
    const neededByReaders = this.#services.heldFrom?.(sizeBytes) ?? Infinity;
    const wanted = Math.min(this.#core.keepLogFrom, neededBySnapshots, neededByReaders);
    const needed = this.#log.neededFrom(Math.max(wanted, withdrawnBefore));
    this.#log.dropBefore(Math.min(filesVersion + 1, needed), (version) =>
      this.#stateFile.setLogBase(this.#snapshotMetaAt(version)),
    );
  }

  /** Whether a follower has asked that new rows wait. */
  get isPauseWanted(): boolean {
    return this.#pause.isWanted;
  }

  /**
   * Asks the leader to hold back new rows. A pause is short, so the caller repeats this for as long
   * as it needs one. Returns whether a frame was sent.
   */
  askForPause(): boolean {
    if (this.#role !== 'slave' && this.#role !== 'syncing') return false;
    const frame = this.#pause.request();
    if (frame !== undefined) this.#services.send(dnodeOf(this.leader), [frame], 'live');
    return frame !== undefined;
  }

  /** The space for which an incoming snapshot waits, or 0. */
  get snapshotNeedsBytes(): number {
    return this.#snapshots.neededBytes;
  }

  /** Whether each write waits for a sync in the background. */
  get #awaitsSyncs(): boolean {
    return this.#options.durability === 'synced' && this.#services.onSynced !== undefined;
  }

  /** Syncs the WAL, regardless of `durability`. */
  sync(): void {
    this.#log.log.sync();
  }

  /** Starts a WAL sync, in the background if the file system supports that. */
  syncLater(): void {
    this.#log.log.syncLater();
  }

  /** The local WAL is synced up to this version. */
  get syncedVersion(): number {
    return this.#log.log.syncedVersion;
  }

  /**
   * The oldest version that Raft can send. To send one, it must know the preceding term and config.
   */
  get firstVersion(): number {
    return this.#log.firstVersion;
  }

  /**
   * The oldest version that `copyFinal` can return. After a restart it may lie below `firstVersion`,
   * because the state file need not describe the start of the WAL (see `openLog`).
   */
  get firstRetainedVersion(): number {
    return this.#log.log.firstVersion;
  }

  /** Term of a version in [firstVersion - 1, lastVersion]. */
  termOf(version: number): number {
    return this.#log.termOf(version);
  }

  /**
   * The records [from, to], including Raft's internal ones (types from `FIRST_INTERNAL_TYPE` on).
   */
  records(from: number, to: number): Iterable<LogRecord> {
    return this.#log.read(from, to);
  }

  /**
   * Copies about `maxBytes` of final records, with their headers, starting at `from`. The result is
   * empty if `from` is not final yet, and undefined if it was dropped or lies beyond lastVersion +
   * 1. Throws DamagedRecordError.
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

  /**
   * Like `copyFinal`, but for records that end at `to`. Returns undefined if that version is not in
   * the log or not final.
   */
  copyFinalUpTo(to: number, maxBytes: number): Uint8Array<ArrayBuffer> | undefined {
    const { log } = this.#log;
    if (!this.#hasFinal(to)) return undefined;
    return log.readRecords(log.takeUpTo(to, maxBytes), to)[0];
  }

  /** Locates what `copyFinal` would read. Undefined if that is nothing, or lies in the WAL's tail. */
  locateFinal(from: number, maxBytes: number): NextRead | undefined {
    if (!this.#hasFinal(from)) return undefined;
    const { log } = this.#log;
    return log.locateOld(from, Math.min(this.#core.final, log.take(from, maxBytes).to));
  }

  /** The same for `copyFinalUpTo`. */
  locateFinalUpTo(to: number, maxBytes: number): NextRead | undefined {
    const { log } = this.#log;
    return this.#hasFinal(to) ? log.locateOld(log.takeUpTo(to, maxBytes), to) : undefined;
  }

  #hasFinal(version: number): boolean {
    const { log } = this.#log;
    return version >= log.firstVersion && version <= Math.min(this.#core.final, log.lastVersion);
  }

  /** The latest write times that the log knew when its oldest segment was created, and knows now. */
  get logTimes(): Pick<Log, 'timeBefore' | 'lastTime'> {
    return this.#log.log;
  }

  /** The segments of the log, oldest first. */
  logPieces(): LogPiece[] {
    return this.#log.log.pieces();
  }

  /** Closes the WAL and any transfers. The owner closes the state machine. */
  close(): void {
    this.#idle = undefined;
    this.#snapshots.close();
    this.#log.catchUp?.clear();
    this.#log.log.close();
  }

  /** Runs `work` unless the replica has stopped. An error stops the replica and is rethrown. */
  #guard(work: () => void): void {
    if (this.#failure !== undefined) return;
    try {
      work();
    } catch (error) {
      if (this.#failure === undefined) this.#stop(error);
      throw error;
    }
  }

  #stop(error: unknown): void {
    this.#failure = error;
    this.#idle = undefined;
    this.#disk.onStopped();
    const why = errorMessageOf(error);
    this.#services.logger.error('SYN', `vgId:${this.#options.vgId}, replica stopped: ${why}`);
    if (!this.#isReplaceable) return;
    this.#role = 'offline';
    this.#services.machine.onRole(this.#role, this.#term);
  }

  /** False for the only voter: no other replica can be elected, so its data stays current. */
  get #isReplaceable(): boolean {
    return this.#core.config.config.voters.some((id) => id !== this.id);
  }

  /** Stops the replica if its disk is down, and gives up the leadership if it takes no rows. */
  #checkDisk(): void {
    const { outage } = this.#disk;
    if (outage !== undefined && this.#isReplaceable) throw outage;
    if (outage !== undefined) return; // the only voter needs its disk to pass on its vote
    const isFull = this.#disk.isFull || this.#log.log.isRefusing;
    if (isFull !== this.#isFull) this.#step({ kind: 'space', isFull });
    this.#isFull = isFull;
    if (isFull && this.#disk.mayResign && this.resign()) this.#disk.onResigned();
  }

  #tick(): void {
    this.#lanes.tick();
    this.#step({
      kind: 'tick',
      jitter: this.#services.random.next(),
      elapsedTicks: this.#ticks.take(),
    });
  }

  #stepMessage(frame: ReplicaFrame): void {
    const { message } = frame;
    const { commit } = this.#core;
    this.#step({ kind: 'message', message }, frame);
    if (message.kind === 'appendAck' && this.#core.commit > commit)
      this.#lanes.committedBy(message.from, this.#core.config.config.voters.length);
  }

  #request(input: Extract<Input, { kind: 'change' | 'transfer' }>): Refusal | undefined {
    this.#refused = undefined;
    this.#guard(() => this.#step(input));
    return this.#refused;
  }

  #step(input: Input, frame?: ReplicaFrame): void {
    this.#queue.push([input, frame]);
    if (!this.#isStepping) this.#runQueue();
  }

  /** Steps the queued inputs in order, fully executing each output before the next step. */
  #runQueue(first?: Output): void {
    this.#isStepping = true;
    this.#idle = undefined;
    try {
      if (first !== undefined) this.#execute(first, undefined);
      for (let next = this.#queue.shift(); next !== undefined; next = this.#queue.shift())
        this.#execute(this.#core.step(next[0]), next[1]);
    } finally {
      this.#isStepping = false;
    }
  }

  /** Performs the core's actions in the order that `Output` specifies. */
  #execute(output: Output, frame: ReplicaFrame | undefined): void {
    if (output.superseded !== undefined) throw new SupersededError(output.superseded);
    if (output.refused !== undefined) this.#refused = output.refused;
    if (output.hardState !== undefined) this.#stateFile.saveHardState(output.hardState);
    else if (output.messages.length > 0) this.#stateFile.saveDeferred();
    if (output.endsCutTail === true) this.#stateFile.endCutTail();
    if (this.#role === 'master' && (output.role !== 'master' || output.term !== this.#term))
      this.#services.machine.reject(deposedError());
    if (output.truncateAfter !== undefined) this.#truncateAfter(output.truncateAfter);
    if (output.append !== undefined) this.#append(output.append, frame);
    for (const message of output.messages) this.#send(message);
    this.#log.catchUp?.pass();
    if (output.write !== undefined)
      this.#onInternalAppended(
        this.#internalWriter.write({ entries: output.write, term: output.term }),
      );
    for (const to of output.files ?? []) this.#snapshots.offer(to);
    this.#applier.apply(output.appliable);
    this.#evictUsedRecords();
    this.#report(output);
  }

  /**
   * Releases the cached records that are applied and that every responsive follower has. Buffers
   * that stayed for longer would reach V8's old generation, and cause full collections.
   */
  #evictUsedRecords(): void {
    if (this.isAlone) return;
    this.#log.evictUpTo(Math.min(this.applied, this.#core.keepLogFrom - 1));
  }

  #truncateAfter(version: number): void {
    this.#log.truncateAfter(version);
    this.#acks.truncateAfter(version);
    this.#applier.truncateAfter(version);
  }

  #append(range: AppendRange, frame: ReplicaFrame | undefined): void {
    assert(frame?.message.kind === 'append', 'an append must come with the records of a message');
    if (!this.#disk.acceptsAppend(frame.message, frame.records, this.#services.machine)) {
      this.#queue.push([{ kind: 'appendFailed' }]);
      return;
    }
    try {
      this.#log.append(frame.records, range);
      this.#durability.hasUnreportedRecords = true;
    } catch (error) {
      if (!isRefusal(error)) throw error;
      this.#queue.push([{ kind: 'appendFailed' }]);
    }
  }

  #send(message: Message): void {
    const { vgId } = this.#options;
    if (this.#oversized.isUnderWay(message)) return;
    const parts = frameParts(vgId, message, this.#log);
    if (parts === undefined) return;
    this.#oversized.noteSent(message, parts);
    this.#services.send(dnodeOf(message.to), parts, this.#lanes.laneOf(message, this.#options));
  }

  #retryInternalEntries(): void {
    if (!this.#internalWriter.isWaiting) return;
    const { role, term } = this.#core;
    this.#onInternalAppended(this.#internalWriter.retry(role === 'master' ? term : undefined));
    if (!this.#isStepping) this.#runQueue();
  }

  #onInternalAppended(input: Input | undefined): void {
    if (input === undefined) return;
    this.#durability.hasUnreportedRecords = true;
    this.#queue.push([input]);
  }

  #persist(maySyncInBackground = false): void {
    if (maySyncInBackground && this.#options.durability === 'synced')
      this.#durability.syncInBackground();
    else this.#durability.reportNow(() => this.#makeDurable());
    this.#syncWanted();
    const { syncedVersion } = this.#log.log;
    // Report a sync that the core does not know of yet, unless it ends before the log starts: a
    // single-replica group may have flushed and dropped more of its log than it has synced.
    if (syncedVersion <= this.#core.synced || syncedVersion < this.#log.firstVersion - 1) return;
    this.#onDurable(syncedVersion);
    if (this.#durability.hasUnreportedRecords) this.#persist(maySyncInBackground); // a waiting config was written
  }

  /**
   * Syncs the WAL if `durability` requires it, and otherwise lets the state machine schedule a
   * later sync. A config entry is synced at any `durability`, because it determines the quorum.
   */
  #makeDurable(): void {
    const hasConfigOnDisk = this.#core.config.version <= this.#log.log.syncedVersion;
    if (this.#options.durability === 'written' && hasConfigOnDisk)
      this.#services.machine.unsynced?.();
    else this.sync();
  }

  /**
   * Starts a sync if some replica is waiting for an unsynced version to become final
   * (`core.wanted`). `ReplicaServices.onSynced` signals its completion.
   */
  #syncWanted(): void {
    const { log } = this.#log;
    const wanted = Math.min(this.#core.wanted, log.lastVersion);
    if (Math.max(log.syncedVersion, this.#core.synced) >= wanted) return;
    if (log.failure !== undefined) throw log.failure;
    if (!log.isSyncing) log.syncLater();
  }

  #onDurable(version: number): void {
    // Tick first: after a pause, a leader may have to step down instead of acknowledging. `version`
    // excludes any entries that the tick appends.
    if (this.#ticks.isOverdue) this.#tick();
    if (version <= this.#core.synced) return; // no news, as in each iteration during a sync
    const synced = this.#log.log.syncedVersion;
    this.#step({ kind: 'persisted', version, term: this.#log.termOf(version), synced });
  }

  #applyLocalEntries(): void {
    if (this.#options.applyOn === 'persisted') this.#applier.apply(this.#log.lastVersion);
  }

  #report({ role, term, acknowledged }: Output): void {
    const { machine } = this.#services;
    if (role === 'master') machine.finalize?.(this.#core.final);
    if (role === 'master' && acknowledged > this.#acks.acknowledged) {
      this.#acks.acknowledged = acknowledged;
      machine.acknowledge(acknowledged);
    }
    if (this.#core.config.version !== this.#configVersion) this.#onConfigChanged();
    if (role !== 'master') this.#predecessors.follow(this.#core.leader, term, this.#configVersion);
    if (role === this.#role && term === this.#term) return;
    // A new leader serves reads immediately, even before its first entry is persisted, so it
    // applies its whole log now if `applyOn` allows that.
    if (role === 'master') this.#applyLocalEntries();
    else this.#log.catchUp?.clear();
    this.#role = role;
    this.#term = term;
    machine.onRole(role, term);
  }

  /** Called after a config change. A single-replica group caches no records for followers. */
  #onConfigChanged(): void {
    this.#configVersion = this.#core.config.version;
    this.#stateFile.isAlone = this.#core.isAlone;
    this.#log.cachesRecentRecords = !this.isAlone;
    this.#log.catchUp?.clear(); // a follower may have been removed
  }

  #snapshotMetaAt(version: number): SnapshotMeta {
    const known = this.#stateFile.snapshotMetaAt(version);
    if (known !== undefined) return known;
    return { version, term: this.#log.termOf(version), config: this.#core.configAt(version) };
  }

  /**
   * Installs a complete snapshot, which replaces the machine's state and the log. The order of the
   * steps lets `openLog` recover from a crash between any two; see DESIGN.md. `time` is an upper
   * bound on the times at which the snapshot's writes were logged.
   */
  #install(prepared: PreparedInstall, snapshotMeta: SnapshotMeta, time: number): void {
    const { machine } = this.#services;
    const { version, term, config } = snapshotMeta;
    this.#log.log.raiseTime(time);
    this.#stateFile.prepareSnapshotInstall(
      snapshotMeta,
      machine.filesVersion,
      this.#log.log.lastTime,
    );
    prepared.install();
    this.#log.reset(snapshotMeta);
    this.#stateFile.setLogBase(snapshotMeta);
    this.#applier.applied = version;
    this.#acks.truncateAfter(version);
    this.#durability.hasUnreportedRecords = false;
    this.#step({ kind: 'filesInstalled', version, term, config });
  }
}
