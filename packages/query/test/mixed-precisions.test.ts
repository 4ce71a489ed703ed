/** A table of a coarser database gives the results that its copy in the finer database does. */
import { MS_PER_DAY } from '@tdnode/common';
import { openWithTables, type DirectServer } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';

const clock = new ManualClock();
const FIRST = (Math.floor(clock.now() / MS_PER_DAY) - 10) * MS_PER_DAY;
let server: DirectServer;

/** The time so many ms after `FIRST`, with further digits. */
function at(ms: number, digits = ''): string {
  return `'${new Date(FIRST + ms).toISOString().replace('Z', `${digits}Z`)}'`;
}

/** Runs a statement in dialect 3, which has tags of type TIMESTAMP. */
async function change(sql: string): Promise<void> {
  const caller = { user: 'root', password: '', pathDb: 'd', clientAddress: '127.0.0.1' };
  await server.coordinator.execute(Buffer.from(sql), { ...caller, dialect: 3, signal: undefined });
}

beforeAll(async () => {
  ({ server } = await openWithTables(clock));
  for (const db of ['ms', 'us', 'ns']) {
    await change(`create database ${db} precision '${db}'`);
    await change(
      `create table ${db}.m (ts timestamp, v int, due timestamp) tags (since timestamp)`,
    );
    for (const table of [1, 2]) {
      const rows = Array.from({ length: 9 }, (_, i) => {
        const due = i % 4 === 0 ? 'null' : at(i * 1001);
        return `(${at(i * 1_200_007 + table)}, ${i * table}, ${due})`;
      });
      const into = `${db}.m${table} using ${db}.m tags (${at(table * 1001)})`;
      await change(`insert into ${into} values ${rows.join('')}`);
    }
    if (db === 'ms') continue;
    await change(`create table ${db}.e (ts timestamp, n int)`);
    const times = [at(0, '999'), at(1), at(1, '001'), at(1001), at(5_000_000, '5')];
    await change(`insert into ${db}.e values ${times.map((one, n) => `(${one}, ${n})`).join('')}`);
  }
});
afterAll(() => server.close());

/** `$` is the coarser database, and `#` the finer one. */
const QUERIES = [
  'select e.ts, m1.ts, v from #.e left asof join $.m1 on e.ts >= m1.ts',
  'select m.ts, n from $.m join #.e on m.ts = e.ts',
  'select m.tbname, since, due, n from $.m join #.e on m.since = e.ts order by m.ts',
  'select m1.ts, count(n) from $.m1 left window join #.e window_offset(-1a, 1a)',
  `select ts, v from $.m where ts > ${at(1, '001')} and ts < ${at(1_200_008, '001')} union all select * from #.e order by 1, 2`,
  `select ts, v from $.m where ts between ${at(1, '1')} and ${at(1, '9')} union all select * from #.e`,
  `select due, v from $.m where since = ${at(2002)} and due >= ${at(1001, '001')} union all select * from #.e`,
  'select _wstart, increase(v) from $.m interval(1h) union all select * from #.e',
  'select last(ts), count(*) from $.m union all select max(due), max(v) from $.m1 union all select * from #.e',
  `select _irowts, interp(v) from $.m1 range(${at(0, '5')}, ${at(9_000_000)}) every(1h) fill(next) union all select * from #.e`,
  'select tags since, 0 from $.m union select * from #.e order by 1, 2',
  'select ts from $.m intersect select ts from #.e',
  'select n from #.e where ts > (select min(ts) from $.m)',
];

const PAIRS = [
  ['ms', 'us'],
  ['ms', 'ns'],
  ['us', 'ns'],
] as const;

async function expectAsFine(sql: string, coarse: string, fine: string): Promise<void> {
  const over = (db: string): string => sql.replaceAll('$', db).replaceAll('#', fine);
  expect(await server.query(over(coarse)), over(coarse)).toEqual(await server.query(over(fine)));
}

test.each(PAIRS)('%s with %s', async (coarse, fine) => {
  for (const sql of QUERIES) await expectAsFine(sql, coarse, fine);
});

test('a time that the finer unit cannot hold is named', async () => {
  await change('create table ms.far (ts timestamp, due timestamp)');
  await change("insert into ms.far values (now, '2400-01-01T00:00:00Z')");
  await expect(server.query('select due from ms.far, ns.e')).rejects.toMatchObject({
    detail: expect.stringContaining("13569465600000 (ms) is outside the range of precision 'ns'"),
  });
});

test('a change cannot read a database of another precision', async () => {
  await expect(change('delete from ms.m1 where ts in (select ts from ns.e)')).rejects.toMatchObject(
    { detail: expect.stringContaining('ms has precision ms, ns has ns') },
  );
});

test('the rollup of the coarser database answers for its expired rows', async () => {
  await change('create tsma hourly on ms.m function(increase(v), last(due), twa(v)) interval(1h)');
  for (let i = 0; i < 6; i++) await server.advance(20_000);
  await change('alter stable ms.m keep 2');
  await change('flush database ms');
  for (let i = 0; i < 3; i++) await server.advance(MS_PER_DAY);
  const calls = `last(due), increase(v) from $.m where since = ${at(2002)} and ts >= ${at(3_600_000)}`;
  for (const fine of ['us', 'ns'])
    await expectAsFine(`select ${calls} interval(1h) union all select * from #.e`, 'ms', fine);
  await expectAsFine('select round(twa(v), 6) from $.m2 union all select n from #.e', 'ms', 'ns');
  const { warning } = await server.query('select ts, v from ms.m union all select * from ns.e');
  expect(warning).toContain('rows of ms.m');
});
