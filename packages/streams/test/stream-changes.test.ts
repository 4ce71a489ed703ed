/** Continuous queries on a server in memory, while their source changes, tables fail and rows come very late. */
import { seededRandom } from '@tdnode/common';
import { DirectServer, openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const DAY = 86_400_000;

/** Lets late rows, changed tags and retries be handled. */
async function settle(server: DirectServer): Promise<void> {
  for (let i = 0; i < 3; i++) await server.advance(10_000);
}

/** `name TYPE(length)` of a table's tags, or of its columns. */
async function fields(server: DirectServer, table: string, note = 'TAG'): Promise<string[]> {
  const rows = await server.sql(`describe ${table}`);
  return rows.filter((row) => row[3] === note).map((row) => row.slice(0, 3).join(' '));
}

async function stateOf(server: DirectServer): Promise<Record<string, unknown>> {
  const [row] = await server.sql('show cluster streams');
  const [, table, , status, lag, errorAt, error] = row!;
  return { table, status, lag, errorAt, error };
}

/** A rollup `r` of `s` that has computed one row of table `x`. */
async function rollup(head = 'r', calls = 'sum(v) as v, last(note) as note') {
  const clock = new ManualClock();
  const { server, fs } = await openWithTables(clock);
  await server.sql(
    'create stable s (ts timestamp, v int, note binary(4)) tags (site binary(4), line binary(4))',
  );
  await server.sql("insert into x using s tags ('n', 'l1') values (now, 1, 'ok')");
  await server.sql(
    `create table ${head} as select ${calls} from s partition by tbname interval(1s)`,
  );
  await settle(server);
  return { clock, server, fs };
}

test.each([1, 2, 3, 4, 5, 6])(
  'line protocol widens the source, rows come late, the server restarts: seed %i',
  async (seed) => {
    const random = seededRandom(seed);
    const below = (n: number): number => Math.floor(random.next() * n);
    const clock = new ManualClock();
    const opened = await (seed > 3 ? openWithTables : openWithTables)(clock, `update ${seed % 3}`);
    let { server } = opened;
    await server.writeLines('p,host=a v=1,s="x"');
    const calls = 'sum(v) as v, last(s) as s';
    await server.sql(`create table r as select ${calls} from p partition by tbname interval(1s)`);
    await settle(server);
    for (let step = 0; step < 40; step++) {
      const host = 'h'.repeat(1 + 9 * below(1 + step / 8));
      const more =
        random.next() < 0.2
          ? `,${['row', 'select', 'Zone-1'][below(3)]}=${'ü'.repeat(1 + step)}`
          : '';
      const age = [0, 0, 0, 3000, 300 * DAY][below(5)]!;
      const line = (time: number): string =>
        `p,host=${host}${more} v=${step},s="${'é'.repeat(1 + below(step * 4))}" ${time}`;
      await server.writeLines(`${line(clock.now() - age - 1)}\n${line(clock.now())}`);
      await server.advance(500 + below(3000));
      if (random.next() > 0.1) continue;
      await settle(server);
      await server.close();
      server = await DirectServer.open(opened.fs, clock);
    }
    await settle(server);
    const tags = await fields(server, 'p');
    expect(await fields(server, 'r')).toEqual(tags);
    const names = tags.map((tag) => `\`${tag.split(' ')[0]}\``).join();
    const rows = async (select: string): Promise<string[]> =>
      (await server.sql(select)).map((row) => JSON.stringify(row)).toSorted();
    const wanted = `select _wstart, ${calls}, ${names} from p partition by tbname, ${names} interval(1s)`;
    const stored = await rows(`select ts, v, s, ${names} from r`);
    expect(stored.length).toBeGreaterThan(30);
    expect(stored).toEqual(await rows(wanted));
    expect(await stateOf(server)).toMatchObject({ status: 'running', lag: 0, error: '' });
    await server.close();
  },
);

test.each([
  [['modify tag site binary(20)'], ['n', 'l1']],
  [['add tag floor int'], ['n', 'l1', null]],
  [['drop tag site'], ['l1']],
  [['change tag site place'], ['n', 'l1']],
  [
    ['change tag site `The Place`', 'modify tag `The Place` binary(9)'],
    ['n', 'l1'],
  ],
  [
    ['change tag site t', 'change tag line site', 'change tag t line'],
    ['n', 'l1'],
  ],
  [
    ['drop tag line', 'add tag rack binary(4)'],
    ['n', null],
  ],
  [
    ['drop tag line', 'add tag line int'],
    ['n', null],
  ],
  [['drop tag site', 'change tag line site'], ['l1']],
  [['drop tag site', 'add tag t int', 'drop tag line', 'change tag t line'], [null]],
])('the tags follow %j', async (actions, values) => {
  const { server } = await rollup();
  // The results of a dropped table keep their tags.
  await server.sql("insert into gone using s tags ('n', 'l1') values (now, 5, 'ok')");
  await settle(server);
  await server.sql('drop table gone');
  for (const action of actions) await server.sql(`alter stable s ${action}`);
  await server.sql("insert into x values (now, 2, 'ok')");
  await settle(server);
  expect(await fields(server, 'r')).toEqual(await fields(server, 's'));
  const rows = await server.sql('select * from r order by v');
  expect(rows.map((row) => row.slice(1))).toEqual([1, 2, 5].map((v) => [v, 'ok', ...values]));
  expect(await stateOf(server)).toMatchObject({ status: 'running', errorAt: null, error: '' });
  await server.close();
});

test('tag values follow for idle tables too, and changes are followed after a restart', async () => {
  const { server, fs, clock } = await rollup();
  await server.sql("alter table x set tag site = 's'");
  await settle(server);
  expect(await server.sql('select v, site, line from r')).toEqual([[1, 's', 'l1']]);
  await server.sql('alter stable r add tag owner int');
  await server.sql('alter table r_x set tag owner = 7');
  await server.sql('alter stable s add tag since double');
  await server.sql('alter stable s add tag serial bigint unsigned');
  await server.sql('alter stable s modify column note binary(12)');
  await server.sql('alter table x set tag line = null, since = 5, serial = 18446744073709551614');
  await server.sql("insert into x values (now, 2, 'a long note')");
  await server.close();
  const again = await DirectServer.open(fs, clock);
  await settle(again);
  const tags = ['s', null, 7, 5, 18446744073709551614n];
  expect(await again.sql('select v, note, site, line, owner, since, serial from r')).toEqual([
    [1, 'ok', ...tags],
    [2, 'a long note', ...tags],
  ]);
  // As after a restore, the existing table is adopted although it has an extra tag.
  const [[id, , , , , , , select]] = (await again.sql('show streams')) as [string[]];
  await again.sql(`kill stream ${id}`);
  await again.sql('alter stable s modify column note binary(20)');
  await again.sql(`create table r as ${select}`);
  expect(await again.sql('show streams')).toHaveLength(1);
  await again.close();
});

test('columns and tags that the user has named keep their names', async () => {
  const head = 'r (at timestamp, total bigint, word binary(4)) tags (a binary(4), b binary(4))';
  const { server } = await rollup(head);
  await server.sql('alter stable s modify tag line binary(8)');
  await server.sql('alter stable s change tag line rack');
  await server.sql('alter stable s modify column note binary(8)');
  await server.sql("insert into y using s tags ('s', 'line two') values (now, 2, 'all fine')");
  await settle(server);
  expect(await server.sql('select total, word, a, b from r order by total')).toEqual([
    [1, 'ok', 'n', 'l1'],
    [2, 'all fine', 's', 'line two'],
  ]);
  await server.close();
});

test('last(*) follows the columns of its source', async () => {
  const { server } = await rollup('r', 'last(*)');
  await server.sql('alter stable s drop column note');
  await server.sql('alter stable s add column code binary(4)');
  await server.sql("insert into x values (now, 2, 'c')");
  await settle(server);
  expect(await server.sql('select last_v_, last_note_, last_code_ from r')).toEqual([
    [1, 'ok', null],
    [2, null, 'c'],
  ]);
  await server.close();
});

test('the named columns of last(*) keep their values when the source changes', async () => {
  const named = 'r (ts timestamp, t timestamp, n int, word binary(4)';
  const { server } = await rollup(`${named})`, 'last(*)');
  await expect(server.sql('alter stable s drop column v')).rejects.toThrow('continuous query: d.r');
  await server.sql('alter stable s add column code bigint');
  await server.sql("insert into x values (now, 2, 'b', 7)");
  await settle(server);
  expect(await server.sql('select n, word, last_code_ from r')).toEqual([
    [1, 'ok', null],
    [2, 'b', 7],
  ]);
  await server.close();

  const { server: shifted } = await rollup(`${named}, k bigint)`, 'last(*), count(*)');
  await shifted.sql('alter stable s add column code bigint');
  await settle(shifted);
  expect((await stateOf(shifted))['error']).toContain('* has gained a column');
  await shifted.close();
});

test('a tag that the result table cannot take is reported, and the query goes on', async () => {
  const { server } = await rollup('r', 'sum(v) as total');
  await server.sql('alter stable s add tag total int');
  await server.sql("insert into y using s tags ('s', 'l2', 9) values (now, 2, 'ok')");
  await settle(server);
  expect(await stateOf(server)).toMatchObject({
    status: 'failing',
    lag: 0,
    error: expect.stringContaining('cannot alter table d.r add tag total int'),
  });
  expect(await server.sql('select total, site from r order by total')).toEqual([
    [1, 'n'],
    [2, 's'],
  ]);
  await server.close();
});

test('result columns follow widened numbers, but an integer sum cannot become a DOUBLE', async () => {
  const { server } = await openWithTables(new ManualClock());
  const run = async (...texts: string[]): Promise<void> => {
    for (const text of texts) await server.sql(text);
    await settle(server);
  };
  await run(
    'create table n (ts timestamp, v smallint, w int)',
    'insert into n values (now, 1, 1)',
    'create table r as select max(v) as v, sum(v) as total, max(w) as w, count(w) as c from n interval(1s)',
  );
  await run(
    'alter table n modify column v int',
    'alter table r modify column w double',
    'insert into n values (now, 70000, 2)',
  );
  expect(await fields(server, 'r', '')).toContain('v INT 4');
  await expect(server.sql('alter table n modify column v double')).rejects.toMatchObject({
    detail: expect.stringContaining('d.r computes its column total from v, and BIGINT cannot'),
  });
  await run(
    'alter table n modify column v bigint',
    'alter table n modify column w double',
    'insert into n values (now, 5000000000, 0.5)',
  );
  expect(await server.sql('select v, total, w from r')).toEqual([
    [1, 1, 1],
    [70_000, 70_000, 2],
    [5e9, 5e9, 0.5],
  ]);
  await server.close();
});

test('a missing column shows as the last error with a growing lag, until it is back', async () => {
  const { server, clock } = await rollup();
  const replaceSource = async (): Promise<void> => {
    await server.sql('drop stable s');
    await server.sql('create stable s (ts timestamp, v int) tags (site binary(4), line binary(4))');
    await server.sql("insert into x using s tags ('n', 'l1') values (now, 2)");
  };
  await replaceSource();
  await settle(server);
  const failing = await stateOf(server);
  const error = expect.stringMatching(/s has no column note/u);
  expect(failing).toMatchObject({ table: 'd.r', status: 'failing', errorAt: clock.now(), error });
  expect(failing['lag']).toBeGreaterThan(25_000);
  await server.sql('alter stable s add column note int');
  await settle(server);
  expect((await stateOf(server))['error']).toContain('d.r has no column note of type INT');
  await replaceSource();
  await settle(server);
  await server.sql('alter stable s add column note binary(9)');
  await server.sql("insert into x values (now, 3, 'back here')");
  await settle(server);
  expect(await server.sql('select v, note from r')).toEqual([
    [1, 'ok'],
    [2, null],
    [3, 'back here'],
  ]);
  expect(await stateOf(server)).toMatchObject({
    status: 'running',
    lag: 0,
    error: expect.stringContaining('note'),
  });
  await server.close();
});

test('tables whose result name is taken fail alone, and each catches up once it is free', async () => {
  const { server } = await rollup();
  for (const name of ['r_y', 'r_z'])
    await server.sql(`create table ${name} (ts timestamp, v bigint, note binary(4))`);
  for (const v of [10, 20, 30]) {
    for (const name of ['x', 'y', 'z'])
      await server.sql(`insert into ${name} using s tags ('n', 'l1') values (now, ${v}, 'ok')`);
    await server.advance(40_000);
  }
  const sums = (): Promise<unknown[][]> => server.sql('select sum(v) from r group by tbname');
  expect(await sums()).toEqual([[61, 'r_x']]);
  expect(await server.sql('select * from r_y')).toEqual([]);
  expect(await stateOf(server)).toMatchObject({
    status: 'failing',
    error: 'table d.r_y exists and is not a subtable of r (2 tables are failing)',
  });
  await server.sql('drop table r_z');
  await settle(server);
  expect(await sums()).toEqual([
    [61, 'r_x'],
    [60, 'r_z'],
  ]);
  expect((await stateOf(server))['lag']).toBeGreaterThan(120_000);
  await server.sql('drop table r_y');
  await settle(server);
  expect(await server.sql('select sum(v) from r')).toEqual([[181]]);
  expect(await stateOf(server)).toMatchObject({ status: 'running', lag: 0 });
  await server.close();
});

test.each([
  ['partition by tbname interval(1s)', 1],
  ['partition by tbname interval(30a) sliding(10a)', 3],
  ['interval(10a)', 1],
])('the empty windows between an old and a current row are skipped: %s', async (windows, times) => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  await server.sql(`create table r as select sum(v) as v from m ${windows}`);
  await settle(server);
  await server.sql('insert into a (ts, v) values (now - 3000d, 1) (now - 300d, 2) (now, 4)');
  await server.advance(10_000);
  expect(await server.sql('select sum(v) from r')).toEqual([[7 * times]]);
  await server.close();
});

test('queries with a long history to compute do not starve a new one', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  const rows = Array.from({ length: 2000 }, (_, i) => `(now - ${(i + 1) * 60}s, 1)`);
  await server.sql(`insert into a (ts, v) values ${rows.join(' ')}`);
  for (let i = 0; i < 5; i++)
    await server.sql(`create table r${i} as select sum(v) from m partition by tbname interval(1s)`);
  await server.sql('create table quick as select sum(v) as v from b interval(1s)');
  await server.sql('insert into b (ts, v) values (now, 5)');
  await server.advance(0);
  await server.advance(2000);
  expect(await server.sql('select v from quick')).toEqual([[5]]);
  const lags = (await server.sql('show cluster streams')).map((row) => Number(row[4]));
  expect(lags.map((lag) => lag > DAY)).toEqual([true, true, true, true, true, false]);
  await server.close();
});

test('results are stored exactly, whatever their type', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock);
  await server.sql(
    'create table t (ts timestamp, i bigint, u bigint unsigned, f float, d double, b bool)',
  );
  const values = '-9223372036854775807, 18446744073709551614, 0.1, 1.7e308, true';
  await server.sql(`insert into t values (now, ${values}) (now + 1a, ${values})`);
  const select = 'select min(i), last(u), max(f), sum(d), first(b), last(ts) from t interval(1s)';
  await server.sql(`create table r as ${select}`);
  await settle(server);
  expect(await server.sql('select * from r')).toEqual(await server.sql(select));
  await server.close();
});
