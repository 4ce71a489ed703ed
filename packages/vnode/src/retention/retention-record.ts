/**
 * The WAL record with which a vgroup's leader removes expired partitions and records the retention
 * clock: the vgroup's own time for expiry, which one wrong wall clock cannot move far
 * (docs/format/retention.md).
 */
import { ByteReader, ByteWriter, CorruptionError } from '@tdnode/common';
import type { RetentionClockState } from '@tdnode/tsdb';

/** The content of a retention record. */
export interface RetentionRecord {
  readonly time: RetentionClockState;
  /** Numbers of the expired partitions, ascending; often empty. */
  readonly partitions: readonly number[];
}

/** Encodes the record's payload. */
export function encodeRetention({ time, partitions }: RetentionRecord): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter(32 + partitions.length * 8);
  for (const number of [time.timeMs, time.leadMs, time.leadUptimeMs]) writer.f64(number);
  writer.f64(partitions.length);
  for (const partition of partitions) writer.f64(partition);
  return writer.copy();
}

/** Decodes the record's payload. Throws CorruptionError. */
export function decodeRetention(payload: Uint8Array): RetentionRecord {
  const reader = new ByteReader(payload);
  const [timeMs, leadMs, leadUptimeMs] = [reader.f64(), reader.f64(), reader.f64()];
  const count = reader.f64();
  if (reader.error !== undefined || payload.length !== 32 + count * 8)
    throw new CorruptionError('retention record', 0, 'length mismatch');
  const partitions = Array.from({ length: count }, () => reader.f64());
  return { time: { timeMs, leadMs, leadUptimeMs }, partitions };
}
