/** The partial states of one vgroup skip the merge, and give what the merge of several vgroups gives. */
import { expect, test } from 'vitest';
import { plant, resultOf } from '../../../test/plant.ts';

test.each([
  'select tbname, avg(kwh), count(*) from st partition by tbname order by tbname desc',
  'select site, _wstart, min(v) from st partition by site interval(10s) order by 1, 2',
  'select site, _wstart, count(*) from st partition by site interval(10s) order by 1 desc, 2 desc',
  'select _wstart, count(*), last(kwh) from st interval(10s)',
  'select _wstart, count(*) from st interval(20s) sliding(10s) order by 1 desc limit 3',
  'select mode, _wstart, count(*) from st partition by mode interval(30s) order by 1, 2',
  'select v, site, first(ts) from st group by v, site order by 1, 2',
  'select tbname, last_row(v), last_row(ts) from st partition by tbname order by 1',
])('%s', async (sql) => {
  for (const spread of [plant(2), plant(3, 1), plant(3, 100, 'ns')]) {
    const together = { ...spread, tables: spread.tables.map((table) => ({ ...table, vgId: 2 })) };
    const expected = await resultOf(sql, spread);
    expect(expected).toContain(';');
    expect(await resultOf(sql, together)).toBe(expected);
  }
});
