/**
 * The metadata store of one mnode: one replica of vgroup 1. A change is a batch of records that is one record of the
 * log, so that it is there whole or not at all.
 *
 * The master applies a change as soon as it is in its own log, so that whoever judges the state and proposes in one turn
 * sees all that was proposed before; it is answered when a majority has it on disk. What a master applied and
 * could not get agreed upon is taken back before it follows another: state = checkpoint + log, made anew.
 *
 * An mnode that is alone takes the very same path: its log is the majority. Changes of one turn of the event loop share
 * a write to followers and an fsync. A failed append leaves everything as it was; after a failed fsync nothing is
 * accepted any more until a restart, and an mnode that is one of several falls silent.
 */
import { requireRepresentable } from '@tdnode/codec';
import {
  CorruptionError,
  dnodeOf,
  electionTicksOf,
  systemRandom,
  type Clock,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { sdbRecord, type MemberChange, type SdbRecord, type VnodeReport } from '@tdnode/contracts';
import {
  NOBODY,
  Replica,
  epochOf,
  foundReplica,
  hasReplica,
  holders,
  replicas,
  type Role,
} from '@tdnode/sync';
import { BATCH, BatchEncoder } from './batch.ts';
import { MemberChanges } from './member-changes.ts';
import { UndecidedError, deposed, notMaster, refused } from './refusals.ts';
import {
  HEARTBEAT_TICKS,
  MNODE_TICK_MS,
  MNODE_VGID,
  type MnodeReplication,
} from './replication.ts';
import { SdbMachine, type MachineOptions } from './sdb-machine.ts';
import { levelInForce, type SdbState } from './state.ts';

export interface SdbOptions extends Pick<MachineOptions, 'early'> {
  readonly fs: FileSystem;
  /** The mnode's folder: the checkpoint is in it, the log in its `wal`. */
  readonly dir: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** This dnode. */
  readonly dnodeId: number;
  /** Left out: this mnode is the only one. */
  readonly replication?: MnodeReplication;
  /** See `ReplicaServices.heldFrom`. */
  readonly heldFrom?: ((logBytes: number) => number) | undefined;
}

/** A leader without a checkpoint offers its leadership at this interval: 2 s. */
const RESIGN_TICKS = 2000 / MNODE_TICK_MS;

/** The state file is verified at this interval: 30 s. */
const VERIFY_TICKS = 30_000 / MNODE_TICK_MS;

/** So many election timeouts a change waits for the next master to say what became of it. */
const FATE_TIMEOUTS = 5;

/** So many ticks a planned end waits for an mnode that is there and still has to catch up: 15 s. */
const HANDOVER_TICKS = 15_000 / MNODE_TICK_MS;

export class Sdb {
  /** Called when this mnode became master, or ceased to be. */
  onMaster: (isMaster: boolean) => void = () => {};
  readonly #logger: Logger;
  readonly #machine: SdbMachine;
  readonly #replica: Replica;
  readonly #changes: MemberChanges;
  readonly #encoder = new BatchEncoder();
  readonly #soon: (endTurn: () => void) => void;
  /** The term in which this mnode serves as master; undefined: it does not. */
  #servingTerm: number | undefined;
  /** A new master serves when all that its log held is agreed upon. */
  #servesFrom = Infinity;
  #isFlushDue = false;
  /** Ticks since the mastership ended that somebody waits for the fate of a change. */
  #fateTicks = 0;
  readonly #fateTicksMax: number;
  #handover: { ticks: number; readonly end: () => void } | undefined;
  #isCheckpointRequested = false;
  #ticks = 0;

  /** Reads the checkpoint, opens the log, and, where it is alone, replays it; throws CorruptionError. */
  constructor(options: SdbOptions) {
    const { fs, dir, logger } = options;
    this.#logger = logger;
    this.#fateTicksMax =
      FATE_TIMEOUTS * electionTicksOf(MNODE_TICK_MS, options.replication?.electionTimeoutMs);
    this.#soon = options.replication?.soon ?? setImmediate;
    makeFolders(options);
    this.#machine = new SdbMachine({
      fs,
      dir,
      clock: options.clock,
      logger,
      early: options.early,
      replica: () => this.#replica,
      onRole: (role) => {
        this.#onRole(role);
        options.replication?.onRole?.();
      },
      checkpointBytes: options.replication?.checkpointBytes,
      soon: this.#soon,
    });
    const { filesVersion, unopened } = this.#machine;
    // A placeholder at version 0 must not vote with an empty log either.
    const gone = lostLog(fs, dir, Math.max(filesVersion, unopened === undefined ? 0 : 1));
    if (gone !== undefined) throw gone;
    this.#replica = openReplica(options, this.#machine, () => this.#flushSoon());
    this.#changes = new MemberChanges(this.#replica);
    try {
      this.#replica.start();
      if (unopened !== undefined && this.#replica.isAlone) throw unopened; // it has taken over
    } catch (error) {
      // Whoever opens it tries again: each time would leave files open.
      this.#replica.close();
      throw error;
    }
    this.#settle();
    const { dbs } = this.state;
    const tail = this.#replica.lastVersion - this.#machine.filesVersion;
    logger.info('SDB', `metadata: ${dbs.size} databases, ${tail} records after the checkpoint`);
  }

  /** Behind it all; to be looked at only. */
  get replica(): Replica {
    return this.#replica;
  }

  /** The last version that the checkpoint on disk holds. */
  get checkpointVersion(): number {
    return this.#machine.filesVersion;
  }

  /** As this mnode has it: the cluster's, while it is master. */
  get state(): SdbState {
    return this.#machine.state;
  }

  /** The last version that was logged. */
  get version(): number {
    return this.#replica.lastVersion;
  }

  /** Whether this mnode is the master and knows everything that was ever acknowledged. */
  get isMaster(): boolean {
    return this.#servingTerm !== undefined;
  }

  /** Whether this is the only mnode, and works. */
  get isAlone(): boolean {
    const members = replicas(this.#replica.config.config);
    return this.isMaster && members.length === 1 && this.failure === undefined;
  }

  /** Why it can go on only after it was opened anew; undefined while it works. */
  get failure(): unknown {
    return this.#replica.failure;
  }

  /** How often the metadata was taken over: see `epochOf`. */
  get epoch(): number {
    return epochOf(this.#replica.term);
  }

  /** Whether the other mnodes went on without this one's copy: see `Replica.isSuperseded`. */
  get isSuperseded(): boolean {
    return this.#replica.isSuperseded;
  }

  /** End point of the master, when that is another mnode. */
  get masterEndPoint(): string | undefined {
    const { master, id } = this.#replica;
    if (master === NOBODY || master === id) return undefined;
    return this.state.dnodes.get(dnodeOf(master))?.endPoint;
  }

  /** Throws RedirectError, or 828 where nobody knows a master, unless this mnode is the master. */
  demandMaster(): void {
    if (!this.isMaster) throw notMaster(this.masterEndPoint);
  }

  /**
   * Logs and applies one change at once; resolves when a majority has it on disk. Rejects with nothing changed, or with
   * 828 when the mastership ended before it was agreed upon: for the master's own work, which the next one does anew.
   */
  async propose(records: readonly SdbRecord[]): Promise<void> {
    if (records.length > 0) await this.#machine.waiting.until(this.#log(records));
  }

  /**
   * As `propose`, for what is asked once: waits on when the mastership ends, and rejects with 828 only if nothing changed.
   * 769: nobody here knows whether it did.
   */
  async decide(records: readonly SdbRecord[]): Promise<void> {
    if (records.length > 0) await this.#machine.fates.until(this.#log(records));
  }

  /** Logs and applies one change; returns its version. Every record passes here, so none is logged that some dnode cannot read. */
  #log(records: readonly SdbRecord[]): number {
    this.demandMaster();
    const level = levelInForce(this.state);
    for (const record of records)
      if (record.kind !== 'setFeatureLevel') requireRepresentable(sdbRecord, record, level);
    const replica = this.#replica;
    const refusal = replica.refusal();
    if (refusal !== undefined) throw refused(refusal, this.masterEndPoint);
    const { bytes, length } = this.#encoder.encode(records);
    replica.beginBatch();
    const version = replica.add(bytes, 0, length, BATCH);
    replica.writeBatch();
    this.#machine.take(version, length, records);
    this.#flushSoon();
    return version;
  }

  /** Resolves when all that the state shows now is agreed upon: what is answered from it then stays true. */
  async settled(): Promise<void> {
    this.demandMaster();
    const { applied, acknowledged, failure } = this.#replica;
    if (acknowledged >= applied || failure !== undefined) return undefined;
    this.#flushSoon();
    return this.#machine.waiting.until(applied);
  }

  /** Has every mnode write a checkpoint, after `records`, unless nothing is new. Resolves when that is agreed upon. */
  async checkpoint(records: readonly SdbRecord[] = []): Promise<void> {
    const isNeeded = records.length > 0 || this.#machine.hasNews || this.#needsNewCheckpoint;
    this.#isCheckpointRequested = false;
    if (isNeeded) await this.propose([...records, { kind: 'told' }]);
  }

  /** Whether a checkpoint is due: so much was logged since the last one, or one is needed because of damage. */
  get checkpointDue(): boolean {
    const { wantsCheckpoint, isCheckpointing } = this.#machine;
    return wantsCheckpoint || (this.#needsNewCheckpoint && !isCheckpointing);
  }

  get #needsNewCheckpoint(): boolean {
    return this.#replica.isDamaged || this.#machine.isCorrupt || this.#isCheckpointRequested;
  }

  /** Another mnode has a corrupt checkpoint. It writes a new one when the master does. */
  requestCheckpoint(): void {
    this.#isCheckpointRequested = true;
  }

  /** Reads the checkpoint; if it is corrupt, a new one becomes due. */
  verifyCheckpoint(): void {
    this.#machine.verify('now');
  }

  /** Whether the state is an empty placeholder until another mnode has sent a checkpoint. */
  get isPlaceholder(): boolean {
    return this.#machine.unopened !== undefined;
  }

  /** A full disk only postpones the repair. */
  #verifyState(): void {
    try {
      this.#replica.verifyState();
    } catch (error) {
      this.#logger.error('SDB', `the replica's state could not be verified: ${String(error)}`);
    }
  }

  /** Takes a frame that another mnode sent. */
  receive(frame: Uint8Array<ArrayBuffer>): void {
    this.#guarded(() => this.#replica.receive(frame));
    this.#flushSoon();
  }

  /** `MNODE_TICK_MS` have passed. */
  tick(): void {
    this.#guarded(() => this.#replica.tick());
    this.#guarded(() => this.#machine.verify('if due'));
    if (++this.#ticks % VERIFY_TICKS === 0) this.#verifyState();
    if (this.isPlaceholder && this.#ticks % RESIGN_TICKS === 0)
      this.#guarded(() => this.#replica.resign());
    this.#changes.tick();
    this.#watchFates();
    const handover = this.#handover;
    if (handover !== undefined && (++handover.ticks > HANDOVER_TICKS || !this.#askSuccessor()))
      handover.end();
    this.#flushSoon();
  }

  /** The connection to another mnode broke. */
  peerLost(dnodeId: number): void {
    this.#guarded(() => this.#replica.peerLost(dnodeId));
    this.#flushSoon();
  }

  /** Changes the mnodes, or hands the mastership over; resolves when that is agreed upon (a handover: under way). */
  async changeMembers(change: MemberChange): Promise<void> {
    this.demandMaster();
    const refusal = this.#changes.begin(change);
    this.#flushSoon();
    if (refusal !== undefined) throw refused(refusal, this.masterEndPoint);
    return this.#changes.finished(change);
  }

  /** Hands the mastership to whichever mnode is ready first; resolves when it is gone, or nobody is there to take it. */
  async handOver(): Promise<void> {
    if (!this.isMaster || !this.#askSuccessor()) return;
    await new Promise<void>((end) => (this.#handover = { ticks: 0, end }));
    this.#handover = undefined;
  }

  /** Has the mnode that has most take over, once one has everything; false: no other one answers. */
  #askSuccessor(): boolean {
    const replica = this.#replica;
    if (replica.refusal()?.reason === 'transferring') return true;
    const members = holders(replica.config.config);
    const others = replica.peers.filter(
      ({ id, role }) => role !== 'offline' && members.includes(id),
    );
    const slaves = others.filter(({ role }) => role === 'slave');
    const [best] = slaves.toSorted((a, b) => b.matched - a.matched);
    if (best !== undefined) this.#guarded(() => void replica.transfer(best.id));
    this.#flushSoon();
    return others.length > 0;
  }

  /** What this dnode reports of its mnode. */
  report(): VnodeReport {
    const { id, term, lastVersion, config, failure, role } = this.#replica;
    const { learners } = config.config;
    const isBeyondRepair = this.isPlaceholder && this.#machine.refill.isExhausted;
    const damaged = { files: ['checkpoint'], count: 1, isBeyondRepair };
    return {
      vgId: MNODE_VGID,
      replicaId: id,
      role: failure === undefined ? role : 'offline',
      term,
      version: lastVersion,
      tables: 0,
      rows: 0,
      points: 0,
      storage: 0,
      members: { version: config.version, voters: holders(config.config), learners },
      ...(this.#machine.isCorrupt ? { damaged } : {}),
    };
  }

  /** Ends; what was proposed before is on this disk. */
  close(): void {
    this.#guarded(() => {
      this.#replica.sync();
      this.#replica.persist();
    });
    this.#machine.waiting.reject(deposed());
    this.#machine.fates.reject(new UndecidedError());
    this.#changes.reject(deposed());
    this.#finishWriting();
    this.#replica.close();
  }

  /** A stop does not wait for turns. */
  #finishWriting(): void {
    try {
      this.#machine.finishWriting();
    } catch (error) {
      this.#noteWritten(error);
    }
  }

  /** Who was master and is cut off never hears what the others made of its last changes. */
  #watchFates(): void {
    const isWaiting = !this.isMaster && !this.#machine.fates.isEmpty;
    this.#fateTicks = isWaiting ? this.#fateTicks + 1 : 0;
    if (this.#fateTicks > this.#fateTicksMax) this.#machine.fates.reject(new UndecidedError());
  }

  #onRole(role: Role): void {
    this.#servesFrom = role === 'master' ? this.#replica.lastVersion : Infinity;
  }

  #flushSoon(): void {
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    this.#soon(() => this.#flush());
  }

  /** The end of a turn: what was logged goes to the disk, and whoever waited for what is there is answered. */
  #flush(): void {
    if (!this.#isFlushDue) return;
    this.#isFlushDue = false;
    this.#guarded(() => this.#replica.persist());
  }

  /** Works on the replica. What ends it was logged by it; here everybody who waits is told. */
  #guarded(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.#machine.waiting.reject(error);
      this.#machine.fates.reject(error);
      this.#changes.reject(error);
    }
    this.#settle(); // Before anybody who was answered goes on.
  }

  /** What follows from what the replica has just done. */
  #settle(): void {
    this.#writeDue();
    this.#changes.settle();
    const replica = this.#replica;
    // What was agreed upon under another master is no less done.
    if (replica.role !== 'master') this.#machine.fates.acknowledge(replica.commit);
    const isOnly = replicas(replica.config.config).length === 1;
    const isWorking = (replica.failure === undefined || isOnly) && !this.isPlaceholder;
    const isMaster =
      isWorking && replica.role === 'master' && replica.acknowledged >= this.#servesFrom;
    const term = isMaster ? replica.term : undefined;
    if (term === this.#servingTerm) return;
    if (this.#servingTerm !== undefined) {
      this.#servingTerm = undefined;
      this.#machine.waiting.reject(deposed());
      this.#changes.reject(deposed());
      this.#handover?.end();
      this.onMaster(false);
    }
    if (term === undefined) return;
    this.#servingTerm = term;
    this.onMaster(true);
  }

  #writeDue(): void {
    const replica = this.#replica;
    const { due } = this.#machine;
    const isFinal = due !== undefined && due.version <= replica.finalVersion;
    if (!isFinal || replica.failure !== undefined) return;
    try {
      replica.noteFiles(due.version);
    } catch (error) {
      this.#machine.dropDue();
      this.#noteWritten(error);
      return;
    }
    this.#machine.writeDue((error) => this.#noteWritten(error));
  }

  /** A checkpoint is in place, or `error` kept it from that. */
  #noteWritten(error: unknown): void {
    try {
      if (error !== undefined) throw error;
      this.#replica.dropLog();
    } catch (cause) {
      this.#logger.error('SDB', `no checkpoint could be written: ${String(cause)}`);
    }
  }
}

function openReplica(options: SdbOptions, machine: SdbMachine, onSynced: () => void): Replica {
  const { fs, dir, clock, logger, dnodeId, replication, heldFrom } = options;
  const { bandwidth, segmentBytes, createCore } = replication ?? {};
  return Replica.open(
    {
      fs,
      clock,
      logger,
      machine,
      onSynced,
      random: replication?.random ?? systemRandom,
      send: (to, parts, lane) => replication?.send(to, parts, lane),
      ...(heldFrom === undefined ? {} : { heldFrom }),
      ...(bandwidth === undefined ? {} : { bandwidth }),
      ...(createCore === undefined ? {} : { createCore }),
    },
    {
      vgId: MNODE_VGID,
      id: dnodeId,
      folder: dir,
      config: { voters: [dnodeId], learners: [], arbitrator: false },
      quorum: 'majority',
      applyOn: 'persisted',
      durability: 'synced',
      tickMs: replication?.tickMs ?? MNODE_TICK_MS,
      electionTicks: electionTicksOf(MNODE_TICK_MS, replication?.electionTimeoutMs),
      heartbeatTicks: HEARTBEAT_TICKS,
      hasArbitrator: replication?.hasArbitrator ?? false,
      ...(segmentBytes === undefined ? {} : { segmentBytes }),
    },
  );
}

/** Whether the log is gone: beside a checkpoint there is always a segment, or one that was cut off whole. */
export function lostLog(fs: FileSystem, dir: string, version: number): CorruptionError | undefined {
  const names = fs.list(`${dir}/wal`);
  if (version === 0 || names.some((name) => name.endsWith('.log') || name.endsWith('.log.cut')))
    return undefined;
  return new CorruptionError(`${dir}/wal`, 0, `the WAL after version ${version} is missing`);
}

/**
 * Makes the folders so that their names are there after a power cut, those too that a killed process left unsynced.
 * Whoever joins notes first that it is a learner: it must never take itself for the founder.
 */
function makeFolders({ fs, dir, dnodeId, replication }: SdbOptions): void {
  const join = replication?.join;
  if (!fs.exists(`${dir}/wal`) && join !== undefined) {
    fs.makeFolder(dir);
    const { replicaId: owner, dnodeIds } = join;
    const voters = dnodeIds.filter((id) => id !== dnodeId).sort((a, b) => a - b);
    const config = { voters, learners: [owner], arbitrator: false };
    if (!hasReplica(fs, dir)) foundReplica(fs, dir, { owner, config });
  }
  fs.makeFolder(`${dir}/wal`);
  fs.syncFolder(dir);
  const parent = dir.slice(0, dir.lastIndexOf('/'));
  if (parent !== '') fs.syncFolder(parent);
}
