/** The names of the child tables that a typed write creates. */
import { SqlType } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { SqlClient } from '../src/sql/sql-client.ts';

test('rows create no table that SQL cannot name, but go to one that exists', async () => {
  const dnode = await startDnode();
  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.m (ts timestamp, v int) tags (g int)');
  const client = new SqlClient({
    endPoint: `127.0.0.1:${dnode.port}`,
    user: 'root',
    password: 'taosdata',
  });
  onTestFinished(() => client.close());
  const write = (name: string, times: readonly number[]) =>
    client.writeRows({
      sets: [
        {
          db: 'd',
          supertable: 'm',
          columns: [{ name: 'ts', type: SqlType.TIMESTAMP }],
          tables: [{ name, rows: times.length, tags: [1] }],
          batch: { rows: times.length, columns: [{ kind: 'f64', data: Float64Array.from(times) }] },
        },
      ],
      isPartial: false,
    });

  for (const name of ['a\r', 'a\0b', '\u0085', '']) {
    await expect(write(name, [Date.now()])).rejects.toMatchObject({
      code: 512,
      detail: expect.stringContaining(`control characters: ${JSON.stringify(name)}`),
    });
  }
  expect(await sql(dnode, 'show d.tables')).toEqual([]);

  // This is how taosdump restores a table. The restart empties the cache of tables.
  await write('old\r', []);
  await dnode.stop();
  await dnode.start();
  expect(await write('old\r', [Date.now()])).toMatchObject({ rows: 1 });
  expect(await sql(dnode, 'select tbname, v from d.m')).toEqual([['old\r', null]]);
});
