import { expect, test } from 'vitest';
import { prefixOfPipe, type CreatePipe, type TransferStatement } from '../ast/transfer.ts';
import { printStatement } from '../printer/statement.ts';
import { parseStatement } from './statement.ts';

test.each([
  'create pipe p from database d to c',
  "create pipe if not exists `P 1` from stable d.s to c.`All` tag `Plant` 'Süd' prefix '' with deletes rate 64",
  'restore statement owner root created 5 as create pipe pipe from stable to to rate rate 1',
  'pause source pause',
  'resume pipe source',
  'drop source if exists s',
  'drop pipe p',
  'check pipe p',
  'repair pipe repair',
  'repair pipe p with deletes',
  'repair pipe target from target',
  'show sources',
  'show pipes',
  'show pipes.tables',
  'select source, pipe, pause, resume, prefix, deletes from sources.pipes',
])('%s is printed as it was written', (sql) => {
  expect(printStatement(parseStatement(sql, { dialect: 2 }) as TransferStatement)).toBe(sql);
});

test.each([
  ['', ''],
  ["tag plant 'North'", 'North_'],
  ["tag plant 'north' prefix ''", ''],
  ["prefix 'n'", 'n'],
])('the prefix of a pipe with "%s" is "%s"', (clauses, prefix) => {
  const pipe = parseStatement(`create pipe p from database d to c ${clauses}`, {
    dialect: 2,
  }) as CreatePipe;
  expect(prefixOfPipe(pipe)).toBe(prefix);
});

test.each([
  ['create pipe p from d to c', 'database or stable'],
  ['create pipe p from database d to c tag plant north', 'the value of plant as a string'],
  ['create pipe p from database d to c rate 5 with deletes', 'in this order'],
  ['create pipe p from database d to c rate 0.5', 'an integer'],
  ['repair pipe p with deletes from target', 'the end of the statement'],
  ['check pipe p with deletes', 'the end of the statement'],
  ['pause stream s', 'source or pipe'],
])('%s is refused', (sql, expected) => {
  expect(() => parseStatement(sql, { dialect: 2 })).toThrow(
    expect.objectContaining({ detail: expect.stringContaining(expected) }),
  );
});
