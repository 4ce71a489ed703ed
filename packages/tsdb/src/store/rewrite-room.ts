import { isOutOfSpace, type Clock, type DiskAccount, type Logger } from '@tdnode/common';
import type { SegmentEntry } from '../manifest/manifest.ts';
import type { SpaceMeter } from '../usage/space-meter.ts';
import type { Job } from './background.ts';

/**
 * If a rewrite exceeded its estimate and ran out of space, the next attempt is estimated at this
 * multiple of the bytes that it had written.
 */
const GROWTH = 1.5;
/** The pause after a rewrite has run out of space. It doubles, since the room may come and go. */
const MIN_PAUSE_MS = 1000;
const MAX_PAUSE_MS = 300_000;

/** While nothing else changes, the disk is looked at this often. */
export const RECHECK_MS = 500;

const MIB = 1024 ** 2;
/** The headroom of a large disk. A disk with less counts as small in `maxFileBytes`. */
const FULL_HEADROOM_BYTES = 1024 * MIB;
/**
 * Under `max_size`, a file is at most this fraction of the vnode's share. One removal takes about
 * that fraction of the rows, and must rewrite the file that contains its cut.
 */
const LIMITED_FILE_SHARE = 1 / 20;

/** The parts of the store that `RewriteRoom` uses. */
export interface RoomHost {
  readonly dir: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly meter: SpaceMeter;
  account(): DiskAccount;
  /** The vnode's share of its database's `max_size`, or Infinity. */
  sizeShare(): number;
}

/**
 * What a rewrite that ran out of space has shown about an input file. It is ignored once the file's
 * `garbageBytes` have changed.
 */
interface Setback {
  readonly garbageBytes: number;
  readonly outputBytes: number;
  readonly pauseMs: number;
  /** Monotonic. */
  readonly retryAt: number;
  /** The space that was available when the rewrite started. */
  readonly room: number;
}

/** Estimates and reserves the space of a store's rewrites, and reports when they wait for it. */
export class RewriteRoom {
  readonly #host: RoomHost;
  readonly #setbacks = new WeakMap<SegmentEntry, Setback>();
  #waitsForBytes = 0;
  #hasLogged = false;
  #shortage = { checkedAt: -Infinity, isShort: false };

  constructor(host: RoomHost) {
    this.#host = host;
  }

  /** The most that a rewrite may write now. */
  get bytes(): number {
    return this.#host.account().roomFor('rewrite');
  }

  /**
   * The largest file that a compaction should produce. On a small disk it is half the headroom,
   * because a rewrite gets about that much in a shortage, and could not rewrite a larger file.
   */
  get maxFileBytes(): number {
    const { headroomBytes } = this.#host.account();
    const isSmallDisk = headroomBytes > 0 && headroomBytes < FULL_HEADROOM_BYTES;
    const withinLimit = Math.max(MIB, this.#host.sizeShare() * LIMITED_FILE_SHARE);
    return Math.min(isSmallDisk ? headroomBytes / 2 : Infinity, withinLimit);
  }

  /** Whether the disk is so full that any garbage is worth a rewrite. */
  get isShort(): boolean {
    const now = this.#host.clock.monotonic();
    if (now - this.#shortage.checkedAt >= RECHECK_MS) {
      const account = this.#host.account();
      this.#shortage = { checkedAt: now, isShort: account.shortfall() > 0 || account.isCritical };
    }
    return this.#shortage.isShort;
  }

  /** The room that the smallest waiting rewrite needs, or 0. */
  get waitsForBytes(): number {
    return this.#waitsForBytes;
  }

  /** Returns the room that the rewrite of a file needs, which is its expected output. */
  needOf(entry: SegmentEntry): number {
    const garbageBytes = this.#host.meter.garbageOf(entry);
    const setback = this.#setbacks.get(entry);
    if (setback?.garbageBytes !== garbageBytes) return entry.info.sizeBytes - garbageBytes;
    return setback.outputBytes;
  }

  needOfAll(entries: readonly SegmentEntry[]): number {
    return entries.reduce((sum, entry) => sum + this.needOf(entry), 0);
  }

  /** Whether a file's rewrite has lately run out of space, and the room has not grown clearly since. */
  isPaused(entry: SegmentEntry, room: number): boolean {
    const setback = this.#setbacks.get(entry);
    if (setback?.garbageBytes !== this.#host.meter.garbageOf(entry)) return false;
    return this.#host.clock.monotonic() < setback.retryAt && room <= setback.room * GROWTH;
  }

  /** Makes a job that rewrites these files reserve its space in its first step. */
  reserving(job: Job, entries: readonly SegmentEntry[], room: number): Job {
    const bytes = this.needOfAll(entries);
    const account = this.#host.account();
    const learn = (spentBytes: number): void => this.#learn(entries, room, bytes, spentBytes);
    this.#waitsForBytes = 0;
    return {
      ...job,
      *run(output) {
        try {
          output.reserve(account, bytes);
          yield* job.run(output);
        } catch (error) {
          if (isOutOfSpace(error)) learn(output.spentBytes);
          throw error;
        } finally {
          output.release();
        }
      },
    };
  }

  /**
   * Records that no rewrite can start until `bytes` are available; 0 ends the wait. Each wait is
   * logged once.
   */
  waitFor(bytes: number): void {
    const { logger, dir } = this.#host;
    if (bytes > 0 && !this.#hasLogged)
      logger.warn('TDB', `${dir}: a compaction waits for disk space: ${this.#describe(bytes)}`);
    this.#waitsForBytes = bytes;
    this.#hasLogged = bytes > 0;
  }

  /** Describes what is lacking, unless `bytes` will fit once other background work has ended. */
  lackOf(bytes: number): string | undefined {
    const { reservedBytes } = this.#host.account();
    return bytes > this.bytes + reservedBytes ? this.#describe(bytes) : undefined;
  }

  #describe(bytes: number): string {
    return `it needs ${Math.ceil(bytes / MIB)} MiB, and the disk can spare ${Math.floor(this.bytes / MIB)} MiB`;
  }

  #learn(entries: readonly SegmentEntry[], room: number, expected: number, spent: number): void {
    const { clock, meter } = this.#host;
    const inputBytes = entries.reduce((sum, { info }) => sum + info.sizeBytes, 0);
    const missing = spent > expected ? spent * GROWTH - expected : 0;
    for (const entry of entries) {
      const lastPauseMs = this.#setbacks.get(entry)?.pauseMs ?? 0;
      const pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, 2 * lastPauseMs));
      this.#setbacks.set(entry, {
        garbageBytes: meter.garbageOf(entry),
        outputBytes: this.needOf(entry) + Math.ceil((missing * entry.info.sizeBytes) / inputBytes),
        pauseMs,
        retryAt: clock.monotonic() + pauseMs,
        room,
      });
    }
  }
}
