/** The offset after a time, in a row and in a tag. */
import { SqlType, readSubmit, timeZone, type Column } from '@tdnode/common';
import { describe, expect, test } from 'vitest';
import type { InsertCatalog } from './catalog.ts';
import { InsertParser } from './insert-parser.ts';
import { convertTagLiteral } from './value.ts';

const T = 1_646_092_800_000;
const time: Column = { name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 };
const table = {
  ordinal: 0,
  schemaUid: 7,
  schema: { version: 1, columns: [time, { ...time, name: 'seen', colId: 2 }], tags: [] },
  precision: 'ms',
  update: 0,
  database: 0,
} as const;
const catalog: InsertCatalog = {
  findDatabase: () => 0,
  generation: 0,
  findTable: () => 0,
  databaseName: () => 'd',
  isSupertable: () => false,
  uid: () => 100,
  vgId: () => 2,
  schema: () => table,
};

describe.each([
  [String(T), 2],
  ['now', 2],
  ['now()', 3],
  ['today()', 33],
  ["'2022-03-01 00:00:00'", 3],
] as const)('after %s in dialect %i', (base, dialect) => {
  const context = { databaseName: 'd', database: 0, zone: timeZone('UTC'), nowMs: T, dialect };
  const timeOfRow = (values: string): number => {
    const sql = Buffer.from(`insert into t values (${values})`);
    const { parts } = new InsertParser(catalog).parse(sql, context);
    return readSubmit(parts[0].payload)[0].ts[0];
  };
  const tagOf = (text: string) =>
    convertTagLiteral({ form: 'time', text }, time, { ...context, precision: 'ms' });

  test.each([
    ['+1s', 1000],
    [' - 2H', -7_200_000],
    ['+0a', 0],
    ['-1.5s', -1500],
  ])('%j adds %i ms', (offset, ms) => {
    expect(timeOfRow(`${base}${offset},1`)).toBe(T + ms);
    expect(tagOf(base + offset)).toEqual({ value: T + ms });
  });

  test.each([
    ...['s', 'x', '', '5', '5ms', '.5s', '1.s', '1.5', '1.5n'].map((word) => [
      word,
      `'${word}' needs a number and one of the units`,
    ]),
    ['-', 'needs a number'],
    [',', 'needs a number'],
    ['5 s', "'5' needs a number"],
    ['0.5b', "'0.5b' has a fraction of a nanosecond"],
    ['1x', "'x' is not a valid unit"],
  ])('%j is no offset', (offset, reason) => {
    const error = expect.objectContaining({ detail: expect.stringContaining(reason) });
    for (const text of [`${base}+${offset}`, `${base} - ${offset}`]) {
      expect(() => timeOfRow(`${text},1`)).toThrow(error);
      expect(() => timeOfRow(`${T},${text}`)).toThrow(error);
      expect(tagOf(text).reason).toContain(reason);
    }
  });
});
