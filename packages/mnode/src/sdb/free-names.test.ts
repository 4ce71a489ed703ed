import { runSteps } from '@tdnode/common';
import { expect, test } from 'vitest';
import { emptyDb } from './db-state.ts';
import { FreeNames } from './free-names.ts';

/** A database with the dropped supertables 1 and 2, which have the tables t0 to t9999 and `x_t7`. */
function setUp(prefix) {
  const db = emptyDb('d', 0, {});
  let uid = 10;
  const add = (name, owner = 'catalog', schemaUid = 3) =>
    db.tables.add(Buffer.from(name), { uid: uid++, vgId: 2, schemaUid, created: 0 }, owner);
  add('x_t7', 'dropped', 2);
  add('other');
  for (let i = 0; i < 10_000; i++) add(`t${i}`, 'dropped', 1);
  return { db, add, names: new FreeNames(db, { owner: 'dropped', supertableUid: 1, prefix }) };
}

test.each([
  ['', 't9999', 't9999'],
  ['x_', 'x_t9999', 'x_t9999'],
  ['x_', 't9999', undefined],
])('with the prefix %j, a table %s takes %s', (prefix, name, taken) => {
  const { add, names } = setUp(prefix);
  add(name);
  expect(runSteps(names.checkAll())).toBe(taken);
});

const MEANWHILE = {
  'a new table': ({ add }) => add('x_t7'),
  'a rename': ({ db }) => db.tables.rename('other', 'x_t7'),
  'an undrop': ({ db }) => db.tables.handOver('dropped', 'catalog', 2),
  'a supertable': ({ db }) => db.supertables.set('x_t7', {}),
  'a view': ({ db }) => db.views.set('x_t7', {}),
};

test.each(Object.keys(MEANWHILE))('%s takes a name that has been checked', (what) => {
  for (const isDuring of [true, false]) {
    const setup = setUp('x_');
    const steps = setup.names.checkAll();
    expect(isDuring ? steps.next().value : runSteps(steps)).toBeUndefined();
    MEANWHILE[what](setup);
    expect(runSteps(steps) ?? setup.names.checkRest()).toBe('x_t7');
  }
});
