import { expect, test } from 'vitest';
import { parseStatement, printStatement } from '../index.ts';

test.each([
  // The first statement of the official connectors' examples.
  [
    'create database if not exists power KEEP 3650 DURATION 10 BUFFER 16 WAL_LEVEL 1;',
    'create database if not exists power keep 3650 days 10 blocks 3 wal 1',
  ],
  [
    "create database d duration 14400m buffer 256 cachemodel 'both' wal_fsync_period 3000 keep 365d,730d precision 'ms'",
    "create database d days 10 blocks 16 cachelast 3 fsync 3000 keep 365, 730 precision 'ms'",
  ],
  [
    "create database d vgroups 4 pages 256 strict 'off' stt_trigger 2 wal_roll_period -1 replica 1",
    'create database d replica 1',
  ],
])('%s', (text, expected) => {
  const statement = parseStatement(text);
  if (statement.kind !== 'createDatabase') throw new Error(statement.kind);
  expect(printStatement(statement)).toBe(expected);
});

test.each([
  ['create database d duration soon', 'expected a value of duration, found "soon"'],
  ["create database d cachemodel 'some'", 'expected a value of cachemodel'],
  ['create database d vgroup 2', 'found "vgroup"'],
  ['create account a pass "b" duration 3', 'duration'],
])('%s', (text, detail) => {
  expect(() => parseStatement(text)).toThrow(
    expect.objectContaining({ detail: expect.stringContaining(detail) }),
  );
});
