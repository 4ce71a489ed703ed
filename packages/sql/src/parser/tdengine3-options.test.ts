import { describe, expect, test } from 'vitest';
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
    'create database d vgroups 4 replica 1',
  ],
  ['create database d days 1w future 12h', 'create database d days 7 future 1'],
  ['create database d wal_retention_period 1y', 'create database d wal_retention_period 31536000'],
  ['create database d wal_retention_period 1500a', 'create database d wal_retention_period 2'],
  ['create database d duration 6h', 'create database d days 1'],
])('%s', (text, expected) => {
  const statement = parseStatement(text, { dialect: 2 });
  if (statement.kind !== 'createDatabase') throw new Error(statement.kind);
  expect(printStatement(statement)).toBe(expected);
});

test.each([
  ['create database d duration soon', 'expected a value of duration, found "soon"'],
  ["create database d cachemodel 'some'", 'expected a value of cachemodel'],
  ['create database d keep 6n', 'expected a number of days'],
  ['create database d wal_retention_period 1n', 'expected a number of seconds'],
  ['create database d vgroup 2', 'found "vgroup"'],
  ['create account a pass "b" duration 3', 'duration'],
])('%s', (text, detail) => {
  expect(() => parseStatement(text, { dialect: 2 })).toThrow(
    expect.objectContaining({ detail: expect.stringContaining(detail) }),
  );
});

describe.each([
  'create database d keep',
  'alter database d keep',
  'alter database d keep 30, 30,',
  'create stable s (ts timestamp, v int) tags (t int) keep',
  'alter stable s keep',
  'alter table s keep',
  'restore database d keep',
])('%s', (head) => {
  test.each(['6m', '6M', '120m', '1439m', '23h'])('%s is refused', (keep) => {
    expect(() => parseStatement(`${head} ${keep}`, { dialect: 2 })).toThrow(
      expect.objectContaining({ detail: expect.stringContaining(`${keep} is less than a day`) }),
    );
  });

  test.each([
    ['1440m', 1],
    ['24h', 1],
    ['36h', 2],
    ['2w', 14],
    ['1y', 365],
    ["'30 days'", 30],
    ['5256000m', 3650],
  ])('%s is %i days', (keep, days) => {
    const statement = parseStatement(`${head} ${keep}`, { dialect: 2 });
    if (statement.kind === 'insert') throw new Error(statement.kind);
    expect(printStatement(statement).split(' ').at(-1)).toBe(String(days));
  });
});
