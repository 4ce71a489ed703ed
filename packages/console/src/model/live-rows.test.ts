/** The buffer of a subscription keeps exactly its newest rows, and `subscribe` becomes the right request. */
import { timeZone } from '@tdnode/common';
import { expect, test } from 'vitest';
import { verbOf } from './first-tokens.ts';
import { LiveRows, MAX_LIVE_ROWS, type ColumnMeta } from './live-rows.ts';
import { liveSourceOf } from './live-source.ts';

const META: ColumnMeta = [
  ['n', 5, 8],
  ['s', 8, 20],
];

function line(rows: readonly string[], meta = META): string {
  const head = `{"type":"rows","column_meta":${JSON.stringify(meta)}`;
  return `${head},"data":[${rows.join(',')}],"rows":${rows.length}}`;
}

function textsOf(live: LiveRows, row: number): string[] {
  return live.table(timeZone('UTC')).columns.map((column) => column.textAt(row));
}

test('only the newest rows are kept, with their exact values', () => {
  const live = new LiveRows(META);
  expect(live.table(timeZone('UTC'))).toMatchObject({
    rows: 0,
    columns: [{ name: 'n' }, { name: 's' }],
  });
  for (let from = 0; from < 21_000; from += 3000)
    live.add(line(Array.from({ length: 3000 }, (_, i) => `[${from + i},"r${from + i}"]`)));
  live.add(line(['[9007199254740993,"]:,\\"data\\":["]']));
  expect([live.received, live.table(timeZone('UTC')).rows]).toEqual([21_001, MAX_LIVE_ROWS]);
  expect(textsOf(live, 0)).toEqual(['11001', 'r11001']);
  expect(textsOf(live, MAX_LIVE_ROWS - 1)).toEqual(['9007199254740993', ']:,"data":[']);
});

test('wide rows are dropped earlier, and new columns replace the old rows', () => {
  const live = new LiveRows(META);
  for (let i = 0; i < 30; i++) live.add(line([`[${i},"${'x'.repeat(1_000_000)}"]`]));
  expect(live.table(timeZone('UTC')).rows).toBe(19);
  live.add(line(['[7]'], [['v', 4, 4]]));
  expect([live.table(timeZone('UTC')).rows, textsOf(live, 0)]).toEqual([1, ['7']]);
});

test.for([
  ['SUBSCRIBE TOPIC Hot;', { topic: 'hot', from: 'latest' }, ''],
  ['-- all\nsubscribe topic `A``b` from Earliest', { topic: 'A`b', from: 'earliest' }, ''],
  ['/**/ subscribe select 1', {}, `${' '.repeat(15)}select 1`],
] as const)('%j is a request', ([sql, parameters, body]) => {
  expect(verbOf(sql)).toBe('subscribe');
  expect(liveSourceOf(sql, 'usage')).toEqual({ parameters, body });
});

test.for(['subscribe topic', 'subscribe topic t from now', 'subscribe topic t from latest x'])(
  '%j is refused',
  (sql) => {
    expect(() => liveSourceOf(sql, 'usage')).toThrow('usage');
  },
);
