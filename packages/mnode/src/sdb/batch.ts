/**
 * A batch is a list of metadata records that is applied atomically. It is one WAL record or, if it is
 * large, several consecutive ones, called its parts. See docs/internals/formats/mnode.md.
 */
import { ByteReader, ByteWriter, CorruptionError } from '@tdnode/common';
import { decodeRecord, encodeRecord, writeRecord, type SdbRecord } from '@tdnode/contracts';
import { MAX_FRAME_BYTES } from '@tdnode/sync';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';

/** The WAL record type of a batch. Raft's internal records have other types. */
export const BATCH = 1;

const MIB = 1024 * 1024;

/** The largest payload of a WAL record. With its headers, it must fit into one replication frame. */
export const MAX_LOGGED_BYTES = MAX_FRAME_BYTES - MIB;

/** The usual size of a part. A larger one would hold up the heartbeats that are queued behind it. */
export const PART_BYTES = 4 * MIB;

/** A WAL record as `Log.add` takes it: the payload starts after the space reserved for the header. */
export interface EncodedBatch {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Length of the payload. */
  readonly length: number;
}

/** Encodes batches. Its scratch buffers are reused; each returned batch has its own buffer. */
export class BatchEncoder {
  readonly #writer = new ByteWriter(4096);
  readonly #scratch = new ByteWriter(4096);

  /** Encodes a batch as one WAL record. */
  encode(records: readonly SdbRecord[]): EncodedBatch {
    return withHeader(this.#write(records));
  }

  /**
   * Encodes a batch as the WAL records from `firstVersion` on: as one if it has at most `PART_BYTES`
   * or a single record, and otherwise in parts. A record is never divided.
   */
  encodeInParts(records: readonly SdbRecord[], firstVersion: number): EncodedBatch[] {
    const marker = { kind: 'batchPart', firstVersion, isLast: false } as const;
    const parts: EncodedBatch[] = [];
    // The writer has the records of the next part, without their count.
    const writer = this.#writer;
    let count = 0;
    writer.reset();
    for (const record of records) {
      const encoded = this.#encodeOne(record);
      if (count > 0 && writer.length + encoded.length > PART_BYTES) {
        parts.push(joined([marker], count, writer.view()));
        writer.reset();
        count = 0;
      }
      writer.varint(encoded.length);
      writer.bytes(encoded);
      count++;
    }
    if (parts.length === 0) return [joined([], count, writer.view())];
    parts.push(joined([marker], count, writer.view()));
    parts.push(this.encode([{ ...marker, isLast: true }]));
    return parts;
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
      const encoded = this.#encodeOne(record);
      writer.varint(encoded.length);
      writer.bytes(encoded);
    }
    return writer.view();
  }

  /** The result is valid until the next call. */
  #encodeOne(record: SdbRecord): Uint8Array {
    this.#scratch.reset();
    writeRecord(this.#scratch, record);
    return this.#scratch.view();
  }
}

const headWriter = new ByteWriter(64);

/** Builds a WAL record from `markers` and from `count` records that are already encoded in `body`. */
function joined(markers: readonly SdbRecord[], count: number, body: Uint8Array): EncodedBatch {
  headWriter.reset();
  headWriter.varint(markers.length + count);
  for (const marker of markers) {
    const encoded = encodeRecord(marker);
    headWriter.varint(encoded.length);
    headWriter.bytes(encoded);
  }
  const length = headWriter.length + body.length;
  const bytes = new Uint8Array(recordBytes(length));
  bytes.set(headWriter.view(), RECORD_HEADER_BYTES);
  bytes.set(body, RECORD_HEADER_BYTES + headWriter.length);
  return { bytes, length };
}

function withHeader(payload: Uint8Array): EncodedBatch {
  const { length } = payload;
  const bytes = new Uint8Array(recordBytes(length));
  bytes.set(payload, RECORD_HEADER_BYTES);
  return { bytes, length };
}

/**
 * Turns consecutive WAL records back into batches. A crash or a failover can leave the first parts of
 * a batch in the WAL without its last one. Such a batch is never applied.
 */
export class BatchReader {
  /** The batch whose last part has not been read yet. */
  #unfinished: { readonly firstVersion: number; readonly parts: SdbRecord[][] } | undefined;

  /** Returns the records that are to be applied at this WAL record. Throws CorruptionError. */
  read(payload: Uint8Array): readonly SdbRecord[] {
    const records = decodeBatch(payload);
    const [marker] = records;
    const earlier = this.#unfinished;
    this.#unfinished = undefined;
    if (marker?.kind !== 'batchPart') return records;
    const { firstVersion, isLast } = marker;
    const parts = earlier?.firstVersion === firstVersion ? earlier.parts : [];
    if (isLast) return parts.flat();
    // Records are views into their payload, whose buffer the caller may reuse.
    parts.push(decodeBatch(new Uint8Array(payload)).slice(1));
    this.#unfinished = { firstVersion, parts };
    return [];
  }
}

/**
 * Decodes one WAL record, or the result of `encodeBatch`. The payloads in `putChildren` records are views into `payload`. Throws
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
