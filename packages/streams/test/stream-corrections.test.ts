/** Changes of the source after which a stream must equal its select again. */
import { describe, expect, test } from 'vitest';
import { hour, openSite, put, streamOf } from './stream-site.ts';

const ROWS = [put('a', [0, 5], [0.1, 99], [0.2, 7], [2, 1]), put('b', [0.1, 3], [2, 4], [4, 8])];

describe.each([
  'm interval(1h)',
  'a interval(1h)',
  'm partition by tbname interval(1h)',
  'm partition by g interval(1h)',
  'm partition by tbname session(ts, 10m)',
])('from %s', (source) => {
  const select = `select _wstart, sum(v) as x from ${source}`;

  test.each(['a where', 'm where', 'm where g = 1 and'])(
    'a delete from %s one time is a correction',
    async (target) => {
      const site = await openSite();
      await site.run(...ROWS, streamOf(select));
      await site.run(...[0.1, 2].map((at) => `delete from ${target} ts = ${hour(at)}`));
      await site.expectSame('select _c0, x from r', select);
    },
  );
});

test.each(['session(ts, 10m)', 'state_window(v)'])(
  'after set tag, %s counts each row once',
  async (window) => {
    const site = await openSite();
    const select = `select _wstart, sum(v) as x, g from m partition by g ${window}`;
    await site.run(put('a', [0, 1], [1, 2]), put('b', [0.1, 8]), streamOf(select));
    for (const g of [3, 2, 1]) {
      await site.run(`alter table a set tag g = ${g}`, put('a', [10 - g, 4]));
      await site.expectSame('select _c0, x, g from r', select);
    }
    expect(await site.health()).toMatchObject({ error: null });
  },
);

test('a stream by tag lets its tables be renamed', async () => {
  const site = await openSite();
  const select = 'select _wstart, sum(v) as x from m partition by g interval(1h)';
  await site.run(...ROWS, streamOf(select));
  await site.run('alter table a rename to c', put('c', [0.5, 100]));
  await site.expectSame('select _c0, x from r', select);
});
