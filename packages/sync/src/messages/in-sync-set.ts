import type { ByteReader, ByteWriter } from '@tdnode/common';
import type { InSyncSet } from '../core/types.ts';

/**
 * Writes an in-sync set: count u8, ids u32, epoch f64, era f64. See `InSyncSet` for their meaning.
 */
export function encodeInSyncSet(writer: ByteWriter, { members, epoch, era }: InSyncSet): void {
  writer.u8(members.length);
  for (const id of members) writer.u32(id);
  writer.f64(epoch);
  writer.f64(era);
}

/** Reads the set that `encodeInSyncSet` wrote. */
export function decodeInSyncSet(reader: ByteReader): InSyncSet {
  const members = Array.from({ length: reader.u8() }, () => reader.u32());
  return { members, epoch: reader.f64(), era: reader.f64() };
}
