/** What each call of a sender may overwrite, delete and read at the target. Each test has its own database. */
import { ErrorCode, SqlType, TaosError } from '@tdnode/common';
import { startDnode } from '@tdnode/testcluster';
import { objectsOf, sql } from '@tdnode/testkit';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { FIRST_TABLE } from '../src/protocol/tables.ts';
import { Copies } from '../src/target/copies.ts';
import { A, B, FakePlant, M, TAGGED } from './fake-plant.ts';
import { DAY, T } from './meters.ts';
import { pipeToken } from './pipe-harness.ts';
import { sessionOf } from './small-pipe.ts';

const centre = await startDnode();
const token = await pipeToken(centre);
let databases = 0;

const ALL_ROWS = { kind: 'rows', from: 0, to: T + DAY };
const REMOVALS = [ALL_ROWS, { kind: 'tables' }, { kind: 'supertable' }];

/** A sender has copied `a` with the row (0, 1, 10). */
async function begin(sender = {}, options = '') {
  const db = `d${databases++}`;
  await sql(centre, `create database ${db} vgroups 1 ${options}`);
  onTestFinished(async () => {
    await sql(centre, `drop database ${db}`);
  });
  const there = sessionOf(centre, db);
  const connect = (own: object) => new FakePlant(centre, db, token, own).open();
  const plant = await connect(sender);
  expect(await plant.define([A])).toEqual([]);
  await plant.write(A, [[0, 1, 10]]);
  const column = async (text: string) => (await there(`select ${text}`)).flat();
  const names = async (what = 'tables') =>
    (await there(`show ${what}`)).map(([name]) => name).sort();
  return { db, plant, connect, there, column, names };
}

describe('write', () => {
  test.each([0, 1, 2])(
    "has the sender's outcome and keeps the target's own column, with update %i there",
    async (update) => {
      const { plant, there, column } = await begin({}, `update ${update}`);
      const cases = [
        [0, undefined, [1, 10, 9]],
        [1, undefined, [2, null, 9]],
        [2, undefined, [2, 10, 9]],
        [1, 'fill', [1, 10, 9]],
        [0, 'replace', [2, null, 9]],
        [2, 'replace', [2, null, 9]],
        [0, 'erase', []],
      ] as const;
      await there(
        'alter stable m add column own int',
        `insert into a values ${cases.map((_, i) => `(${T + 1 + i}, 1, 10, 9)`).join('')}`,
      );
      for (const [i, [senderUpdate, mode, expected]] of cases.entries()) {
        plant.sender = { ...plant.sender, update: senderUpdate };
        await plant.write(A, [[1 + i, 2, null]], mode);
        const stored = await column(`v, w, own from a where ts = ${T + 1 + i}`);
        expect(stored, `update ${senderUpdate}, ${mode}`).toEqual(expected);
      }
    },
  );

  test('counts the rows that it discards or rejects, and stores the others', async () => {
    const { plant, column } = await begin({}, 'keep 30');
    const rows = [-40 * DAY, 0, 1].map((at) => [at, 2, 20]);
    expect(await plant.write(A, rows)).toMatchObject({
      rejected: 1,
      discarded: 1,
      reason: 'they are older than its keep 30',
    });
    expect(await column('v from a')).toEqual([1, 2]);
  });

  test.each([
    ['a table that was never defined', B],
    ["the target's own table", { ...B, name: 'own' }],
    ['the copy of an earlier table', { ...B, name: 'a' }],
  ])('stores nothing in %s', async (_, table) => {
    const { plant, there, column } = await begin();
    await there('create table own using m tags (0, 0)');
    const { conflicts } = await plant.write(table, [[0, 2, 20]], 'replace');
    expect(conflicts).toMatchObject([{ name: table.name, kind: 'missing' }]);
    expect(await column('v from m')).toEqual([1]);
  });

  test('neither erases rows nor overwrites tags in a table that two sources write', async () => {
    const { connect, column } = await begin();
    const other = await connect({ id: 2 });
    expect(await other.define([{ ...A, tags: [7, 7] }], { mode: 'overwrite' })).toEqual(['shared']);
    await other.write(A, [[0, 1, 10]], 'erase');
    await other.write(A, [[1, 2, 20]]);
    expect(await column('v, site from m')).toEqual([1, 1, 2, 1]);
  });

  test('keeps the earlier values of a column that was added again, up to their last row', async () => {
    const { plant, column } = await begin();
    const [ts, v, w] = M.columns;
    const columns = [ts, v, { ...w, colId: 4 }];
    await plant.define([], { layout: { ...M, columns: [ts, v] } });
    await plant.define([], { layout: { ...M, columns } });
    plant.layout = { ...M, columns };
    await plant.write(A, [[1, 2, 20]]);
    const rows = [0, 1].map((at) => [at, 3, null]);
    await plant.write(A, rows, 'replace');
    expect(await column('v, w from a')).toEqual([3, 10, 3, null]);
  });

  test('keeps the values of a column that a user has added after the pipe was refused it', async () => {
    const { plant, there, column } = await begin();
    const [ts, v, w] = M.columns;
    await there('alter stable m add tag x int');
    plant.layout = { ...M, columns: [ts, v, { ...w, name: 'x', colId: 4 }] };
    expect(await plant.define([])).toEqual(['stopped']);
    await there('alter stable m drop tag x', 'alter stable m rename column w to x');
    expect(await plant.define([])).toEqual([]);
    await plant.write(A, [[0, 3, null]], 'replace');
    expect(await column('v, x from a')).toEqual([3, 10]);
  });
});

describe('an addition of a column and a tag that is interrupted before its record', () => {
  type Scene = Awaited<ReturnType<typeof begin>>;
  const [ts, v, w] = M.columns;
  const [site, line] = M.tags;
  /** The gaps in its ids say that the source has dropped something, which may have had the new names. */
  const GROWN = {
    ...M,
    columns: [ts, v, { ...w, name: 'x', colId: 4 }],
    tags: [site, { ...line, name: 'hall', colId: 3 }],
  };
  const OPTIONS = { mode: 'overwrite', holders: [{ uid: M.uid, exists: false }] };
  const C = { name: 'c', uid: 103 };
  const OTHER = { id: 2, prefix: 's_', tag: { name: 'plant', value: 's' } };

  /** Fails the first record after the target has got the column `x`. */
  async function interrupt({ there }: Scene, plant: FakePlant) {
    const original = Copies.prototype.record;
    const record = vi.spyOn(Copies.prototype, 'record');
    onTestFinished(() => record.mockRestore());
    record.mockImplementation(async function (this: Copies, ...words) {
      const isAdded = (await there(`describe ${plant.layout.name}`)).some(([name]) => name === 'x');
      if (isAdded) throw new TaosError(ErrorCode.RPC_NETWORK_UNAVAIL);
      await original.apply(this, words);
    });
    await expect(plant.define([], OPTIONS)).rejects.toThrow('Request refused');
    record.mockRestore();
  }

  async function expectNullsToErase({ column }: Scene, plant: FakePlant) {
    const stored = () => column(`v, x, hall from ${plant.sender.prefix}c`);
    expect(await plant.define([{ ...C, tags: [1, 5] }], OPTIONS)).toEqual([]);
    await plant.write(C, [[0, 2, 20]], 'replace');
    expect(await stored()).toEqual([2, 20, 5]);
    await plant.define([{ ...C, tags: [1, null] }], OPTIONS);
    await plant.write(C, [[0, 3, null]], 'replace');
    expect(await stored()).toEqual([3, null, null]);
  }

  test.each([
    ['a copy', {}, undefined],
    ['the copy of an earlier table with its name', { uid: 200 }, undefined],
    ["the copy of the plant's earlier server", {}, { ...TAGGED, id: 2 }],
    ['a supertable that another plant has created', {}, OTHER],
    ['a supertable that the call creates', { name: 'fresh', uid: 200 }, undefined],
  ])('lets NULLs erase values in %s', async (_, layout, sender) => {
    const scene = await begin(TAGGED);
    const plant = sender === undefined ? scene.plant : await scene.connect(sender);
    plant.layout = { ...GROWN, ...layout };
    await interrupt(scene, plant);
    await expectNullsToErase(scene, plant);
  });

  test.each([
    ['the same table', M.uid],
    ['an earlier table with its name', 200],
  ])('outlasts older rows of %s', async (_, uid) => {
    const scene = await begin();
    const { plant } = scene;
    plant.layout = { ...GROWN, uid };
    await interrupt(scene, plant);
    plant.layout = M;
    expect(await plant.write(A, [[1, 1, 10]])).toMatchObject({ conflicts: [] });
    plant.layout = { ...GROWN, uid };
    await expectNullsToErase(scene, plant);
  });

  test('lets the NULLs of another plant erase values too', async () => {
    const scene = await begin(TAGGED);
    const other = await scene.connect(OTHER);
    expect(await other.define([])).toEqual([]);
    scene.plant.layout = GROWN;
    other.layout = GROWN;
    await interrupt(scene, scene.plant);
    await expectNullsToErase(scene, other);
  });

  test.each([
    ['copy', { uid: 200 }],
    ['table of its own', { name: 'own', uid: 200 }],
  ])("leaves the target's values in a %s that has the tag already", async (_, layout) => {
    const scene = await begin();
    const { plant, there, column } = scene;
    plant.layout = { ...GROWN, ...layout };
    const { name } = plant.layout;
    await there(
      'alter stable m add tag hall bigint',
      'create stable own (ts timestamp, v double) tags (site bigint, hall bigint)',
      `create table c using ${name} (site, hall) tags (1, 5)`,
    );
    await interrupt(scene, plant);
    await plant.define([{ ...C, tags: [1, null] }], OPTIONS);
    await plant.write(C, [[0, 2, 20]]);
    expect(await column('hall from c')).toEqual([5]);
  });

  test('does not make a copy of a table that has refused it', async () => {
    const { plant, there } = await begin();
    await there('create stable own (ts timestamp, v double) tags (site bigint, x int)');
    plant.layout = { ...GROWN, name: 'own', uid: 200 };
    expect(await plant.define([])).toEqual(['stopped']);
    const { schemas } = await plant.call('list', { after: FIRST_TABLE });
    expect(schemas.map(({ name }) => name)).not.toContain('own');
  });
});

describe('define', () => {
  test.each([
    [{ mode: 'overwrite' }, [], [7, 8]],
    [{ mode: 'fill' }, ['differs'], [1, 1]],
    [{ mode: 'fill', newerTags: [2] }, ['differs'], [1, 8]],
    [{ mode: 'check' }, ['differs'], [1, 1]],
  ])('with %j reports %j, and leaves the tags %j', async (options, conflicts, tags) => {
    const { plant, column } = await begin();
    expect(await plant.define([{ ...A, tags: [7, 8] }], options)).toEqual(conflicts);
    expect(await column('site, line from m')).toEqual(tags);
  });

  test.each([
    [true, 1],
    [false, null],
  ])("with isMirror %s, fill turns the target's NULL into %s", async (isMirror, site) => {
    const { plant, there, column } = await begin({ isMirror });
    await there('alter table a set tag site = null');
    await plant.define([A]);
    expect(await column('site from m')).toEqual([site]);
  });

  test.each([{ mode: 'check' }, { onlyExisting: true }])(
    'with %j creates and undrops nothing',
    async (options) => {
      const { plant, names } = await begin();
      await plant.remove([A], { kind: 'tables' });
      expect(await plant.define([A, B], options)).toEqual(['missing', 'missing']);
      expect(await names()).toEqual([]);
    },
  );

  test('a check renames nothing', async () => {
    const { plant, column } = await begin();
    const layout = { ...M, columns: M.columns.with(1, { ...M.columns[1], name: 'volts' }) };
    expect(await plant.define([{ ...A, name: 'z' }], { mode: 'check', layout })).toEqual([
      'misnamed',
    ]);
    expect(await column('tbname, v from m')).toEqual(['a', 1]);
  });

  test.each([
    [[], ['held'], /^a,1,1$/],
    [[{ uid: A.uid, exists: true }], [], /^a_old\d+,1,1$/],
    [[{ uid: A.uid, exists: false }], [], /^a_old\d+,1,1$/],
  ])(
    "a new table with a copy's name, other tags and the holders %j",
    async (holders, conflicts, row) => {
      const { plant, column } = await begin();
      const options = { mode: 'overwrite', holders };
      expect(await plant.define([{ ...B, name: 'a' }], options)).toEqual(conflicts);
      expect(String(await column('tbname, v, site from m'))).toMatch(row);
    },
  );

  test("takes over no table of another plant, and replaces no tag with the pipe's", async () => {
    const { plant, there, column } = await begin(TAGGED);
    await there("create table n_b using m tags (0, 0, 's')");
    expect(await plant.define([B], { mode: 'overwrite' })).toEqual(['stopped']);
    const layout = {
      ...M,
      tags: [...M.tags, { name: 'plant', type: SqlType.BINARY, bytes: 8, colId: 3 }],
    };
    const own = { name: 'c', uid: 103, tags: [3, 3, Buffer.from('s')] };
    expect(await plant.define([own], { layout })).toEqual(['stopped']);
    expect(await column('distinct site, plant from m order by site')).toEqual([0, 's', 1, 'n']);
  });
});

describe('remove', () => {
  test("deletes a range with both bounds from the named copies, and from no other plant's", async () => {
    const { plant, connect, there, column } = await begin(TAGGED);
    const south = await connect({ id: 2, prefix: 's_', tag: { name: 'plant', value: 's' } });
    await plant.define([B]);
    await south.define([A]);
    const rows = [1, 2, 3, 4].map((v) => `(${T + v}, ${v + 1}, 0)`).join('');
    await there(`insert into n_a values ${rows} n_b values ${rows} s_a values ${rows}`);
    expect(await plant.remove([A], { kind: 'rows', from: T + 2, to: T + 3 })).toEqual([]);
    expect(await column('v from n_a')).toEqual([1, 2, 5]);
    expect(await column("count(*) from m where tbname <> 'n_a'")).toEqual([8]);
  });

  test('follows a copy that was renamed, and spares the table that has taken its name', async () => {
    const { plant, there, names } = await begin();
    await there('alter table a rename to mine', 'create table a using m tags (0, 0)');
    await plant.remove([A], { kind: 'tables' });
    expect(await names()).toEqual(['a']);
  });

  test.each([
    ['of another plant', "n_b using m tags (0, 0, 's')", ['stopped']],
    ['without a plant', 'n_b using m (site) tags (0)', []],
    ['without a supertable', 'n_b (ts timestamp, v double)', ['stopped']],
  ])('spares a table %s', async (_, table, conflicts) => {
    const { plant, there, column } = await begin(TAGGED);
    await there(`create table ${table}`, `insert into n_b (ts, v) values (${T}, 5)`);
    for (const part of REMOVALS) expect(await plant.remove([B], part)).toEqual(conflicts);
    expect(await column('v from n_b')).toEqual([5]);
  });

  test('spares the copy of another table with that name', async () => {
    const { plant, column } = await begin();
    for (const part of REMOVALS) await plant.remove([{ ...B, name: 'a' }], part);
    expect(await column('v from a')).toEqual([1]);
  });

  test('spares a table that two sources write', async () => {
    const { plant, connect, column } = await begin();
    await (await connect({ id: 2 })).define([A]);
    for (const part of REMOVALS) expect(await plant.remove([A], part)).toEqual(['shared']);
    expect(await column('v from a')).toEqual([1]);
  });

  test("spares the target's own supertable of that name, which cannot be a copy", async () => {
    const { plant, there, column } = await begin();
    await there(
      'create table k (ts timestamp, v binary(4)) tags (site bigint, line bigint)',
      `insert into b using k tags (0, 0) values (${T}, 'own')`,
    );
    plant.layout = { ...M, name: 'k', uid: 200 };
    for (const part of REMOVALS) expect(await plant.remove([B], part)).toEqual(['stopped']);
    expect(await column('v from b')).toEqual(['own']);
  });

  test.each([
    ['supertable', {}, []],
    ['tables', {}, ['m']],
    ['supertable', { prefix: 'n_' }, ['m']],
    ['supertable', { tag: TAGGED.tag }, ['m']],
  ])(
    'a drop of the %s by a sender with %j leaves the supertables %j',
    async (kind, sender, left) => {
      const { plant, names } = await begin(sender);
      await plant.remove([A], { kind });
      expect([await names(), await names('stables')]).toEqual([[], left]);
    },
  );

  test("a supertable stays while it has one of the target's own tables", async () => {
    const { plant, there, names } = await begin();
    await there('create table own using m tags (0, 0)');
    await plant.remove([A], { kind: 'supertable' });
    expect(await names()).toEqual(['own']);
  });

  test("the copy of an expired table keeps its rows, and becomes the target's own", async () => {
    const { plant, column } = await begin();
    await plant.remove([A], { kind: 'expired' });
    const { schemas } = await plant.call('list', { after: FIRST_TABLE });
    expect(schemas.flatMap(({ tables }) => tables)).toMatchObject([{ name: 'a', isCopy: false }]);
    expect(await column('v from a')).toEqual([1]);
  });
});

describe('admission', () => {
  const spans = [{ table: A.name, uid: A.uid, from: 0, to: T + DAY }];

  const expectRefusal = (call: () => Promise<unknown>, text: string) =>
    expect(call()).rejects.toMatchObject({ detail: expect.stringContaining(text) });

  const changesOf = (plant: FakePlant) => [
    () => plant.write(A, [[0, 2, 20]], 'replace'),
    () => plant.define([{ ...A, tags: [7, 7] }], { mode: 'overwrite' }),
    () => plant.remove([A], ALL_ROWS),
    () => plant.call('forgetIds'),
    () => plant.call('save', { origins: [], progress: new Uint8Array(1) }),
  ];

  const readsOf = (plant: FakePlant) => [
    () => plant.call('status'),
    () => plant.call('list', { after: FIRST_TABLE }),
    () => plant.call('describe', { layout: M, tables: [A] }),
    () => plant.call('digest', { layout: M, spans }),
    () => plant.call('read', { layout: M, spans }),
  ];

  test.each([
    ['an earlier run', (plant: FakePlant) => plant.call('open')],
    ['a sender without a run', (plant: FakePlant) => (plant.sender = { ...plant.sender, run: 0 })],
  ])('%s changes nothing', async (_, outdate) => {
    const { plant, column } = await begin();
    await outdate(plant);
    for (const change of changesOf(plant)) await expectRefusal(change, 'Connection replaced');
    expect(await column('v, site from m')).toEqual([1, 1]);
  });

  test('a paused inflow can read, but changes nothing', async () => {
    const { db, plant, there, column } = await begin();
    const inflow = (await objectsOf(centre, 'show inflows')).find(({ db_name }) => db_name === db);
    await there(`pause inflow ${String(inflow!.name)}`);
    for (const change of [...changesOf(plant), () => plant.call('open')])
      await expectRefusal(change, 'inflow is paused');
    for (const read of readsOf(plant)) expect(await read()).toBeDefined();
    plant.sender = { ...plant.sender, run: 0 }; // as after a restart of the sender
    await expectRefusal(() => plant.call('open'), 'inflow is paused');
    expect(await column('v, site from m')).toEqual([1, 1]);
  });

  test.each(['read', 'write'])('every call needs the right to %s', async (right) => {
    const { plant, there, column } = await begin();
    plant.token = await pipeToken(centre, `no_${right}`);
    await there(`revoke ${right} on *.* from no_${right}`);
    for (const call of [...changesOf(plant), ...readsOf(plant)])
      await expectRefusal(call, 'Insufficient privilege');
    expect(await column('v, site from m')).toEqual([1, 1]);
  });

  test("no call takes the token of another plant's inflow", async () => {
    const { db, plant, column } = await begin(TAGGED);
    const create = `create token south from user plant for inflow into ${db} tag plant 's'`;
    plant.token = String(await sql(centre, create));
    for (const call of [...changesOf(plant), ...readsOf(plant)])
      await expectRefusal(call, 'token south is for');
    expect(await column('v, site from m')).toEqual([1, 1]);
  });

  test('a sender with another prefix finds no table and no row', async () => {
    const { connect } = await begin({ prefix: 'n_' });
    const [, list, description, digest, read] = readsOf(await connect({ id: 2, prefix: 's_' }));
    expect((await list()).schemas.flatMap(({ tables }) => tables)).toEqual([]);
    expect((await description()).tables).toEqual([]);
    expect(await digest()).toMatchObject([{ rows: 0 }]);
    expect((await read()).block.batch.rows).toBe(0);
  });
});
