/** Encoding and decoding of complete messages and stored records. */
import { ByteReader, ByteWriter, CorruptionError, ErrorCode, TaosError } from '@tdnode/common';
import { malformed, type Shape } from './shape.ts';

/**
 * Encodes a message into a new buffer. Throws if the value needs a higher level, or exceeds a
 * limit.
 */
export function encode<T>(shape: Shape<T>, value: T, level = 0): Uint8Array<ArrayBuffer> {
  requireRepresentable(shape, value, level);
  const writer = new ByteWriter(256);
  shape.write(writer, value, level);
  return writer.view() as Uint8Array<ArrayBuffer>;
}

/**
 * Decodes a message that must fill `bytes` exactly. Throws TaosError RPC_INVALID_VALUE otherwise.
 */
export function decode<T>(shape: Shape<T>, bytes: Uint8Array, level = 0): T {
  const reader = new ByteReader(bytes);
  const value = shape.read(reader, level);
  if (reader.error !== undefined) throw malformed(reader.error);
  if (reader.remaining > 0) throw malformed(`${reader.remaining} trailing bytes`);
  return value;
}

/**
 * Decodes stored data, which `what` names in errors. Throws CorruptionError without a file name.
 */
export function decodeStored<T>(shape: Shape<T>, bytes: Uint8Array, what: string): T {
  const reader = new ByteReader(bytes);
  const value = shape.read(reader, 0);
  if (reader.error === undefined) return value;
  throw new CorruptionError('', reader.offset, `${what}: ${reader.error}`);
}

/**
 * Whether a reader at `level` can decode the value. Does not inspect the value at the shape's
 * newest level.
 */
export function isRepresentable<T>(shape: Shape<T>, value: T, level: number): boolean {
  return level >= (shape.levels.at(-1) ?? 0) || shape.levelOf(value) <= level;
}

/** Throws unless `isRepresentable`. */
export function requireRepresentable<T>(shape: Shape<T>, value: T, level: number): void {
  if (!isRepresentable(shape, value, level)) throw levelNotReached(shape.levelOf(value));
}

/** The error for a feature that some dnodes may lack. */
export function levelNotReached(level: number): TaosError {
  return new TaosError(ErrorCode.COM_OPS_NOT_SUPPORT, undefined, {
    detail: `this needs feature level ${level}, which is enabled when all dnodes are upgraded and online, and none sets a lower maxFeatureLevel`,
  });
}

/** Tag byte reserved for the level prefix. No variant of a stored union may use it. */
const LEVEL_PREFIX = 255;

/**
 * Wraps a union for stored data, whose level is not known from the context. Each value is written
 * at the lowest level that can represent it, so its bytes never change between releases. Above
 * level 0, it is prefixed with a byte 255 and the level.
 */
export function withOwnLevel<T>(inner: Shape<T>): Shape<T> {
  const newest = inner.levels.at(-1) ?? 0;
  const levelOf = (value: T): number => (newest === 0 ? 0 : inner.levelOf(value));
  return {
    ...inner,
    levelOf,
    write(writer, value) {
      const level = levelOf(value);
      if (level > 0) {
        writer.u8(LEVEL_PREFIX);
        writer.varint(level);
      }
      inner.write(writer, value, level);
    },
    read(reader) {
      if (reader.peek() !== LEVEL_PREFIX) return inner.read(reader, 0);
      reader.skip(1);
      const level = reader.varint();
      if (level > newest) reader.fail(`written by a newer release, at feature level ${level}`);
      return inner.read(reader, level);
    },
  };
}
