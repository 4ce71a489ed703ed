/** The type of a declaration, and the ways to make one from another. */
import { ErrorCode, TaosError, type ByteReader, type ByteWriter } from '@tdnode/common';

/**
 * The one declaration of a value's layout. Its encoder, decoder, TypeScript type, feature level and fingerprint follow from it.
 *
 * A layout may grow with the feature level, so reader and writer must agree on a level. Level 0 has only the original parts.
 */
export interface Shape<T> {
  /** The levels that added something to the layout, ascending. */
  readonly levels: readonly number[];
  /** The lowest level that can represent the value. */
  levelOf(value: T): number;
  /** The layout at a level, as text. */
  describe(level: number): string;
  /** The level must be at least `levelOf(value)`. */
  write(writer: ByteWriter, value: T, level: number): void;
  /** Reports invalid bytes through `reader.fail`; the result is then meaningless. Never allocates for a length that is only claimed. */
  read(reader: ByteReader, level: number): T;
}

/** The type of a shape's values. */
export type TypeOf<S> = S extends Shape<infer T> ? T : never;

/** A shape that is the same at all levels. */
export function leaf<T>(
  description: string,
  write: (writer: ByteWriter, value: T) => void,
  read: (reader: ByteReader) => T,
): Shape<T> {
  return { levels: [], levelOf: () => 0, describe: () => description, write, read };
}

/** Values that are encoded as those of another shape. `description` names the conversion in fingerprints. */
export function mapped<T, Encoded>(
  description: string,
  inner: Shape<Encoded>,
  toEncoded: (value: T) => Encoded,
  fromEncoded: (encoded: Encoded, reader: ByteReader) => T,
): Shape<T> {
  return {
    levels: inner.levels,
    levelOf: (value) => inner.levelOf(toEncoded(value)),
    describe: (level) => `${description}(${inner.describe(level)})`,
    write: (writer, value, level) => inner.write(writer, toEncoded(value), level),
    read: (reader, level) => fromEncoded(inner.read(reader, level), reader),
  };
}

/** The levels of several shapes together. */
export function mergeLevels(lists: readonly (readonly number[])[]): number[] {
  return [...new Set(lists.flat())].sort((a, b) => a - b);
}

/** The error for a value or a message that does not fit its shape. */
export function malformed(what: string): TaosError {
  return new TaosError(ErrorCode.RPC_INVALID_VALUE, undefined, {
    detail: `malformed message from another dnode: ${what}`,
  });
}
