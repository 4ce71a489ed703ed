/** The filter of a fragment. An `index` refers to its `scan.columns`. */
import {
  bool,
  copiedBytes,
  count,
  f64,
  list,
  recursive,
  since,
  string,
  union,
  variant,
  type Shape,
  type TypeOf,
  type UnionOf,
} from '@tdnode/codec';
import { tagValue } from '../values.ts';
import { program } from './program.ts';

/** Above the parser's nesting limit. */
const MAX_DEPTH = 1024;

const operand = union(
  {
    column: variant(0, { index: count }),
    tag: variant(1, { colId: f64 }),
    tbname: variant(2, {}),
  },
  'source',
);
export type Operand = TypeOf<typeof operand>;

const bound = tagValue as Shape<number | bigint>;

const test = union({
  /** Within `[low, high]`, or outside it if negated. NULL never passes. */
  range: variant(0, { low: bound, high: bound, negated: bool }),
  text: variant(1, { bytes: copiedBytes, negated: bool }),
  /** `%` matches any sequence, and `_` one character (NCHAR) or byte (BINARY). Case counts only with `isExact`. */
  like: variant(2, {
    pattern: copiedBytes,
    characters: bool,
    isExact: since(37, bool),
  }),
  null: variant(3, { negated: bool }),
  names: variant(4, { names: list(string) }),
});
export type Test = TypeOf<typeof test>;

const simpleConditions = {
  test: variant(0, { operand, test }),
  /** Depends only on the tags and the table name. Passes if the program's value is 1. */
  table: variant(1, { program }),
  constant: variant(2, { value: bool }),
};

/** The predicate on a scan's rows. */
export type Condition =
  | { readonly kind: 'and' | 'or'; readonly parts: readonly Condition[] }
  | UnionOf<typeof simpleConditions>;

/** The shape of a `Condition`. */
export const condition = recursive<Condition>(MAX_DEPTH, (self) =>
  union({
    ...simpleConditions,
    and: variant(3, { parts: list(self) }),
    or: variant(4, { parts: list(self) }),
  }),
);
