/**
 * Files first: a replica that is too far behind copies the immutable files of another, then gets the log from
 * their version on. This is both ends of it for one replica; docs/protocol/sync.md, "Files".
 *
 * Every frame may be lost, repeated or late: requests are repeated until answered, an offer is known by its sender
 * and number, and a replica that already has what is offered says `done` at once.
 */
import type { FileSystem, Logger, Random } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { Anchor } from '../driver/replica-state.ts';
import type { SnapshotSource, StagedFile, StateMachine } from '../driver/state-machine.ts';
import type { Bandwidth } from './bandwidth.ts';
import {
  decodeRestoreFrame,
  encodeRestoreFrame,
  type FrameBody,
  type RestoreFrame,
} from './frames.ts';
import { Refill } from './refill.ts';
import { RefillSupplier } from './refill-supplier.ts';
import { FileSource, type SourceBody } from './source.ts';
import { isSafeName } from './staging.ts';
import { FileTarget } from './target.ts';

export type { Bandwidth } from './bandwidth.ts';

/** So much of the log is kept for a follower that is getting files, however few these are. */
const KEPT_LOG_BYTES = 1024 * 1024 * 1024;

/** What is staged is kept for so many ticks without an offer: ten minutes, for vnodes. */
const STAGED_TICKS = 6000;

/** A full disk is left alone for so many ticks: ten seconds, for vnodes. */
const FULL_TICKS = 100;

/** An offer that the files are not fit for is given up after so many ticks; the core then asks again. */
const POSTPONED_TICKS = 60;

/** Numbers of offers begin with the term of their mastership: a master of the past goes on offering for a while. */
const OFFERS_A_TERM = 65_536;
const termOf = (offerId: number): number => Math.floor(offerId / OFFERS_A_TERM);

/** What the transfer stands on. */
export interface RestoreServices {
  readonly vgId: number;
  readonly id: ReplicaId;
  readonly fs: FileSystem;
  readonly logger: Logger;
  readonly random: Random;
  readonly machine: StateMachine;
  readonly bandwidth?: Bandwidth;
  readonly send: (to: ReplicaId, parts: readonly Uint8Array[], lane: 'bulk') => void;
  readonly anchorOf: (version: number) => Anchor;
  readonly term: () => number;
  /** Whether files up to the anchor's version may take the place of the log. */
  readonly wants: (anchor: Anchor) => boolean;
  /** Puts the files in place; everything about `anchor` holds when it returns. */
  readonly install: (files: readonly StagedFile[], anchor: Anchor, time: number) => void;
  /** The latest write time in the log. */
  readonly lastTime: () => number;
  /** The other voters. */
  readonly peers: () => readonly ReplicaId[];
  readonly isMaster: () => boolean;
  /** The follower has everything up to `version`, or (undefined) was given up. */
  readonly sent: (to: ReplicaId, version: number | undefined) => void;
}

/** See the head of this file. */
export class Restore {
  readonly #services: RestoreServices;
  readonly #sources = new Map<ReplicaId, FileSource>();
  /** Followers whose offer waits for a repair, and for how many ticks. */
  readonly #postponed = new Map<ReplicaId, number>();
  readonly #refill: Refill | undefined;
  readonly #supplier: RefillSupplier | undefined;
  #target: FileTarget | undefined;
  #offers = 0;
  /** Since the last transfer to here. */
  #idleTicks = 0;
  /** No offer is taken for so many more. */
  #fullTicks = 0;

  constructor(services: RestoreServices) {
    this.#services = services;
    const { machine, anchorOf } = services;
    if (machine.refill === undefined) return;
    const send = (to: ReplicaId, body: FrameBody): void => this.#send(to, body);
    this.#refill = new Refill({
      ...services,
      machine: machine.refill,
      send,
      awaitsSnapshot: (peer) => this.#postponed.has(peer),
      onDiskFull: (from, error) => this.#logDiskFull(from, error),
    });
    this.#supplier = new RefillSupplier({
      machine: machine.refill,
      send,
      // The receiver keeps its own log, so it uses only the anchor's version.
      serve: (to, offerId, files) =>
        this.#serve(to, offerId, files, {
          ...anchorOf(machine.filesVersion),
          version: files.version,
        }),
      onCorrupt: (name) => machine.noteCorrupt?.(name),
    });
  }

  /** Begins to send the current files to `to`, as soon as they are fit for it. */
  offer(to: ReplicaId): void {
    this.#sources.get(to)?.close();
    this.#sources.delete(to);
    if (!this.#tryOffer(to)) this.#postponed.set(to, 0);
  }

  /** Corrupt files are never offered. Files with holes are, but only once no other replica can fill these: see `Refill.isPromising`. */
  #tryOffer(to: ReplicaId): boolean {
    const { machine, anchorOf } = this.#services;
    const snapshot = this.#refill?.isPromising === true ? undefined : machine.openSnapshot();
    if (snapshot === undefined) return false;
    this.#postponed.delete(to);
    // Numbers of offers stay apart from those before a restart by the term.
    const offerId = this.#services.term() * OFFERS_A_TERM + (++this.#offers % OFFERS_A_TERM);
    this.#sources.set(to, this.#serve(to, offerId, snapshot, anchorOf(snapshot.version)));
    return true;
  }

  #serve(to: ReplicaId, offerId: number, snapshot: SnapshotSource, anchor: Anchor): FileSource {
    const { bandwidth, lastTime } = this.#services;
    const send = (body: SourceBody): void => this.#send(to, { ...body, offerId });
    return new FileSource({ to, offerId, snapshot, anchor, time: lastTime(), bandwidth, send });
  }

  /**
   * The log is needed from this version on, by those who are getting files now; Infinity: by nobody. `logBytes`: what it
   * takes already. Once that is more than the files, they are sent anew instead.
   */
  keepLogFrom(logBytes: number): number {
    let from = Infinity;
    for (const { version, sizeBytes } of this.#sources.values())
      if (logBytes <= Math.max(KEPT_LOG_BYTES, sizeBytes)) from = Math.min(from, version + 1);
    return from;
  }

  /** Takes a frame of a transfer. */
  receive(bytes: Uint8Array): void {
    const { vgId, id } = this.#services;
    const frame = decodeRestoreFrame(bytes, vgId);
    if (frame === undefined || frame.to !== id) return;
    if (frame.offerId < 0) this.#receiveForRefill(frame);
    else this.#receiveForSnapshot(frame);
  }

  /** A refill begins only between replicas of one term, which rules out a copy from before a forced takeover. */
  #receiveForRefill(frame: RestoreFrame): void {
    const isOpening = frame.kind === 'need' || frame.kind === 'offer';
    if (isOpening && frame.term !== this.#services.term()) return;
    if (frame.kind === 'need' || frame.kind === 'request' || frame.kind === 'done')
      this.#supplier?.receive(frame);
    else this.#refill?.receive(frame);
  }

  #receiveForSnapshot(frame: RestoreFrame): void {
    const { term } = this.#services;
    switch (frame.kind) {
      case 'need':
      case 'busy':
      case 'decline':
      case 'behind':
        return;
      case 'offer':
        if (termOf(frame.offerId) >= term()) this.#onOffer(frame);
        return;
      case 'request': {
        const source = this.#sources.get(frame.from);
        if (source?.offerId === frame.offerId) source.request(frame);
        return;
      }
      case 'chunk':
        if (this.#target?.from !== frame.from || this.#target.offerId !== frame.offerId) return;
        this.#staged(frame.from, () => this.#target?.chunk(frame));
        this.#installIfComplete();
        return;
      case 'done':
        this.#onDone(frame);
        return;
    }
  }

  /** Time passed. */
  tick(): void {
    for (const [to, source] of this.#sources) {
      if (source.tick()) continue;
      if (source.corrupt !== undefined) this.#services.machine.noteCorrupt?.(source.corrupt);
      this.#finish(to, undefined);
    }
    this.#refill?.tick();
    this.#supplier?.tick();
    this.#tickPostponed();
    this.#fullTicks = Math.max(0, this.#fullTicks - 1);
    if (this.#target === undefined) this.#forgetStaged();
    else this.#tickTarget();
  }

  #tickPostponed(): void {
    for (const [to, ticks] of this.#postponed) {
      if (this.#services.isMaster() && ticks < POSTPONED_TICKS) {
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

  #tickTarget(): void {
    this.#staged(this.#target!.from, () => {
      if (this.#target?.tick() === false) this.#giveUp();
    });
    this.#installIfComplete();
  }

  /** What was staged is for the next offer. When none comes it goes: it takes room, and keeps files that others removed. */
  #forgetStaged(): void {
    if (++this.#idleTicks !== STAGED_TICKS) return;
    const { fs, machine } = this.#services;
    if (fs.exists(machine.stagingFolder)) fs.removeFolder(machine.stagingFolder);
  }

  /** Lets go of everything; what is staged stays. */
  close(): void {
    this.#stopSending();
    this.#refill?.close();
    this.#giveUp();
  }

  #stopSending(): void {
    for (const source of this.#sources.values()) source.close();
    this.#sources.clear();
    this.#supplier?.close();
  }

  #onOffer(offer: Extract<RestoreFrame, { kind: 'offer' }>): void {
    const { wants, machine, fs, logger } = this.#services;
    const { from, offerId, anchor, files } = offer;
    if (!wants(anchor)) {
      this.#send(from, { kind: 'done', offerId, version: anchor.version });
      return;
    }
    if (this.#fullTicks > 0) return;
    if (this.#target?.from === from && this.#target.offerId === offerId) return;
    const unsafe = files.find(({ name }) => !isSafeName(name));
    if (unsafe !== undefined) {
      logger.warn('SYN', `replica ${from} offers a file with an unusable name: ${unsafe.name}`);
      return;
    }
    this.#giveUp();
    this.#staged(from, () => {
      const place = {
        fs,
        folder: machine.stagingFolder,
        kept: machine.keptFiles?.() ?? [],
        onRotten: (name: string) =>
          logger.error('SYN', `${name} is damaged here: it is copied from replica ${from}`),
      };
      this.#target = new FileTarget(place, offer, (file, offset, length) =>
        this.#send(from, { kind: 'request', offerId, file, offset, length }),
      );
    });
    this.#installIfComplete();
  }

  /** Writes to the staging folder: a full disk ends the transfer, not the replica; a later offer tries again. */
  #staged(from: ReplicaId, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof Error) || !('code' in error) || error.code !== 'ENOSPC') throw error;
      this.#logDiskFull(from, error);
      this.#fullTicks = FULL_TICKS;
      this.#giveUp();
    }
  }

  #installIfComplete(): void {
    const target = this.#target;
    const staging = target?.complete;
    if (target === undefined || staging === undefined) return;
    this.#target = undefined;
    // What the log brought meanwhile may be more than the files; they stay for a while, in case they are wanted after all.
    if (this.#services.wants(target.anchor)) {
      // Files that are being sent are pinned by name, and the snapshot has other files of these names.
      this.#stopSending();
      this.#services.install(staging.staged(), target.anchor, target.time);
      staging.remove();
    }
    const { from, offerId, anchor } = target;
    this.#send(from, { kind: 'done', offerId, version: anchor.version });
  }

  #onDone({ from, offerId, version }: Extract<RestoreFrame, { kind: 'done' }>): void {
    const source = this.#sources.get(from);
    if (source?.offerId === offerId && version >= source.version) this.#finish(from, version);
  }

  #finish(to: ReplicaId, version: number | undefined): void {
    this.#sources.get(to)?.close();
    this.#sources.delete(to);
    this.#services.sent(to, version);
  }

  #giveUp(): void {
    this.#target?.close();
    this.#target = undefined;
    this.#idleTicks = 0;
  }

  #send(to: ReplicaId, body: FrameBody): void {
    const { vgId, id, term, send } = this.#services;
    const frame = { ...body, from: id, to, term: term() } as RestoreFrame;
    send(to, [encodeRestoreFrame(vgId, frame)], 'bulk');
  }
}
