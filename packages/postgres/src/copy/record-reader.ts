import type { Claim, TaosError } from '@tdnode/common';
import { PostgresError, SqlState } from '../wire/errors.ts';

/** Several times the longest row, with its tags and with every byte escaped. */
export const MAX_RECORD_BYTES = 1 << 20;

/** The error for data that does not have its format. */
export function badFormat(detail: string): TaosError {
  return new PostgresError(SqlState.badCopyFileFormat, detail);
}

/**
 * Splits COPY's data, which may arrive in pieces of any size, into records. It holds one piece and
 * the incomplete record before it.
 */
export abstract class RecordReader {
  /** Field i of the current record is `bytes[starts[i], ends[i])`, or NULL if its start is -1. */
  bytes: Buffer = Buffer.alloc(0);
  readonly starts: Int32Array;
  readonly ends: Int32Array;
  /** The line on which the current record begins, from 1. */
  line = 0;
  /** The unread data is `bytes[at, length)`. */
  protected at = 0;
  protected length = 0;
  protected hasEnded = false;
  protected readonly names: readonly string[];
  readonly #memory: Claim;

  constructor(names: readonly string[], memory: Claim) {
    this.names = names;
    this.starts = new Int32Array(names.length);
    this.ends = new Int32Array(names.length);
    this.#memory = memory;
  }

  /** Adds a copy of a piece, once `next` has returned false. */
  push(piece: Uint8Array): void {
    if (this.length + piece.length > this.bytes.length) {
      const unread = this.bytes.subarray(this.at, this.length);
      const size = 2 * unread.length + piece.length;
      if (size > this.bytes.length) {
        this.#memory.set(2 * size);
        this.bytes = Buffer.alloc(2 * size);
      }
      this.bytes.set(unread);
      this.at = 0;
      this.length = unread.length;
    }
    this.bytes.set(piece, this.length);
    this.length += piece.length;
  }

  /** Marks that no piece follows. `next` then returns the remaining records. */
  end(): void {
    this.hasEnded = true;
  }

  /** Moves to the next record, if it is complete. Throws TaosError if it is malformed. */
  abstract next(): boolean;

  protected wrongWidth(fields: number, hint = ''): TaosError {
    const { names } = this;
    const what =
      fields < names.length
        ? `missing data for column "${names[Math.max(0, fields)]}"`
        : `extra data after the last column, "${names.at(-1)}"`;
    return badFormat(`${what}: ${fields} field(s) instead of ${names.length}${hint}`);
  }
}
