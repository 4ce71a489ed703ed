/** The `Shape` interface, and helpers that derive one shape from another. */
import { ErrorCode, TaosError, type ByteReader, type ByteWriter } from '@tdnode/common';

/**
 * The single declaration of a value's layout, from which its encoder, decoder, TypeScript type,
 * feature level and fingerprint are derived.
 *
 * A layout may grow with the feature level, so reader and writer must agree on a level. Level 0 has
 * only the original parts.
 */
export interface Shape<T> {
  /** The levels that added something to the layout, ascending. */
  readonly levels: readonly number[];
  /** The lowest level that can represent the value. */
  levelOf(value: T): number;
  /** Describes the layout at a level, for fingerprints. */
  describe(level: number): string;
  /** The level must be at least `levelOf(value)`. */
  write(writer: ByteWriter, value: T, level: number): void;
  /**
   * Reports invalid bytes through `reader.fail`; the result is then meaningless. Never allocates
   * based on an unverified length.
   */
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

/**
 * A shape that converts its values to and from those of `inner`. `description` names the conversion
 * in fingerprints.
 */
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

/** Returns the sorted union of several shapes' levels. */
export function mergeLevels(lists: readonly (readonly number[])[]): number[] {
  return [...new Set(lists.flat())].sort((a, b) => a - b);
}

/** The error for a value or a message that does not fit its shape. */
export function malformed(what: string): TaosError {
  return new TaosError(ErrorCode.RPC_INVALID_VALUE, undefined, {
    detail: `malformed message from another dnode: ${what}`,
  });
}
