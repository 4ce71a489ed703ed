/**
 * What a vnode does with its believed time: which rows may be written, and which are too old to be kept.
 *
 * The master of the vgroup decides, and writes its decision to the log; every replica, the master too, carries out what
 * the log says. So no clock of one host removes anything, and all replicas answer the same.
 */
import {
  MS_PER_DAY,
  timeArithmetic,
  type Clock,
  type DbOptions,
  type Logger,
} from '@tdnode/common';
import { encodeChanges, type StableKeep } from '@tdnode/contracts';
import type { Replica } from '@tdnode/sync';
import { BelievedTime, type Store } from '@tdnode/tsdb';
import { RECORD_HEADER_BYTES, recordBytes, type LogRecord } from '@tdnode/wal';
import { tidsOfDelete } from '../delete-rows.ts';
import type { Meta } from '../meta/meta.ts';
import { RecordType } from '../record-type.ts';
import { timeBounds, type TimeBounds } from '../submit-check.ts';
import { decodeRetention, encodeRetention, type RetentionRecord } from './retention-record.ts';

/** How often the clocks are compared. */
const LOOK_MS = 1000;
/** How often partitions that are too old are looked for. */
const PLAN_MS = 60_000;
/** Rows of a stable with a `keep` of its own are deleted when they are older by this share of it: few deletes, of many rows. */
const STABLE_SLACK = 1 / 24;

/** The vnode, as far as its retention needs it. */
export interface RetentionHost {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: { readonly vgId: number; readonly stableKeeps?: readonly StableKeep[] };
  readonly options: DbOptions;
  readonly meta: Meta;
  readonly store: Store;
  readonly replica: Replica;
  appliedVersion: number;
  /** Whether the clocks of the dnodes that are online agree with this one's. */
  readonly othersAgree: boolean;
  /** See `VnodeServices.confirmations`. */
  readonly confirmations: number | undefined;
  /** Notes that the log has records to be synced. */
  syncSoon(): void;
  /** Takes a record of the log into memory. */
  replay(record: Omit<LogRecord, 'term'>): void;
}

/** See the head of this file. */
export class Retention {
  readonly #host: RetentionHost;
  readonly #time: BelievedTime;
  #lookAt = -Infinity;
  #planAt = -Infinity;
  /** The count of confirmations when the plan fell due. */
  #dueAtCount: number | undefined;
  /** By uid of a stable: up to which time, ms, its rows were deleted last. */
  readonly #deletedTo = new Map<number, number>();

  /** The store is open, the log not yet replayed. */
  constructor(host: RetentionHost) {
    const { clock, store } = host;
    const now = clock.monotonic();
    this.#host = host;
    // Before it was ever noted, the newest row in files holds it back: a clock may be wrong at the first start.
    const unknown = Math.min(clock.now(), store.newestMs ?? Infinity);
    this.#time = new BelievedTime(store.time?.believed ?? unknown, now);
    if (store.time !== undefined) this.#time.take(store.time, now);
  }

  /** Times that may be written now. */
  bounds(): TimeBounds {
    const { clock, options } = this.#host;
    const [wall, believed] = [clock.now(), this.#time.now(clock.monotonic())];
    return timeBounds(options, Math.min(wall, believed), Math.max(wall, believed));
  }

  /** Rows of a schema from this time on, as stored, are not too old for anybody. */
  keptFrom(schemaUid: number): number {
    const { clock, options, config } = this.#host;
    const own = config.stableKeeps?.find(({ uid }) => uid === schemaUid)?.days ?? Infinity;
    const days = Math.min(options.keep[2], own);
    return timeArithmetic(options.precision).fromMs(Math.ceil(clock.now() - days * MS_PER_DAY));
  }

  /** The database's options changed: `keep` may be among them. */
  optionsChanged(): void {
    this.#planAt = -Infinity;
  }

  /** Called often. On the master, writes what has to be decided; throws what the log throws, and comes back to it. */
  tick(): void {
    const { clock, store, options, othersAgree } = this.#host;
    const monotonic = clock.monotonic();
    if (monotonic < this.#lookAt) return;
    this.#lookAt = monotonic + LOOK_MS;
    const wall = clock.now();
    this.#time.look({ wall, monotonic, othersAgree });
    store.time = this.#time.state(monotonic);
    const isPlanDue = monotonic >= this.#planAt && this.#areOptionsConfirmed();
    if ((!isPlanDue && !this.#time.isStale(monotonic)) || !this.#mayWrite) return;
    let partitions: readonly number[] = [];
    if (isPlanDue) {
      this.#planAt = monotonic + PLAN_MS;
      this.#dueAtCount = undefined;
      const now = Math.min(wall, this.#time.now(monotonic));
      partitions = store.partitionsBefore(now - options.keep[2] * MS_PER_DAY);
      for (const keep of this.#host.config.stableKeeps ?? []) this.#trimStable(keep, now);
    }
    if (partitions.length > 0 || this.#time.isStale(monotonic))
      this.#write({ time: this.#time.state(monotonic), partitions });
  }

  /** Carries out a record of the log. */
  replay(version: number, payload: Uint8Array): void {
    this.#apply(version, decodeRetention(payload));
  }

  /**
   * Whether the mnode has confirmed the options since the plan fell due: `keep` may have been raised while this dnode was stopped,
   * paused or cut off. The first confirmation may answer a report from before.
   */
  #areOptionsConfirmed(): boolean {
    const { confirmations } = this.#host;
    if (confirmations === undefined) return true;
    this.#dueAtCount ??= confirmations;
    return ((confirmations - this.#dueAtCount) & 0xff) >= 2;
  }

  get #mayWrite(): boolean {
    const { replica } = this.#host;
    return replica.failure === undefined && replica.refusal() === undefined;
  }

  /** Deletes what a stable no longer keeps, as a `delete` of a client would; nothing, where there is nothing. */
  #trimStable({ uid, days }: StableKeep, now: number): void {
    const { options, meta, store } = this.#host;
    const kept = days * MS_PER_DAY;
    const to = Math.floor(now - kept);
    if (to < (this.#deletedTo.get(uid) ?? -Infinity) + kept * STABLE_SLACK) return;
    const range = {
      from: Number.MIN_SAFE_INTEGER,
      to: timeArithmetic(options.precision).fromMs(to),
    };
    const tids = tidsOfDelete(meta, { uid, isStable: true });
    if (tids.some((tid) => store.mayHave(tid, range)))
      this.#log(
        encodeChanges([{ kind: 'deleteRows', uid, isStable: true, ...range }]),
        RecordType.change,
      );
    this.#deletedTo.set(uid, to);
  }

  #write(record: RetentionRecord): void {
    this.#log(encodeRetention(record), RecordType.retention);
  }

  /** Writes a record of this vnode's own and carries it out. */
  #log(payload: Uint8Array, type: number): void {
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
    this.#time.take(time, clock.monotonic());
    store.time = time;
    if (partitions.length === 0 || version <= store.committedVersion) return;
    store.removePartitions(version, partitions);
    const day = new Date(time.believed).toISOString().slice(0, 10);
    logger.info(
      'VND',
      `vgId:${config.vgId}, partitions ${partitions.join(', ')} are older than keep ${options.keep[2]} on ${day}: moving their files to removed/`,
    );
  }
}
