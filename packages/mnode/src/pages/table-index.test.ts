import { exactText, runSteps, seededRandom } from '@tdnode/common';
import { expect, test } from 'vitest';
import { PAGE_ROWS } from './page.ts';
import { TableIndex } from './table-index.ts';
import { firstTablesAfter, sortedUidsOf } from './uid-order.ts';

const SUPERTABLES = [1, 2, 3];
/** Two of them share a slot in `VgroupCounts`. */
const VGROUPS = [2, 3, 1026];

function add(index, name, uid, schemaUid = 1) {
  index.add(Buffer.from(name), { uid, vgId: 2, schemaUid, created: uid });
}

/** One line per table, which is much faster to compare than objects. */
function linesOf(list) {
  const lines = [];
  list.visitAtOnce((one) => lines.push(lineOf({ ...fieldsOf(one), name: one.text })));
  return lines.join('\n');
}

const fieldsOf = ({ uid, vgId, schemaUid, created }) => ({ uid, vgId, schemaUid, created });
const lineOf = (one) => `${one.name} ${one.uid} ${one.vgId} ${one.schemaUid} ${one.created}`;

/** An index beside a plain list of the same tables. Each method changes both. */
class Twins {
  index = new TableIndex();
  tables = [];
  nextUid = 10;

  constructor(seed) {
    this.random = seededRandom(seed);
  }

  below = (count) => Math.floor(this.random.next() * count);
  pick = (items) => items[this.below(items.length)];
  ownedBy = (owner) => this.tables.filter((one) => one.owner === owner);

  create() {
    const taken = new Set(this.ownedBy('catalog').map(({ name }) => name));
    const dropped = new Set(this.ownedBy('dropped').map(({ schemaUid }) => schemaUid));
    for (let left = this.below(3 * PAGE_ROWS); left > 0; left--) {
      const name = `${this.pick(['t', '表', 'a_longer_name_'])}${this.below(30_000)}`;
      const uid = this.nextUid++;
      const schemaUid = this.pick([...SUPERTABLES, uid]);
      if (taken.has(name) || dropped.has(schemaUid)) continue;
      taken.add(name);
      const table = { name, uid, vgId: this.pick(VGROUPS), schemaUid, created: uid / 2 };
      this.index.add(Buffer.from(name), table);
      this.tables.push({ ...table, owner: 'catalog' });
    }
  }

  remove() {
    const share = this.pick([0.01, 0.6, 0.99]);
    const gone = new Set(this.ownedBy('catalog').filter(() => this.random.next() < share));
    for (const { name } of gone) this.index.remove(this.index.findText(name));
    this.tables = this.tables.filter((one) => !gone.has(one));
  }

  rename() {
    const table = this.pick(this.ownedBy('catalog'));
    if (table === undefined) return;
    const name = `renamed${this.nextUid++}`;
    this.index.rename(table.name, name);
    this.tables = [...this.tables.filter((one) => one !== table), { ...table, name }];
  }

  move() {
    const moving = this.tables.filter(() => this.random.next() < 0.1);
    const uids = Float64Array.from(moving, ({ uid }) => uid).sort();
    this.index.locate(uids, (ordinal) => this.index.setVgroup(ordinal, 3));
    for (const table of moving) if (table.owner === 'catalog') table.vgId = 3;
  }

  dropOrBringBack() {
    const supertable = this.pick(SUPERTABLES);
    const own = this.tables.filter(({ schemaUid }) => schemaUid === supertable);
    const from = own[0]?.owner ?? 'catalog';
    const taken = new Set(this.ownedBy('catalog').map(({ name }) => name));
    const back = own.some(({ name }) => taken.has(name)) ? 'nobody' : 'catalog';
    const to = from === 'catalog' ? 'dropped' : back;
    this.index.handOver(from, to, supertable);
    for (const table of own) table.owner = to;
    this.tables = this.tables.filter(({ owner }) => owner !== 'nobody');
  }

  discardVgroup() {
    this.index.discardVgroup(3);
    this.tables = this.tables.filter(({ owner, vgId }) => owner !== 'catalog' || vgId !== 3);
  }

  tidy() {
    this.index.tidy();
  }

  reopen() {
    this.index = runSteps(TableIndex.load(this.index.freeze()));
  }
}

const CHANGES = ['create', 'create', 'remove', 'rename', 'move', 'dropOrBringBack'];

test.each([1, 2, 3])('agrees with a plain list, and its lists never change (seed %d)', (seed) => {
  const twins = new Twins(seed);
  const earlier = [];
  for (let step = 0; step < 30; step++) {
    twins[twins.pick([...CHANGES, 'discardVgroup', 'tidy', 'reopen'])]();
    const { index } = twins;
    const listed = twins.ownedBy('catalog');
    const list = index.list();
    const expected = listed.map(lineOf).join('\n');
    expect(linesOf(list) === expected).toBe(true);
    const dropped = twins.ownedBy('dropped');
    expect(linesOf(index.list({}, 'dropped')) === dropped.map(lineOf).join('\n')).toBe(true);
    expect(index.size).toBe(listed.length);
    expect(listed.find(({ name, uid }) => index.uid(index.findText(name)) !== uid)).toBeUndefined();
    const names = new Set(listed.map(({ name }) => name));
    expect(
      dropped.find(({ name }) => index.findText(name) >= 0 !== names.has(name)),
    ).toBeUndefined();
    for (const vgId of VGROUPS)
      expect(list.countByVgroup().get(vgId) ?? 0).toBe(
        listed.filter((one) => one.vgId === vgId).length,
      );
    const uids = listed.map(({ uid }) => uid).sort((a, b) => a - b);
    expect(runSteps(sortedUidsOf(list)).join() === uids.join()).toBe(true);
    const after = twins.below(twins.nextUid);
    const first = runSteps(firstTablesAfter(list, after, 50)).map(({ uid }) => uid);
    expect(first).toEqual(uids.filter((uid) => uid > after).slice(0, 50));
    if (step % 4 === 0) earlier.push({ list, expected });
  }
  expect(earlier.filter(({ list, expected }) => linesOf(list) !== expected)).toHaveLength(0);
});

test('keeps the largest uid, and refuses a name twice', () => {
  const index = new TableIndex();
  add(index, '名', Number.MAX_SAFE_INTEGER);
  const table = index.tableAt(index.findText('名'));
  expect([exactText(table.name), table.uid]).toEqual(['名', Number.MAX_SAFE_INTEGER]);
  expect(() => add(index, '名', 5)).toThrow('must not be added twice');
});

test('a table takes at most 50 bytes and its name, and gives them back when it is discarded', () => {
  const index = new TableIndex();
  const count = 200_000;
  for (let i = 0; i < count; i++) add(index, `d${1e6 + i}`, 10 + i);
  expect(index.byteSize / count).toBeLessThan(50 + 8);
  index.handOver('catalog', 'nobody', 1);
  for (let calls = 0; calls < 15; calls++) index.tidy();
  expect(index.isEmpty).toBe(true);
  expect(index.byteSize / count).toBeLessThan(1);
});

test('the few tables that outlive the others share pages', () => {
  const index = new TableIndex();
  const count = 20 * PAGE_ROWS;
  for (let i = 0; i < count; i++) add(index, `pod${i}`, 10 + i);
  for (let i = 0; i < count; i++) if (i % 1000 !== 0) index.remove(index.findText(`pod${i}`));
  expect(index.list().pages.length).toBeLessThanOrEqual(2);
  expect(index.size).toBe(Math.ceil(count / 1000));
});

test('a change after a snapshot copies one page, and a drop of a supertable none', () => {
  const index = new TableIndex();
  for (let i = 0; i < 5 * PAGE_ROWS; i++) add(index, `t${i}`, 10 + i, 1 + (i % 2));
  const before = new Set(index.freeze().pages);
  const changed = () => index.freeze().pages.filter((page) => !before.has(page)).length;
  index.handOver('catalog', 'dropped', 2);
  expect(changed()).toBe(0);
  index.remove(index.findText('t0'));
  expect(changed()).toBe(1);
});

test('a pass pauses, also if it finds nothing', () => {
  const index = new TableIndex();
  for (let i = 0; i < 300_000; i++) add(index, `t${i}`, 10 + i);
  expect([...index.list().steps(() => {})].length).toBeGreaterThan(30);
  expect([...index.list({ name: () => false }).steps(() => {})].length).toBeGreaterThan(5);
});
