import { expect, test } from 'vitest';
import { consumerGroupsOf, continuousQueriesOf, lagOf, rollupOf } from './streams.ts';
import type { Row } from './table.ts';

test('continuous queries are joined by id, and those in trouble come first', () => {
  const health = [
    { stream_id: '2:1', status: 'running', lag_ms: 0 },
    { stream_id: '2:2', status: 'running', lag_ms: 9000 },
    { stream_id: '2:3', status: 'failing', lag_ms: 5 },
  ];
  const definitions = [
    { streamId: '2:3', sql: 'c' },
    { streamId: '2:1', sql: 'a' },
  ];
  expect(
    continuousQueriesOf(health, definitions).map((row) => [row['stream_id'], row['sql']]),
  ).toEqual([
    ['2:3', 'c'],
    ['2:2', undefined],
    ['2:1', 'a'],
  ]);
});

test('the lag of a group is summed per topic, and a vgroup without a leader is named', () => {
  const row = (topic: string, vgId: number, lag: number | null): Row => ({
    topic_name: topic,
    consumer_group: 'g',
    vgroup_id: vgId,
    lag,
  });
  const groups = consumerGroupsOf([
    row('a', 2, 1),
    row('a', 3, null),
    row('b', 2, 4),
    row('b', 3, 5),
  ]);
  expect(groups.map(({ topic, vgroups }) => [topic, lagOf(vgroups)])).toEqual([
    ['b', { writes: 9, unknown: [] }],
    ['a', { writes: 1, unknown: [3] }],
  ]);
});

test.each([
  ['d.$tsma$hourly', 'd.hourly'],
  ['d.`$tsma$hourly`', 'd.hourly'],
  ['d.hourly', undefined],
  ['d.$prices', undefined],
])('the query of %s computes the rollup %s', (table, rollup) => {
  expect(rollupOf({ table_name: table })).toBe(rollup);
});
