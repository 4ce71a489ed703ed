/** A dump may be larger than its database's `max_size`. The restore must not let that limit take rows unannounced. */
import { SqlClient } from '@tdnode/client';
import { objectsOf, sql, until } from '@tdnode/testkit';
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { startTool } from './tool.ts';

const { dnode, run, dump, read } = await startTool();
const ROWS = 400;
const LIMIT_BYTES = 256 * 1024;
const GRACE_MS = 300_000;
/** Longer than a limit takes to remove rows. */
const CUT_MS = 15_000;
const WARNING = 'so max_size 256KB removes its oldest rows in 300 s';
let folder = '';

beforeAll(async () => {
  const start = dnode.clock.now() - ROWS * 60_000;
  const rows = Array.from(
    { length: ROWS },
    (_, i) => `(${start + i * 60_000}, '${'x'.repeat(2000)}')`,
  );
  await run(
    // Only a limit allows a `keep` below `days`.
    'create database d comp 0 days 10 keep 5 max_size 1GB',
    'create table d.t (ts timestamp, pad binary(2000))',
    ...rows.map((row) => `insert into d.t values ${row}`),
    'flush database d',
  );
  await pass(CUT_MS);
  await run('alter database d max_size 256KB');
  folder = await dump('d');
});

async function pass(ms: number): Promise<void> {
  for (let passed = 0; passed < ms; passed += 1000) {
    dnode.clock.advance(1000);
    await sql(dnode, 'show sizes');
  }
}

const restoreAs = async (db: string, ...options: string[]): Promise<string> =>
  (await read(folder, '--rename', `d=${db}`, ...options)).problems.join('\n');
const countIn = async (db: string) => (await sql(dnode, `select count(*) from ${db}.t`))[0]?.[0];
const limitOf = async (db: string) =>
  (await objectsOf(dnode, 'show sizes')).find(({ database }) => database === db).max_size;

function afterEachWrite(step: () => Promise<void>) {
  const original = SqlClient.prototype.writeRows;
  const writeRows = vi.spyOn(SqlClient.prototype, 'writeRows');
  onTestFinished(() => writeRows.mockRestore());
  return writeRows.mockImplementation(async function (this: SqlClient, ...words) {
    const written = await original.apply(this, words);
    await step();
    return written;
  });
}

test('a slow restore keeps all rows until five minutes after its warning', async () => {
  afterEachWrite(() => pass(GRACE_MS + CUT_MS));
  const problems = await restoreAs('slow');
  await pass(CUT_MS);
  expect([await countIn('slow'), await limitOf('slow')]).toEqual([ROWS, LIMIT_BYTES]);
  expect(problems).toContain(WARNING);
  await pass(GRACE_MS);
  await until(async () => expect(await countIn('slow')).toBeLessThan(ROWS / 2));
});

test("a fast restore warns too, and the warning's remedy outlasts another restore", async () => {
  const problems = await restoreAs('fast');
  expect(problems).toContain(WARNING);
  await run(/run: (.*)/u.exec(problems)![1]!);
  expect(await restoreAs('fast')).not.toContain('max_size');
  await pass(GRACE_MS + CUT_MS);
  expect(await countIn('fast')).toBe(ROWS);
});

test('an interrupted restore sets the limit when it is resumed', async () => {
  const writeRows = afterEachWrite(() => Promise.reject(new Error('interrupted')));
  await expect(restoreAs('resumed')).rejects.toThrow('interrupted');
  writeRows.mockRestore();
  await pass(CUT_MS);
  expect(await countIn('resumed')).toBe(ROWS);
  expect(await restoreAs('resumed')).toContain(WARNING);
  expect(await limitOf('resumed')).toBe(LIMIT_BYTES);
});

test('a restore of the schema sets the limit without a warning', async () => {
  expect(await restoreAs('bare', '--schemaonly')).not.toContain('max_size');
  expect(await limitOf('bare')).toBe(LIMIT_BYTES);
});

test('an existing database keeps its own limit, or none', async () => {
  await run('create database unlimited', 'create database limited max_size 1GB');
  expect(await restoreAs('unlimited')).not.toContain('max_size');
  expect(await restoreAs('limited')).toBe('');
  expect([await limitOf('unlimited'), await limitOf('limited')]).toEqual([null, 1024 ** 3]);
});

test.each([0, CUT_MS])(
  'rows that an existing limit removes after %i ms are a problem',
  async (ms) => {
    await run(`create database small${ms} comp 0 max_size 256KB`);
    afterEachWrite(() => pass(ms));
    expect(await restoreAs(`small${ms}`)).toContain('has max_size 256KB, so it loses its oldest');
  },
);
