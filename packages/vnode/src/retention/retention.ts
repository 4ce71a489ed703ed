import {
  MS_PER_DAY,
  timeArithmetic,
  type Clock,
  type DbOptions,
  type Logger,
} from '@tdnode/common';
import { encodeChanges, type SupertableKeep } from '@tdnode/contracts';
import type { Replica } from '@tdnode/sync';
import { RetentionClock, type Store } from '@tdnode/tsdb';
import { RECORD_HEADER_BYTES, recordBytes, type LogRecord } from '@tdnode/wal';
import { tidsOfDelete } from '../delete-rows.ts';
import type { Meta } from '../meta/meta.ts';
import { RecordType } from '../record-type.ts';
import { timeBounds, type TimeBounds } from '../submit-check.ts';
import { decodeRetention, encodeRetention, type RetentionRecord } from './retention-record.ts';

/**
 * How often the retention clock is compared with the wall clock. The retention clock is the
 * vgroup's own time for expiry, which follows a large jump of the wall clock only after a delay.
 */
const CLOCK_CHECK_MS = 1000;
/** How often expired partitions are looked for. */
const EXPIRY_CHECK_MS = 60_000;
/**
 * The expired rows of a supertable with its own `keep` are deleted at intervals of this fraction of
 * that `keep`, which makes deletes few and large.
 */
const SUPERTABLE_SLACK = 1 / 24;

/** The parts of a vnode that `Retention` uses. */
export interface RetentionHost {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: { readonly vgId: number; readonly stableKeeps?: readonly SupertableKeep[] };
  readonly options: DbOptions;
  readonly meta: Meta;
  readonly store: Store;
  readonly replica: Replica;
  appliedVersion: number;
  /** Whether the clocks of the online dnodes agree with this one's. */
  readonly clocksAgree: boolean;
  /**
   * Counts, modulo 256, the mnode's confirmations that this dnode's vnodes have the current
   * options. Undefined if there is no mnode.
   */
  readonly optionConfirmations: number | undefined;
  /** Schedules a WAL sync within the database's `fsync` time. */
  syncSoon(): void;
  /** Applies a WAL record to memory. */
  replay(record: Omit<LogRecord, 'term'>): void;
}

/**
 * Decides, by the vgroup's retention clock, which timestamps may be written and which rows have
 * expired.
 *
 * The leader decides and logs the decision; every replica, including the leader, applies it from
 * the WAL. So no single host's clock removes data, and all replicas return the same rows.
 */
export class Retention {
  readonly #host: RetentionHost;
  readonly #time: RetentionClock;
  #clockCheckAt = -Infinity;
  #expiryCheckAt = -Infinity;
  /** The value of `optionConfirmations` when the expiry check became due. */
  #dueAtCount: number | undefined;
  /** The time in ms up to which each supertable's rows were last deleted, by uid. */
  readonly #deletedTo = new Map<number, number>();

  /** Called after the store is opened and before the WAL is replayed. */
  constructor(host: RetentionHost) {
    const { clock, store } = host;
    const now = clock.monotonic();
    this.#host = host;
    // If the retention clock was never recorded, cap it at the newest flushed row, since the wall
    // clock may be wrong at the first start.
    const fallbackTimeMs = Math.min(clock.now(), store.newestMs ?? Infinity);
    this.#time = new RetentionClock(store.time?.timeMs ?? fallbackTimeMs, now);
    if (store.time !== undefined) this.#time.restore(store.time, now);
  }

  /** Returns the range of timestamps that may be written now. */
  bounds(): TimeBounds {
    const { clock, options } = this.#host;
    const [wall, retentionTime] = [clock.now(), this.#time.now(clock.monotonic())];
    return timeBounds(options, Math.min(wall, retentionTime), Math.max(wall, retentionTime));
  }

  /** Returns the stored timestamp from which a schema's rows have not expired under any `keep`. */
  keptFrom(schemaUid: number): number {
    const { clock, options, config } = this.#host;
    const own = config.stableKeeps?.find(({ uid }) => uid === schemaUid)?.days ?? Infinity;
    const days = Math.min(options.keep[2], own);
    return timeArithmetic(options.precision).fromMs(Math.ceil(clock.now() - days * MS_PER_DAY));
  }

  /** The time in ms by which rows and tables expire. */
  get nowMs(): number {
    const { clock } = this.#host;
    return Math.min(clock.now(), this.#time.now(clock.monotonic()));
  }

  /** Makes the expiry check due, since `keep` may have changed. */
  optionsChanged(): void {
    this.#expiryCheckAt = -Infinity;
  }

  /**
   * Advances the retention clock and, on the leader, logs due expiry decisions. Called frequently.
   * Throws WAL errors; the work is retried later.
   */
  tick(): void {
    const { clock, store, options, clocksAgree } = this.#host;
    const monotonic = clock.monotonic();
    if (monotonic < this.#clockCheckAt) return;
    this.#clockCheckAt = monotonic + CLOCK_CHECK_MS;
    const wall = clock.now();
    this.#time.observe({ wall, monotonic, clocksAgree });
    store.time = this.#time.state(monotonic);
    const isExpiryDue = monotonic >= this.#expiryCheckAt && this.#areOptionsConfirmed();
    if ((!isExpiryDue && !this.#time.isStale(monotonic)) || !this.#mayWrite) return;
    let partitions: readonly number[] = [];
    if (isExpiryDue) {
      this.#dueAtCount = undefined;
      const now = this.nowMs;
      partitions = store.partitionsBefore(now - options.keep[2] * MS_PER_DAY);
      for (const keep of this.#host.config.stableKeeps ?? []) this.#trimSupertable(keep, now);
    }
    if (partitions.length > 0 || this.#time.isStale(monotonic))
      this.#write({ time: this.#time.state(monotonic), partitions });
    // Last, so that a write that a full disk has refused is soon tried again.
    if (isExpiryDue) this.#expiryCheckAt = monotonic + EXPIRY_CHECK_MS;
  }

  /** Applies a retention record. */
  replay(version: number, payload: Uint8Array): void {
    this.#apply(version, decodeRetention(payload));
  }

  /**
   * Whether the mnode has confirmed the options since the expiry check became due. `keep` may have
   * been raised while this dnode was stopped, paused or partitioned. Two confirmations are needed,
   * because the first may answer a status report that this dnode sent before the check became due.
   */
  #areOptionsConfirmed(): boolean {
    const { optionConfirmations: confirmations } = this.#host;
    if (confirmations === undefined) return true;
    this.#dueAtCount ??= confirmations;
    return ((confirmations - this.#dueAtCount) & 0xff) >= 2;
  }

  get #mayWrite(): boolean {
    const { replica } = this.#host;
    return replica.failure === undefined && replica.refusal() === undefined;
  }

  /**
   * Deletes a supertable's expired rows like a client's `delete`. Logs nothing if there are none.
   */
  #trimSupertable({ uid, days }: SupertableKeep, now: number): void {
    const { options, meta, store } = this.#host;
    const kept = days * MS_PER_DAY;
    const to = Math.floor(now - kept);
    if (to < (this.#deletedTo.get(uid) ?? -Infinity) + kept * SUPERTABLE_SLACK) return;
    const range = {
      from: Number.MIN_SAFE_INTEGER,
      to: timeArithmetic(options.precision).fromMs(to),
    };
    const tids = tidsOfDelete(meta, { uid, isStable: true });
    if (tids.some((tid) => store.mayHave(tid, range)))
      this.#appendAndApply(
        encodeChanges([{ kind: 'deleteRows', uid, isStable: true, ...range }]),
        RecordType.change,
      );
    this.#deletedTo.set(uid, to);
  }

  #write(record: RetentionRecord): void {
    this.#appendAndApply(encodeRetention(record), RecordType.retention);
  }

  /** Appends a record that originates in this vnode, and applies it. */
  #appendAndApply(payload: Uint8Array, type: number): void {
    const { replica } = this.#host;
    const bytes = new Uint8Array(recordBytes(payload.length));
    bytes.set(payload, RECORD_HEADER_BYTES);
    replica.beginBatch();
    const version = replica.add(bytes, 0, payload.length, type);
    replica.writeBatch();
    this.#host.replay({ version, type, payload: payload.slice() });
    this.#host.appliedVersion = version;
    this.#host.syncSoon();
    replica.persist();
  }

  #apply(version: number, { time, partitions }: RetentionRecord): void {
    const { clock, logger, store, config, options } = this.#host;
    this.#time.restore(time, clock.monotonic());
    store.time = time;
    if (partitions.length === 0 || version <= store.flushedVersion) return;
    store.removePartitions(version, partitions);
    const day = new Date(time.timeMs).toISOString().slice(0, 10);
    logger.info(
      'VND',
      `vgId:${config.vgId}, partitions ${partitions.join(', ')} are older than keep ${options.keep[2]} on ${day}: moving their files to removed/`,
    );
  }
}
