/** What a split copies and writes, and what it does without room. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { before, openSite } from './direct-setup.ts';

const TABLES = Array.from({ length: 8 }, (_, i) => `t${i}`);
const ROWS = 3000;

/** The database `d` has vgroup 2, with eight equal tables in two files. `same` gets the same statements, but no split. */
async function open(settings = {}) {
  const site = await openSite(settings);
  const { server, run, clock } = site;
  const { fs } = server.dnode;
  const start = Math.floor(clock.now()) - 3_600_000;
  /** Runs statements in both databases, which `#` stands for. */
  const both = async (...statements: string[]): Promise<void> => {
    for (const db of ['d', 'same'])
      await run(...statements.map((text) => text.replaceAll('#', db)));
  };
  await both(
    'create database # comp 0 update 2',
    'create table #.m (ts timestamp, v int, w double) tags (g int)',
    ...TABLES.map((name, i) => `create table #.${name} using #.m tags (${i})`),
  );
  for (const from of [0, ROWS]) {
    const values = (table: number): string =>
      Array.from(
        { length: ROWS },
        (_, i) => `(${start + 2 * (from + i) + (i % 2)}, ${(i % 11) + table}, ${i % 7})`,
      ).join('');
    await both(...TABLES.map((name, i) => `insert into #.${name} values ${values(i)}`));
    await both('flush database #');
  }
  const summary = (db: string): Promise<unknown[][]> =>
    run(`select count(*), sum(v), sum(w) from ${db}.m group by tbname order by tbname`);
  const expectSameRows = async (): Promise<void> =>
    expect(await summary('d')).toEqual(await summary('same'));
  const bytesOf = (vgId: number): number => {
    const folder = `/data/vnode/vnode${vgId}/tsdb`;
    const names = fs.list(folder).filter((name) => name.endsWith('.seg'));
    return names.reduce((sum, name) => sum + fs.readFile(`${folder}/${name}`).length, 0);
  };
  return { ...site, fs, start, both, expectSameRows, bytesOf };
}

/** From now on, counts the bytes that go to segment files. */
function countWrites({ fs }: Awaited<ReturnType<typeof open>>): () => number {
  let written = 0;
  const openFile = fs.open.bind(fs);
  const spy = vi.spyOn(fs, 'open').mockImplementation((path, mode) => {
    const handle = openFile(path, mode);
    const write = handle.write.bind(handle);
    handle.write = (bytes, position) => {
      if (path.endsWith('.seg')) written += bytes.length;
      write(bytes, position);
    };
    return handle;
  });
  onTestFinished(() => spy.mockRestore());
  return () => written;
}

test('a split into four writes each row once, even if the grace ends between its parts', async () => {
  const site = await open({ splitGrace: 0 });
  const { server, run, bytesOf, expectSameRows } = site;
  const size = bytesOf(2);
  const written = countWrites(site);
  before('begin', () => server.advance(10_000), 3);
  await run('alter database d vgroups 4');
  await server.advanceUntil(1000, () => bytesOf(2) < 0.3 * size);
  await server.advance(30_000);
  expect(written() / size).toBeCloseTo(1, 1);
  const [doneBytes, totalBytes] = (await run('show jobs'))[0]!.slice(5);
  expect(Number(doneBytes) / size).toBeCloseTo(0.75, 1);
  expect(totalBytes).toBe(doneBytes);
  await expectSameRows();
});

test("the WAL's rows of the other tables are not written", async () => {
  const { run, both, bytesOf, expectSameRows } = await open();
  const size = bytesOf(2);
  const doubling = TABLES.map(
    (name) => `insert into #.${name} select ts + 1m, v, w from #.${name}`,
  );
  before('begin', () => both(...doubling));
  await run('split vgroup 2');
  expect(bytesOf(4) / size).toBeCloseTo(1, 1);
  await expectSameRows();
});

test('one attempt outlasts changes of tables and rows during the copy', async () => {
  const site = await open({ splitGrace: 0 });
  const { server, run, both, start, bytesOf, expectSameRows } = site;
  const size = bytesOf(2);
  await both('drop table #.t3', `delete from #.m where ts = ${start + 4}`);
  before('begin', () =>
    both(
      'undrop table #.t3',
      ...TABLES.map((name) => `insert into #.${name} values (${start}, 77, null)`),
      `update #.m set v = 9 where ts = ${start + ROWS}`,
      `insert into #.late using #.m tags (9) values (${start}, 1, 1)`,
      ...['t0', 't1', 't6', 't7'].map((name) => `drop table #.${name}`),
      ...['t1', 't6'].map((name) => `undrop table #.${name}`),
      ...['t2', 't5'].map((name) => `alter table #.${name} rename to new_${name}`),
    ),
  );
  await run('split vgroup 2');
  expect(server.dnode.log.text).not.toContain('the split starts again');
  await expectSameRows();
  for (let second = 0; second < 10; second++) await server.advance(1000);
  expect((bytesOf(2) + bytesOf(4)) / size).toBeCloseTo(1, 1);
  await both('undrop table #.t0', 'undrop table #.t7');
  await expectSameRows();
});

test('the states of rollups from before and during the copy move with their tables', async () => {
  const { server, run } = await open();
  const states = (name: string) => run(`select count(*) from \`$tsma$${name}\``);
  const create = async (name: string, length: string): Promise<void> => {
    await run(`create tsma ${name} on m function(sum(v)) interval(${length})`);
    await server.advanceUntil(1000, async () => Number((await states(name))[0]?.[0]) >= 8);
  };
  await create('early', '1m');
  let expected: unknown;
  before('begin', async () => {
    await create('late', '5m');
    expected = [await states('early'), await states('late')];
  });
  await run('split vgroup 2');
  expect(server.dnode.log.text).not.toContain('the split starts again');
  expect([await states('early'), await states('late')]).toEqual(expected);
});

test.each([
  ['split vgroup 2', 'begin'],
  ['split vgroup 2', 'write'],
  ['restore database d as e', 'begin'],
  ['restore database d as e', 'write'],
] as const)('"%s" stops once, and cleans up, if the disk fills before %s', async (text, step) => {
  const { server, fs, run, refusal, expectSameRows } = await open();
  await run('backup database d');
  before(step, async () => (fs.free = 1000));
  expect(await refusal(text)).toMatch(/dnode 1 .*no room for the copy: it needs 1 MiB more/u);
  expect(server.dnode.log.text).not.toContain('the split starts again');
  expect(fs.list('/data/vnode').filter((name) => name.endsWith('.seed'))).toEqual([]);
  fs.free = Infinity;
  await server.advanceUntil(1000, async () => (await refusal(text)) === 'accepted');
  await expectSameRows();
});
