/** The examples of the pages under docs, in order, on an empty server. */
import { ManualRest } from '@tdnode/testcluster';
import { USERS_DEFAULTS, until, type SqlResponse } from '@tdnode/testkit';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { readExamples, tableOf, type Example } from './sql-examples.ts';

/** The pages of a group share their sample data. */
const GUIDE_GROUPS = [
  ['start/data-model.md'],
  ['write/insert.md'],
  ['write/corrections.md'],
  ['query/select.md', 'query/windows.md', 'query/joins.md'],
  ['query/views.md'],
  ['query/pivot.md'],
  ['query/cookbook.md'],
  ['automate/topics.md'],
  ['automate/retention.md'],
  ['automate/rollups.md'],
  ['automate/continuous-queries.md'],
];

const REFERENCE_PAGES = [
  'reference/statements.md',
  'reference/types.md',
  'reference/database-options.md',
  'reference/differences.md',
];

/** A guide must hold in the shell and over REST, which have dialect 2, and in the console's dialect 3. */
const runs = [
  ...GUIDE_GROUPS.flatMap((pages) => [2, 3].map((sqlDialect) => ({ pages, sqlDialect }))),
  ...REFERENCE_PAGES.map((page) => ({ pages: [page], sqlDialect: 2 })),
];

function expectShown(response: SqlResponse, { shown }: Example): void {
  const status = shown.kind === 'error' ? 'error' : 'succ';
  expect(response.status, JSON.stringify(response)).toBe(status);
  switch (shown.kind) {
    case 'table':
      expect(tableOf(response)).toEqual(shown.table);
      break;
    case 'json': {
      const rows = response.data!.map((row) => JSON.stringify(row));
      expect(rows.toSorted()).toEqual(shown.rows.toSorted());
      break;
    }
    case 'affected':
      expect(response.data).toEqual([[shown.count]]);
      break;
    case 'error':
      expect(response.code).toBe(shown.code);
      break;
    case 'nothing':
      break;
  }
}

describe.each(runs)('$pages in dialect $sqlDialect', ({ pages, sqlDialect }) => {
  let server: ManualRest;
  beforeAll(async () => {
    server = await ManualRest.open({ ...USERS_DEFAULTS, sqlDialect });
  });
  afterAll(() => server.close());

  test.each(pages.flatMap(readExamples))('$sql', async (example) => {
    const check = async (): Promise<void> => {
      if (example.isDelayed) await server.advance(1000);
      expectShown(await server.sql(example.sql, example.url), example);
    };
    await (example.isDelayed ? until(check) : check());
  });
});

/** A table that is no longer directly below its block would otherwise go unchecked. */
test.each(GUIDE_GROUPS.flat())('%s shows the result of each query as a table', (page) => {
  const queries = readExamples(page).filter(({ sql }) => /^(?:select|with) /u.test(sql));
  const others = queries.filter(({ shown }) => shown.kind !== 'table' && shown.kind !== 'error');
  expect(others).toEqual([]);
});
