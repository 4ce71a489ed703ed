/** Shapes of objects, and of the fields that an object may omit. */
import { assert } from '@tdnode/common';
import { maybe } from './containers.ts';
import { leaf, mergeLevels, type Shape, type TypeOf } from './shape.ts';

/** A field that an object may omit. A decoded object omits it when it has no value. */
export interface OptionalField<T> extends Shape<T | undefined> {
  readonly isOptional: true;
  readonly isTrailing?: true;
}

/** Fields by name, in encoding order. */
export type Fields = Readonly<Record<string, Shape<unknown>>>;

/** The condition makes the compiler print the object instead of this alias. */
type Flatten<T> = T extends object ? { [K in keyof T]: T[K] } : never;
type IfOptional<Field, Then, Else> = Field extends { readonly isOptional: true } ? Then : Else;

/** The object that has these fields. */
export type ObjectOf<F extends Fields> = Flatten<
  { readonly [K in keyof F as IfOptional<F[K], never, K>]: TypeOf<F[K]> } & {
    readonly [K in keyof F as IfOptional<F[K], K, never>]?: Exclude<TypeOf<F[K]>, undefined>;
  }
>;

/** An object, encoded as its fields in order. */
export function struct<F extends Fields>(fields: F): Shape<ObjectOf<F>> {
  return structShape(fields, undefined);
}

/**
 * Like `struct`, for a type that is declared elsewhere. Every field of that type must be listed.
 */
export function structOf<T extends object>(fields: {
  readonly [K in keyof T]-?: Shape<T[K] | undefined>;
}): Shape<T> {
  return structShape(fields, undefined);
}

/**
 * Builds a struct shape. If `discriminant` is given, decoded objects start with that property,
 * which is not encoded.
 */
export function structShape<T>(
  fields: Fields,
  discriminant: readonly [name: string, value: string] | undefined,
): Shape<T> {
  const entries = Object.entries(fields).map(([name, shape]) => ({
    name,
    shape,
    isOptional: 'isOptional' in shape,
  }));
  assert(
    entries.slice(0, -1).every(({ shape }) => !('isTrailing' in shape)),
    'a trailing field is the last one',
  );
  const shape: Shape<Record<string, unknown>> = {
    levels: mergeLevels(entries.map((entry) => entry.shape.levels)),
    levelOf: (value) =>
      entries.reduce((level, entry) => Math.max(level, entry.shape.levelOf(value[entry.name])), 0),
    describe(level) {
      const described = entries.map(({ name, shape }) => [name, shape.describe(level)]);
      const present = described.filter(([, description]) => description !== '');
      return `{${present.map((field) => field.join(':')).join()}}`;
    },
    write(writer, value, level) {
      for (const { name, shape } of entries) shape.write(writer, value[name], level);
    },
    read(reader, level) {
      const value: Record<string, unknown> = {};
      if (discriminant !== undefined) value[discriminant[0]] = discriminant[1];
      for (const { name, shape, isOptional } of entries) {
        const field = shape.read(reader, level);
        if (field !== undefined || !isOptional) value[name] = field;
      }
      return value;
    },
  };
  return shape as Shape<T>;
}

/** A field that may be omitted, encoded like `maybe`. */
export function optional<T>(inner: Shape<T>): OptionalField<T> {
  return { ...maybe(inner), isOptional: true };
}

/**
 * A field that a feature level added. Below that level it has no bytes, and a value that sets it is
 * rejected.
 */
export function since<T>(level: number, inner: Shape<T>): OptionalField<T> {
  const field = advisory(level, inner);
  return {
    ...field,
    write(writer, value, at) {
      assert(value === undefined || at >= level, 'a field is written at its level or above');
      field.write(writer, value, at);
    },
    levelOf: (value) => (value === undefined ? 0 : Math.max(level, inner.levelOf(value))),
  };
}

/**
 * Like `since`, for a field that a receiver does not need: below the level it is silently dropped.
 */
export function advisory<T>(level: number, inner: Shape<T>): OptionalField<T> {
  const field = maybe(inner);
  return {
    isOptional: true,
    levels: mergeLevels([[level], inner.levels]),
    levelOf: (value) => field.levelOf(value),
    describe: (at) => (at < level ? '' : field.describe(at)),
    write: (writer, value, at) => (at < level ? undefined : field.write(writer, value, at)),
    read: (reader, at) => (at < level ? undefined : field.read(reader, at)),
  };
}

/**
 * The last field of a message or record, which is absent if no bytes are left. Only for released
 * layouts; new fields use `since`.
 */
export function trailing<T>(inner: Shape<T>): OptionalField<T> {
  return {
    ...optional(inner),
    isTrailing: true,
    describe: (level) => `trailing(${inner.describe(level)})`,
    write: (writer, value, level) =>
      value === undefined ? undefined : inner.write(writer, value, level),
    read: (reader, level) => (reader.remaining > 0 ? inner.read(reader, level) : undefined),
  };
}

/** A field that is never encoded: it exists only in memory, or another record stores it. */
export function transient<T>(): OptionalField<T> {
  const shape = leaf<T | undefined>(
    '',
    () => {},
    () => undefined,
  );
  return { ...shape, isOptional: true };
}
