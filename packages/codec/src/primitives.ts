/** Shapes of numbers, strings and bytes. Numbers are little-endian, and lengths are unsigned LEB128. */
import { utf8Length } from '@tdnode/common';
import { leaf, malformed, mapped, mergeLevels, type Shape } from './shape.ts';

/** No value, and no bytes. */
export const nothing = leaf<void>(
  '-',
  () => {},
  () => {},
);

/** 0 to 255. */
export const u8 = leaf<number>(
  'u8',
  (writer, value) => writer.u8(value),
  (reader) => reader.u8(),
);

/** 0 to 65,535. */
export const u16 = leaf<number>(
  'u16',
  (writer, value) => writer.u16(value),
  (reader) => reader.u16(),
);

/** 0 to 2³² − 1. */
export const u32 = leaf<number>(
  'u32',
  (writer, value) => writer.u32(value),
  (reader) => reader.u32(),
);

/** 0 to 2⁶⁴ − 1. */
export const u64 = leaf<bigint>(
  'u64',
  (writer, value) => writer.i64(BigInt.asIntN(64, value)),
  (reader) => BigInt.asUintN(64, reader.i64()),
);

/** An integer in [0, 2⁵³), as unsigned LEB128. */
export const count = leaf<number>(
  'count',
  (writer, value) => writer.varint(value),
  (reader) => reader.varint(),
);

/** Any double. */
export const f64 = leaf<number>(
  'f64',
  (writer, value) => writer.f64(value),
  (reader) => reader.f64(),
);

/** One byte, 0 or 1. */
export const bool = leaf<boolean>(
  'bool',
  (writer, value) => writer.u8(value ? 1 : 0),
  (reader) => reader.u8() === 1,
);

function requireBytes(value: string, maxBytes: number): void {
  const length = utf8Length(value);
  if (length > maxBytes) throw malformed(`a string of ${length} bytes`);
}

/** A length, then at most `maxBytes` of UTF-8. */
export function text(maxBytes: number): Shape<string> {
  return leaf(
    `text(${maxBytes})`,
    (writer, value) => {
      if (value.length * 3 > maxBytes) requireBytes(value, maxBytes);
      writer.string(value);
    },
    (reader) => {
      const value = reader.string();
      if (value.length > maxBytes) reader.fail(`a string of ${value.length} characters`);
      return value;
    },
  );
}

/** A string that is limited only by the size of its message or record. */
export const string = text(Infinity);

/** A length and bytes, which are read as a view into the input. */
export const bytes = leaf<Uint8Array>(
  'bytes',
  (writer, value) => {
    writer.varint(value.length);
    writer.bytes(value);
  },
  (reader) => reader.bytes(reader.varint()),
);

/** Like `bytes`, but read as a copy, for values that outlive their input. */
export const copiedBytes: Shape<Uint8Array> = {
  ...bytes,
  read: (reader, level) => new Uint8Array(bytes.read(reader, level)),
};

/** Exactly `length` bytes, read as a copy. */
export function fixedBytes(length: number): Shape<Uint8Array> {
  return leaf<Uint8Array>(
    `bytes(${length})`,
    (writer, value) => {
      if (value.length !== length) throw malformed(`${value.length} bytes instead of ${length}`);
      writer.bytes(value);
    },
    (reader) => new Uint8Array(reader.bytes(length)),
  );
}

/** A length, padding to a multiple of 8 in the message, and at most `maxBytes`, which are read as a view. */
export function blob(maxBytes: number): Shape<Uint8Array> {
  return leaf(
    `blob(${maxBytes})`,
    (writer, value) => {
      if (value.length > maxBytes) throw malformed(`a block of ${value.length} bytes`);
      writer.varint(value.length);
      writer.align(8);
      writer.bytes(value);
    },
    (reader) => {
      const length = reader.varint();
      if (length > maxBytes) reader.fail(`a block of ${length} bytes`);
      reader.align(8);
      return reader.bytes(length);
    },
  );
}

/** One of a fixed list of strings, encoded as its index in one byte. */
export function oneOf<const Word extends string>(...words: readonly Word[]): Shape<Word> {
  return mapped(
    `oneOf[${words.join('|')}]`,
    u8,
    (word) => {
      if (!words.includes(word)) throw malformed(`${word} is none of ${words.join(', ')}`);
      return words.indexOf(word);
    },
    (index, reader) => {
      if (index >= words.length) reader.fail(`none of ${words.join(', ')}`);
      return words[index]!;
    },
  );
}

/**
 * A name from a list that grows with the feature level, encoded as a string. No level can represent
 * an unlisted name.
 */
export function nameFrom(namesByLevel: Readonly<Record<number, readonly string[]>>): Shape<string> {
  const levelByName = new Map(
    Object.entries(namesByLevel).flatMap(([level, names]) =>
      names.map((name) => [name, Number(level)] as const),
    ),
  );
  const levelOf = (name: string): number => levelByName.get(name) ?? Infinity;
  const namesAt = (level: number): string[] =>
    [...levelByName.keys()].filter((name) => levelOf(name) <= level).sort();
  return {
    levels: mergeLevels([[...levelByName.values()]]),
    levelOf,
    describe: (level) => `name[${namesAt(level).join('|')}]`,
    write(writer, name, level) {
      if (levelOf(name) > level) throw malformed(`unknown name ${name}`);
      writer.string(name);
    },
    read(reader, level) {
      const name = reader.string();
      if (levelOf(name) > level) reader.fail(`unknown name ${name}`);
      return name;
    },
  };
}
