/** The guides in docs from top to bottom, on an empty server of each dialect. Rows must come in the order of the page. */
import { ManualRest } from '@tdnode/testcluster';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { guideRow, readExamples } from './sql-examples.ts';

const PAGES = [
  'query/cookbook.md',
  'automate/retention.md',
  'automate/rollups.md',
  'automate/continuous-queries.md',
];

const runs = PAGES.flatMap((page) => [2, 3].map((sqlDialect) => ({ page, sqlDialect })));

describe.each(runs)('$page in dialect $sqlDialect', ({ page, sqlDialect }) => {
  let server: ManualRest;
  beforeAll(async () => {
    server = await ManualRest.open({ sqlDialect });
  });
  afterAll(() => server.close());

  test.each(readExamples(page))('$sql', async ({ sql, url, answer, isDelayed }) => {
    const check = async (): Promise<void> => {
      if (isDelayed) await server.advance(1000);
      const got = await server.sql(sql, url);
      expect(got.status, JSON.stringify(got)).toBe('succ');
      const rows = got.data!.map(guideRow);
      if (answer.length > 0 || /^(select|with) /.test(sql)) expect(rows).toEqual(answer);
    };
    await (isDelayed ? until(check) : check());
  });
});
