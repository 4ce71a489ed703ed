import { ByteWriter } from '@tdnode/common';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { encodeConfig } from '../core/config-codec.ts';
import type { InternalEntry } from '../core/step-types.ts';
import { InternalRecordType } from './replica-log.ts';

/** Encodes a no-op or config entry as a record for `Log.add`, at offset 0 of `bytes`. */
export function encodeInternalEntry(entry: InternalEntry): {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly length: number;
  readonly type: number;
} {
  const writer = new ByteWriter(64);
  if (entry.kind === 'config') encodeConfig(writer, entry.config);
  const { length } = writer;
  const bytes = new Uint8Array(recordBytes(length));
  bytes.set(writer.view(), RECORD_HEADER_BYTES);
  return { bytes, length, type: InternalRecordType[entry.kind] };
}
