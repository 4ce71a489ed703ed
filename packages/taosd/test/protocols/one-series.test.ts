/** HTTP workers, each of which caches the tables of series, follow changes of tags and tables. */
import { test } from 'vitest';
import { createDatabase, expectOneTablePerSeries } from '../../../protocols/test/series-writers.ts';
import { taosd } from '../shared-server.ts';

test('writes through two HTTP workers fill one table per series', async () => {
  await createDatabase(taosd, 'one_series');
  await expectOneTablePerSeries([taosd], 'one_series');
});
