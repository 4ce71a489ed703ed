/** Strings that files keep as a dictionary give the results that they gave in memory. */
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const LEVELS = ["'info'", "'warn'", "''", 'null', "'info'", "'éé'", "'17'"];

/** The second table's dictionary has another order, and no NULL. */
function rowOf(table: number, i: number): string {
  const level = table === 0 ? LEVELS[(i * i + (i >> 2)) % 7] : LEVELS[6 - (i % 3)];
  return `${level}, '/p${(i * 7) % 13}', ${i % 5}`;
}

test('groups, filters and functions of coded columns', async () => {
  const clock = new ManualClock();
  const { server } = await openWithTables(clock, 'vgroups 1', { compatibleWith: 3 });
  onTestFinished(() => server.close());
  const start = clock.now() - 10_000;
  await server.sql(
    'create table logs (ts timestamp, level nchar(8), path binary(8), ms int) tags (host int)',
  );
  for (const table of [0, 1]) {
    const rows = Array.from({ length: 1000 }, (_, i) => `(${start + i}, ${rowOf(table, i)})`);
    await server.sql(`insert into h${table} using logs tags (${table}) values ${rows.join(' ')}`);
  }
  const queries = [
    'select level, count(*), sum(ms) from logs group by level',
    'select level, path, ms, host, count(*) from logs group by level, path, ms, host',
    "select path, level, count(*) from logs where level like '%n%' and ms > 1 group by path, level",
    `select level, count(*) from logs where ts between ${start + 100} and ${start + 777} partition by level interval(100a)`,
    'select length(level), count(*) from logs group by length(level)',
    "select coalesce(upper(level), 'none'), count(*) from logs where ms < 3 group by 1",
    "select count(*) from logs where lower(path) in ('/p1', '/p12') or level match '^w'",
    'select concat(path, cast(host as binary(1))), count(*) from logs group by 1',
    'select concat(path, level), count(*) from logs group by 1',
    `select substr(level, 2), ms from logs where ts > ${start + 900}`,
    'select count(distinct length(path) + rand()) > 1900 from logs',
  ];
  const results = async (): Promise<unknown[][][]> => {
    const all = [];
    for (const text of queries) all.push(await server.sql(text));
    return all;
  };
  const inMemory = await results();
  expect(inMemory[0]).toHaveLength(6);
  await server.sql('flush database d');
  expect(await results()).toEqual(inMemory);
});
