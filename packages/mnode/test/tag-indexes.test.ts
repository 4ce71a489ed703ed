/** The names of the indexes of tags. */
import { startDnode } from '@tdnode/testcluster';
import { expect, test } from 'vitest';
import { Login } from '../../coordinator/test/login.ts';

const root = new Login(await startDnode(), 'root');

test('an index follows its tag and its supertable', async () => {
  const indexes = async (list = 'show indexes from d.m') =>
    (await root.run(list)).map(([name, , table, , , tag]) => [name, table, tag].join(' '));
  const errorOf = async (sql: string) => (await root.ask(sql)).error;
  await root.run(
    'create database d',
    'create stable m (ts timestamp, v int) tags (g int, h int, k int)',
    'create stable other (ts timestamp, v int) tags (g int)',
    'create index ih on m (h)',
    'create index ik on m (k)',
    'create index ig on other (g)',
    'create index if not exists ih on m (h)',
  );
  expect(await errorOf('create index ih on m (g)')).toContain('already exists: ih on m (h)');
  expect(await errorOf('create index second on m (h)')).toContain('already exists');
  expect(await errorOf('create index iv on m (v)')).toContain('m has no tag v');
  await root.run('alter stable m rename tag h site', 'alter stable m drop tag k');
  await root.run('drop stable m', 'undrop stable m');
  expect(await indexes()).toEqual(['ih m site']);
  await root.run('drop index d.ih', 'drop index if exists ih');
  expect(await errorOf('drop index ih')).toContain('there is no index ih in d');
  expect(await indexes('show indexes')).toEqual(['ig other g']);
  const listed = await root.ask('select index_name from information_schema.ins_indexes', 3.3);
  expect(listed.rows).toEqual([['ig']]);
});
