import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const TABLES = 6;
/** Enough for the planner to send the small side to the vgroups. */
const ROWS = 20_000;

test('a full join with a small table has each unmatched row once, with several vgroups', async () => {
  const dnode = await startDnode({ sqlDialect: 3 });
  await sql(dnode, 'create database d keep 36500 vgroups 2');
  await sql(dnode, 'create stable d.m (ts timestamp, v int) tags (g int)');
  for (let g = 0; g < TABLES; g++) {
    // Only the first row of table 1 has the value 1.
    const rows = Array.from({ length: ROWS }, (_, i) => `(${1.7e12 + i}, ${i === 0 ? g : i + 20})`);
    await sql(dnode, `insert into d.t${g} using d.m tags (${g}) values ${rows.join('')}`);
  }
  const small = '(select 1 as k union all select -7) o';
  const text = `select count(*), count(o.k) from d.m m full join ${small} on m.v = o.k`;
  expect(await sql(dnode, text)).toEqual([[TABLES * ROWS + 1, 2]]);
});
