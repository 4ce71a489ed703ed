/** `increase` in continuous queries, while readings come late, after long gaps, as NULL and after resets. */
import { test } from 'vitest';
import { openSite, put, streamOf } from './stream-site.ts';

test.each([
  'm interval(1h)',
  'm partition by tbname interval(1h)',
  'm partition by tbname state_window(v > 5)',
  'm partition by tbname session(ts, 90m)',
  'm partition by tbname event_window start with v > 2 end with v > 7',
  'a state_window(v > 5)',
])('%s equals its select', async (clauses) => {
  const site = await openSite();
  const select = `select _wstart, increase(v) as x from ${clauses}`;
  await site.run(
    put('a', [0, 1], [1, 3], [3, null], [4, 8], [8, 2], [12, 9]),
    put('b', [0.1, 4]),
    streamOf(select),
  );
  for (const change of [
    put('a', [13, 11]),
    put('b', [20, 9]),
    put('a', [2, 4]),
    'delete from a where v = 8',
  ]) {
    await site.run(change);
    await site.expectSame('select _c0, x from r', select);
  }
});
