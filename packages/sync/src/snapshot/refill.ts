import { isOutOfSpace, type FileSystem, type Random } from '@tdnode/common';
import type { ReplicaId } from '../core/types.ts';
import type { RefillMachine } from '../driver/state-machine.ts';
import type { SnapshotFrame, SendFrame } from './frames.ts';
import { isSafeName } from './staging.ts';
import { FileTarget } from './target.ts';

/** A request is repeated at this interval. */
const RESEND_TICKS = 5;
/** A replica that does not respond within this many ticks is skipped in this round. */
const SILENT_TICKS = 20;
/** The pause after a round in which some replica did not respond. */
const RETRY_TICKS = 10;
/** The pause after a round in which all responded, and after a full disk. */
const REST_TICKS = 300;
/** A refill without progress for this many ticks counts as stalled. */
const STALLED_TICKS = 300;

/** What a refill needs from its replica. */
export interface RefillServices {
  readonly fs: FileSystem;
  readonly random: Random;
  readonly machine: RefillMachine;
  readonly send: SendFrame;
  /** The other voters and the standby. */
  readonly peers: () => readonly ReplicaId[];
  /**
   * Whether a peer needs a snapshot that this replica has postponed until its files are repaired.
   */
  readonly hasPostponedOffer: (peer: ReplicaId) => boolean;
  readonly onDiskFull: (from: ReplicaId, error: Error) => void;
}

interface Attempt {
  readonly peer: ReplicaId;
  /** Random and negative, which distinguishes a refill's frames from those of snapshots. */
  readonly offerId: number;
  readonly request: Uint8Array;
  silentTicks: number;
  ticks: number;
  target: FileTarget | undefined;
}

/**
 * The receiving side of a refill, which restores damaged files from another replica and keeps the
 * local log. It requests the missing data from its peers, one at a time and in rounds, until
 * nothing is missing. Any peer will do, leader or not, because files contain only final entries.
 * See "Refills" in docs/internals/protocols/sync.md.
 */
export class Refill {
  readonly #services: RefillServices;
  #request: Uint8Array | undefined;
  #attempt: Attempt | undefined;
  /** The peers that remain to be tried in this round. Undefined between rounds. */
  #round: ReplicaId[] | undefined;
  /**
   * Peers that were too far behind for the full request, and have already supplied what they had in
   * response to a partial one.
   */
  readonly #partialSuppliers = new Set<ReplicaId>();
  #haveAllResponded = true;
  #pauseTicks = 0;
  #idleTicks = 0;
  #isExhausted = false;

  constructor(services: RefillServices) {
    this.#services = services;
  }

  /**
   * Whether data is missing that another replica may still supply. An offline replica is waited for
   * indefinitely or, if an operator has accepted the loss, for `STALLED_TICKS` without progress.
   */
  get mayStillRecover(): boolean {
    const { machine } = this.#services;
    const request = machine.request();
    if (request !== this.#request) return request !== undefined;
    if (request === undefined || this.#isExhausted) return false;
    return machine.isLossAccepted !== true || this.#idleTicks < STALLED_TICKS;
  }

  receive(
    frame: Extract<SnapshotFrame, { kind: 'busy' | 'decline' | 'behind' | 'offer' | 'chunk' }>,
  ): void {
    const attempt = this.#attempt;
    if (attempt?.offerId !== frame.offerId || attempt.peer !== frame.from) return;
    if (frame.kind === 'behind' && !this.#services.hasPostponedOffer(frame.from)) return;
    attempt.silentTicks = 0;
    if (frame.kind === 'decline' || frame.kind === 'behind') {
      const isFirst = frame.kind === 'behind' && attempt.request === this.#request;
      const partial = isFirst ? this.#partialRequest(attempt.peer) : undefined;
      if (partial === undefined) this.#endAttempt(true);
      else this.#requestFrom(attempt.peer, partial);
      return;
    }
    this.#idleTicks = 0;
    if (frame.kind === 'busy') return;
    this.#catchDiskFull(attempt, () => {
      if (frame.kind === 'chunk') attempt.target?.chunk(frame);
      else if (attempt.target === undefined) this.#accept(attempt, frame);
    });
  }

  tick(): void {
    const request = this.#services.machine.request();
    if (request !== this.#request) this.#restart(request);
    if (request === undefined) return;
    this.#idleTicks++;
    if (this.#attempt === undefined) this.#beginAttempt(request);
    const attempt = this.#attempt;
    if (attempt !== undefined) this.#catchDiskFull(attempt, () => this.#advance(attempt));
  }

  get needsTicks(): boolean {
    return this.#request !== undefined || this.#services.machine.request() !== undefined;
  }

  close(): void {
    this.#attempt?.target?.close();
    this.#attempt = undefined;
  }

  #restart(request: Uint8Array | undefined): void {
    const { fs, machine } = this.#services;
    this.close();
    if (request === undefined) fs.removeFolder(machine.stagingFolder);
    this.#request = request;
    this.#round = undefined;
    this.#partialSuppliers.clear();
    this.#pauseTicks = 0;
    this.#idleTicks = 0;
    this.#isExhausted = false;
  }

  #partialRequest(peer: ReplicaId): Uint8Array | undefined {
    return this.#partialSuppliers.has(peer) ? undefined : this.#services.machine.partialRequest?.();
  }

  #requestFrom(peer: ReplicaId, request: Uint8Array): void {
    this.close();
    const offerId = -1 - Math.floor(this.#services.random.next() * 2 ** 48);
    this.#attempt = { peer, offerId, request, silentTicks: 0, ticks: 0, target: undefined };
  }

  #beginAttempt(request: Uint8Array): void {
    const { machine, peers } = this.#services;
    if (this.#pauseTicks-- > 0) return;
    if (this.#round === undefined) {
      this.#round = [...peers()];
      this.#haveAllResponded = true;
    }
    const peer = this.#round.shift();
    if (peer !== undefined) {
      this.#requestFrom(peer, request);
      return;
    }
    this.#round = undefined;
    this.#pauseTicks = this.#haveAllResponded ? REST_TICKS : RETRY_TICKS;
    if (!this.#haveAllResponded) return;
    this.#isExhausted = true;
    machine.exhausted();
  }

  #advance(attempt: Attempt): void {
    const { machine, send } = this.#services;
    const { peer, offerId, request, target } = attempt;
    if (target === undefined) {
      if (attempt.ticks++ % RESEND_TICKS === 0) send(peer, { kind: 'need', offerId, request });
      if (++attempt.silentTicks > SILENT_TICKS) this.#endAttempt(false);
      return;
    }
    const staging = target.completedStaging;
    if (staging === undefined) {
      if (!target.tick()) this.#endAttempt(false);
      return;
    }
    const { version } = target.snapshotMeta;
    const outcome = machine.install(staging.staged(), version, peer);
    if (outcome === 'later') return;
    if (request !== this.#request) this.#partialSuppliers.add(peer);
    send(peer, { kind: 'done', offerId, version });
    staging.remove();
    this.#endAttempt(true);
    if (outcome === 'replaced') this.#restart(machine.request());
    else this.#request = machine.request();
  }

  #accept(attempt: Attempt, offer: Extract<SnapshotFrame, { kind: 'offer' }>): void {
    const { fs, machine, send } = this.#services;
    if (!offer.files.every(({ name }) => isSafeName(name))) return;
    const { peer, offerId } = attempt;
    attempt.target = new FileTarget(
      { fs, folder: machine.stagingFolder },
      offer,
      (file, offset, length) => send(peer, { kind: 'request', offerId, file, offset, length }),
    );
    machine.offered(peer);
  }

  #endAttempt(hasResponded: boolean): void {
    this.close();
    this.#haveAllResponded &&= hasResponded;
    if (this.#services.machine.request() === undefined) this.#restart(undefined);
  }

  /**
   * Runs `work`. A full disk ends the attempt and pauses the refill, instead of stopping the
   * replica.
   */
  #catchDiskFull({ peer }: Attempt, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!isOutOfSpace(error)) throw error;
      this.#services.onDiskFull(peer, error);
      this.#endAttempt(false);
      // Writes need the space that the staged files take.
      this.#services.fs.removeFolder(this.#services.machine.stagingFolder);
      this.#pauseTicks = REST_TICKS;
    }
  }
}
