import { expect, test } from 'vitest';
import { SqlType, sqlTypes } from './sql-type.ts';
import { holdsNumber, lengthAs, tickScaler } from './value-fit.ts';

const INTEGER_TYPES = Object.values(SqlType).filter((type) => sqlTypes[type].range !== undefined);

test.each(INTEGER_TYPES)('type %i holds its range, as bigints and as doubles', (type) => {
  const [min, max] = sqlTypes[type].range!;
  // Doubles are 1,024 apart below 2⁶³, and 2,048 below 2⁶⁴.
  const steps = [-2048n, -1024n, -1n, 0n, 1n, 1024n];
  for (const value of steps.flatMap((step) => [min + step, max + step])) {
    expect(holdsNumber(type, value, 'identical')).toBe(value >= min && value <= max);
    const double = Number(value);
    expect(holdsNumber(type, double, 'identical')).toBe(double >= min && double <= max);
  }
  for (const value of [0.5, NaN, Infinity])
    expect(holdsNumber(type, value, 'identical')).toBe(false);
});

test.each([
  { type: SqlType.INT, value: -0, identical: false, asWritten: true },
  { type: SqlType.INT, value: 2 ** 31, identical: false, asWritten: false },
  { type: SqlType.FLOAT, value: 0.5, identical: true, asWritten: true },
  { type: SqlType.FLOAT, value: 0.1, identical: false, asWritten: true },
  { type: SqlType.FLOAT, value: 2n ** 24n + 1n, identical: false, asWritten: true },
  { type: SqlType.FLOAT, value: 1e39, identical: false, asWritten: false },
  { type: SqlType.FLOAT, value: Infinity, identical: true, asWritten: true },
  { type: SqlType.DOUBLE, value: 2n ** 63n, identical: true, asWritten: true },
  { type: SqlType.DOUBLE, value: 9_223_372_036_854_776_000n, identical: false, asWritten: true },
  { type: SqlType.DOUBLE, value: 2n ** 53n + 1n, identical: false, asWritten: false },
])('$value in type $type', ({ type, value, identical, asWritten }) => {
  expect(holdsNumber(type, value, 'identical')).toBe(identical);
  expect(holdsNumber(type, value, 'as-written')).toBe(asWritten);
});

test('ticks are scaled exactly or not at all', () => {
  expect(tickScaler('ms', 'ns')(-3n)).toBe(-3_000_000n);
  expect(tickScaler('us', 'us')(7n)).toBe(7n);
  expect(tickScaler('ns', 'us')(-3000n)).toBe(-3n);
  expect(tickScaler('ns', 'us')(3001n)).toBeUndefined();
});

test('NCHAR counts characters, and the other types bytes', () => {
  const bytes = Buffer.from('aé温😀');
  expect(lengthAs(SqlType.NCHAR, bytes)).toBe(4);
  expect(lengthAs(SqlType.NCHAR, bytes, 1, 6)).toBe(2);
  expect(lengthAs(SqlType.BINARY, bytes)).toBe(10);
  expect(lengthAs(SqlType.VARBINARY, bytes, 1, 6)).toBe(5);
});
