/** The parts of a response join to the JSON that InfluxDB writes, in each style. */
import { expect, test } from 'vitest';
import { resultsJson } from './results-json.ts';

async function* result(...parts) {
  yield* parts;
}
const columns = ['time', 'v'];
const results = () => [
  result(
    { head: { name: 'm', tags: { h: '[a],{b}:"' }, columns }, rows: '[1,"x,y"]' },
    { head: undefined, rows: '[2,null]' },
    { head: { columns }, rows: '' },
  ),
  result({ error: 'no' }),
  result({ warning: 'careful' }),
  result({ head: { columns }, rows: '[1,2]' }, { error: 'late' }),
];
const expected = [
  {
    statement_id: 0,
    series: [
      {
        name: 'm',
        tags: { h: '[a],{b}:"' },
        columns: ['time', 'v'],
        values: [
          [1, 'x,y'],
          [2, null],
        ],
      },
      { columns: ['time', 'v'], values: [] },
    ],
  },
  { statement_id: 1, error: 'no' },
  { statement_id: 2, messages: [{ level: 'warning', text: 'careful' }] },
  { statement_id: 3, series: [{ columns, values: [[1, 2]] }], error: 'late' },
];

test.each([
  ['plain', `${JSON.stringify({ results: expected })}\n`],
  ['pretty', `${JSON.stringify({ results: expected }, undefined, 4)}\n`],
  ['chunked', expected.map((one) => `${JSON.stringify({ results: [one] })}\n`).join('')],
])('%s', async (style, text) => {
  let written = '';
  for await (const part of resultsJson(results(), style)) written += part;
  expect(written).toBe(text);
});
