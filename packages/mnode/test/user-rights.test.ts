/** The rights that the mnode checks itself, so statements go to it directly. */
import { ErrorCode, type TaosError } from '@tdnode/common';
import { DirectServer } from '@tdnode/testcluster';
import { ManualClock, MemoryFileSystem } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { openSite } from './direct-setup.ts';

describe('refusals', () => {
  let server: DirectServer;

  /** `reader` may read `d` and write `own`, `owner` do all in `d`, and `writer` all in every database. */
  beforeAll(async () => {
    server = await DirectServer.open(new MemoryFileSystem(), new ManualClock());
    for (const text of [
      ...['d', 'own', 'secret', 'gone'].map((db) => `create database ${db}`),
      'create table m (ts timestamp, v int) tags (g int)',
      'create table a using m tags (1) old using m tags (2)',
      'create table own.t (ts timestamp, v int)',
      'create table secret.old (ts timestamp, v int)',
      'create topic news as database d',
      'create alert high every 1h as select v from m',
      'create stream sums into sums as select sum(v) from m interval(1d)',
      'drop table old, secret.old',
      'drop database gone',
      ...['reader', 'owner', 'writer'].map((name) => `create user ${name} pass 'x'`),
      'grant read on d.* to reader',
      'grant write on own.* to reader',
      'grant all on d.* to owner',
      'create token mine from user writer',
      'create token theirs from user owner',
    ])
      await server.sql(text);
  });
  afterAll(() => server.close());

  const codeFor = (user: string, text: string): Promise<unknown> =>
    server.environment.mnode.execute(text, { user, db: 'd', timezone: 'UTC', dialect: 2 }).then(
      () => 'accepted',
      ({ code }: TaosError) => code,
    );

  test.each([
    ['reader', 'drop table own.t, d.a'],
    ['reader', 'drop stable m'],
    ['reader', 'undrop table old'],
    ['reader', 'purge table old'],
    ['reader', 'alter table a rename to x'],
    ['reader', 'alter table a ttl 1'],
    ['reader', 'alter stable m keep 1'],
    ['reader', 'drop topic news'],
    ['reader', 'drop consumer group g on news'],
    ['reader', 'drop stream sums'],
    ['reader', 'recalculate stream sums from 0'],
    ['reader', 'drop alert high'],
    ['reader', 'pause alert high'],
    ['reader', 'create alert low every 1h as select v from m'],
    ['owner', 'alter database d keep 100'],
    ['owner', 'alter database d rename to x'],
    ['owner', 'undrop database gone'],
    ['owner', 'purge database gone'],
    ['owner', 'purge dropped'],
    ['writer', "create user x pass 'x'"],
    ['writer', 'drop user reader'],
    ['writer', "alter user reader pass 'y'"],
    ['writer', "alter user root pass 'y'"],
    ['writer', 'alter user reader dialect 3'],
    ['writer', 'alter user reader privilege write'],
    ['reader', 'alter user reader privilege write'],
    ['writer', 'alter token mine ttl 0'],
    ['writer', 'drop token theirs'],
    ['writer', 'drop vgroup 2'],
    ['writer', "create dnode 'localhost:1'"],
    ['writer', "drop dnode 'localhost:1'"],
    ['writer', 'alter dnode 1 debugFlag 135'],
    ['writer', 'alter local debugFlag 135'],
    ['writer', 'alter cluster dropGrace 0'],
    ['writer', 'kill query 1:1'],
    ['writer', 'kill stream 1:1'],
    ['writer', 'show queries'],
    ['writer', 'show connections'],
    ['writer', 'show streams'],
    ['root', 'alter user writer privilege super'],
    ['root', 'alter user root privilege read'],
    ['root', 'alter user monitor privilege read'],
    ['root', "alter user _root pass 'y'"],
    ['root', 'create token x from user monitor'],
    ['root', 'drop user root'],
    ['root', 'drop user monitor'],
  ])('%s may not %s', async (user, text) => {
    expect(await codeFor(user, text)).toBe(ErrorCode.MND_NO_RIGHTS);
  });

  test('a user who does not exist may do nothing, and an existing one is not created again', async () => {
    expect(await codeFor('nobody', 'drop table a')).toBe(ErrorCode.MND_INVALID_USER);
    expect(await codeFor('root', "create user reader pass 'y'")).toBe(
      ErrorCode.MND_USER_ALREADY_EXIST,
    );
  });

  test('an insert creates no child table for a reader', async () => {
    const { mnode } = server.environment;
    const [meta] = await mnode.tables('d', ['m']);
    const supertable = { name: 'm', uid: meta!.uid, tagIds: [meta!.schema.tags[0]!.colId] };
    const session = { user: 'reader', db: 'd', timezone: 'UTC', dialect: 2 } as const;
    await expect(
      mnode.ensureChildTables('d', supertable, [{ name: 'x', tags: [1] }], session),
    ).rejects.toMatchObject({ code: ErrorCode.MND_NO_RIGHTS });
  });

  test("lists leave out other users' tokens and other databases' objects", async () => {
    const names = async (text: string, user: string, at: number): Promise<unknown[]> =>
      (await server.sql(text, user)).map((row) => row[at]);
    expect(await names('show tokens', 'writer', 0)).toEqual(['mine']);
    expect(await names('show dropped', 'reader', 1)).toEqual(['d']);
  });
});

async function withUser(...statements: string[]) {
  const site = await openSite();
  await site.run('create database e', "create user u pass 'x'", ...statements);
  const rights = async (): Promise<string[]> =>
    (await site.server.sql('show user privileges', 'u')).map((row) => row.slice(1, 3).join(' '));
  return { ...site, rights };
}

test('a grant or a revoke changes only what it names', async () => {
  const { run, rights } = await withUser('alter user u privilege read');
  for (const [text, expected] of [
    ['revoke write on *.* from u', ['read all']],
    ['revoke read on *.* from u', []],
    ['grant write on d.* to u', ['write d']],
    ['grant read on d.* to u', ['all d']],
    ['grant all on e.* to u', ['all d', 'all e']],
    ['revoke read on d.* from u', ['write d', 'all e']],
    ['revoke write on *.* from u', ['read e']],
  ] as const) {
    await run(text);
    expect(await rights(), text).toEqual(expected);
  }
});

test('losing the last grant with its database gives no access to the others', async () => {
  const { run, refusal, rights } = await withUser('grant all on e.* to u');
  expect(await refusal('select v from m', 'u')).toContain('may not read');
  await run('drop database e', 'create database e');
  expect(await rights()).toEqual([]);
  for (const text of ['select v from m', 'create table e.t (ts timestamp, v int)'])
    expect(await refusal(text, 'u')).toContain('may not');
});

test('grants go with the database that is renamed or undropped, and not with its name', async () => {
  const { run, rights } = await withUser('grant read on d.* to u', 'grant write on e.* to u');
  await run('drop database d', 'alter database e rename to d', 'create database e');
  expect(await rights()).toEqual(['write d']);
  await run('undrop database d as old');
  expect(await rights()).toEqual(['write d', 'read old']);
});

test('a dropped user leaves root no continuous query that the user could not run', async () => {
  const { server, run } = await withUser();
  for (const db of ['d', 'e'])
    await server.sql(`create table ${db}.r as select sum(v) from d.m interval(1d)`, 'u');
  await run('grant all on d.* to u', 'drop user u');
  const { head = [], data = [] } = await server.dnode.sql('show statements');
  expect(data.map((row) => row[head.indexOf('owner')] === 'root')).toEqual([true, false]);
});

test('altering a token keeps what the statement does not name, and the other tokens', async () => {
  const { server, run } = await withUser(
    'create token first from user u enable 0 ttl 2 days',
    'create token second from user u ttl 3 days',
    'create token third from user u',
  );
  await run('alter token first ttl 5 days', 'alter token second enable 0', 'drop token third');
  const days = (row: unknown[]): number => (Number(row[4]) - Number(row[3])) / 86_400_000;
  expect((await server.sql('show tokens')).map((row) => [row[0], row[2], days(row)])).toEqual([
    ['first', 0, 5],
    ['second', 0, 3],
  ]);
});
