/** A value that makes a stream's select fail concerns only its own partition and windows. */
import { expect, test } from 'vitest';
import { hour, openSite, put, streamOf } from './stream-site.ts';

/** Its cube overflows a BIGINT. */
const HUGE = 2_000_000_000;
const FIRST_HOUR = "'2020-09-01 00:00:00.000' to '2020-09-01 01:00:00.000'";
const HALF_PAST = "'2020-09-01 00:30:00.000' to '2020-09-01 00:30:00.000'";

test.each([
  ['partition by tbname interval(1h)', [1, 8, 27, 64], `${FIRST_HOUR} of table b: `],
  ['partition by g interval(1h)', [1, 8, 27, 64], `${FIRST_HOUR} of table r_`],
  ['partition by s interval(1h)', [8, 27, 64], `${FIRST_HOUR}: `],
  ['interval(1h)', [8, 27, 64], `${FIRST_HOUR}: `],
  ['partition by tbname session(ts, 5m)', [1, 8, 27, 64], `${HALF_PAST} of table b: `],
  ['partition by g session(ts, 5m)', [1, 8, 27, 64], `${HALF_PAST} of table r_`],
  ['session(ts, 5m)', [1, 8, 27, 64], `${HALF_PAST}: `],
  ['partition by tbname state_window(v)', [1, 8, 27, 64], `${HALF_PAST} of table b: `],
])('%s', async (clauses, sound, place) => {
  const site = await openSite();
  const select = `select _wstart, sum(v * v * v) as x from m ${clauses}`;
  await site.run(put('a', [0, 1], [2, 3]), put('b', [0.5, HUGE], [1, 2]), streamOf(select));
  await site.restart();
  await site.run(put('a', [3, 4]));
  expect((await site.rows('select x from r order by x')).flat()).toEqual(sound);
  expect(await site.health()).toEqual({ status: 'failing', error: expect.stringContaining(place) });
  await site.run(`update b set v = 5 where v = ${HUGE}`);
  await site.expectSame('select _c0, x from r', select);
  expect(await site.health()).toMatchObject({ status: 'running' });
});

test('a window keeps its result while a late row makes it fail', async () => {
  const site = await openSite();
  const select = 'select sum(v * v * v) as x from m partition by tbname interval(1h)';
  await site.run(put('a', [0, 1]), put('b', [0, 2]), `create table r as ${select}`);
  await site.run(put('a', [0.5, 1]), put('b', [0.5, HUGE]));
  expect(await site.rows('select x from r order by x')).toEqual([[2], [8]]);
});

test.each(['interval(1h)', 'session(ts, 5m)'])(
  'a condition that fails in one table leaves the others: %s',
  async (window) => {
    const site = await openSite();
    const select = `select _wstart, sum(v) as x from m where v * v * v > 0 partition by tbname ${window}`;
    await site.run(put('a', [1, 1]), put('b', [0, HUGE]), streamOf(select));
    await site.run(put('a', [50, 4]), put('b', [49, HUGE]));
    expect(await site.rows('select x from r_a')).toEqual([[1], [4]]);
    expect(await site.health()).toEqual({
      status: 'failing',
      error: expect.stringContaining('of table b'),
    });
    await site.run(`update b set v = 5 where v = ${HUGE}`);
    await site.expectSame('select _c0, x from r', select);
  },
);

test.each([
  { whole: 'is stored', late: 1, results: [7] },
  // The first session keeps its earlier result until the value is corrected.
  { whole: 'fails', late: HUGE, results: [1] },
])(
  'late rows join four sessions, and no part is stored if the whole $whole',
  async ({ late, results }) => {
    const site = await openSite();
    const select =
      'select _wstart, sum(v * v * v) as x from m partition by tbname session(ts, 65m)';
    await site.run(put('a', [0, 1], [2, 1], [4, 1], [6, 1]), streamOf(select));
    // Each is a change of its own, and the cut around the first one ends at hour 4.
    await site.run(put('a', [1, 1], [3, 1], [5, late]));
    expect((await site.rows('select x from r')).flat()).toEqual(results);
  },
);

test('a stored stream with twa leaves out a partition that mixes tables, and says so', async () => {
  const site = await openSite();
  const stream = streamOf('select _wstart, twa(v) as x from m partition by s interval(1h)');
  await expect(site.rows(stream)).rejects.toThrow('several tables');
  await site.run(
    `insert into a (ts, v, s) values (${hour(0)}, 1, 'own') (${hour(1)}, 2, 'both')`,
    `insert into b (ts, v, s) values (${hour(1.5)}, 900, 'both')`,
    `restore statement as ${stream}`,
  );
  expect(await site.rows('select x from r')).toEqual([[1]]);
  const error = expect.stringContaining('partition by tbname');
  expect(await site.health()).toEqual({ status: 'failing', error });
});

test('dialect 2 subtracts long integers before it rounds', async () => {
  const site = await openSite('', { sqlDialect: 2 });
  await site.run(
    'create table wide (ts timestamp, n bigint)',
    `insert into wide values (${hour(0)}, 1700000000123456700) (${hour(0.5)}, 1700000000123456789)`,
    'create table r as select last(n) - first(n) as x from wide interval(1h)',
  );
  expect(await site.rows('select x from r')).toEqual([[89]]);
});

test.each([
  ['tinyint', 'sum(v)', 'TINYINT', [5, 7]],
  ['float', 'sum(v) * 1e36', 'FLOAT', [expect.any(Number), expect.any(Number)]],
  ['nchar(2)', 'sum(v)', 'NCHAR(2)', ['5', '7']],
  ['int', "concat(cast(sum(v) as varchar), if(sum(v) > 99, ' kW', ''))", 'INT', [5, 7]],
])('a result that does not fit a column of %s fails its window', async (type, x, named, sound) => {
  const site = await openSite();
  await site.run(
    `create stable r (ts timestamp, x ${type}) tags (g int)`,
    put('a', [0, 5]),
    put('b', [0, 1000], [1, 7]),
    streamOf(`select _wstart, ${x} from m partition by g interval(1h)`),
  );
  expect((await site.rows('select x from r order by ts')).flat()).toEqual(sound);
  const error = expect.stringContaining(`does not fit x, which is ${named}`);
  expect(await site.health()).toEqual({ status: 'failing', error });
});

test.each(['g * 100 k', 'tbname, g * 100 k'])(
  'a key that does not fit its tag fails its partition: %s',
  async (keys) => {
    const site = await openSite();
    await site.run(
      'create stable r (ts timestamp, x bigint) tags (k tinyint)',
      put('a', [0, 5]),
      put('b', [0, 7]),
      streamOf(`select _wstart, sum(v) from m partition by ${keys} interval(1h)`),
    );
    await site.restart();
    await site.run(put('a', [1, 6]));
    expect(await site.rows('select x, k from r order by ts')).toEqual([
      [5, 100],
      [6, 100],
    ]);
    const error = expect.stringContaining('does not fit k');
    expect(await site.health()).toEqual({ status: 'failing', error });
  },
);

test('a tag is widened for longer keys, so that their results stay apart', async () => {
  const site = await openSite();
  await site.run(
    'create stable r (ts timestamp, x bigint) tags (s varchar(2))',
    `insert into a (ts, v, s) values (${hour(0)}, 1, 'ab1') (${hour(0.5)}, 2, 'ab2')`,
    streamOf('select _wstart, sum(v) from m partition by s interval(1h)'),
  );
  expect(await site.rows('select s, x from r order by s')).toEqual([
    ['ab1', 1],
    ['ab2', 2],
  ]);
});
