/** Splits and restores copy a vnode through its engine, with the deletes that are only in its WAL. */
import { startDnode } from '@tdnode/testcluster';
import { sql, temporaryFolder } from '@tdnode/testkit';
import { expect, test } from 'vitest';

const LEFT = [
  ['a', 2],
  ['b', 30],
  ['b', 4],
  ['e', 7],
];

test('the copies have the rows that are left, and a dropped table can still be undropped', async () => {
  const folder = temporaryFolder('vnode-backups');
  const dnode = await startDnode({ backupTarget: `file://${folder}` });
  const run = async (...statements: string[]): Promise<void> => {
    for (const text of statements) await sql(dnode, text);
  };
  const rowsOf = (db: string) => sql(dnode, `select tbname, v from ${db}.m order by tbname, ts`);
  const put = (table: string, ...values: number[]): string =>
    `insert into d.${table} using d.m tags (1) values ${values.map((v) => `(now - ${100 - v}m, ${v})`).join('')}`;
  await run(
    'create database d vgroups 1',
    'create table d.m (ts timestamp, v int) tags (g int)',
    put('a', 1, 2),
    put('c', 5),
    put('b', 3, 4),
    put('d', 6),
    'flush database d',
    put('e', 7),
    'delete from d.a where v = 1',
    'update d.b set v = 30 where v = 3',
    'delete from d.c where ts > 0',
    'drop table d.d',
    'backup database d',
    'restore database d as restored',
  );
  expect(await rowsOf('restored')).toEqual(LEFT);
  const [[vgId]] = await sql(dnode, 'show d.vgroups');
  await run(`split vgroup ${Number(vgId)}`);
  expect(await sql(dnode, 'show d.vgroups')).toHaveLength(2);
  expect(await rowsOf('d')).toEqual(LEFT);
  await run('undrop table d.d');
  expect(await rowsOf('d')).toEqual(LEFT.toSpliced(3, 0, ['d', 6]));
});
