/** Buttons are offered only to users whose rows in `show user privileges` allow the action. */
import { expect, test } from 'vitest';
import { grantObject, mayWrite } from './rights.ts';

const rows = [
  { user_name: 'root', privilege: 'super', db_name: 'all' },
  { user_name: 'reader', privilege: 'read', db_name: 'all' },
  { user_name: 'app', privilege: 'write', db_name: 'd' },
  { user_name: 'app', privilege: 'read', db_name: 'e' },
  { user_name: 'gateway', privilege: 'insert', db_name: 'd' },
  { user_name: 'gateway', privilege: 'write', db_name: 'e', table_name: 'm' },
];

test.for([
  ['root', [true, true, true]],
  ['reader', [false, false, false]],
  ['app', [true, false, false]],
  ['gateway', [false, false, false]],
] as const)('%s may write as granted', ([user, expected]) => {
  expect(['d', 'e', undefined].map((db) => mayWrite(rows, user, db))).toEqual(expected);
});

test.for([
  [['*', '', ''], '*.*'],
  [['d', '', ' '], 'd.*'],
  [['d', 'My table', "site = 'north' "], "d.`My table` with site = 'north'"],
] as const)('the object of %j is %s', ([[db, table, condition], expected]) => {
  expect(grantObject(db, table, condition)).toBe(expected);
});
