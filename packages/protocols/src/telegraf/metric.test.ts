/** Each kind of invalid metric gets the error code observed from 2.1.2. */
import { TaosError } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { checkDatabase, readMetrics } from './metric.ts';

const good = {
  name: 'Cpu',
  timestamp: 1_572_338_860,
  tags: { zone: 2, host: 'H' },
  fields: { Used: 1 },
};
const read = (value: unknown): unknown => readMetrics(Buffer.from(JSON.stringify(value)));

function codeOf(run: () => unknown): unknown {
  try {
    return run();
  } catch (error) {
    return error instanceof TaosError ? error.code : error;
  }
}

test('a metric is a row of a table named after its tags, the host first', () => {
  const point = {
    measurement: 'cpu',
    tags: [
      ['t_host', 'H'],
      ['t_zone', '2'],
    ],
    fields: [['f_used', 1]],
    time: 1_572_338_860_000,
    table: 'cpu_h_2',
  };
  const metric = { point, name: 'Cpu', table: 'Cpu_H_2', timestamp: 1_572_338_860 };
  expect(read(good)).toEqual([metric]);
  expect(read({ metrics: [good, good] })).toEqual([metric, metric]);
});

test.each([
  [4451, { metrics: 12 }],
  [4452, { metrics: Array(1001).fill(1) }],
  [4453, []],
  [4454, { ...good, name: 1 }],
  [4455, { ...good, name: '' }],
  [4456, { ...good, name: 'a'.repeat(200) }],
  [4457, { ...good, timestamp: undefined }],
  [4458, { ...good, timestamp: '' }],
  [4459, { ...good, timestamp: -1 }],
  [4460, { ...good, tags: undefined }],
  [4461, { ...good, tags: '' }],
  [4464, { ...good, tags: { '': 'x' } }],
  [4466, { ...good, tags: { host: true } }],
  [4467, { ...good, tags: { host: '' } }],
  [4468, { ...good, tags: { zone: 'x' } }],
  [4469, { ...good, tags: { host: 'h'.repeat(200) } }],
  [4470, { ...good, fields: undefined }],
  [4471, { ...good, fields: {} }],
  [4474, { ...good, fields: { '': 1 } }],
  [4476, { ...good, fields: { a: true } }],
  [4477, { ...good, fields: { a: '' } }],
  [4478, { ...good, tags: { host: 1 } }],
])('%d', (code, value) => expect(codeOf(() => read(value))).toBe(code));

test('the database name must be present and not too long', () =>
  expect(['', 'd'.repeat(33), 'd'].map((db) => codeOf(() => checkDatabase(db)))).toEqual([
    4448,
    4449,
    undefined,
  ]));

test('arbitrary JSON yields metrics or a refusal', async () =>
  await fc.assert(
    fc.property(fc.jsonValue(), fc.constantFrom(...Object.keys(good)), (value, key) => {
      for (const one of [value, { ...good, [key]: value }])
        expect(codeOf(() => read(one))).toSatisfy(
          (answer: unknown) => Array.isArray(answer) || typeof answer === 'number',
        );
    }),
    { numRuns: 20_000, seed: 1 },
  ));

test('integers keep all their digits', () => {
  const json = `{"name":"m","timestamp":1,"tags":{"host":"h","id":9007199254740993},"fields":{"n":9007199254740995}}`;
  expect(readMetrics(Buffer.from(json))[0]!.point).toMatchObject({
    tags: [
      ['t_host', 'h'],
      ['t_id', '9007199254740993'],
    ],
    fields: [['f_n', 9_007_199_254_740_995n]],
  });
});
