/** The database `d` with views of views, an alert that reads one, and a view that is broken. */
import { sql, type ServerClient } from '@tdnode/testkit';
import { expect } from 'vitest';

export async function createViews(dnode: ServerClient): Promise<void> {
  for (const text of [
    'create database d',
    'use d',
    'create table t (ts timestamp, v int)',
    'insert into t values (now - 1m, 1)',
    'create view total as select 0',
    'create view plain as select d.t.v from d.t union all select v from t',
    'create or replace view total (n) as select sum(v) from plain',
    'create alert high every 1h as select n from total where n > 1000',
    'create view gone as select v from t',
    'create view broken as select v from gone',
    'drop view gone',
  ])
    await sql(dnode, text);
}

/** Writes another row into each copy, and expects that its views read only that copy. */
export async function expectOwnViews(
  dnode: ServerClient,
  copies: readonly string[],
): Promise<void> {
  for (const [i, db] of copies.entries()) {
    await sql(dnode, `insert into ${db}.t values (now, ${i})`);
    expect(await sql(dnode, `select n from ${db}.total`), db).toEqual([[2 * (1 + i)]]);
  }
}
