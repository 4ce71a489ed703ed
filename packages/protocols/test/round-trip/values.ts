/** Columns of every type, and the values that are awkward for them: their extremes, and some just beyond. */
import { SqlType, isStringType, sqlTypes, typeName, varbinaryText } from '@tdnode/common';
import * as fc from 'fast-check';

/** Integers, booleans and timestamps are bigints; VARBINARY values are spelled as `\x7F82`. */
export type Value = bigint | number | string | null;

/** A column after the timestamp. */
export interface Column {
  readonly name: string;
  readonly type: SqlType;
  /** The maximum length, for string types. */
  readonly length: number;
}

/** A row: its timestamp in ticks, and its values by column name. */
export interface Row {
  readonly time: bigint;
  readonly values: ReadonlyMap<string, Value>;
}

const STRINGS = [
  [
    '',
    ' ',
    ' pad ',
    'NULL',
    'null',
    'n/a',
    '007',
    '1e3',
    'true',
    '=1+1',
    "'q'",
    '"q"',
    "it's",
    'a,b',
    'a;b',
    '#c',
  ],
  [
    '\\',
    'a\\',
    '\\\\plc\\a',
    '\\n',
    '\\"',
    'a\nb',
    'a\r\nb',
    '\t',
    '电表',
    'é😀',
    '\ufeffb',
    '%$&',
    'x'.repeat(12),
    'y'.repeat(40),
  ],
].flat();
const BYTES = ['\\x00', '\\x7F8290', '\\xFFFE00270A', '\\x5C783431', '\\x1234'];
const FLOATS = [
  0,
  0.1,
  -1.5,
  1e-7,
  123_456.789,
  16_777_217,
  1e21,
  3.4e38,
  -3.4e38,
  1e-45,
  5e-324,
  1.797_693_134_862_315_7e308,
  Infinity,
  -Infinity,
];

/** A column of any type but JSON, which only a tag can have; `name` may need quoting. */
export function anyColumn(name: string): fc.Arbitrary<Column> {
  return fc.record({
    name: fc.constant(name),
    type: fc.constantFrom(...Object.values(SqlType).filter((type) => type !== SqlType.JSON)),
    length: fc.constantFrom(12, 16),
  });
}

/** A value for a column, seldom one that does not fit. */
export function anyValue({ type }: Column): fc.Arbitrary<Value> {
  const { range, family } = sqlTypes[type];
  let given: fc.Arbitrary<Value> = fc.constantFrom(...STRINGS);
  if (family === 'float')
    given = fc.oneof(
      fc.constantFrom(...FLOATS),
      fc.double({ min: -1e9, max: 1e9, noNaN: true }).map((value) => value + 0),
    );
  else if (family === 'bytes')
    given = fc.oneof(
      fc.constantFrom(...BYTES),
      fc.constantFrom(...STRINGS).map((text) => varbinaryText(Buffer.from(text))),
    );
  else if (family === 'timestamp')
    given = fc.constantFrom(0n, -1n, 1_500_000_000n, 1_700_000_000_123n);
  else if (family === 'bool') given = fc.constantFrom(0n, 1n);
  else if (range !== undefined) {
    const [min, max] = range;
    const beyond = family === 'unsigned' ? max + 1n : min - 1n;
    given = fc.oneof(
      fc.constantFrom(min, max, 0n, 1n, max / 1024n + 1n, max, beyond),
      fc.bigInt({ min, max }),
    );
  }
  return fc.option(given, { freq: 6 });
}

/** Whether every write path that can express the value must accept it. */
export function fits(value: Value, { type, length }: Column): boolean {
  const { range } = sqlTypes[type];
  if (typeof value === 'bigint') return value >= range![0] && value <= range![1];
  if (typeof value === 'number') return Number.isFinite(stored(value, type));
  return (
    value === null ||
    (type === SqlType.NCHAR ? [...value].length : bytesOf(value, type).length) <= length
  );
}

/** The bytes of a string value. */
export function bytesOf(value: string, type: SqlType): Buffer {
  return type === SqlType.VARBINARY ? Buffer.from(value.slice(2), 'hex') : Buffer.from(value);
}

/** Returns the value as stored, after the only permitted change: rounding to FLOAT. */
export function stored(value: Value, type: SqlType): Value {
  if (typeof value !== 'number') return value;
  // JSON has no negative zero, to which FLOAT rounds tiny negative numbers.
  return (type === SqlType.FLOAT ? Math.fround(value) : value) + 0;
}

/** Returns the column's definition in DDL. */
export function definitionOf({ name, type, length }: Column): string {
  return `\`${name}\` ${typeName(type)}${isStringType(type) ? `(${length})` : ''}`;
}
