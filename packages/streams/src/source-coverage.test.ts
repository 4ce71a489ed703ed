/** The bounds of "Incomplete sources" in docs/automate/continuous-queries.md. */
import { NEW_STREAM_SOURCE, NOT_DROPPED, WHOLE_SOURCE } from '@tdnode/contracts';
import { MIN_TIME } from '@tdnode/query';
import { expect, test } from 'vitest';
import { tumbling } from '../test/tumbling.ts';
import { SourceCoverage } from './source-coverage.ts';

const HOUR = 3_600_000;
const STARTS = [0, 10, 20, 30, 40];

/** By default, a query with `partition by` and windows of 10 ms, whose source has lost nothing. */
async function open({ losses = [], plan = {}, rollup, ...times }) {
  const expiry = { cutoff: 0, removedBefore: MIN_TIME, ...times };
  const stored = { ...NEW_STREAM_SOURCE, losses };
  const feed = {
    streamSource: async () => stored,
    updateSource: async ({ heldFrom }) => Object.assign(stored, { heldFrom }),
  };
  const parts = {
    definition: { db: 'd', uid: 1, rollup },
    plan: { windows: tumbling(10), partitions: { kind: 'table' }, looksBack: false, ...plan },
    table: { childTables: { names: { childOf: (table) => `r_${table}` } } },
    planEnvironment: { precision: 'ms' },
    host: { environment: { mnode: { feed } } },
  };
  const coverage = await SourceCoverage.open({ parts }, { expiry: async () => ({ ...expiry }) });
  return { coverage, stored, expiry };
}

/** Those of `STARTS` whose results stay, for the tables `a` and `b`. */
async function incompleteOf(options: object): Promise<number[][]> {
  const { coverage } = await open(options);
  const piece = { from: 0, end: 50, rowsEnd: 50 };
  const isIncomplete = await coverage.findIncomplete(piece, new AbortController().signal);
  return ['a', 'b'].map((table) => STARTS.filter((start) => isIncomplete(table, start)));
}

const lossOf = (table: string, from: number, to: number, at = 1000) => ({
  table,
  from,
  to,
  at,
  dropId: NOT_DROPPED,
});

test.each([
  [10, 29, 1000, [10, 20]],
  [9, 30, 1000, [0, 10, 20, 30]],
  [9.001, 29.999, 1000, [10, 20]],
  [14.001, 14.999, 1000, []],
  [-5, 0, 1000, [0]],
  [49, 60, 1000, [40]],
  [10, 49, 30, [10, 20]],
  [10, 49, 29, [10]],
])('a loss from %d to %d at the time %d protects the windows %j', async (from, to, at, starts) => {
  expect(await incompleteOf({ losses: [lossOf('a', from, to, at)] })).toEqual([starts, []]);
});

test('a loss concerns all tables if it is of the whole source, or the query has no partitions', async () => {
  expect(await incompleteOf({ losses: [lossOf(WHOLE_SOURCE, 10, 19)] })).toEqual([[10], [10]]);
  const losses = [lossOf('a', 10, 19), lossOf('b', 30, 39)];
  expect((await incompleteOf({ losses, plan: { partitions: undefined } }))[0]).toEqual([10, 30]);
});

test.each([
  [{ removedBefore: 20 }, [0, 10]],
  [{ removedBefore: 21 }, [0, 10, 20]],
  [{ cutoff: 40 }, []],
  [{ removedBefore: 21, plan: { from: 21 } }, []],
  [{ removedBefore: 21, plan: { from: 20 } }, [0, 10, 20]],
  [{ removedBefore: 10, rollup: { sourceFrom: 20 } }, [0, 10]],
])('expiry with %j protects the windows %j', async (options, starts) => {
  expect(await incompleteOf(options)).toEqual([starts, starts]);
});

test('a removal during the read of hidden rows is noticed', async () => {
  const { coverage, expiry } = await open({ cutoff: 30 });
  expiry.removedBefore = 25;
  expect(await coverage.confirmWholeFrom({ from: 20, end: 50, rowsEnd: 50 })).toBe(30);
});

test.each([
  ['its oldest pending window', { pending: 30 }, 24],
  ['the window of the cut-off, which can receive late rows', {}, 96],
  ['the oldest result that is kept', { oldestKept: 150 }, 144],
  ['the window before, with increase', { looksBack: true }, 72],
])(
  'a query holds the rows from %s',
  async (_, { pending = 240, oldestKept = 0, ...plan }, hours) => {
    const windows = tumbling(24 * HOUR);
    const { coverage, stored } = await open({ cutoff: 100 * HOUR, plan: { windows, ...plan } });
    await coverage.hold(pending * HOUR, oldestKept * HOUR);
    expect(stored.heldFrom).toBe(hours * HOUR);
  },
);

test('under a size limit, a query with sliding windows holds no closed one', async () => {
  const windows = { ...tumbling(10), first: (time: number) => time - (time % 10) - 10 };
  const { coverage, stored } = await open({ hasSizeLimit: true, plan: { windows } });
  await coverage.hold(240, 0);
  expect(stored.heldFrom).toBe(240);
});
