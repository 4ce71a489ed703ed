import {
  NoRoomError,
  isOutOfSpace,
  type DiskWork,
  type FileSystem,
  type Logger,
  type Random,
} from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { SnapshotMeta } from '../driver/replica-state.ts';
import type {
  PreparedInstall,
  SnapshotSource,
  StagedFile,
  StateMachine,
} from '../driver/state-machine.ts';
import type { Bandwidth } from './bandwidth.ts';
import {
  decodeSnapshotFrame,
  encodeSnapshotFrame,
  type FrameBody,
  type SnapshotFrame,
} from './frames.ts';
import { Refill } from './refill.ts';
import { RefillSupplier } from './refill-supplier.ts';
import type { LoadServices } from './snapshot-prefetch.ts';
import { FileSource, type SourceBody } from './source.ts';
import { isSafeName } from './staging.ts';
import { FileTarget } from './target.ts';

export type { Bandwidth } from './bandwidth.ts';

/**
 * During a transfer, the log is retained up to this size or the snapshot's size, whichever is
 * larger.
 */
const KEPT_LOG_BYTES = 1024 * 1024 * 1024;

/**
 * Staged files are kept for this many ticks without an offer: ten minutes at a vnode's 100 ms tick.
 */
const STAGED_TICKS = 6000;

/**
 * After a full disk, offers are ignored for this many ticks: ten seconds at a vnode's 100 ms tick.
 */
const DISK_FULL_TICKS = 100;

/**
 * An offer that is postponed because of damaged local files fails after this many ticks. The Raft
 * core then requests the snapshot again.
 */
const POSTPONED_TICKS = 60;

/**
 * A snapshot's offer id is the leader's term times this number, plus a counter, so that the offers
 * that a deposed leader keeps repeating can be ignored. Refills use random negative ids.
 */
const OFFERS_PER_TERM = 65_536;
const termOfOffer = (offerId: number): number => Math.floor(offerId / OFFERS_PER_TERM);

/** The dependencies of a `SnapshotTransfer`. */
export interface SnapshotTransferServices {
  readonly vgId: number;
  readonly id: ReplicaId;
  readonly fs: FileSystem;
  readonly logger: Logger;
  readonly random: Random;
  readonly machine: StateMachine;
  readonly bandwidth?: Bandwidth;
  /** Its `onLoaded` must lead to a call of `resume`. If omitted, reads wait for the disk. */
  readonly loading?: LoadServices | undefined;
  readonly send: (to: ReplicaId, parts: readonly Uint8Array[], lane: 'bulk') => void;
  readonly snapshotMetaAt: (version: number) => SnapshotMeta;
  readonly term: () => number;
  /** Whether this snapshot may replace the log. */
  readonly wants: (snapshotMeta: SnapshotMeta) => boolean;
  /** Installs the snapshot. It and its metadata are durable when this returns. */
  readonly install: (prepared: PreparedInstall, snapshotMeta: SnapshotMeta, time: number) => void;
  /** The latest time at which a record of the log was written, in ms since 1970. */
  readonly lastTime: () => number;
  /** The other voters and the standby. */
  readonly peers: () => readonly ReplicaId[];
  readonly isLeader: () => boolean;
  /**
   * Reports that the follower has everything up to `version`, or (undefined) that the transfer
   * failed.
   */
  readonly sent: (to: ReplicaId, version: number | undefined) => void;
}

/**
 * Sends and receives the snapshots of one replica. A follower that is too far behind copies the
 * leader's immutable files and then continues from the log. See "Snapshot files" in
 * docs/internals/protocols/sync.md. This class also runs refills, which use the same frames to
 * restore damaged files from another replica.
 *
 * The sender lists its files in an *offer*, and the receiver requests them in chunks. Any frame may
 * be lost, duplicated or delayed. Requests are repeated until they get a response, an offer is
 * identified by its sender and id, and a replica that does not need an offered snapshot responds
 * with `done` immediately.
 */
export class SnapshotTransfer {
  readonly #services: SnapshotTransferServices;
  /** The snapshots that are being sent, by recipient. */
  readonly #outgoing = new Map<ReplicaId, FileSource>();
  /**
   * Followers whose offer is waiting for a repair of the local files, with the ticks waited so far.
   */
  readonly #postponed = new Map<ReplicaId, number>();
  readonly #refill: Refill | undefined;
  readonly #supplier: RefillSupplier | undefined;
  #incoming: FileTarget | undefined;
  /** The machine's reading of the incoming files, once all have arrived. */
  #prepared: PreparedInstall | undefined;
  #offers = 0;
  /** Ticks since the last incoming transfer. */
  #idleTicks = 0;
  /** The remaining ticks for which offers are ignored after a full disk. */
  #diskFullTicks = 0;
  #neededBytes = 0;

  constructor(services: SnapshotTransferServices) {
    this.#services = services;
    const { machine, snapshotMetaAt } = services;
    if (machine.refill === undefined) return;
    const send = (to: ReplicaId, body: FrameBody): void => this.#send(to, body);
    this.#refill = new Refill({
      ...services,
      machine: machine.refill,
      send,
      hasPostponedOffer: (peer) => this.#postponed.has(peer),
      onDiskFull: (from, error) => this.#logDiskFull(from, error),
    });
    this.#supplier = new RefillSupplier({
      machine: machine.refill,
      send,
      // A refill does not replace the receiver's log, so only `version` is read. The term and
      // config may belong to another version.
      serve: (to, offerId, files) =>
        this.#serve(to, offerId, files, {
          ...snapshotMetaAt(machine.filesVersion),
          version: files.version,
        }),
      onCorrupt: (name) => machine.noteCorrupt?.(name),
    });
  }

  /** The space that the last offer needed, if it did not fit and is still being repeated; otherwise 0. */
  get neededBytes(): number {
    return this.#idleTicks < 2 * DISK_FULL_TICKS ? this.#neededBytes : 0;
  }

  /** Starts sending a snapshot to `to`, or postpones that while the local files await repair. */
  offer(to: ReplicaId): void {
    this.#outgoing.get(to)?.close();
    this.#outgoing.delete(to);
    if (!this.#tryOffer(to)) this.#postponed.set(to, 0);
  }

  /**
   * Offers the current files, and returns false if it cannot yet. Corrupt files are never offered.
   * Files with holes (rows lost to damage) are, but only once no other replica can supply those
   * rows: see `Refill.mayStillRecover`.
   */
  #tryOffer(to: ReplicaId): boolean {
    const { machine, snapshotMetaAt } = this.#services;
    const snapshot = this.#refill?.mayStillRecover === true ? undefined : machine.openSnapshot();
    if (snapshot === undefined) return false;
    this.#postponed.delete(to);
    // The term keeps offer ids distinct from those before a restart.
    const offerId = this.#services.term() * OFFERS_PER_TERM + (++this.#offers % OFFERS_PER_TERM);
    this.#outgoing.set(to, this.#serve(to, offerId, snapshot, snapshotMetaAt(snapshot.version)));
    return true;
  }

  #serve(
    to: ReplicaId,
    offerId: number,
    snapshot: SnapshotSource,
    snapshotMeta: SnapshotMeta,
  ): FileSource {
    const { bandwidth, lastTime, loading } = this.#services;
    const send = (body: SourceBody): void => this.#send(to, { ...body, offerId });
    return new FileSource({
      to,
      offerId,
      snapshot,
      snapshotMeta,
      time: lastTime(),
      bandwidth,
      send,
      loading,
    });
  }

  /**
   * The first log version that followers will need after their snapshots, or Infinity. The log is
   * not retained for a transfer once its size, `logBytes`, exceeds both that snapshot's size and
   * `KEPT_LOG_BYTES`, because a new snapshot is then cheaper.
   */
  keepLogFrom(logBytes: number): number {
    let from = Infinity;
    for (const { version, sizeBytes } of this.#outgoing.values())
      if (logBytes <= Math.max(KEPT_LOG_BYTES, sizeBytes)) from = Math.min(from, version + 1);
    return from;
  }

  /** Handles a frame of a snapshot transfer or refill. */
  receive(bytes: Uint8Array): void {
    const { vgId, id } = this.#services;
    const frame = decodeSnapshotFrame(bytes, vgId);
    if (frame === undefined || frame.to !== id) return;
    if (frame.offerId < 0) this.#receiveForRefill(frame);
    else this.#receiveForSnapshot(frame);
  }

  /**
   * A refill begins only between replicas in the same term, which rules out a replica that has
   * missed a forced takeover.
   */
  #receiveForRefill(frame: SnapshotFrame): void {
    const isOpening = frame.kind === 'need' || frame.kind === 'offer';
    if (isOpening && frame.term !== this.#services.term()) return;
    if (frame.kind === 'need' || frame.kind === 'request' || frame.kind === 'done')
      this.#supplier?.receive(frame);
    else this.#refill?.receive(frame);
  }

  #receiveForSnapshot(frame: SnapshotFrame): void {
    const { term } = this.#services;
    switch (frame.kind) {
      case 'need':
      case 'busy':
      case 'decline':
      case 'behind':
        return;
      case 'offer':
        if (termOfOffer(frame.offerId) >= term()) this.#onOffer(frame);
        return;
      case 'request': {
        const source = this.#outgoing.get(frame.from);
        if (source?.offerId === frame.offerId) source.request(frame);
        return;
      }
      case 'chunk':
        if (this.#incoming?.from !== frame.from || this.#incoming.offerId !== frame.offerId) return;
        this.#withStaging(frame.from, () => this.#incoming?.chunk(frame));
        this.#installIfComplete();
        return;
      case 'done':
        this.#onDone(frame);
        return;
    }
  }

  /** Advances the timers of all transfers by one tick. */
  tick(): void {
    for (const [to, source] of this.#outgoing) {
      if (source.tick()) continue;
      if (source.corruptFile !== undefined)
        this.#services.machine.noteCorrupt?.(source.corruptFile);
      this.#finish(to, undefined);
    }
    this.#refill?.tick();
    this.#supplier?.tick();
    this.#tickPostponed();
    this.#diskFullTicks = Math.max(0, this.#diskFullTicks - 1);
    if (this.#incoming === undefined) this.#expireStaged();
    else this.#tickIncoming();
  }

  /** Goes on with the reads that have waited for a load. */
  resume(): void {
    for (const source of this.#outgoing.values()) source.resume();
    this.#supplier?.resume();
    if (this.#incoming === undefined) return;
    this.#withStaging(this.#incoming.from, () => this.#incoming?.resume());
    this.#installIfComplete();
  }

  /** Whether `tick` would do more than count. */
  get needsTicks(): boolean {
    const isSending = this.#outgoing.size > 0 || this.#postponed.size > 0;
    const isReceiving = this.#incoming !== undefined || this.#diskFullTicks > 0;
    const isRefilling = this.#refill?.needsTicks === true || this.#supplier?.needsTicks === true;
    return isSending || isReceiving || isRefilling || this.#idleTicks === STAGED_TICKS - 1;
  }

  /** Counts ticks that were left out, but not the one that removes staged files. */
  skipTicks(count: number): void {
    if (this.#idleTicks >= STAGED_TICKS) return;
    this.#idleTicks = Math.min(this.#idleTicks + count, STAGED_TICKS - 1);
  }

  #tickPostponed(): void {
    for (const [to, ticks] of this.#postponed) {
      if (this.#services.isLeader() && ticks < POSTPONED_TICKS) {
        if (!this.#tryOffer(to)) this.#postponed.set(to, ticks + 1);
        continue;
      }
      this.#postponed.delete(to);
      this.#finish(to, undefined);
    }
  }

  #logDiskFull(from: ReplicaId, error: Error): void {
    this.#services.logger.error('SYN', `files from replica ${from} do not fit: ${error.message}`);
  }

  #tickIncoming(): void {
    this.#withStaging(this.#incoming!.from, () => {
      if (this.#incoming?.tick() === false) this.#stopReceiving();
      else if (this.#prepared?.isReady === false) this.#incoming?.keepSenderWaiting();
    });
    this.#installIfComplete();
  }

  /**
   * Removes staged files if no offer has resumed them for `STAGED_TICKS`. They use space, and their
   * hard links keep deleted files alive.
   */
  #expireStaged(): void {
    if (++this.#idleTicks !== STAGED_TICKS) return;
    const { fs, machine } = this.#services;
    if (fs.exists(machine.stagingFolder)) fs.removeFolder(machine.stagingFolder);
  }

  /** Stops all transfers. Staged files are kept. */
  close(): void {
    this.#stopSending();
    this.#refill?.close();
    this.#stopReceiving();
  }

  #stopSending(): void {
    for (const source of this.#outgoing.values()) source.close();
    this.#outgoing.clear();
    this.#supplier?.close();
  }

  #onOffer(offer: Extract<SnapshotFrame, { kind: 'offer' }>): void {
    const { wants, machine, fs, logger, loading } = this.#services;
    const { from, offerId, snapshotMeta, files } = offer;
    if (!wants(snapshotMeta)) {
      this.#send(from, { kind: 'done', offerId, version: snapshotMeta.version });
      return;
    }
    if (this.#diskFullTicks > 0) return;
    if (this.#incoming?.from === from && this.#incoming.offerId === offerId) return;
    const unsafe = files.find(({ name }) => !isSafeName(name));
    if (unsafe !== undefined) {
      logger.warn('SYN', `replica ${from} offers a file with an unusable name: ${unsafe.name}`);
      return;
    }
    this.#stopReceiving();
    this.#withStaging(from, () => {
      // A replica that already has files replaces them, so its space is reserved as a rewrite.
      const work: DiskWork = machine.filesVersion === 0 ? 'copy' : 'rewrite';
      const stagingOptions = {
        work,
        fs,
        folder: machine.stagingFolder,
        kept: machine.keptFiles?.() ?? [],
        loading,
        onCorrupt: (name: string) =>
          logger.error('SYN', `${name} is damaged here: it is copied from replica ${from}`),
      };
      this.#incoming = new FileTarget(stagingOptions, offer, (file, offset, length) =>
        this.#send(from, { kind: 'request', offerId, file, offset, length }),
      );
      this.#neededBytes = 0;
    });
    this.#installIfComplete();
  }

  /**
   * Runs `work`, which writes to the staging folder. A full disk ends the transfer, not the
   * replica, and a later offer retries.
   */
  #withStaging(from: ReplicaId, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
      if (this.#neededBytes === 0) this.#logDiskFull(from, error);
      this.#neededBytes = error instanceof NoRoomError ? error.neededBytes : 0;
      this.#diskFullTicks = DISK_FULL_TICKS;
      this.#stopReceiving();
      // Writes need the space that the staged files take.
      this.#services.fs.removeFolder(this.#services.machine.stagingFolder);
    }
  }

  #installIfComplete(): void {
    const target = this.#incoming;
    const staging = target?.completedStaging;
    if (target === undefined || staging === undefined) return;
    const { from, offerId, snapshotMeta, time } = target;
    // The log may have caught up meanwhile. The staged files then stay for a while, in case they
    // are needed after all.
    if (this.#services.wants(snapshotMeta)) {
      const prepared = (this.#prepared ??= this.#prepare(staging.staged(), snapshotMeta.version));
      if (!prepared.isReady) return;
      this.#stopReceiving();
      // Stop outgoing transfers first: they refer to their files by name, and the installed
      // snapshot may have different files with the same names.
      this.#stopSending();
      this.#services.install(prepared, snapshotMeta, time);
      staging.remove();
    } else {
      this.#stopReceiving();
    }
    this.#send(from, { kind: 'done', offerId, version: snapshotMeta.version });
  }

  #prepare(files: readonly StagedFile[], version: number): PreparedInstall {
    const { machine } = this.#services;
    if (machine.prepareInstall !== undefined) return machine.prepareInstall(files, version);
    return { isReady: true, install: () => machine.install(files, version), cancel: () => {} };
  }

  #onDone({ from, offerId, version }: Extract<SnapshotFrame, { kind: 'done' }>): void {
    const source = this.#outgoing.get(from);
    if (source?.offerId === offerId && version >= source.version) this.#finish(from, version);
  }

  #finish(to: ReplicaId, version: number | undefined): void {
    this.#outgoing.get(to)?.close();
    this.#outgoing.delete(to);
    this.#services.sent(to, version);
  }

  #stopReceiving(): void {
    this.#prepared?.cancel();
    this.#prepared = undefined;
    this.#incoming?.close();
    this.#incoming = undefined;
    this.#idleTicks = 0;
  }

  #send(to: ReplicaId, body: FrameBody): void {
    const { vgId, id, term, send } = this.#services;
    const frame = { ...body, from: id, to, term: term() } as SnapshotFrame;
    send(to, [encodeSnapshotFrame(vgId, frame)], 'bulk');
  }
}
