import { crc32 } from 'node:zlib';
import { BoundedCache, CorruptionError, type NextRead } from '@tdnode/common';
import type { FeedHistory } from '@tdnode/contracts';
import type { Replica } from '@tdnode/sync';
import { verifiedRecordsIn, type CopiedRecord } from '@tdnode/wal';
import type { RetainedLog } from './retained-log.ts';

/** How much of a payload its checksum covers. With the time and the length, that identifies it. */
const CHECKED_BYTES = 64 * 1024;
/** How many proofs are cached, so that a reader that continues needs no disk read. */
const CACHED_MAX = 64;

/** The part of a reader's history that identifies the record before its offset. */
export type Proof = Pick<FeedHistory, 'time' | 'checksum'>;

/** The parts of a vnode that `RecordProofs` uses. */
export interface ProofHost {
  readonly log: Pick<RetainedLog, 'copy' | 'locate'>;
  readonly replica: Pick<Replica, 'firstRetainedVersion' | 'lastVersion' | 'logTimes'>;
}

/**
 * Issues and checks the proofs of feed positions. After a repair, a takeover, or a folder that was
 * put back, a vgroup uses versions a second time, for records with other write times and contents.
 * A proof is the same on all replicas, and costs writes nothing. See
 * docs/internals/protocols/feed.md.
 */
export class RecordProofs {
  readonly #host: ProofHost;
  /** By version. Final records never change. */
  readonly #cache = new BoundedCache<number, Proof>(CACHED_MAX);

  constructor(host: ProofHost) {
    this.#host = host;
  }

  /** Returns the proof for a position. Without the record before it, that has only a bound on its time. */
  at(offset: number): Proof {
    return this.#of(offset - 1) ?? { time: this.#host.replica.logTimes.lastTime, checksum: 0 };
  }

  /** Whether the record before `offset` is known to be another one than that of the proof. */
  contradicts(offset: number, proof: Proof): boolean {
    const own = this.#of(offset - 1);
    if (own === undefined) return this.#timeOfRemoved(offset - 1) > proof.time;
    return proof.checksum === 0 ? own.time > proof.time : own.checksum !== proof.checksum;
  }

  /** Locates the record that `at` and `contradicts` would read for an offset, as `RetainedLog.locate` does. */
  locate(offset: number): NextRead | undefined {
    if (this.#cache.get(offset - 1) !== undefined) return undefined;
    return this.#host.log.locate(offset - 1, 0);
  }

  /** Caches and returns the proof of a final record. */
  remember({ version, term, type, time, payload }: CopiedRecord): Proof {
    const cached = this.#cache.get(version);
    if (cached !== undefined) return cached;
    // The record's own CRC is unsuitable: it covers the synced version, which differs by replica.
    const header = crc32(`${version} ${term} ${type} ${time} ${payload.length}`);
    const crc = payload.length === 0 ? header : crc32(payload.subarray(0, CHECKED_BYTES), header);
    const proof = { time, checksum: crc || 1 };
    this.#cache.set(version, proof);
    return proof;
  }

  /** Returns undefined if the record is not retained, not final, or corrupt. */
  #of(version: number): Proof | undefined {
    const cached = this.#cache.get(version);
    if (cached !== undefined) return cached;
    try {
      const [record] = verifiedRecordsIn(
        this.#host.log.copy(version, 0)?.bytes ?? new Uint8Array(),
      );
      return record && this.remember(record);
    } catch (error) {
      // A corrupt record fails the reads that need its rows. Those after it must still succeed.
      if (error instanceof CorruptionError) return undefined;
      throw error;
    }
  }

  /**
   * Returns the write time of the record just before the replica's WAL, or 0 if that is unknown.
   * The oldest segment has it in its header, unless a snapshot has put the time of a later record
   * there; the segment's first record is then no newer than its header.
   */
  #timeOfRemoved(version: number): number {
    const { firstRetainedVersion: first, lastVersion, logTimes } = this.#host.replica;
    if (version !== first - 1) return 0;
    const { timeBefore } = logTimes;
    const isExact = lastVersion < first || (this.#of(first)?.time ?? 0) > timeBefore;
    return isExact ? timeBefore : 0;
  }
}
