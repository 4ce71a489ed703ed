/**
 * The replicas of one engine: their frames in and out, their time, and what waits for other replicas: answers to
 * writes, reads on a slave that is a little behind, changes of members.
 *
 * A turn ends with `endTurn`: then logs are brought to the disk as asked, acknowledged, and everything that the turn
 * brought forth, answers to writes among it, leaves as one message.
 */
import {
  ErrorCode,
  TaosError,
  type Clock,
  type Logger,
  type Random,
  type VgId,
} from '@tdnode/common';
import type { FeedRequest, MemberChange } from '@tdnode/contracts';
import { holders, refusalError, type Replica } from '@tdnode/sync';
import { REPLICA_TICK_MS, type ReplicationServices } from '../replication/open-replica.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import type { Vnode } from '../vnode.ts';
import { FeedWaits } from './feed-waits.ts';
import { visitFrames } from './frame-run.ts';
import { Handovers } from './handovers.ts';
import { OutgoingFrames } from './outgoing-frames.ts';
import type { PendingRead } from './pending-read.ts';
import type { PostFromEngine, Scheduler } from './port.ts';
import { ASKERS, toWire, type FlushAnswer, type LateAnswer, type RoleChange } from './protocol.ts';

/** How long a read waits for a slave that is behind, ms. */
const READ_WAIT_MS = 100;
/** How long a change of members may take before its caller is told to look again, ms. */
const CHANGE_WAIT_MS = 10_000;

/** Votes, heartbeats and acknowledgements are shorter. */
const CONTROL_FRAME_BYTES = 1024;

/** What the engine gives. */
export interface ReplicationHost {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly scheduler: Scheduler;
  readonly post: PostFromEngine;
  /** Whether taos.cfg names an arbitrator. */
  readonly hasArbitrator: boolean;
  /** `electionTimeout` of taos.cfg; left out: its default. */
  readonly electionTimeoutMs?: number | undefined;
  vnodes(): Iterable<Vnode>;
  find(vgId: VgId): Vnode | undefined;
  /** Ends what reads the vnode: its memory is being made anew. */
  abortReads(vgId: VgId): void;
  /** Answers to the writes that came in this turn. */
  takeAnswers(): readonly FlushAnswer[];
  /** Writes that waited for memory and have their answers now. */
  takeDelayed(): readonly VnodeWrite[];
  /** Whether memory is so short that a follower must not accept more records for now. */
  isSwamped(vnode: Vnode): boolean;
  /** Opens a vnode anew whose replica has ended. */
  reopen(vnode: Vnode): void;
  /** Something happened to a vnode: what is due may be done. */
  touched(vnode: Vnode): void;
}

interface WaitingChange {
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
  readonly vgId: VgId;
  readonly change: MemberChange;
  readonly deadline: number;
}

/** See the head of this file. */
export class EngineReplication {
  readonly #host: ReplicationHost;
  #dnodeId: number | undefined;
  readonly #outgoing = new OutgoingFrames();
  #roles: RoleChange[] = [];
  #reads: { readonly query: PendingRead; readonly deadline: number }[] = [];
  #changes: WaitingChange[] = [];
  readonly #handovers: Handovers;
  readonly #feeds: FeedWaits;
  #touched = new Set<Vnode>();
  #cancelTimer: (() => void) | undefined;
  #isClosed = false;

  constructor(host: ReplicationHost, dnodeId: number | undefined) {
    this.#host = host;
    this.#dnodeId = dnodeId;
    this.#handovers = new Handovers(host);
    this.#feeds = new FeedWaits({
      scheduler: host.scheduler,
      find: (vgId) => host.find(vgId),
      requestFinal: (vnode, version) =>
        this.#guard(vnode, (replica) => replica.requestFinal(version)),
      endTurn: () => this.endTurn(),
    });
  }

  /** Whether it is known which dnode this is. */
  get isIdentified(): boolean {
    return this.#dnodeId !== undefined;
  }

  /** Throws where that is not known yet. */
  get dnodeId(): number {
    if (this.#dnodeId !== undefined) return this.#dnodeId;
    throw new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
      detail: 'the dnode id is not known yet',
    });
  }

  /** Which dnode this is. */
  identify(dnodeId: number): void {
    this.#dnodeId = dnodeId;
  }

  /** What vnodes stand on. Throws where it is not known yet which dnode this is. */
  get services(): ReplicationServices {
    return {
      dnodeId: this.dnodeId,
      random: this.#host.random,
      hasArbitrator: this.#host.hasArbitrator,
      electionTimeoutMs: this.#host.electionTimeoutMs,
      send: (vgId, to, parts, lane) => this.#outgoing.add(vgId as VgId, to, parts, lane),
      onRole: (vgId, role, term) => void this.#roles.push({ vgId: vgId as VgId, role, term }),
      onRebuilt: (vgId) => this.#host.abortReads(vgId as VgId),
      onSynced: (vgId) => this.#persistSoon(vgId as VgId),
    };
  }

  /** Takes runs of frames of other dnodes; those for vnodes that are not here, or have no room, are dropped. */
  receive(runs: readonly Uint8Array<ArrayBuffer>[]): void {
    for (const run of runs) {
      visitFrames(run, (vgId, bytes) => {
        const vnode = this.#host.find(vgId);
        if (vnode === undefined) return;
        if (bytes.length > CONTROL_FRAME_BYTES && this.#host.isSwamped(vnode)) return; // the leader sends it again
        this.#guard(vnode, (replica) => replica.receive(bytes));
      });
    }
  }

  /** Buffers of frames that have been sent. */
  giveBack(buffers: readonly ArrayBuffer[]): void {
    this.#outgoing.giveBack(buffers);
  }

  /** The connection to a dnode broke. */
  peerLost(peer: number): void {
    for (const vnode of this.#host.vnodes())
      if (!vnode.replica.isAlone) this.#guard(vnode, (replica) => replica.peerLost(peer));
  }

  /** A read: begun, kept for a moment, or sent elsewhere (thrown). */
  read(query: PendingRead, vnode: Vnode, feed?: FeedRequest): void {
    this.wake(vnode);
    const readiness = vnode.readiness(query.atLeast);
    if (readiness === 'no') throw vnode.redirect();
    // A follower is asked for the feed only when the leader's WAL is corrupt, and answers with what it has.
    if (feed !== undefined && vnode.replica.role === 'master')
      return this.#feeds.add(query, feed, vnode);
    if (readiness === 'ready') {
      query.start();
      return;
    }
    const { clock, scheduler } = this.#host;
    this.#reads.push({ query, deadline: clock.monotonic() + READ_WAIT_MS });
    scheduler.later(READ_WAIT_MS, () => this.endTurn());
  }

  /** To be called before a vnode says what is so now: after a pause of this process it may not be master any more. */
  wake(vnode: Vnode): void {
    this.#guard(vnode, (replica) => replica.wake());
  }

  /** The reader of a stream that has not begun is gone. */
  cancelRead(stream: number): void {
    this.#reads = this.#reads.filter(({ query }) => query.stream !== stream);
    this.#feeds.cancel((query) => query.stream === stream);
  }

  /** A thread is gone that has asked (`ASKERS`). */
  cancelReadsOf(asker: number): void {
    const isGone = ({ stream }: PendingRead): boolean =>
      stream !== undefined && stream % ASKERS === asker;
    this.#reads = this.#reads.filter(({ query }) => !isGone(query));
    this.#feeds.cancel(isGone);
  }

  /** Changes the members, or hands the mastership over; answered when it is committed, or under way. */
  change(vnode: Vnode, change: MemberChange): Promise<void> {
    const { replica } = vnode;
    const { vgId } = vnode.config;
    const deadline = this.#host.clock.monotonic() + CHANGE_WAIT_MS;
    if (replica.role !== 'master') throw vnode.redirect();
    const isDone =
      change.kind === 'transfer' ? change.replicaId === replica.id : isInForce(replica, change);
    if (!isDone) {
      this.#guard(vnode, () => {
        const { kind, replicaId: id } = change;
        const refused = kind === 'transfer' ? replica.transfer(id) : replica.change({ kind, id });
        if (refused?.reason === 'notMaster') throw vnode.redirect();
        if (refused !== undefined) throw refusalError(refused);
      });
    }
    this.#touched.add(vnode);
    this.arm([vnode]);
    return new Promise((resolve, reject) =>
      this.#changes.push({ resolve, reject, vgId, change, deadline }),
    );
  }

  /** Has the replicas of this engine leave their vgroups; answered when the others can go on without them. */
  handOver(): Promise<void> {
    const leaving: { vgId: VgId; replica: Replica; placed: number[] }[] = [];
    for (const vnode of this.#host.vnodes()) {
      const { replica, config } = vnode;
      if (replica.isAlone) continue;
      this.#touched.add(vnode);
      const placed = config.replicas.map(({ dnodeId }) => dnodeId);
      leaving.push({ vgId: config.vgId, replica, placed });
    }
    return new Promise((resolve) => this.#handovers.begin(leaving, resolve));
  }

  /** A vnode took writes, or other options. */
  touch(vnode: Vnode): void {
    if (!vnode.replica.isAlone) this.#touched.add(vnode);
  }

  /** Vnodes whose logs are synced at about the same time share a turn. */
  #persistSoon(vgId: VgId): void {
    const vnode = this.#host.find(vgId);
    if (vnode === undefined) return;
    this.#touched.add(vnode);
    this.#host.scheduler.soon(() => this.endTurn());
  }

  /** See the head of this file. */
  endTurn(): void {
    if (!this.#isClosed) {
      this.#feeds.requestSyncs();
      for (const vnode of this.#touched) {
        this.#guard(vnode, (replica) => replica.persist());
        this.#host.touched(vnode);
      }
      this.#touched.clear();
      this.#settleReads();
      this.#feeds.settle();
      this.#settleChanges();
      this.#handovers.settle();
    }
    this.flush();
  }

  /** Everything that the turn brought forth leaves. */
  flush(): void {
    const { post } = this.#host;
    const answers = this.#host.takeAnswers();
    const late = this.#takeLate();
    const sent = this.#outgoing.take();
    const roles = this.#roles.splice(0);
    if (late.length + sent.length + roles.length === 0) {
      if (answers.length > 0) post({ kind: 'turn', answers }, []);
      return;
    }
    const transfer = sent.map(({ run }) => run.buffer);
    post({ kind: 'turn', answers, late, sent, roles }, transfer);
  }

  #takeLate(): LateAnswer[] {
    const late: LateAnswer[] = [];
    for (const write of this.#host.takeDelayed()) late.push(lateAnswer(write));
    for (const vnode of this.#host.vnodes())
      for (const write of vnode.waiting.takeSettled()) late.push(lateAnswer(write));
    return late;
  }

  /** Has time pass for replicas as long as there are any that need it; `changed`: which may do so now. */
  arm(changed: Iterable<Vnode> = this.#host.vnodes()): void {
    if (this.#cancelTimer !== undefined || this.#isClosed) return;
    for (const { replica } of changed) {
      if (!replica.needsTicks) continue;
      this.#cancelTimer = this.#host.scheduler.later(REPLICA_TICK_MS, () => this.#tick());
      return;
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
    this.#feeds.close();
  }

  #tick(): void {
    this.#cancelTimer = undefined;
    const vnodes = Array.from(this.#host.vnodes());
    for (const vnode of vnodes) {
      if (!vnode.replica.needsTicks) continue;
      if (vnode.replica.failure === undefined) this.#guard(vnode, (replica) => replica.tick());
      else this.#host.reopen(vnode);
    }
    this.endTurn();
    this.arm();
  }

  /** A replica that ends takes its clients' writes with it; the next tick opens it anew. */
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
      const { query, deadline } = read;
      const vnode = host.find(query.vgId);
      const readiness = vnode?.readiness(query.atLeast) ?? 'no';
      if (readiness === 'ready') {
        query.start();
      } else if (readiness === 'soon' && host.clock.monotonic() < deadline) {
        this.#reads.push(read);
      } else {
        query.refuse(vnode?.redirect() ?? new TaosError(ErrorCode.VND_INVALID_VGROUP_ID));
      }
    }
  }

  #settleChanges(): void {
    if (this.#changes.length === 0) return;
    const host = this.#host;
    this.#changes = this.#changes.filter(({ resolve, reject, vgId, change, deadline }) => {
      const replica = host.find(vgId)?.replica;
      const isCommitted = replica !== undefined && replica.config.version <= replica.finalVersion;
      if (isCommitted && isInForce(replica, change)) {
        resolve();
        return false;
      }
      const isHere = replica?.role === 'master' || change.kind === 'transfer';
      if (isHere && host.clock.monotonic() < deadline) return true;
      reject(host.find(vgId)?.redirect() ?? new TaosError(ErrorCode.VND_INVALID_VGROUP_ID));
      return false;
    });
  }
}

function lateAnswer({ flush, index, version, error }: VnodeWrite): LateAnswer {
  return { flush, index, version, error: error === undefined ? undefined : toWire(error) };
}

/** Whether the members (or the master) are what the change asks for. */
function isInForce(replica: Replica, { kind, replicaId }: MemberChange): boolean {
  const { config } = replica.config;
  const voters = holders(config);
  const { learners } = config;
  switch (kind) {
    case 'addLearner':
      return voters.includes(replicaId) || learners.includes(replicaId);
    case 'promote':
      return voters.includes(replicaId);
    case 'remove':
      return !voters.includes(replicaId) && !learners.includes(replicaId);
    case 'transfer':
      // Under way is enough: who is master then, the new master says.
      return true;
  }
}
