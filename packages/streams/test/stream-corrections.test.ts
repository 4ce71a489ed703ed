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

  test.each(['a', 'm'])('late rows count after a delete from %s is undone', async (target) => {
    const site = await openSite("precision 'ns'");
    await site.run(...ROWS, streamOf(select));
    const undo = await site.change(`delete from ${target} where ts < now - 6m`);
    await site.run(put('a', [0.15, 100], [2, 6]));
    await site.restart();
    await site.run(undo, put('a', [2.1, 1000]));
    await site.expectSame('select _c0, x from r', select);
  });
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
    expect(await site.health()).toMatchObject({ error: '' });
  },
);

test('a stream by tag lets its tables be renamed', async () => {
  const site = await openSite();
  const select = 'select _wstart, sum(v) as x from m partition by g interval(1h)';
  await site.run(...ROWS, streamOf(select));
  await site.run('alter table a rename to c', put('c', [0.5, 100]));
  await site.expectSame('select _c0, x from r', select);
});

test.each([0, 12])(
  'an undo leaves the loss of an earlier delete, before %i others',
  async (others) => {
    const site = await openSite();
    await site.run(...ROWS, streamOf('select sum(v) as x from a interval(1h)'));
    await site.run(`delete from a where ts < ${hour(0.15)}`);
    const undo = await site.change(`delete from a where ts < ${hour(3)}`);
    for (let i = 0; i < others; i++) {
      await site.rows(put('b', [9, 1]));
      await site.rows(`delete from m where ts > ${hour(8)}`);
    }
    await site.run(undo, put('a', [0.5, 1000]));
    expect(await site.rows('select x from r')).toEqual([[111], [1]]);
  },
);

test.each([
  ['partition by g', true],
  ['where g = 1', true],
  ['partition by tbname', false],
])('with %s, an undo of tags names the stream: %s', async (clause, isNamed) => {
  const site = await openSite();
  await site.run(...ROWS, streamOf(`select sum(v) as x from m ${clause} interval(1h)`));
  const warning = await site.warningOf(await site.change('update m set g = 1 where true'));
  expect(warning).toEqual(isNamed ? expect.stringContaining('recalculate stream d.r') : undefined);
});

test('a window that began before an undone delete catches up on what it has skipped', async () => {
  const site = await openSite();
  const select = 'select _wstart, sum(v) as x from a state_window(v >= 50)';
  await site.run(put('a', [0, 1], [1, 60], [2, 70], [9, 80]), streamOf(select));
  const undo = await site.change(`delete from a where ts > ${hour(8)}`);
  await site.run('update a set v = 2 where v = 60');
  await site.restart();
  await site.run(undo);
  await site.expectSame('select _c0, x from r', select);
});

test('two deletes that are undone leave no loss', async () => {
  const site = await openSite();
  const select = 'select _wstart, sum(v) as x from m interval(1h)';
  await site.run(...ROWS, streamOf(select));
  const undoFirst = await site.change(`delete from m where ts < ${hour(1)}`);
  await site.run(await site.change(`delete from m where ts < ${hour(3)}`));
  await site.run(undoFirst, put('a', [0.5, 100]));
  await site.expectSame('select _c0, x from r', select);
});
