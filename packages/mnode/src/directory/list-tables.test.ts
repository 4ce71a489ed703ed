/** Listings and undrops of more tables than one step handles. */
import { ErrorCode } from '@tdnode/common';
import { beforeAll, expect, test } from 'vitest';
import { ClusterHarness } from '../testing/cluster-harness.ts';
import { rootSession } from '../testing/harness.ts';

const CHILDREN = 12_000;
let harness;

beforeAll(async () => {
  harness = await ClusterHarness.open(1, { dropGraceMs: 3_600_000 });
  await harness.run(2);
  await harness.sql('create database d');
  for (const name of ['s', 'r'])
    await harness.sql(`create stable ${name} (ts timestamp, v int) tags (g int)`, 'd');
  await harness.sql("create table plain (ts timestamp, a int, b int) comment 'c' ttl 3", 'd');
  for (let from = 0; from < CHILDREN; from += 3000) {
    const entries = Array.from({ length: 3000 }, (_, i) => `t${from + i} using s tags (1)`);
    await harness.sql(`create table ${entries.join(' ')} r${from} using r tags (1)`, 'd');
  }
  await harness.sql('alter table t5 rename to five', 'd');
  await harness.sql('drop table t6', 'd');
});

async function listed(query) {
  const tables = [];
  for (let afterUid = 0; afterUid !== undefined;) {
    const page = await harness.mnode.directory.listTables({
      db: 'd',
      limit: 1000,
      ...query,
      afterUid,
    });
    tables.push(...page.tables);
    afterUid = page.next;
  }
  return tables;
}

test.each([
  [{}, () => true],
  [{ supertables: ['r', '', 'none'] }, ([, , , supertable]) => supertable !== 's'],
  [{ like: 'T_1%' }, ([name]) => /^t.1/.test(name)],
  [
    { names: ['t9', 'five', 't5', 't6', 's', 'r0'], limit: 2 },
    ([name]) => /^(t9|five|r0)$/.test(name),
  ],
  [{ names: ['t9', 'plain'], supertables: [''] }, ([name]) => name === 'plain'],
])('%j lists what show tables does, in the order of the uids', async (query, isWanted) => {
  const shown = (await harness.sql('show tables', 'd'))
    .filter(isWanted)
    .sort((a, b) => a[4] - b[4]);
  const expected = shown.map(([name, , columns, supertable, uid, , vgId]) => [
    name,
    columns,
    supertable,
    uid,
    vgId,
  ]);
  const found = (await listed(query)).map((one) => [
    one.name,
    one.columns,
    one.supertable,
    one.uid,
    one.vgId,
  ]);
  expect(found.length).toBeGreaterThan(0);
  expect(found.join('\n')).toBe(expected.join('\n'));
});

test('a listed table has its options', async () => {
  expect(await listed({ names: ['plain'] })).toMatchObject([{ comment: 'c', ttl: 3 }]);
});

test('an undrop refuses a name that is taken while it stages the children, and can be repeated', async () => {
  await harness.sql('drop stable s', 'd');
  const session = { ...rootSession, db: 'd' };
  const undrop = harness.mnode.execute('undrop stable s as n', session).catch((error) => error);
  // The check of the names takes two iterations of the event loop, and the staging three more.
  for (let iteration = 0; iteration < 3; iteration++) await new Promise(setImmediate);
  await harness.sql('create table n_t11999 using r tags (1)', 'd');
  expect(await undrop).toMatchObject({
    code: ErrorCode.MND_TABLE_ALREADY_EXIST,
    detail: expect.stringContaining('n_t11999 is in use'),
  });
  await harness.sql('drop table n_t11999', 'd');
  await harness.sql('undrop stable s as n', 'd');
  const names = (await listed({ supertables: ['n'] })).map(({ name }) => name);
  expect([names.length, names[0], names[5]]).toEqual([CHILDREN - 1, 'n_t0', 'n_five']);
});
