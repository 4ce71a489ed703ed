/** The examples of the pages under docs/sql, in order, on an empty server. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { startTaosd, type Taosd } from '../harness.ts';
import { readExamples } from '../sql-examples.ts';

let taosd: Taosd;
beforeAll(async () => {
  taosd = await startTaosd({});
});
afterAll(() => taosd.dispose());

const pages = [
  'statements.md',
  'queries.md',
  'differences.md',
  'data-model.md',
  'database-options.md',
  'subscriptions.md',
  'views.md',
];
const examples = pages.flatMap(readExamples);

test.each(examples)('$sql', async ({ sql, url, answer }) => {
  const got = await taosd.sql(sql, url);
  const error = /^error (\d+)$/.exec(answer[0] ?? '');
  if (error !== null) {
    expect(got).toMatchObject({ status: 'error', code: Number(error[1]) });
    return;
  }
  expect(got).toMatchObject({ status: 'succ' });
  const rows = got.data?.map((row) => JSON.stringify(row)).sort();
  if (answer.length > 0) expect(rows).toEqual([...answer].sort());
});
