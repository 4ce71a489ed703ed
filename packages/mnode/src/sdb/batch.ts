/** Each WAL record is an atomic batch of metadata records. See docs/internals/formats/mnode.md. */
import { ByteReader, ByteWriter, CorruptionError } from '@tdnode/common';
import { decodeRecord, writeRecord, type SdbRecord } from '@tdnode/contracts';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';

/** The WAL record type of a batch. Raft's internal records have other types. */
export const BATCH = 1;

/** A batch as `Log.add` takes it: the payload starts after the space reserved for the header. */
export interface EncodedBatch {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Length of the payload. */
  readonly length: number;
}

/** Encodes batches. Its scratch buffers are reused; each returned batch has its own buffer. */
export class BatchEncoder {
  readonly #writer = new ByteWriter(4096);
  readonly #scratch = new ByteWriter(4096);

  encode(records: readonly SdbRecord[]): EncodedBatch {
    const payload = this.#write(records);
    const { length } = payload;
    const bytes = new Uint8Array(recordBytes(length));
    bytes.set(payload, RECORD_HEADER_BYTES);
    return { bytes, length };
  }

  /** Like `encodeBatch`. */
  encodeBare(records: readonly SdbRecord[]): Uint8Array {
    return this.#write(records).slice();
  }

  #write(records: readonly SdbRecord[]): Uint8Array {
    const writer = this.#writer;
    writer.reset();
    writer.varint(records.length);
    for (const record of records) {
      this.#scratch.reset();
      writeRecord(this.#scratch, record);
      writer.varint(this.#scratch.length);
      writer.bytes(this.#scratch.view());
    }
    return writer.view();
  }
}

/**
 * Decodes a batch. The payloads in `putChildren` records are views into `payload`. Throws
 * CorruptionError.
 */
export function decodeBatch(payload: Uint8Array): SdbRecord[] {
  const reader = new ByteReader(payload);
  const records: SdbRecord[] = [];
  const count = reader.varint();
  for (let i = 0; i < count && reader.error === undefined; i++) {
    const bytes = reader.bytes(reader.varint());
    if (reader.error === undefined) records.push(decodeRecord(bytes));
  }
  if (reader.error !== undefined)
    throw new CorruptionError('', reader.offset, `metadata batch: ${reader.error}`);
  return records;
}

/** Encodes a batch without space for a WAL header, as dropped objects and backups store it. */
export function encodeBatch(records: readonly SdbRecord[]): Uint8Array {
  return new BatchEncoder().encodeBare(records);
}
