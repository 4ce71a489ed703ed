/** The examples of the pages under docs, in order, on an empty server. */
import { ManualRest } from '@tdnode/testcluster';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { guideRow, readExamples } from './sql-examples.ts';

/** The pages of a group share their sample data. */
const GUIDE_GROUPS = [
  ['start/data-model.md'],
  ['write/insert.md'],
  ['write/corrections.md'],
  ['query/select.md', 'query/windows.md', 'query/joins.md'],
  ['query/views.md'],
  ['query/pivot.md'],
  ['automate/topics.md'],
];

const REFERENCE_PAGES = [
  'reference/statements.md',
  'reference/types.md',
  'reference/database-options.md',
  'reference/differences.md',
];

/** A guide is written for dialect 3, and must also hold for a reader whose server has the default. */
const runs = [
  ...GUIDE_GROUPS.flatMap((pages) =>
    [2, 3].map((sqlDialect) => ({ pages, sqlDialect, format: guideRow })),
  ),
  ...REFERENCE_PAGES.map((page) => ({
    pages: [page],
    sqlDialect: 2,
    format: (row: unknown) => JSON.stringify(row),
  })),
];

describe.each(runs)('$pages in dialect $sqlDialect', ({ pages, sqlDialect, format }) => {
  let server: ManualRest;
  beforeAll(async () => {
    server = await ManualRest.open({ sqlDialect });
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
    const rows = got.data?.map(format).sort();
    if (answer.length > 0) expect(rows).toEqual([...answer].sort());
  });
});
