import { expect, test } from 'vitest';
import { renameStored } from './rename-stored.ts';

/** The database `d` becomes `New`, and its table `t` becomes `u`. */
function rename(db, table) {
  if (table === undefined) return db === 'd' ? 'New' : db;
  return db === 'd' && table === 't' ? 'u' : table;
}

test.each([
  ['database d', 'database `New`'],
  ['DATABASE  e', 'DATABASE  e'],
  ['stable t where t.g = 1 and d.t.h = 2', 'stable `New`.u where g = 1 and h = 2'],
  ["select V+1, 'd.t' from 'd.t'where t>0", "select V+1, 'd.t' from `New`.u where t>0"],
  ['select t.v, d.t.* from d.t', 'select t.v, t.* from `New`.u as t'],
  ['select e.t.v from e.t join s x on 1=1', 'select e.t.v from e.t join `New`.s as x on 1=1'],
  [
    'with s as (select v from t) select (select 1 from t) from s, s b',
    'with s as (select v from `New`.u) select (select 1 from `New`.u) from s, s b',
  ],
])('only the names of tables change in: %s', (before, after) => {
  const sql = `create topic t as ${before}`;
  expect(renameStored({ sql, dialect: 3, sessionDb: 'd' }, rename)).toBe(
    `create topic t as ${after}`,
  );
});

test.each([
  ['pipe p from database d to c', 'pipe p from database `New` to c.d'],
  ['pipe p from stable t to c.x rate 5', 'pipe p from stable `New`.u to c.x rate 5'],
  ['pipe p FROM stable e.t to c', 'pipe p FROM stable e.t to c'],
  ["source s from d topic 'd/t' into t qos 0", "source s from d topic 'd/t' into `New`.u qos 0"],
])('only the local side is renamed in: %s', (before, after) => {
  const stored = { sql: `create ${before}`, dialect: 3, sessionDb: 'd' } as const;
  expect(renameStored(stored, rename)).toBe(`create ${after}`);
});
