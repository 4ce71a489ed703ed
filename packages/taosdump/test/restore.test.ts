/** What a restore changes in a database that has data, and when it resumes. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { SqlClient } from '@tdnode/client';
import { startDnode } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { parseArguments, type DumpCommand, type RestoreCommand } from '../src/arguments.ts';
import { dumpUsers, restoreUsers } from '../src/catalog/users.ts';
import { DumpFolder, type DumpScope } from '../src/format/manifest.ts';
import { runRestore } from '../src/in/run-restore.ts';
import { openCluster } from '../src/open-cluster.ts';
import { runDump } from '../src/out/run-dump.ts';
import { clusterSource } from '../src/source/dump-source.ts';

// Only a database that keeps its first rows reports duplicates.
const dnode = await startDnode({ update: 0 });
const T = Date.UTC(2024, 0, 1);
const root = fs.mkdtempSync(path.join(tmpdir(), 'taosdump-restore-'));
const folder = path.join(root, 'dump');
const OPTIONS = ['-h', '127.0.0.1', '-P', String(dnode.port), '-c', root, '-T', '1'];
const DUMPED = 'a,1,x a,2,x b,3,y b,4,y';
let lines: string[] = [];
let client: SqlClient;
/** The database that the current test restores into. */
let db = '';
let databases = 0;

const print = (line: string): void => void lines.push(line);

function dump(): Promise<unknown> {
  const command = parseArguments([...OPTIONS, '-o', folder, '-t', '1', 'src']) as DumpCommand;
  return runDump(clusterSource(client), command, print);
}

function restore(...more: string[]) {
  const args = [
    ...OPTIONS,
    '-i',
    folder,
    '-W',
    `src=${db}`,
    '--state',
    path.join(root, db),
    ...more,
  ];
  return runRestore(client, parseArguments(args) as RestoreCommand, { print, warn: print });
}

async function run(...statements: string[]): Promise<void> {
  for (const text of statements) await sql(dnode, text.replaceAll('@', `${db}.`));
}

function createTarget(valueType = 'int'): Promise<void> {
  return run(
    `create database ${db} keep 36500 update 0`,
    `create table @m (ts timestamp, v ${valueType}) tags (site binary(8))`,
  );
}

async function stored(): Promise<string> {
  return (await sql(dnode, `select tbname, v, site from ${db}.m`)).map(String).toSorted().join(' ');
}

/** Restores row by row, and loses the connection at the last row. */
async function interrupt(): Promise<void> {
  const writeRows = client.writeRows.bind(client);
  let rows = 0;
  client.writeRows = (write, options) => {
    for (const { batch } of write.sets) rows += batch.rows;
    return rows < 4 ? writeRows(write, options) : Promise.reject(new Error('interrupted'));
  };
  try {
    await expect(restore('-B', '1')).rejects.toThrow('interrupted');
  } finally {
    client.writeRows = writeRows;
  }
}

beforeAll(async () => {
  fs.mkdirSync(folder);
  await run(
    'create database src keep 36500',
    'create table src.m (ts timestamp, v int) tags (site binary(8)) schema_lock 1',
    `insert into src.a using src.m tags ('x') values (${T}, 1) (${T + 1}, 2) src.b using src.m tags ('y') values (${T}, 3) (${T + 1}, 4)`,
  );
  await run('alter table src.a ttl 8000', 'alter table src.b ttl 8000');
  client = await openCluster(
    (parseArguments([...OPTIONS, 'src']) as DumpCommand).connection,
    print,
  );
  await dump();
});
beforeEach(() => {
  db = `copy${++databases}`;
  lines = [];
});
afterAll(async () => {
  await client.close();
  fs.rmSync(root, { recursive: true });
});

test.each([
  [[], 'a,2,own a,7,own a,8,own b,3,y b,4,y'],
  [['--overwrite'], 'a,1,own a,2,own a,8,own b,3,y b,4,y'],
  [['--replace-tags'], 'a,2,x a,7,x a,8,x b,3,y b,4,y'],
  [['--tables', 'b'], 'a,7,own a,8,own b,3,y b,4,y'],
  [['-s'], 'a,7,own a,8,own'],
])('a restore with %j over existing rows and tags leaves %s', async (options, expected) => {
  await createTarget();
  await run(
    `insert into @a using @m tags ('own') values (${T}, 7) (${T + 2}, 8)`,
    'create table @b using @m tags (null)',
  );
  expect((await restore(...options)).problems).toEqual([]);
  expect(await stored()).toBe(expected);
  if (options.length === 0) expect(lines.join()).toMatch(/kept the tags of.*discarded 1 row/u);
});

test.each([
  ['a normal table', ['create table @b (ts timestamp, v int)']],
  ['a supertable', ['create table @b (ts timestamp, v int) tags (g int)']],
  [
    'a child table of',
    ['create table @n (ts timestamp, v int) tags (g int)', 'create table @b using @n tags (1)'],
  ],
])('nothing is written if a name now belongs to %s', async (kind, statements) => {
  await createTarget();
  await run(...statements);
  await expect(restore('--overwrite')).rejects.toThrow(
    new RegExp(`nothing was changed[^]*is ${kind}`, 'u'),
  );
  expect(await stored()).toBe('');
});

test('nothing is written into a column that would alter the values', async () => {
  await createTarget('bool');
  await expect(restore()).rejects.toThrow('nothing was changed');
  expect(await stored()).toBe('');
});

test('a restore resumes after its finished files, and the next one starts afresh', async () => {
  await interrupt();
  expect((await restore('--overwrite')).totals.rows).toBe(4);
  expect(lines).toContain('resuming: 1 of 2 files are already restored');
  expect(await stored()).toBe(DUMPED);
  await run('delete from @m where ts > 0');
  await restore();
  expect(await stored()).toBe(DUMPED);
});

test('the stored rows of an unfinished file count as duplicates when it is resumed', async () => {
  await interrupt();
  expect((await restore()).totals.rows).toBe(3);
  expect(lines.join()).toContain('discarded 1 row(s) whose timestamps exist already');
  expect(await stored()).toBe(DUMPED);
});

test('a finished file is written again if its table was dropped since', async () => {
  await interrupt();
  await run('drop table @a', 'drop table @b');
  await restore();
  expect(await stored()).toBe(DUMPED);
});

test('rows older than keep are reported, and keep is not changed', async () => {
  await run(`create database ${db} keep 30`);
  const { totals, problems } = await restore();
  expect(totals).toMatchObject({ rows: 0, expired: 4 });
  expect(problems.join()).toContain('skipped 4 row(s) older than keep');
});

test('a dump does not overwrite a complete one', async () => {
  await expect(dump()).rejects.toThrow('already holds a complete dump');
});

test('a dropped user comes back with its rights, and an existing one gains none', async () => {
  const users = new DumpFolder(root);
  const definitionOf = (name: string) => sql(dnode, `show create user ${name}`);
  for (const name of ['dropped', 'demoted'])
    await run(`create user ${name} pass 'x'`, `grant all on src.* to ${name}`);
  await dumpUsers(client, users, {} as DumpScope);
  expect(fs.statSync(users.filePath('users.sql')).mode & 0o077).toBe(0);
  await run("alter user demoted pass 'y'", 'revoke write on src.* from demoted');
  const before = [await definitionOf('dropped'), await definitionOf('demoted')];
  await run('drop user dropped');
  expect((await restoreUsers(client, users)).warnings).toEqual([]);
  expect([await definitionOf('dropped'), await definitionOf('demoted')]).toEqual(before);
});

test('a table keeps its own ttl, and one without gets that of the dump', async () => {
  await createTarget();
  await run("create table @a using @m tags ('x')", 'alter table @a ttl 9000');
  await restore();
  const ttls = await objectsOf(dnode, `show ${db}.ttls`);
  expect(Object.fromEntries(ttls.map((one) => [one['table_name'], one['ttl']]))).toEqual({
    a: 9000,
    b: 8000,
  });
});

test('a supertable gets the schema_lock of the dump', async () => {
  await restore();
  expect(await sql(dnode, `show ${db}.schema_locks`)).toEqual([['m', 1]]);
});
