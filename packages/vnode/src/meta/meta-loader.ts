import { ByteReader, CorruptionError } from '@tdnode/common';
import { decodeChanges, schemaShape, uidList, type Change } from '@tdnode/contracts';
import type { LogRecord } from '@tdnode/wal';
import { Meta } from './meta.ts';

/**
 * Types of the records in the meta log, `meta/`. A checkpoint of all tables is split into records
 * called pieces.
 */
export const MetaRecord = { piece: 1, lastPiece: 2, changes: 3 } as const;

type MetaLogRecord = Pick<LogRecord, 'version' | 'type' | 'payload'>;

/** A delete from the meta log, used to rebuild a lost manifest. */
export interface LoadedDelete {
  readonly version: number;
  readonly change: Extract<Change, { kind: 'deleteRows' }>;
}

/**
 * Loads the records of `meta/` (docs/internals/formats/meta.md) into a `Meta`: a checkpoint in
 * pieces, then the changes after it. Records must be added in order, starting with the folder's
 * first.
 */
export class MetaLoader {
  meta = new Meta();
  /** All changes up to this WAL version are in `meta`. */
  version = 0;
  checkpointBytes = 0;
  changesBytes = 0;
  /** Deletes of rows after the checkpoint, ascending. */
  readonly deletes: LoadedDelete[] = [];
  readonly #folder: string;
  #pieces: MetaLogRecord[] = [];
  #hasSeenRecord = false;

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** Whether it holds the pieces of an incomplete checkpoint. It keeps no other bytes of a record. */
  get awaitsPieces(): boolean {
    return this.#pieces.length > 0;
  }

  /** Applies the next record. Throws CorruptionError. */
  add(record: MetaLogRecord): void {
    const steps = this.addInSteps(record);
    while (steps.next().done !== true);
  }

  /** Like `add`, but yields after each piece and each change. */
  *addInSteps(record: MetaLogRecord): Generator<void, void> {
    const isFirst = !this.#hasSeenRecord;
    this.#hasSeenRecord = true;
    if (record.type === MetaRecord.changes) {
      if (isFirst && record.version > 1)
        throw new CorruptionError(this.#folder, 0, 'the checkpoint is missing');
      this.#pieces = [];
      this.changesBytes += record.payload.length;
      yield* this.#addChanges(record.payload);
      return;
    }
    if (this.#pieces.length > 0 && isNewCheckpoint(this.#pieces[0]!, record)) this.#pieces = [];
    this.#pieces.push(record);
    if (record.type === MetaRecord.lastPiece) yield* this.#addCheckpoint();
  }

  *#addCheckpoint(): Generator<void, void> {
    this.meta = new Meta();
    const { tables } = this.meta;
    this.changesBytes = 0;
    this.checkpointBytes = 0;
    for (const [at, { payload }] of this.#pieces.entries()) {
      // Pieces have about equal sizes, so the first tells how many tables follow.
      if (at === 1) tables.reserve(Math.min(tables.end, tables.size * this.#pieces.length));
      this.checkpointBytes += payload.length;
      this.version = this.#addPiece(payload);
      yield;
    }
    this.#pieces = [];
  }

  *#addChanges(payload: Uint8Array): Generator<void, void> {
    const reader = new ByteReader(payload);
    while (reader.remaining > 0 && reader.error === undefined) {
      this.version = reader.f64();
      const change = reader.bytes(reader.varint());
      this.#check(reader);
      if (change.length === 0) continue;
      const changes = decodeChanges(change);
      this.meta.applyAll(changes);
      for (const one of changes) {
        if (one.kind === 'deleteRows') this.deletes.push({ version: this.version, change: one });
      }
      yield;
    }
    // If the version went back, the later versions were lost in a power failure and will be
    // reassigned, so forget their deletes.
    while ((this.deletes.at(-1)?.version ?? 0) > this.version) this.deletes.pop();
  }

  #addPiece(payload: Uint8Array): number {
    const { meta } = this;
    const reader = new ByteReader(payload);
    const version = reader.f64();
    const end = reader.u32();
    for (let count = reader.varint(); count > 0 && reader.error === undefined; count--) {
      const uid = reader.f64();
      const name = reader.string();
      const isSupertable = reader.u8() === 1;
      meta.apply({
        kind: 'putSchema',
        uid,
        name,
        isStable: isSupertable,
        schema: schemaShape.read(reader, 0),
      });
    }
    for (let count = reader.varint(); count > 0; count--) {
      const tid = reader.u32();
      const uid = reader.f64();
      const schema = meta.schema(reader.f64());
      const nameFrom = skipBytes(reader);
      const nameTo = reader.offset;
      const tagsFrom = skipBytes(reader);
      const tagsTo = reader.offset;
      this.#check(reader);
      if (schema === undefined)
        throw new CorruptionError(this.#folder, reader.offset, `table ${uid} without a schema`);
      meta.restoreTable(
        schema,
        { uid, name: payload, nameFrom, nameTo, tags: payload, tagsFrom, tagsTo },
        tid,
      );
    }
    if (reader.remaining > 0) meta.lastChange = reader.f64();
    if (reader.remaining > 0) meta.marks.read(reader);
    if (reader.remaining > 0) meta.senders.read(reader);
    if (reader.remaining > 0) meta.marks.apply({ kind: 'seal', uids: uidList.read(reader, 0) });
    if (reader.remaining > 0) meta.applyAll(decodeChanges(reader.bytes(reader.remaining)));
    this.#check(reader);
    meta.tables.skipTo(end);
    return version;
  }

  #check(reader: ByteReader): void {
    if (reader.error !== undefined)
      throw new CorruptionError(this.#folder, reader.offset, `meta: ${reader.error}`);
  }
}

/** Moves past a length and that many bytes, and returns where those begin. */
function skipBytes(reader: ByteReader): number {
  const length = reader.varint();
  const from = reader.offset;
  reader.skip(length);
  return from;
}

/**
 * Whether `piece` starts a new checkpoint, because the checkpoint that began with `first` was
 * interrupted. It does if it has another version, or contains schemas, which only first pieces do.
 */
function isNewCheckpoint(first: MetaLogRecord, piece: MetaLogRecord): boolean {
  const reader = new ByteReader(piece.payload);
  const version = reader.f64();
  reader.u32();
  return version !== new ByteReader(first.payload).f64() || reader.varint() > 0;
}
