import { expect, test } from 'vitest';
import { printStatement } from '../printer/statement.ts';
import { parseStatement } from './statement.ts';

test.each([
  'show inflows',
  'show inflows.tables',
  'select inflow from inflows',
  'pause inflow inflow',
  'resume inflow north_1',
  'drop inflow if exists n',
  'create token t from user u for inflow into d',
  "create token t from user u for inflow into `D 1` tag plant 'Süd' prefix '' enable 0",
])('%s is printed as it was written', (sql) => {
  expect(printStatement(parseStatement(sql, { dialect: 2 }) as never)).toBe(sql);
});

test.each([
  ['create token t from user u for inflow north', 'into'],
  ['create token t from user u ttl 5 for inflow into d', 'the clause with for before'],
  ["create token t from user u for inflow into d prefix 'p' tag a 'b'", 'the end of the statement'],
])('%s is refused', (sql, expected) => {
  expect(() => parseStatement(sql, { dialect: 2 })).toThrow(
    expect.objectContaining({ detail: expect.stringContaining(expected) }),
  );
});
