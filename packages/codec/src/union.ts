/** Shapes of discriminated unions: a tag byte, then the fields of that variant. */
import { assert } from '@tdnode/common';
import { malformed, mergeLevels, type Shape } from './shape.ts';
import { structShape, type Fields, type ObjectOf } from './struct.ts';

/** One encoding of a member of a union. */
export interface Variant<F extends Fields> {
  /** Must not be reused after a release. */
  readonly tag: number;
  readonly fields: F;
  /** The feature level that added it. */
  readonly since: number;
  /** Other encodings of the same member. */
  readonly alternatives: readonly Alternative<F>[];
}

/** An additional encoding of a union member, which occurs in data of released versions. */
export interface Alternative<F extends Fields> {
  readonly tag: number;
  readonly fields: Fields;
  /** Whether a value is written in this encoding. If omitted, the encoding is only read. */
  isFor?(this: void, value: ObjectOf<F>): boolean;
}

/** The variants of a union, by the value of its discriminant. */
export type Variants = Readonly<Record<string, Variant<Fields>>>;

/** The union of these variants. */
export type UnionOf<V extends Variants, Key extends string = 'kind'> = {
  [K in keyof V]: ObjectOf<{ readonly [P in Key]: Shape<K> } & V[K]['fields']>;
}[keyof V];

/** The members of a union that have the given values of `kind`. */
export type Member<T extends { readonly kind: string }, Kind extends T['kind']> = Extract<
  T,
  { readonly kind: Kind }
>;

/** Declares a member of a union. */
export function variant<F extends Fields>(
  tag: number,
  fields: F,
  options: Partial<Pick<Variant<NoInfer<F>>, 'since' | 'alternatives'>> = {},
): Variant<F> {
  return { tag, fields, since: 0, alternatives: [], ...options };
}

type Value = Readonly<Record<string, unknown>>;

interface Encoding {
  readonly name: string;
  readonly tag: number;
  readonly since: number;
  readonly shape: Shape<Value>;
  readonly isFor: ((value: Value) => boolean) | undefined;
}

/** A union whose discriminant is the field `key`. */
export function union<V extends Variants, Key extends string = 'kind'>(
  variants: V,
  key = 'kind' as Key,
): Shape<UnionOf<V, Key>> {
  const byName = new Map(
    Object.entries(variants).map(([name, one]) => [name, encodingsOf(key, name, one)]),
  );
  const all = [...byName.values()].flat().sort((a, b) => a.tag - b.tag);
  const byTag = new Map(all.map((encoding) => [encoding.tag, encoding]));
  assert(byTag.size === all.length, 'each variant has its own tag');
  const encodingOf = (value: Value): Encoding => {
    for (const encoding of byName.get(value[key] as string) ?? [])
      if (encoding.isFor?.(value) === true) return encoding;
    throw malformed(`unknown ${key} ${String(value[key])}`);
  };
  const shape: Shape<Value> = {
    levels: mergeLevels(
      all.map(({ since, shape }) => [...(since ? [since] : []), ...shape.levels]),
    ),
    levelOf(value) {
      const { since, shape } = encodingOf(value);
      return Math.max(since, shape.levelOf(value));
    },
    describe: (level) =>
      `union(${all
        .filter(({ since }) => since <= level)
        .map(({ tag, name, shape }) => `${tag} ${name}${shape.describe(level)}`)
        .join('|')})`,
    write(writer, value, level) {
      const { tag, shape } = encodingOf(value);
      writer.u8(tag);
      shape.write(writer, value, level);
    },
    read(reader, level) {
      const tag = reader.u8();
      const encoding = byTag.get(tag);
      if (encoding !== undefined && encoding.since <= level)
        return encoding.shape.read(reader, level);
      reader.fail(`unknown ${key} ${tag}`);
      return {};
    },
  };
  return shape as Shape<UnionOf<V, Key>>;
}

/** Returns a variant's encodings in the order in which a writer tries them. */
function encodingsOf(key: string, name: string, declared: Variant<Fields>): Encoding[] {
  const main = { ...declared, isFor: () => true };
  return [...declared.alternatives, main].map(({ tag, fields, isFor }) => ({
    name,
    tag,
    since: tag === declared.tag ? declared.since : 0,
    shape: structShape(fields, [key, name]),
    isFor,
  }));
}
