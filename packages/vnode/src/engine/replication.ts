import {
  ErrorCode,
  TaosError,
  scaledTimeoutMs,
  type Clock,
  type Logger,
  type Random,
  type VgId,
} from '@tdnode/common';
import type { FeedRequest, MemberChange } from '@tdnode/contracts';
import { votersAndStandby, refusalError, type Replica } from '@tdnode/sync';
import { REPLICA_TICK_MS, type ReplicationServices } from '../replication/open-replica.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import type { Vnode } from '../vnode.ts';
import { CommitGate } from './commit-gate.ts';
import { FeedWaits } from './feed-waits.ts';
import { visitFrames } from './frame-run.ts';
import { Handovers } from './handovers.ts';
import { OutgoingFrames, type FrameShortcut } from './outgoing-frames.ts';
import type { PendingRead } from './pending-read.ts';
import type { PostFromEngine, Scheduler } from './port.ts';
import {
  MAX_REQUESTERS,
  MIN_TRANSFER_BYTES,
  type Draft,
  type FromEngine,
  type BatchResponse,
  type LateResponse,
  type RoleChange,
} from './protocol.ts';
import { outcomeOf } from './write-batch.ts';

/** How long a read waits for a lagging follower to catch up before it is redirected. */
const READ_WAIT_MS = 100;
/**
 * How long a read waits for its leader's lease. That is long, because the heartbeats that renew the
 * lease may queue behind appends, and no other replica can serve the read meanwhile. A leader that
 * gets no responses at all steps down, which ends the wait.
 */
const LEASE_WAIT_MS = 8000;
/** How long a membership change may take before its caller gets a redirect and has to retry. */
const CHANGE_WAIT_MS = 10_000;

/**
 * Frames are messages between replicas. Votes, heartbeats and acknowledgements never exceed this
 * size, so even a follower that is short of memory or disk space accepts frames up to it.
 */
const CONTROL_FRAME_BYTES = 1024;

/** The parts of the engine that `EngineReplication` uses. */
export interface ReplicationHost {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly scheduler: Scheduler;
  readonly post: PostFromEngine;
  readonly shortcut: FrameShortcut | undefined;
  /** Whether the cluster has an arbitrator. */
  readonly hasArbitrator: () => boolean;
  /** `electionTimeout` of taos.cfg, if it is set. */
  readonly electionTimeoutMs?: number | undefined;
  allVnodes(): Iterable<Vnode>;
  /** See `VnodeSlots.active`. */
  activeVnodes(): Iterable<Vnode>;
  find(vgId: VgId): Vnode | undefined;
  /** Aborts the reads of a vnode whose in-memory state is being rebuilt. */
  abortReads(vgId: VgId): void;
  /** Removes and returns the responses to this iteration's write batches. */
  takeResponses(): readonly BatchResponse[];
  /**
   * Removes and returns the writes that the memory limit delayed and that have since succeeded or
   * failed.
   */
  takeDelayed(): readonly VnodeWrite[];
  /** Whether memory and disk space allow a follower to accept `bytes` of records now. */
  admit(vnode: Vnode, bytes: number): boolean;
  /** Reopens a vnode whose replica has failed. */
  reopen(vnode: Vnode): void;
  /** Called for each vnode that was active in an iteration, so that it can start due work. */
  touched(vnode: Vnode): void;
}

interface WaitingChange {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  readonly vgId: VgId;
  readonly change: MemberChange;
  readonly deadline: number;
}

/**
 * Drives the replicas of one engine: delivers and collects their frames, ticks them, and tracks the
 * requests that wait for other replicas (writes, reads on a lagging follower, and membership
 * changes).
 */
export class EngineReplication {
  readonly gate: CommitGate;
  readonly #host: ReplicationHost;
  #dnodeId: number | undefined;
  readonly #outgoing = new OutgoingFrames();
  #roles: RoleChange[] = [];
  #reads: { readonly query: PendingRead; readonly arrivedAt: number; readonly deadline: number }[] =
    [];
  #changes: WaitingChange[] = [];
  readonly #handovers: Handovers;
  readonly #feeds: FeedWaits;
  #touched = new Set<Vnode>();
  /** The replicas that get the next tick. One that has been closed since is not idle, and is looked up anew. */
  readonly #ticking = new Map<VgId, Replica>();
  #cancelTimer: (() => void) | undefined;
  #isEndScheduled = false;
  #isClosed = false;

  constructor(host: ReplicationHost, dnodeId: number | undefined) {
    this.#host = host;
    this.#dnodeId = dnodeId;
    this.gate = new CommitGate(host.clock, (vgId) => host.find(vgId), host.electionTimeoutMs);
    this.#handovers = new Handovers(host);
    this.#feeds = new FeedWaits({
      scheduler: host.scheduler,
      find: (vgId) => host.find(vgId),
      requestFinal: (vnode, version) =>
        this.#guard(vnode, (replica) => replica.requestFinal(version)),
      endIteration: () => this.endIteration(),
    });
  }

  /** Whether the dnode id is known. */
  get isIdentified(): boolean {
    return this.#dnodeId !== undefined;
  }

  /** Throws if the id is not known yet. */
  get dnodeId(): number {
    if (this.#dnodeId !== undefined) return this.#dnodeId;
    throw new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
      detail: 'the dnode id is not known yet',
    });
  }

  identify(dnodeId: number): void {
    this.#dnodeId = dnodeId;
  }

  /** The replication dependencies of a vnode. Throws if the dnode id is not known yet. */
  get services(): ReplicationServices {
    return {
      dnodeId: this.dnodeId,
      random: this.#host.random,
      hasArbitrator: this.#host.hasArbitrator,
      electionTimeoutMs: this.#host.electionTimeoutMs,
      send: (vgId, to, parts, lane) => this.#outgoing.add(vgId as VgId, to, parts, lane),
      onRole: (vgId, role, term) => void this.#roles.push({ vgId: vgId as VgId, role, term }),
      onRebuilt: (vgId) => this.#host.abortReads(vgId as VgId),
      onSynced: (vgId) => this.#onWalSynced(vgId as VgId),
    };
  }

  /**
   * Delivers frames from other dnodes; each run is a buffer of several frames. Drops frames for
   * vnodes that are not open here, and large frames for those that lack memory or disk space.
   */
  receive(runs: readonly Uint8Array<ArrayBuffer>[]): void {
    for (const run of runs) {
      visitFrames(run, (vgId, bytes) => {
        if (this.#ticking.get(vgId)?.receiveIdle(bytes) === true) return;
        const vnode = this.#host.find(vgId);
        if (vnode === undefined) return;
        // Drop a frame with records for which there is no room. The leader resends it.
        if (bytes.length > CONTROL_FRAME_BYTES && !this.#host.admit(vnode, bytes.length)) return;
        this.#guard(vnode, (replica) => replica.receive(bytes));
      });
    }
  }

  /** Keeps the buffers of transmitted runs for reuse. */
  recycle(buffers: readonly ArrayBuffer[]): void {
    this.#outgoing.recycle(buffers);
  }

  /** Notifies all replicas of a broken connection to a dnode. */
  peerLost(peer: number): void {
    for (const vnode of this.#host.allVnodes())
      if (!vnode.replica.isAlone) this.#guard(vnode, (replica) => replica.peerLost(peer));
  }

  /** Starts a read, queues it until the replica is ready, or throws a redirect. */
  read(query: PendingRead, vnode: Vnode, feed?: FeedRequest): void {
    this.wake(vnode);
    const readiness = vnode.readiness(query.atLeast);
    if (readiness === 'no') throw vnode.redirect();
    // Only the leader waits for new feed records. A follower, which gets feed reads only if the
    // leader's WAL is corrupt, serves them from its own WAL like any other read.
    if (feed !== undefined && vnode.replica.role === 'master')
      return this.#feeds.add(query, feed, vnode);
    if (readiness === 'ready') {
      query.start();
      return;
    }
    const { clock, scheduler, electionTimeoutMs } = this.#host;
    const waitMs =
      vnode.replica.role === 'master'
        ? scaledTimeoutMs(LEASE_WAIT_MS, electionTimeoutMs)
        : READ_WAIT_MS;
    const arrivedAt = clock.monotonic();
    this.#reads.push({ query, arrivedAt, deadline: arrivedAt + waitMs });
    // This timer is for `READ_WAIT_MS`. A leader's longer deadline needs none, because its ticks
    // come often enough.
    scheduler.later(READ_WAIT_MS, () => this.endIteration());
  }

  /**
   * Makes the replica catch up on missed ticks. Must be called before a vnode serves current state:
   * after a pause of this process it may have lost leadership.
   */
  wake(vnode: Vnode): void {
    if (vnode.replica.hasMissedTicks) this.#guard(vnode, (replica) => replica.wake());
  }

  /** Cancels the queued read with this response stream id. */
  cancelRead(stream: number): void {
    this.#reads = this.#reads.filter(({ query }) => query.stream !== stream);
    this.#feeds.cancel((query) => query.stream === stream);
  }

  /** Cancels the queued reads of a thread that has exited. */
  cancelReadsOf(requester: number): void {
    const isGone = ({ stream }: PendingRead): boolean =>
      stream !== undefined && stream % MAX_REQUESTERS === requester;
    this.#reads = this.#reads.filter(({ query }) => !isGone(query));
    this.#feeds.cancel(isGone);
  }

  /**
   * Changes the membership or transfers leadership. Resolves when the change is final, or the
   * transfer has started. Fails with a redirect if this replica is not the leader, or after
   * `CHANGE_WAIT_MS`.
   */
  change(vnode: Vnode, change: MemberChange): Promise<void> {
    const { replica } = vnode;
    const { vgId } = vnode.config;
    const { clock, electionTimeoutMs } = this.#host;
    const deadline = clock.monotonic() + scaledTimeoutMs(CHANGE_WAIT_MS, electionTimeoutMs);
    if (replica.role !== 'master') throw vnode.redirect();
    const isDone =
      change.kind === 'transfer' ? change.replicaId === replica.id : isInEffect(replica, change);
    if (!isDone) {
      this.#guard(vnode, () => {
        const { kind, replicaId: id } = change;
        const refused = kind === 'transfer' ? replica.transfer(id) : replica.change({ kind, id });
        if (refused?.reason === 'notMaster') throw vnode.redirect();
        if (refused !== undefined) throw refusalError(refused);
      });
    }
    this.#touched.add(vnode);
    this.armTimer([vnode]);
    return new Promise((resolve, reject) =>
      this.#changes.push({ resolve, reject, vgId, change, deadline }),
    );
  }

  /**
   * Starts the handover of all replicas for a planned shutdown: leaders transfer their leadership.
   * Resolves when the vgroups can continue without these replicas, or on timeout.
   */
  handOver(): Promise<void> {
    const leaving: { vgId: VgId; replica: Replica; replicaDnodeIds: number[] }[] = [];
    for (const vnode of this.#host.allVnodes()) {
      const { replica, config } = vnode;
      if (replica.isAlone) continue;
      this.#touched.add(vnode);
      const replicaDnodeIds = config.replicas.map(({ dnodeId }) => dnodeId);
      leaving.push({ vgId: config.vgId, replica, replicaDnodeIds });
    }
    return new Promise((resolve) => this.#handovers.begin(leaving, resolve));
  }

  /**
   * Marks a vnode that received writes or new options, so that `endIteration` persists its WAL.
   * Does nothing for a vgroup's only replica.
   */
  touch(vnode: Vnode): void {
    if (!vnode.replica.isAlone) this.#touched.add(vnode);
  }

  /**
   * Called when a background WAL sync or a load has completed. Defers `endIteration`, so that vnodes
   * whose syncs complete at about the same time share an iteration.
   */
  #onWalSynced(vgId: VgId): void {
    const vnode = this.#host.find(vgId);
    if (vnode === undefined) return;
    this.#touched.add(vnode);
    if (this.#isEndScheduled) return;
    this.#isEndScheduled = true;
    this.#host.scheduler.soon(() => {
      this.#isEndScheduled = false;
      // An iteration for messages may have come first, and persisted these vnodes.
      if (this.#touched.size > 0) this.endIteration();
    });
  }

  /**
   * Ends an engine iteration: persists the WALs of the touched vnodes, settles waiting requests,
   * and sends the output.
   */
  endIteration(): void {
    if (!this.#isClosed) {
      this.#feeds.requestSyncs();
      for (const vnode of this.#touched) {
        this.#guard(vnode, (replica) => replica.persist());
        this.#host.touched(vnode);
        if (!vnode.replica.isAlone) this.armTimer([vnode]);
      }
      if (this.#touched.size > 0) this.#touched.clear();
      this.#settleReads();
      this.#feeds.settle();
      this.#settleChanges();
      this.#handovers.settle();
    }
    this.sendOutput();
  }

  /** Sends the committed results, then the write responses, frames and role changes as one message. */
  sendOutput(): void {
    const { post, shortcut } = this.#host;
    this.gate.settle();
    const responses = this.#host.takeResponses();
    const late = this.#takeLate();
    const sent = shortcut === undefined ? this.#outgoing.take() : this.#outgoing.takeRest(shortcut);
    if (responses.length + late.length + sent.length + this.#roles.length === 0) return;
    const output: Draft<FromEngine, 'output'> = { kind: 'output', responses };
    if (late.length > 0) output.late = late;
    if (sent.length > 0) output.sent = sent;
    if (this.#roles.length > 0) output.roles = this.#roles.splice(0);
    const transfer: ArrayBuffer[] = [];
    for (const [, , run] of sent) if (run.length >= MIN_TRANSFER_BYTES) transfer.push(run.buffer);
    post(output, transfer);
  }

  /**
   * Removes and returns the results that were not ready when their batch got its response: those of
   * writes that the memory limit delayed, and of writes that waited for replication or a WAL sync.
   */
  #takeLate(): LateResponse[] {
    const late: LateResponse[] = [];
    for (const write of this.#host.takeDelayed()) late.push(lateResponse(write));
    for (const vnode of this.#host.activeVnodes())
      for (const write of vnode.waiting.takeSettled()) late.push(lateResponse(write));
    return late;
  }

  /**
   * Arms the tick timer if one of the `changed` vnodes needs ticks. It is rearmed for as long as
   * any replica does.
   */
  armTimer(changed: Iterable<Vnode> = this.#host.allVnodes()): void {
    for (const { replica, config } of changed)
      if (replica.needsTicks) this.#ticking.set(config.vgId, replica);
    if (this.#ticking.size === 0 || this.#isClosed) return;
    this.#cancelTimer ??= this.#host.scheduler.later(REPLICA_TICK_MS, () => this.#tick());
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#feeds.close();
  }

  #tick(): void {
    this.#cancelTimer = undefined;
    for (const [vgId, ticking] of this.#ticking) {
      if (ticking.tickIdle()) continue;
      const vnode = this.#host.find(vgId);
      if (vnode?.replica.needsTicks !== true) this.#ticking.delete(vgId);
      else if (vnode.replica.failure === undefined) this.#guard(vnode, (replica) => replica.tick());
      else this.#host.reopen(vnode);
    }
    this.endIteration();
    this.armTimer([]);
  }

  /**
   * Runs `work` on a replica. If the replica fails, its pending writes are rejected and the next
   * tick reopens it.
   */
  #guard(vnode: Vnode, work: (replica: Replica) => void): void {
    const { replica } = vnode;
    if (replica.failure !== undefined) return;
    this.#touched.add(vnode);
    try {
      work(replica);
    } catch (error) {
      if (replica.failure === undefined) throw error;
      vnode.waiting.reject(error);
    }
  }

  #settleReads(): void {
    if (this.#reads.length === 0) return;
    const reads = this.#reads;
    this.#reads = [];
    const host = this.#host;
    for (const read of reads) {
      const { query, arrivedAt, deadline } = read;
      const vnode = host.find(query.vgId);
      const readiness = vnode?.readiness(query.atLeast, arrivedAt) ?? 'no';
      if (readiness === 'ready') {
        query.start();
      } else if (readiness === 'soon' && host.clock.monotonic() < deadline) {
        this.#reads.push(read);
        this.#requestNotice(query, vnode!);
      } else {
        query.refuse(vnode?.redirect() ?? new TaosError(ErrorCode.VND_INVALID_VGROUP_ID));
      }
    }
  }

  /** A follower would otherwise learn of the commit that a read waits for only at the next tick. */
  #requestNotice({ atLeast }: PendingRead, vnode: Vnode): void {
    if (atLeast === undefined || vnode.replica.role === 'master') return;
    this.#guard(vnode, (replica) => replica.requestNotice(atLeast));
  }

  #settleChanges(): void {
    if (this.#changes.length === 0) return;
    const host = this.#host;
    this.#changes = this.#changes.filter(({ resolve, reject, vgId, change, deadline }) => {
      const replica = host.find(vgId)?.replica;
      const isFinal = replica !== undefined && replica.config.version <= replica.finalVersion;
      if (isFinal && isInEffect(replica, change)) {
        resolve();
        return false;
      }
      const mayStillSucceed = replica?.role === 'master' || change.kind === 'transfer';
      if (mayStillSucceed && host.clock.monotonic() < deadline) return true;
      reject(host.find(vgId)?.redirect() ?? new TaosError(ErrorCode.VND_INVALID_VGROUP_ID));
      return false;
    });
  }
}

function lateResponse(write: VnodeWrite): LateResponse {
  return [write.batchId, write.index, outcomeOf(write)];
}

/** Whether the membership already reflects the change. Always true for a transfer. */
function isInEffect(replica: Replica, { kind, replicaId }: MemberChange): boolean {
  const { config } = replica.config;
  const fullMembers = votersAndStandby(config);
  const { learners } = config;
  switch (kind) {
    case 'addLearner':
      return fullMembers.includes(replicaId) || learners.includes(replicaId);
    case 'promote':
      return fullMembers.includes(replicaId);
    case 'remove':
      return !fullMembers.includes(replicaId) && !learners.includes(replicaId);
    case 'transfer':
      // Starting the transfer is enough; the new leader announces itself.
      return true;
  }
}
