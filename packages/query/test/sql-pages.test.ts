/** The examples of the pages under docs, in order, on an empty server. */
import { ManualRest } from '@tdnode/testcluster';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readExamples } from './sql-examples.ts';

/** The pages of a group share their sample data. */
const PAGE_GROUPS = [
  ['start/data-model.md'],
  ['write/insert.md'],
  ['write/corrections.md'],
  ['query/select.md', 'query/windows.md', 'query/joins.md'],
  ['query/views.md'],
  ['automate/topics.md'],
  ['reference/statements.md'],
  ['reference/types.md'],
  ['reference/database-options.md'],
  ['reference/differences.md'],
];

describe.for(PAGE_GROUPS)('%s', (pages) => {
  let server: ManualRest;
  beforeAll(async () => {
    server = await ManualRest.open();
  });
  afterAll(() => server.close());

  test.each(pages.flatMap(readExamples))('$sql', async ({ sql, url, answer }) => {
    const got = await server.sql(sql, url);
    const error = /^error (\d+)$/.exec(answer[0] ?? '');
    if (error !== null) {
      expect(got).toMatchObject({ status: 'error', code: Number(error[1]) });
      return;
    }
    expect(got).toMatchObject({ status: 'succ' });
    const rows = got.data?.map((row) => JSON.stringify(row)).sort();
    if (answer.length > 0) expect(rows).toEqual([...answer].sort());
  });
});
