import { ByteReader, CorruptionError, assert } from '@tdnode/common';
import {
  DamagedRecordError,
  RECORD_HEADER_BYTES,
  readRecordHeader,
  recordBytes,
  verifiedRecordHeader,
  type Log,
  type LogRecord,
} from '@tdnode/wal';
import type { AppendRange } from '../core/step-types.ts';
import { decodeConfig } from '../core/config-codec.ts';
import type { ConfigAt, LogView, ReplicaId } from '../core/types.ts';
import type { CatchUpPrefetch } from './catch-up-prefetch.ts';
import { RecordTail, recordsOf } from './record-tail.ts';
import { isRefusal } from './refusal-error.ts';
import type { SnapshotMeta } from './replica-state.ts';

/** The record types of Raft's internal entries. State machines use lower ones. */
export const InternalRecordType = { noop: 0xf0, config: 0xf1 } as const;

/** The approximate size of one read from the WAL. */
const READ_BYTES = 4 * 1024 * 1024;

/**
 * A replica's Raft log, as the core reads it and the driver writes it: the WAL, a cache of its
 * latest records, and the snapshot metadata (`base`) for the compacted prefix.
 *
 * Invariant: every record from `firstVersion` on is readable, except for `damage`, and
 * `termOf(firstVersion - 1)` is known.
 */
export class ReplicaLog implements LogView {
  readonly log: Log;
  readonly #tail = new RecordTail();
  #keepsTail = true;
  #damage: DamagedRecordError | undefined;
  /**
   * The last version of the segment with the damage. Undefined until `#seal` has started a new
   * segment after it.
   */
  #sealedTo: number | undefined;
  base: SnapshotMeta;
  /**
   * Loads old records ahead of lagging followers. If undefined, reading those blocks the thread.
   */
  catchUp: CatchUpPrefetch | undefined;

  constructor(log: Log, base: SnapshotMeta) {
    this.log = log;
    this.base = base;
  }

  /** Whether new records are cached for followers and for `apply`. */
  set cachesRecentRecords(keeps: boolean) {
    // The cache must have no gaps, so it restarts empty when it is enabled again.
    if (!keeps) this.#tail.clear();
    this.#keepsTail = keeps;
  }

  get firstVersion(): number {
    return this.base.version + 1;
  }

  get lastVersion(): number {
    return this.log.lastVersion;
  }

  termOf(version: number): number {
    return version === this.base.version ? this.base.term : this.log.termOf(version);
  }

  /** The latest unreadable record, as long as it is part of the log. */
  get damage(): DamagedRecordError | undefined {
    const { version } = this.#damage ?? { version: 0 };
    return version >= this.firstVersion && version <= this.lastVersion ? this.#damage : undefined;
  }

  take(from: number, maxBytes: number): { readonly to: number; readonly bytes: number } {
    return this.log.take(from, maxBytes);
  }

  maySend(follower: ReplicaId, from: number, to: number): boolean {
    return this.catchUp?.maySend(follower, from, to) ?? true;
  }

  /** The config of `base`, followed by the log's config entries. */
  configs(): ConfigAt[] {
    const configs = [this.base.config];
    for (const version of this.log.internalVersions()) {
      if (version <= this.base.version) continue;
      for (const record of this.read(version, version)) {
        if (record.type === InternalRecordType.config) configs.push(configOf(record, this.log));
      }
    }
    return configs;
  }

  /** Writes the current batch and returns its size in bytes. */
  writeBatch(): number {
    const from = this.log.lastVersion + 1;
    const parts = this.log.writeBatch();
    if (this.#keepsTail) this.#tail.add(from, parts);
    let bytes = 0;
    for (const part of parts) bytes += part.length;
    return bytes;
  }

  /**
   * Appends the records [from, to] of a validated frame in one write. Throws TaosError if the disk
   * refuses it.
   */
  append(records: Uint8Array<ArrayBuffer>, { from, to }: AppendRange): void {
    const { log } = this;
    assert(from === log.lastVersion + 1, 'appended entries must start directly after the log');
    log.beginBatch();
    for (let at = 0; at < records.length;) {
      const header = verifiedRecordHeader(records, at);
      if (header.version >= from && header.version <= to) {
        log.term = header.term;
        log.add(records, at, header.length, header.type, header.time);
      }
      at += recordBytes(header.length);
    }
    this.writeBatch();
  }

  /** Durably removes all entries above `version`. */
  truncateAfter(version: number): void {
    this.log.truncateAfter(version);
    this.#tail.clear();
    if (version < (this.#damage?.version ?? 0)) this.#damage = undefined;
    this.#sealedTo = undefined; // the sealed segment may be written again
  }

  /**
   * The first version to retain for followers and readers that need the log from `from` on. A
   * damaged segment cannot be sent, so neither it nor earlier segments are retained.
   */
  neededFrom(from: number): number {
    if (this.damage === undefined) return from;
    this.#seal();
    return Math.max(from, (this.#sealedTo ?? this.lastVersion) + 1);
  }

  /**
   * Drops whole segments below `version`. `saveBase` is called first, to save the snapshot metadata
   * for the new start of the log.
   */
  dropBefore(version: number, saveBase: (version: number) => SnapshotMeta): void {
    const last = this.log.firstVersionAfterDrop(version) - 1;
    if (last > this.base.version) this.base = saveBase(last);
    this.log.dropBefore(version);
  }

  /**
   * Evicts the records up to `version` from the cache. A follower that still needs them is served
   * from disk.
   */
  evictUpTo(version: number): void {
    this.#tail.dropUpTo(version);
  }

  /** Discards the log and continues after the snapshot that `base` describes. */
  reset(base: SnapshotMeta): void {
    this.log.reset(base.version);
    this.#tail.clear();
    this.#damage = undefined;
    this.base = base;
  }

  /**
   * Returns the records [from, to] with their headers, from the cache or else from disk. Throws
   * DamagedRecordError.
   */
  bytes(from: number, to: number): readonly Uint8Array<ArrayBuffer>[] {
    const inMemory = this.#tail.slice(from, to);
    if (inMemory !== undefined) return inMemory;
    const { damage } = this;
    if (damage !== undefined && from <= damage.version && damage.version <= to) throw damage;
    try {
      return this.log.readRecords(from, to);
    } catch (error) {
      if (error instanceof DamagedRecordError && error.version > (damage?.version ?? 0)) {
        this.#damage = error;
        this.#sealedTo = undefined;
        this.#seal();
      }
      throw error;
    }
  }

  /**
   * Syncs the damaged segment and starts a new one. The damaged segment can then be dropped after
   * the next flush, and a restart before that flush does not mistake the damage for an incomplete
   * last write.
   */
  #seal(): void {
    if (this.#sealedTo !== undefined) return;
    try {
      this.log.seal();
      this.#sealedTo = this.log.lastVersion;
    } catch (error) {
      // Ignore a refusal, as from a full disk: writes fail with the same error, and `neededFrom`
      // retries after the next flush.
      if (!isRefusal(error)) throw error;
    }
  }

  /** Iterates over the records [from, to], reading them in bounded runs. */
  *read(from: number, to: number): Generator<LogRecord, void> {
    for (let next = from; next <= to;) {
      const last = Math.min(to, this.log.take(next, READ_BYTES).to);
      yield* recordsOf(this.bytes(next, last));
      next = last + 1;
    }
  }
}

/**
 * Checks that an append's records are intact and have exactly the versions [from, to]. Returns an
 * error message, or undefined.
 */
export function checkRecords(records: Uint8Array, from: number, to: number): string | undefined {
  let version = from;
  for (let at = 0; at < records.length; version++) {
    if (records.length - at < RECORD_HEADER_BYTES) return 'records cut off';
    const header = readRecordHeader(records, at);
    if (typeof header === 'string') return header;
    if (header.version !== version) return `version ${header.version} where ${version} should be`;
    at += recordBytes(header.length);
  }
  return version === to + 1 ? undefined : `records up to ${version - 1} instead of ${to}`;
}

function configOf(record: LogRecord, log: Log): ConfigAt {
  const reader = new ByteReader(record.payload);
  const config = decodeConfig(reader);
  if (reader.error !== undefined)
    throw new CorruptionError(`log from ${log.firstVersion}`, 0, `config: ${reader.error}`);
  return { version: record.version, config };
}
