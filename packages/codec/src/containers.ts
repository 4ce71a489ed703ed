/** Shapes of lists, tuples, optional values and recursive types. */
import { malformed, mergeLevels, type Shape } from './shape.ts';

/** A count, then the items. */
export function list<T>(item: Shape<T>, maxCount = Infinity): Shape<readonly T[]> {
  return {
    levels: item.levels,
    levelOf: (values) => values.reduce((level, value) => Math.max(level, item.levelOf(value)), 0),
    describe: (level) => `list(${item.describe(level)},${maxCount})`,
    write(writer, values, level) {
      if (values.length > maxCount) throw malformed(`a list of ${values.length}`);
      writer.varint(values.length);
      for (const value of values) item.write(writer, value, level);
    },
    read(reader, level) {
      const length = reader.varint();
      if (length > maxCount) reader.fail(`a list of ${length}`);
      const values: T[] = [];
      while (values.length < length && reader.error === undefined)
        values.push(item.read(reader, level));
      return values;
    },
  };
}

/**
 * A fixed number of values, one after the other. The last may be an optional field, which a decoded
 * tuple omits when it has no value.
 */
export function tuple<T extends readonly unknown[]>(
  ...items: { readonly [K in keyof T]: Shape<T[K]> }
): Shape<Readonly<T>> {
  const shapes: readonly Shape<unknown>[] = items;
  const mayBeShort = 'isOptional' in shapes.at(-1)!;
  return {
    levels: mergeLevels(shapes.map(({ levels }) => levels)),
    levelOf: (values) => Math.max(...shapes.map((shape, i) => shape.levelOf(values[i]))),
    describe(level) {
      const present = shapes.map((shape) => shape.describe(level)).filter((text) => text !== '');
      return `[${present.join()}]`;
    },
    write: (writer, values, level) =>
      shapes.forEach((shape, i) => shape.write(writer, values[i], level)),
    read(reader, level) {
      const values = shapes.map((shape) => shape.read(reader, level));
      if (mayBeShort && values.at(-1) === undefined) values.pop();
      return values as unknown as T;
    },
  };
}

/**
 * A byte 0 for undefined, or 1 and the value. As a struct field, its key is required even when the
 * value is undefined; see `optional`.
 */
export function maybe<T>(inner: Shape<T>): Shape<T | undefined> {
  return {
    levels: inner.levels,
    levelOf: (value) => (value === undefined ? 0 : inner.levelOf(value)),
    describe: (level) => `optional(${inner.describe(level)})`,
    write(writer, value, level) {
      writer.u8(value === undefined ? 0 : 1);
      if (value !== undefined) inner.write(writer, value, level);
    },
    read: (reader, level) => (reader.u8() === 1 ? inner.read(reader, level) : undefined),
  };
}

/** A shape that contains itself. Reading stops at `maxDepth`, so that no input can exhaust the stack. */
export function recursive<T>(maxDepth: number, build: (self: Shape<T>) => Shape<T>): Shape<T> {
  let depth = 0;
  const shape: Shape<T> = build({
    levels: [],
    levelOf: (value) => shape.levelOf(value),
    describe: () => `self(${maxDepth})`,
    write: (writer, value, level) => shape.write(writer, value, level),
    read(reader, level) {
      if (depth === maxDepth) {
        reader.fail(`more than ${maxDepth} levels of nesting`);
        return undefined as T;
      }
      depth++;
      try {
        return shape.read(reader, level);
      } finally {
        depth--;
      }
    },
  });
  return shape;
}
