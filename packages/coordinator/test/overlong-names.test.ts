/** A name that is too long to exist gets the same code from every dnode. */
import { startCluster } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { expect, test } from 'vitest';

test('a dnode without an mnode answers as the one with it does', async () => {
  const { dnodes, first } = await startCluster({ dnodes: 2, settings: { numOfMnodes: 1 } });
  await sql(first, 'create database d');
  await sql(first, 'create table d.t (ts timestamp, v int)');
  for (const long of ['x'.repeat(400), 'X'.repeat(400)]) {
    const cases: readonly [statement: string, db: string, code: number][] = [
      ['select * from t', long, 866],
      ['select * from d.t', long, 0],
      ['insert into t values (now, 1)', long, 896],
      ['show databases', long, 0],
      ['show tables', long, 896],
      [`select * from ${long}.t`, 'd', 866],
      [`select * from ${long}`, 'd', 866],
    ];
    for (const [statement, db, code] of cases) {
      for (const dnode of dnodes)
        expect((await dnode.sql(statement, `/rest/sql/${db}`)).code, statement).toBe(code);
    }
  }
});
