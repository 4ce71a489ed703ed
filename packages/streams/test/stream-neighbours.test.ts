/** `twa` and `elapsed` read the rows next to their window, in a stream as in its select. */
import { expect, test } from 'vitest';
import { hour, openSite, put, streamOf } from './stream-site.ts';

test.each([
  [3, 'ms', 'm partition by tbname interval(1h)'],
  [2, 'ms', 'm partition by tbname interval(1h)'],
  [2, 'us', 'a interval(1h)'],
  [3, 'ns', 'm where v < 500 partition by tbname interval(1h)'],
  [3.3, 'ms', 'm partition by g interval(1h)'],
  [3.3, 'ms', 'a interval(2h) sliding(1h)'],
])('dialect %s, in %s, from %s', async (sqlDialect, precision, source) => {
  const site = await openSite(`precision '${precision}'`, { sqlDialect });
  const select = `select _wstart, twa(v) as x, elapsed(ts, 1m) as e, twa(v * 2) as y from ${source}`;
  await site.run(
    put('a', [0, 0], [0.5, 0], [1, 100], [1.5, 100], [2.5, null], [200.5, 0]),
    put('b', [0.5, 1], [199.5, 2], [200.25, 4], [201.5, 8]),
  );
  for (const change of [
    streamOf(select),
    put('a', [100.5, 30]),
    put('a', [250.5, 7], [200.75, 9]),
    `update a set v = 900 where ts = ${hour(100.5)}`,
    `update a set v = null where ts = ${hour(100.5)}`,
    'delete from m where v = 7',
    `delete from m where ts = ${hour(0.5)}`,
  ]) {
    await site.run(change);
    expect(await site.health()).toMatchObject({ error: '' });
    await site.expectSame('select _c0, x, e, y from r', select);
  }
});

test('a neighbour gives no result to history that the stream leaves out', async () => {
  const site = await openSite();
  await site.run(
    put('a', [0.5, 0]),
    'create stream r into r as select twa(v) as x from a interval(1h)',
  );
  await site.run(put('a', [1.5, 100]));
  expect(await site.rows('select x from r')).toEqual([[75]]);
});
