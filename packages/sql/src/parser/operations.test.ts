import { expect, test } from 'vitest';
import { parseStatement, printStatement } from '../index.ts';

test.each([
  'undrop database d',
  'undrop database d as e',
  'undrop stable d.s as s2',
  'undrop table t',
  'purge dropped',
  'purge database d',
  'purge table d.t',
  'backup cluster',
  'backup database d async',
  'verify backup',
  "verify backup 'id' async",
  "restore cluster from 'id'",
  "restore database d as e from 'id' until '2024-03-30 14:05:00' async",
  'restore stable d.s as e.s until 1711807500000',
  'split vgroup 4 async',
  'alter database d vgroups 4',
  'balance database d',
  'explain balance',
  'explain balance database d',
  'show dropped',
  'show backups',
  'show jobs 17',
  'kill job 17',
])('%s is parsed, in any case, and printed as it was', (text) => {
  expect(printStatement(parseStatement(text, { dialect: 2 }))).toBe(text);
  expect(parseStatement(text.toUpperCase(), { dialect: 2 }).kind).toBe(
    parseStatement(text, { dialect: 2 }).kind,
  );
});

test.each([
  'undrop d',
  'undrop table d.t as e.t',
  'purge',
  "backup database d to 'file:///tmp'",
  'restore cluster as e',
  'restore database d as e.f',
  'restore database d until now',
  'split vgroup x',
])('%s is a syntax error', (text) => {
  expect(() => parseStatement(text, { dialect: 2 })).toThrow(
    expect.objectContaining({ code: 534 }),
  );
});

test.each([
  'undrop',
  'purge',
  'dropped',
  'backup',
  'verify',
  'split',
  'balance',
  'until',
  'async',
  'job',
])('%s is still a name', (word) => {
  expect(
    parseStatement(`create table ${word} (ts timestamp, ${word} int)`, { dialect: 2 }).kind,
  ).toBe('createTable');
});
