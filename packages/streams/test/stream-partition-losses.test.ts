/** A drop or a deleted range protects the results of its own partition, and lets the others follow their rows. */
import { expect, test } from 'vitest';
import { hour, openSite, put, streamOf } from './stream-site.ts';

const sums = (clauses: string): string => streamOf(`select _wstart, sum(v) as x from m ${clauses}`);
const RESULTS = 'select x from r order by x';

/** The tables `b` and `c` share their tag. */
async function openThreeTables() {
  const site = await openSite();
  await site.run(
    'create table c using m tags (2)',
    put('a', [0, 1]),
    put('b', [0.1, 20]),
    put('c', [0, 30]),
  );
  return site;
}

test.each([
  ['drop table b', 'partition by g interval(1h)'],
  ['drop table b', 'partition by g session(ts, 1h)'],
  [`delete from b where ts < ${hour(1)}`, 'partition by g % 2 interval(1h)'],
  [`delete from m where g = 2 and ts < ${hour(1)}`, "partition by tbname = 'a' interval(1h)"],
])('%s, %s', async (loss, clauses) => {
  const site = await openThreeTables();
  await site.run(sums(clauses));
  await site.run(loss);
  await site.restart();
  await site.run(put('a', [0.2, 2]), put('c', [0, 5], [0.2, 5]));
  expect(await site.rows(RESULTS)).toEqual([[3], [50]]);
  expect((await site.health()).error).toMatch(/are skipped for table r_\w+, /);
});

test('each type of tag finds its partition', async () => {
  const site = await openSite("precision 'ns'");
  const tags = {
    bool: 'true',
    tinyint: '-127',
    'bigint unsigned': '18446744073709551614',
    bigint: '-5',
    float: '0.1',
    double: '1e30',
    timestamp: '1600000000123456789',
    'varchar(8)': "'a,b'",
    'nchar(8)': "'süd'",
    'varbinary(8)': "'\\x00ff'",
    int: 'null',
  };
  const names = Object.keys(tags).map((_, at) => `t${at}`);
  const declared = Object.keys(tags).map((type, at) => `t${at} ${type}`);
  const keys = [...names, 't4 * 2', 'upper(t8)', 't3 + 1'];
  await site.run(
    `create table typed (ts timestamp, v int) tags (${declared.join()})`,
    ...['p', 'q'].map(
      (name) => `create table ${name} using typed tags (${Object.values(tags).join()})`,
    ),
    'create table other using typed (t0) tags (false)',
    put('p', [0, 10]),
    put('q', [0, 20]),
    put('other', [0, 1]),
    streamOf(`select _wstart, sum(v) as x from typed partition by ${keys.join()} interval(1h)`),
  );
  await site.run('drop table p', put('other', [0.5, 2]));
  expect(await site.rows(RESULTS)).toEqual([[3], [30]]);
});

test.each(["cast(info->'site' as varchar(9))", "info->'site'", 'info'])(
  'a JSON tag finds its partition by %s',
  async (key) => {
    const site = await openSite();
    await site.run(
      'create table j (ts timestamp, v int) tags (info json)',
      `create table p using j tags ('{"site":"n"}') q using j tags ('{"site":"n"}') other using j tags ('{"site":1}')`,
      put('p', [0, 10]),
      put('q', [0, 20]),
      put('other', [0, 1]),
      streamOf(`select _wstart, sum(v) as x from j partition by ${key} interval(1h)`),
    );
    await site.run('drop table p', put('other', [0.5, 2]));
    expect(await site.rows(RESULTS)).toEqual([[3], [30]]);
  },
);

test.each([
  ['g = 1', 3],
  ["tbname in ('a', 'c')", 33],
  ['g = 1 or v > 0', 51],
])('a table counts only if where %s may read it', async (condition, sum) => {
  const site = await openThreeTables();
  await site.run(sums(`where ${condition} interval(1h)`));
  await site.run('drop table b', put('a', [0.2, 2]));
  expect(await site.rows(RESULTS)).toEqual([[sum]]);
});

test.each(['alter table b set tag g = 3', "update m set g = null where tbname = 'b'"])(
  'after %s, a drop concerns the former partition too',
  async (retag) => {
    const site = await openThreeTables();
    await site.run(sums('partition by g interval(1h)'));
    await site.run(retag);
    expect((await site.health()).error).toContain('under the former value; recalculate');
    await site.restart();
    await site.run('drop table b', put('a', [0.2, 2]));
    expect(await site.rows(RESULTS)).toEqual([[3], [50]]);
  },
);

test.each(['g', 'tbname'])(
  'more drops than the list holds leave the other partitions by %s',
  async (key) => {
    const site = await openSite();
    const junk = Array.from({ length: 1100 }, (_, i) => `junk${i}`);
    await site.rows(
      `insert into ${junk.map((name) => `${name} using m tags (2) (ts, v) values (${hour(0)}, 10)`).join(' ')}`,
    );
    await site.run(put('a', [0, 1]), sums(`partition by ${key} interval(1h)`));
    await site.run(`drop table ${junk.join()}`, put('a', [0.2, 2]));
    expect(await site.rows('select sum(x) from r group by g order by g')).toEqual([[3], [11_000]]);
  },
);
