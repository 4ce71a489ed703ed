/**
 * The WAL record with which a vgroup's leader removes expired rows and records the retention
 * clock: the vgroup's own time for expiry, which one wrong wall clock cannot move far
 * (docs/internals/formats/retention.md).
 */
import { ByteReader, ByteWriter, CorruptionError } from '@tdnode/common';
import { decodeChanges } from '@tdnode/contracts';
import type { RetentionClockState } from '@tdnode/tsdb';
import { deleteRows } from '../delete-rows.ts';
import type { ReplayTarget } from '../replay-record.ts';

/** The content of a retention record. */
export interface RetentionRecord {
  readonly time: RetentionClockState;
  /** Numbers of the expired partitions, ascending; often empty. */
  readonly partitions: readonly number[];
  /** A change payload. Its deletes are not in the change feed. */
  readonly changes?: Uint8Array<ArrayBuffer>;
}

/** Encodes the record's payload. */
export function encodeRetention({
  time,
  partitions,
  changes,
}: RetentionRecord): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter(32 + partitions.length * 8);
  for (const number of [time.timeMs, time.leadMs, time.leadUptimeMs]) writer.f64(number);
  writer.f64(partitions.length);
  for (const partition of partitions) writer.f64(partition);
  if (changes !== undefined) writer.bytes(changes);
  return writer.copy();
}

/** Decodes the record's payload. Throws CorruptionError. */
export function decodeRetention(payload: Uint8Array): RetentionRecord {
  const reader = new ByteReader(payload);
  const [timeMs, leadMs, leadUptimeMs] = [reader.f64(), reader.f64(), reader.f64()];
  const count = reader.f64();
  if (reader.error !== undefined || count !== count >>> 0 || reader.remaining < count * 8)
    throw new CorruptionError('retention record', 0, 'length mismatch');
  const partitions = Array.from({ length: count }, () => reader.f64());
  const record = { time: { timeMs, leadMs, leadUptimeMs }, partitions };
  return reader.remaining === 0
    ? record
    : { ...record, changes: new Uint8Array(reader.bytes(reader.remaining)) };
}

/** Applies the record to a vnode's tables and store. */
export function applyRetention(
  target: ReplayTarget,
  version: number,
  { time, partitions, changes }: RetentionRecord,
): void {
  const { store } = target;
  store.time = time;
  if (partitions.length > 0) store.removePartitions(version, partitions);
  if (changes === undefined) return;
  // Unlike a client's deletes, these make no state of a rollup outdated, so `recentChanges` is not told.
  const decoded = decodeChanges(changes);
  target.metaStore.apply(version, changes, decoded);
  deleteRows(target, version, decoded);
  if (decoded.some(({ kind }) => kind === 'deleteRows')) store.makeFlushDue();
}
