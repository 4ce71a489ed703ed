/** A list of records that is taken from the state at once, and encoded in time slices afterwards. */
import { ByteWriter, type Steps } from '@tdnode/common';
import { writeRecord, type SdbRecord } from '@tdnode/contracts';

/** In `LateRecords`, the end of a time slice. */
export const PAUSE = undefined;

/** Records that are made only when they are read. They must come from data that no longer changes. */
export type LateRecords<Result = void> = Generator<SdbRecord | typeof PAUSE, Result>;

/** A record, or a long list of them. */
export type RecordSource = SdbRecord | LateRecords;

/** The bytes that one step encodes or copies, in a few milliseconds. */
const STEP_BYTES = 256 * 1024;
const COPIED_STEP_BYTES = 8 * 1024 * 1024;

/**
 * Takes a snapshot of a list of records. The constructor encodes the single records at once,
 * because they may refer to parts of the state that change.
 */
export class FrozenRecords {
  readonly #parts: (Uint8Array | LateRecords)[] = [];
  readonly #writer = new ByteWriter(1024);
  readonly #scratch = new ByteWriter(1024);
  #count = 0;

  constructor(sources: Iterable<RecordSource>) {
    for (const source of sources) {
      if ('kind' in source) this.#write(source);
      else this.#parts.push(this.#takeWritten(), source);
      if (this.#writer.length >= STEP_BYTES) this.#parts.push(this.#takeWritten());
    }
    this.#parts.push(this.#takeWritten());
  }

  /** Returns the bytes that `encodeBatch` would, in pieces. It can be called once. */
  *encode(): Steps<Uint8Array[]> {
    const pieces: Uint8Array[] = [];
    for (const part of this.#parts) {
      if (part instanceof Uint8Array) {
        pieces.push(part);
        continue;
      }
      for (const record of part) {
        if (record !== PAUSE) this.#write(record);
        const isPieceFull = this.#writer.length >= STEP_BYTES;
        if (isPieceFull) pieces.push(this.#takeWritten());
        if (isPieceFull || record === PAUSE) yield;
      }
      pieces.push(this.#takeWritten());
    }
    this.#writer.varint(this.#count);
    return [this.#takeWritten(), ...pieces.filter(({ length }) => length > 0)];
  }

  #write(record: SdbRecord): void {
    this.#scratch.reset();
    writeRecord(this.#scratch, record);
    this.#writer.varint(this.#scratch.length);
    this.#writer.bytes(this.#scratch.view());
    this.#count++;
  }

  #takeWritten(): Uint8Array {
    const written = this.#writer.copy();
    this.#writer.reset();
    return written;
  }
}

/** Returns all records of the sources at once. */
export function recordsFrom(sources: readonly RecordSource[]): SdbRecord[] {
  return sources.flatMap((source) =>
    'kind' in source ? source : [...source].filter((record) => record !== PAUSE),
  );
}

/** Runs steps within `LateRecords`. */
export function* pausing<Result>(steps: Steps<Result>): LateRecords<Result> {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    yield PAUSE;
  }
}

/** Returns the pieces as one array. */
export function* joinedInSteps(pieces: readonly Uint8Array[]): Steps<Uint8Array> {
  const joined = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  let pausedAt = 0;
  for (const piece of pieces) {
    joined.set(piece, at);
    at += piece.length;
    if (at - pausedAt < COPIED_STEP_BYTES) continue;
    pausedAt = at;
    yield;
  }
  return joined;
}
