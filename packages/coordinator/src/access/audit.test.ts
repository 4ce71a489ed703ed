/**
 * Tests the logging of statements, administrative actions and refused logins. A password must never
 * appear.
 */
import { silentLogger } from '@tdnode/common';
import { parseStatement } from '@tdnode/sql';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Audit } from './audit.ts';
import { recordedText } from './recorded-text.ts';

const recorded = (sql: string): string => recordedText(Buffer.from(sql), 60);

test.each([
  "create user u3 pass /* x */ 'SECRET'",
  String.raw`create user u pass 'a\'SECRET'`,
  "create user u pass 'a''SECRET5'",
  'create user u pass -- x\n "SECRET"',
  '/* by hand */ ALTER\tUSER u PASS "SECRET"',
  "alter usr u pass 'SECRET'",
  "crate user u pass 'SECRET'",
  "create account a pass 'SECRET'",
  'SECRET',
  "use power; alter user root pass 'SECRET'",
])('%s', (sql) => expect(recorded(sql)).not.toContain('SECRET'));

test('other statements are quoted, on one line and bounded', () => {
  expect(recorded('select *\nfrom t')).toBe('select * from t');
  expect(recorded('show databases; ')).toBe('show databases; ');
  expect(recorded('create /**/ table t (ts timestamp, a int)')).toContain('t (ts timestamp');
  expect(recorded(`insert into t values ('${'x'.repeat(99)}')`)).toHaveLength(60);
});

test('an administrative statement is logged with its user and address, but no password', () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, info: (_: string, text: string) => void lines.push(text) };
  const audit = new Audit(logger, new ManualClock());
  const client = { user: 'root', clientAddress: '10.0.0.5' };
  for (const sql of [
    "create user u pass 'SECRET'",
    "alter user u pass 'SECRET'",
    'alter user u privilege read',
    'alter stable s keep 7',
    'alter stable s add tag g int',
    'drop database d',
    'show databases',
    'create table d.t (ts timestamp, a int)',
  ])
    audit.recordStatement(parseStatement(sql, { dialect: 2 }), sql, client);
  expect(lines).toEqual([
    'user root at 10.0.0.5: create user u pass ***',
    'user root at 10.0.0.5: alter user u pass ***',
    'user root at 10.0.0.5: alter user u privilege read',
    'user root at 10.0.0.5: alter stable s keep 7',
    'user root at 10.0.0.5: drop database d',
  ]);
});

test('refused logins are all counted, and logged once per address every ten seconds', () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, warn: (_: string, text: string) => void lines.push(text) };
  const clock = new ManualClock();
  const audit = new Audit(logger, clock);
  for (let i = 0; i < 100; i++) audit.recordRefusedLogin(`u${i}\n`, `10.0.0.66:${i}`);
  audit.recordRefusedLogin('root', '10.0.0.7:1');
  clock.advance(10_000);
  audit.recordRefusedLogin('root', '10.0.0.66:1');
  expect(audit.refusedLogins).toBe(102);
  expect(lines).toEqual([
    String.raw`a login from 10.0.0.66 was refused: user "u0\n"`,
    'a login from 10.0.0.7 was refused: user "root"',
    'a login from 10.0.0.66 was refused: user "root" (99 more like it)',
  ]);
});

test('a second statement is left out even if it has a line separator', () => {
  const sql = Buffer.from("select 1; create user u pass 'secret' \u2028 x");
  expect(recordedText(sql, 1024)).toBe('select 1; …');
});

test.each([
  ['update t set v = 1 where true', true],
  ['purge dropped', true],
  ['undrop table t', true],
  ['restore users', true],
  ['drop vgroup 2', true],
  ['alter stable m keep 1', true],
  ['alter table t ttl 0', true],
  ['repair pipe p with deletes', true],
  ['check pipe p', false],
  ["alter table t comment 'x'", false],
])('%s is audited: %s', (sql, isAudited) => {
  const lines: string[] = [];
  const logger = { ...silentLogger, info: (_: string, text: string) => void lines.push(text) };
  const client = { user: 'u', clientAddress: 'h' };
  new Audit(logger, new ManualClock()).recordStatement(
    parseStatement(sql, { dialect: 2 }),
    sql,
    client,
  );
  expect(lines).toEqual(isAudited ? [`user u at h: ${sql}`] : []);
});
