/** What happens to a successor while an undo merges it, or between an interrupted undo and the next. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { Dice, isFull } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { CREATE, open, put } from './successor-site.ts';

const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 200 : 24));
const FIRST_SEED = Number(process.env['TDNODE_SEED'] ?? 0);
const TIMES = 20;

const fail = () => Promise.reject(new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL));

/** The dropped table has the times 1 to 3, and its successor 2 and 4. */
async function openOverlap() {
  const site = await open();
  const { root, undoWith, drop } = site;
  await root.run(CREATE, put("(1, 1, 'old') (2, 2, 'old') (3, 3, 'old')"));
  const undo = await drop();
  await root.run(put("(2, 20, 'new') (4, 40, 'new')"));
  return {
    ...site,
    undo,
    values: async (table = 'm') => (await root.run(`select kw from ${table} order by ts`)).flat(),
    interrupt: (call = 'replaceSuccessors') =>
      expect(undoWith(() => ({ [call]: fail }), undo)).rejects.toThrow(TaosError),
  };
}

function drawRows(dice, base) {
  const from = 1 + dice.below(TIMES);
  const times = Array.from({ length: TIMES }, (_, i) => i + 1);
  const drawn = times.filter((ts) => ts === from || (ts > from && dice.oneIn(2)));
  return new Map(
    drawn.map((ts) => [ts, { kw: base + ts, note: dice.oneIn(2) ? null : `n${base}` }]),
  );
}

const valuesOf = (rows) =>
  Array.from(rows, ([ts, { kw, note }]) => `(${ts}, ${kw}, ${note && `'${note}'`})`).join('');

/** A statement, and what it does to the rows that the successor shows. */
function drawChange(dice) {
  const table = dice.pick(['a', 'm']);
  const from = 1 + dice.below(TIMES);
  const range = `ts between ${from} and ${from + 3}`;
  const inRange = (rows) => [...rows.keys()].filter((ts) => ts >= from && ts <= from + 3);
  const erase = (rows) => inRange(rows).forEach((ts) => rows.delete(ts));
  return dice.pick([
    { text: `delete from a where ${range}`, apply: erase },
    { text: `delete from m where ${range} and meter = 'a'`, apply: erase },
    { text: `delete from ${table} where ${range} and kw > 0`, apply: erase },
    { text: 'delete from a', apply: (rows) => rows.clear() },
    {
      text: `update ${table} set note = null where ${range}`,
      apply: (rows) => inRange(rows).forEach((ts) => (rows.get(ts).note = null)),
    },
    {
      text: `insert or replace into a values (${from}, 999, 'last')`,
      apply: (rows) => rows.set(from, { kw: 999, note: 'last' }),
    },
  ]);
}

test.each(Array.from({ length: CASES }, (_, i) => FIRST_SEED + i))(
  'changes to a successor outlast its merge, with seed %i',
  async (seed) => {
    const dice = new Dice(seed);
    const update = seed % 3;
    const { root, undoWith, restart, drop } = await open();
    const [own, shown] = [drawRows(dice, 100), drawRows(dice, 200)];
    await root.run(`alter database d update ${update}`, put(valuesOf(own)));
    const undo = await drop();
    await root.run(put(valuesOf(shown)));
    // Each attempt first brings back the dropped table's rows from the successor's first time on.
    const bringBackFrom = (first) => {
      for (const [ts, row] of [...own].filter(([time]) => time >= first)) {
        const newer = shown.get(ts);
        if (newer === undefined) shown.set(ts, row);
        else if (update === 2) newer.note ??= row.note;
        own.delete(ts);
      }
    };
    const change = async () => {
      bringBackFrom(Math.min(...shown.keys()));
      if (dice.oneIn(3)) await root.run('flush database d');
      const { text, apply } = drawChange(dice);
      await root.run(text);
      apply(shown);
    };
    for (let attempts = dice.below(3); attempts > 0; attempts--) {
      const call = dice.pick(['sealSuccessors', 'replaceSuccessors']);
      await expect(undoWith(() => ({ [call]: fail }), undo)).rejects.toThrow(TaosError);
      if (dice.oneIn(2)) await restart('kill');
      await change();
    }
    let changing;
    await undoWith(
      (real) => ({
        async sealSuccessors(request) {
          await (changing ??= change());
          return real.sealSuccessors(request);
        },
      }),
      undo,
    );
    bringBackFrom(-Infinity);
    const expected = [...shown].toSorted(([a], [b]) => a - b);
    expect(
      await root.run('select tbname, cast(ts as bigint), kw, note from m order by ts'),
    ).toEqual(expected.map(([ts, { kw, note }]) => ['a', ts, kw, note]));
  },
);

test.each([0, 1, 2])(
  "a successor's dropped column returns after a merge, under update %i",
  async (update) => {
    const { root, undo } = await openOverlap();
    await root.run(`alter database d update ${update}`, 'alter stable m drop column note');
    await root.run(undo, 'flush database d', 'compact database d', 'undo last');
    expect((await root.run('select note from a')).flat()).toEqual(['old', 'new', 'old', 'new']);
  },
);

test('a column that returns during the merge has all its values', async () => {
  const { root, undo, undoWith } = await openOverlap();
  await root.run('alter stable m drop column note');
  let returning;
  await undoWith(
    (real) => ({
      async clearCopies(request) {
        await (returning ??= root.run('undo last'));
        return real.clearCopies(request);
      },
    }),
    undo,
  );
  expect((await root.run('select note from a')).flat()).toEqual(['old', 'new', 'old', 'new']);
});

test('a delete from the supertable is not held back by the seal, and stays', async () => {
  const { root, undo, undoWith, values } = await openOverlap();
  let step = 'copying';
  await undoWith(
    (real) => ({
      async sealSuccessors(request) {
        if (step === 'copying') await root.run(put('(5, 50, null)'));
        if (step === 'copying') step = 'sealed';
        return real.sealSuccessors(request);
      },
      async checkMerge(request) {
        // The second check under the seal comes between the read of the new row and its write.
        if (step === 'read') await root.run('delete from m where ts >= 4');
        step = { sealed: 'read', read: 'deleted' }[step] ?? step;
        return real.checkMerge(request);
      },
    }),
    undo,
  );
  expect([step, await values()]).toEqual(['deleted', [1, 20, 3]]);
});

test.each([
  'delete from a where ts = 4',
  'delete from a where kw = 40',
  'update a set kw = null where ts = 4',
])('%s waits for the seal, and then changes the merged table', async (text) => {
  const { cluster, root, undo, undoWith, values } = await openOverlap();
  let changing: Promise<unknown> | undefined;
  await undoWith(
    (real) => ({
      async replaceSuccessors(request) {
        changing = root.ask(text);
        await cluster.advance(500);
        return real.replaceSuccessors(request);
      },
    }),
    undo,
  );
  expect(await changing).toMatchObject({ error: '', rows: [[1]] });
  expect((await values()).filter((kw) => kw !== null)).toEqual([1, 20, 3]);
});

test('a purged successor leaves no rows in the table that it was being merged into', async () => {
  const { root, undo, interrupt, values } = await openOverlap();
  await interrupt();
  expect(await values()).toEqual([20, 3, 40]);
  await root.run('drop table a');
  expect((await root.ask(undo)).warning).toContain(
    '1 tables, such as a, are back without their later rows',
  );
  expect(await values()).toEqual([1]);
});

test('an undrop after an interrupted undo gives each row to one table', async () => {
  const { root, interrupt, values } = await openOverlap();
  await interrupt('sealSuccessors');
  await root.run('undrop table a as b');
  expect([await values('b'), await values('a')]).toEqual([[1], [20, 3, 40]]);
});

test('a late row that arrives before the seal needs no second attempt', async () => {
  const { root, undo, undoWith, values } = await openOverlap();
  let seals = 0;
  await undoWith(
    (real) => ({
      async sealSuccessors(request) {
        if (seals++ === 0) await root.run(put('(0, 0, null)'));
        return real.sealSuccessors(request);
      },
    }),
    undo,
  );
  expect([seals, await values()]).toEqual([1, [0, 1, 20, 3, 40]]);
});

test.each(['clearCopies', 'sealSuccessors', 'replaceSuccessors'])(
  'an undo that waits at %s cannot finish once a later one has emptied its copies',
  async (call) => {
    const { root, undo, undoWith, values } = await openOverlap();
    let overtaking;
    const failsAfterClearing = (real) => ({
      clearCopies: (request) => real.clearCopies(request).then(fail),
    });
    const first = undoWith(
      (real) => ({
        async [call](request) {
          await (overtaking ??= expect(undoWith(failsAfterClearing, undo)).rejects.toThrow(
            TaosError,
          ));
          return real[call](request);
        },
      }),
      undo,
    );
    // A refused commit makes it begin a new attempt. At any earlier step it gives up.
    if (call !== 'replaceSuccessors') {
      const detail = expect.stringContaining('has taken over');
      await expect(first).rejects.toMatchObject({ detail });
      await root.run(undo);
    } else await first;
    expect(await values()).toEqual([1, 20, 3, 40]);
    expect(await root.run('show tables')).toHaveLength(1);
  },
);
