/** Grants: their effect, visibility and persistence. */
import type { Session } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { responseOf, openHarness, rootSession, type Harness } from '../testing/harness.ts';

const asUser: Session = { ...rootSession, user: 'u' };

/** Sets up two databases with a table each, and a user without grants. */
async function withUser(): Promise<Harness> {
  const harness = await openHarness();
  for (const sql of [
    'create database a',
    'create database b',
    'create table a.t (ts timestamp, v int)',
    'create table b.t (ts timestamp, v int)',
    "create user u pass 'x'",
  ])
    expect((await responseOf(harness.mnode, sql)).status, sql).toBe('succ');
  return harness;
}

async function privileges(
  { mnode }: Pick<Harness, 'mnode'>,
  session = rootSession,
): Promise<string[]> {
  const { data = [] } = await responseOf(mnode, 'show user privileges', session);
  return data.filter(([user]) => user === 'u').map((row) => row.slice(1, 3).join(' '));
}

test('a new user has full access, the first grant replaces it, and later grants add to it', async () => {
  const harness = await withUser();
  const { mnode } = harness;
  const code = async (sql: string): Promise<number> =>
    (await responseOf(mnode, sql, asUser)).code ?? 0;
  expect(await privileges(harness)).toEqual(['all all']);
  expect(await code('drop table if exists b.none')).toBe(0);
  await responseOf(mnode, 'grant read on a.* to u');
  expect(await privileges(harness)).toEqual(['read a']);
  expect(await code('describe a.t')).toBe(0);
  expect(await code('drop table a.t')).toBe(771);
  for (const sql of ['describe b.t', 'show b.tables', 'use b', 'show create database b'])
    expect(await code(sql), sql).toBe(771);
  expect(await code('create database c')).toBe(771);
  await responseOf(mnode, 'grant write on a.* to u');
  await responseOf(mnode, 'grant write on b.* to u');
  expect(await privileges(harness)).toEqual(['all a', 'write b']);
  expect(await code('drop table a.t')).toBe(0);
  expect(await code('drop database a')).toBe(771);
  await responseOf(mnode, 'grant write on *.* to u');
  expect(await code('create database c')).toBe(0);
});

test.each([
  ['read', 'read', []],
  ['read', 'write', ['read all']],
  ['write', 'read', ['write all']],
])('a user with privilege %s gains nothing from a revoke of %s', async (privilege, right, left) => {
  const harness = await withUser();
  await responseOf(harness.mnode, `alter user u privilege ${privilege}`);
  await responseOf(harness.mnode, `revoke ${right} on *.* from u`);
  expect(await privileges(harness)).toEqual(left);
});

test('revoke removes access, but cannot remove a grant on all databases from just one', async () => {
  const harness = await withUser();
  const { mnode } = harness;
  expect(await responseOf(mnode, 'revoke write on a.* from u')).toMatchObject({ code: 512 });
  await responseOf(mnode, 'revoke write on *.* from u');
  expect(await privileges(harness)).toEqual(['read all']);
  await responseOf(mnode, 'grant write on a.* to u');
  await responseOf(mnode, 'revoke all on *.* from u');
  expect(await privileges(harness)).toEqual([]);
  expect((await responseOf(mnode, 'show databases', asUser)).data).toEqual([]);
  await responseOf(mnode, 'alter user u privilege read');
  expect(await privileges(harness)).toEqual(['read all']);
});

test('only root may grant, on existing users and databases, and users see their own grants', async () => {
  const harness = await withUser();
  const { mnode } = harness;
  const codes = async (session: Session, ...statements: string[]): Promise<unknown[]> =>
    Promise.all(statements.map(async (sql) => (await responseOf(mnode, sql, session)).code));
  expect(await codes(asUser, 'grant all on *.* to u', 'revoke all on a.* from u')).toEqual([
    771, 771,
  ]);
  expect(
    await codes(
      rootSession,
      'grant read on none.* to u',
      'grant read on a.* to nobody',
      'revoke read on *.* from root',
      'grant read on a.* to monitor',
    ),
  ).toEqual([899, 849, 771, 771]);
  await responseOf(mnode, 'grant read on a.* to u');
  const seen = await responseOf(mnode, 'show user privileges', asUser);
  expect(seen.data).toEqual([['u', 'read', 'a', '', '', '']]);
  expect((await responseOf(mnode, 'show databases', asUser)).data?.map(([name]) => name)).toEqual([
    'a',
  ]);
});

test('show create user recreates the user elsewhere, including the password', async () => {
  const { mnode } = await withUser();
  for (const sql of [
    'grant read on a.* to u',
    "create user v pass 'v'",
    'alter user v privilege read',
  ])
    await responseOf(mnode, sql);
  await responseOf(mnode, "create user w pass 'w'");
  await responseOf(mnode, 'revoke all on *.* from w');
  const other = await openHarness();
  await responseOf(other.mnode, 'create database a');
  for (const name of ['u', 'v', 'w'])
    for (const [, sql] of (await responseOf(mnode, `show create user ${name}`)).data!)
      expect(await responseOf(other.mnode, String(sql)), String(sql)).toMatchObject({
        status: 'succ',
      });
  const seen = async (on: Harness['mnode']): Promise<unknown> =>
    (await responseOf(on, 'show user privileges')).data;
  expect(await seen(other.mnode)).toEqual(await seen(mnode));
  expect(await other.mnode.authenticate('u', 'x')).toMatchObject({ name: 'u' });
  for (const name of ['u', 'root'])
    expect((await responseOf(mnode, `show create user ${name}`, asUser)).code).toBe(771);
  expect((await responseOf(mnode, 'show create user root')).code).toBe(771);
});

test('grants survive a password change and a restart, and are removed with their database', async () => {
  const harness = await withUser();
  const { fs, vnodes } = harness;
  await responseOf(harness.mnode, 'grant all on a.* to u');
  await responseOf(harness.mnode, 'grant read on b.* to u');
  await responseOf(harness.mnode, "alter user u pass 'y'");
  await harness.mnode.close();
  const again = await openHarness({ fs, vnodes });
  expect(await privileges(again)).toEqual(['all a', 'read b']);
  await responseOf(again.mnode, 'drop database a');
  await responseOf(again.mnode, 'create database a');
  expect(await privileges(again)).toEqual(['read b']);
});

test.each([
  [[], ['all c']],
  [['revoke all on *.* from u'], []],
  [['revoke all on c.* from u'], []],
  [['revoke write on *.* from u'], ['read c']],
  [['revoke read on c.* from u'], ['write c']],
  [['revoke all on b.* from u', 'revoke all on *.* from other'], ['all c']],
  [['alter user u privilege read', 'grant read on b.* to u'], ['read b']],
  [['drop user u', "create user u pass 'x'", 'grant read on b.* to u'], ['read b']],
])('while a database is dropped, %j leaves %j after the undrop', async (meanwhile, expected) => {
  const harness = await ClusterHarness.open(1, { dropGraceMs: 3_600_000 });
  await harness.report(harness.first);
  for (const sql of [
    "create user u pass 'x'",
    "create user other pass 'x'",
    'create database b',
    'create database c',
    'grant all on c.* to u',
    'grant all on c.* to other',
    'drop database c',
    ...meanwhile,
  ])
    await harness.sql(sql);
  await harness.restartMnode();
  await harness.sql('undrop database c');
  expect(await privileges(harness)).toEqual(expected);
});
