/** A stored condition against the tags that a supertable has now, which a restore may have changed. */
import { SqlType, limitedLogin, type Column, type TagValue } from '@tdnode/common';
import type { TableGrant } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { DbState, SchemaState } from '../sdb/db-state.ts';
import type { SdbState } from '../sdb/state.ts';
import { conditionOfGrant, tagIdsOf, usesTag, withTagRenamed } from './grant-conditions.ts';
import { hasNewTable } from './permitted-tables.ts';
import { TableRights } from './table-rights.ts';

const tag = (name: string, colId: number): Column => ({
  name,
  colId,
  type: SqlType.BINARY,
  bytes: 8,
});
const TAGS = [tag('site', 1), tag('room', 2)];
const TIME = { name: 'ts', colId: 1, type: SqlType.TIMESTAMP, bytes: 8 };
const schemaOf = (tags: Column[]) => ({ version: 1, columns: [TIME], tags });
const bytesOf = (text: string): TagValue => new TextEncoder().encode(text);

function grantOf(condition: string): TableGrant {
  const tagIds = tagIdsOf({ condition }, schemaOf(TAGS));
  return { db: 'd', table: 's', created: 0, read: true, write: false, condition, tagIds };
}

function catalogOf(tags: Column[]) {
  const supertable = { uid: 1, name: 's', created: 0, schema: schemaOf(tags) } as SchemaState;
  const supertables = new Map([['s', supertable]]);
  return { supertable, db: { name: 'd', options: { precision: 'ms' }, supertables } as DbState };
}

/** Whether the grant lets its user read some tables of a supertable with these tags. */
function opens(grant: TableGrant, tags: Column[]): boolean {
  const { db, supertable } = catalogOf(tags);
  const user = { name: 'u', grants: [], tableGrants: [grant] };
  const state = { dbs: new Map([['d', db]]), users: new Map([['u', user]]) } as SdbState;
  const scope = new TableRights(state, db, ['u']).scopeOf(supertable, 'read');
  return scope !== false;
}

test.each([
  ['another tag is gone', true, [tag('site', 1)]],
  ['its tag is gone', false, [tag('room', 2)]],
  ['its tag has another name', false, [tag('place', 1)]],
  ['another tag has that name', false, [tag('place', 1), tag('site', 2)]],
])('if %s, a condition still holds: %s', (_, holds, tags) => {
  const grant = grantOf("site = 'north'");
  expect(opens(grant, TAGS)).toBe(true);
  expect(opens(grant, tags)).toBe(holds);
  expect(usesTag(grant, schemaOf(tags), 'site')).toBe(holds);
});

test.each(['u', limitedLogin('u', 'k')])(
  'current_user() of the holder %s is its user',
  (holder) => {
    const { db, supertable } = catalogOf(TAGS);
    const condition = conditionOfGrant(grantOf('site = current_user()'), holder, db, supertable);
    const has = (site: string) =>
      hasNewTable(condition, TAGS, { name: 't', tags: [bytesOf(site)] });
    expect(['u', 'root'].map(has)).toEqual([true, false]);
  },
);

test.each([
  ['', []],
  ["site(room) = 'a'", [2]],
  ["tbname = 'site'", []],
  ["room = 'a' or lower(site) in ('b', 'room')", [2, 1]],
])('"%s" names the tags %j', (condition, ids) => {
  expect(grantOf(condition).tagIds).toEqual(ids);
});

test.each([
  ["site = 'site'", 'place', "place = 'site'"],
  ["lower(site) = 'a'", 'My Site', "lower(`My Site`) = 'a'"],
  ["site(site) = 'a'", 'place', "site(place) = 'a'"],
  ["room = 'a'", 'place', "room = 'a'"],
])('"%s" with site renamed to %s is "%s"', (condition, name, renamed) => {
  expect(withTagRenamed(grantOf(condition), 'site', name).condition).toBe(renamed);
});
