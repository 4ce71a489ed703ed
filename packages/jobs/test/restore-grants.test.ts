/** A restore copies the grants of the original, or says that it has left them out. */
import { expect, test } from 'vitest';
import { TABLES, openSite } from './direct-setup.ts';

const SWAP = ['alter stable m rename to bad', 'alter stable good rename to m'];

/** Ann may read `a` by its tag, and Bob `b` by its name. */
async function open(settings = {}) {
  const site = await openSite(settings);
  const { run, server } = site;
  await run(
    ...TABLES,
    ...['ann', 'bob', 'eve'].map((name) => `create user ${name} pass 'x' privilege none`),
  );
  await run('grant read on d.m with g = 1 to ann', 'grant read on d.b to bob', 'backup database d');
  const valuesFor = async (user: string, table: string) =>
    (await server.sql(`select v from ${table} order by v`, user)).flat();
  const resultOf = async (...statements: string[]) => (await run(...statements)).flat().join(' ');
  return { ...site, valuesFor, resultOf };
}

test('a copy has no grants by default, and the result says so', async () => {
  const { resultOf, refusal } = await open();
  expect(await resultOf('restore stable m as good')).toContain('grants of ann, bob are left out');
  expect(await refusal('select v from good', 'ann')).not.toBe('accepted');
  expect(await resultOf('restore table n as n2')).not.toContain('grants');
  expect(await resultOf('drop stable m', 'restore stable m')).not.toContain('grants');
});

test.each([
  ['restore stable m as good with grants', ...SWAP],
  ['drop stable m', 'purge dropped', 'restore stable m as good with grants', SWAP[1]!],
  [SWAP[0]!, 'restore stable m as good with grants', SWAP[1]!],
  [SWAP[0]!, 'drop stable bad', 'restore stable m with grants'],
  ['drop stable m', 'restore stable m', 'restore stable m as good with grants', ...SWAP],
  ['alter database d rename to bad', 'restore database d with grants'],
  ['alter database d rename to bad', 'drop database bad', 'restore database d with grants'],
  ['restore database d as e with grants', 'drop database d', 'alter database e rename to d'],
])('users keep their rows after %s; %s', async (...statements) => {
  const { run, valuesFor } = await open();
  await run(...statements);
  expect([await valuesFor('ann', 'm'), await valuesFor('bob', 'm')]).toEqual([[1], [2]]);
  expect((await run('show privileges for ann')).filter((row) => row[2] === 'd.m')).toHaveLength(1);
});

test("the grants are today's, with those of limited tokens", async () => {
  const { run, resultOf } = await open();
  await run('revoke read on d.b from bob', 'create token t from user root for insert on d.m');
  expect(await resultOf('restore stable m as e.m with grants')).toContain(
    'the grants of ann, root/t are copied',
  );
});

test('a grant on another table of the same name is not copied', async () => {
  const { run, resultOf, valuesFor } = await open();
  await run('drop table n', 'create table n (ts timestamp, v int)', 'grant read on d.n to eve');
  expect(await resultOf('restore table n as n2 with grants')).toContain('no grants to copy');
  // These two were created in the same millisecond.
  await run('alter table a rename to c', 'alter table b rename to a');
  await run('restore stable m as good with grants');
  expect(await valuesFor('bob', 'good')).toEqual([2]);
});

test('a database brings the grants on itself and its views, also after its drop', async () => {
  const { run, resultOf, valuesFor } = await open();
  await run(
    'create view own sql security invoker as select v from m',
    'grant read on d.own to ann',
  );
  await run('grant read on d.* to eve', 'backup database d', 'restore database d as e with grants');
  expect([await valuesFor('ann', 'e.own'), await valuesFor('eve', 'e.own')]).toEqual([[1], [1, 2]]);
  expect(await resultOf('drop database d', 'restore database d with grants')).toContain(
    'of eve are copied',
  );
  expect(await valuesFor('eve', 'n')).toEqual([3]);
});

test.each([
  ['e', ['restore database d as e with grants']],
  ['d', ['drop database d', 'restore database d']],
  ['d', ['alter database d rename to bad', 'drop database bad', 'restore database d with grants']],
])('a view that the backup has without its limit is not granted in %s: %j', async (db, steps) => {
  const { run, resultOf, refusal, valuesFor } = await open();
  await run('create view own as select v from m', 'backup database d');
  await run('create or replace view own sql security invoker as select v from m');
  await run('grant read on d.own to ann');
  expect(await resultOf(...steps)).toContain('grants of ann on views are left out');
  expect(await refusal(`select v from ${db}.own`, 'ann')).not.toBe('accepted');
  expect(await valuesFor('ann', `${db}.m`)).toEqual([1]);
});

test('a granted view that has changed since the backup is reported', async () => {
  const { run, resultOf } = await open();
  await run('create view w as select v from m', 'grant read on d.w to eve', 'backup database d');
  expect(await resultOf('restore database d as e with grants')).not.toContain('on views');
  await run('create or replace view w as select v from m where g = 1');
  expect(await resultOf('restore database d as f')).not.toContain('on views');
  expect(await resultOf('restore database d as g with grants')).toContain('of eve on views apply');
});

test('a second attempt with grants finds those that the first has left out', async () => {
  const { run, resultOf, valuesFor } = await open();
  await run('grant read on d.* to eve', 'drop database d');
  expect(await resultOf('restore database d')).toContain('of eve are left out');
  await run('drop database d', 'restore database d with grants');
  expect(await valuesFor('eve', 'n')).toEqual([3]);
});

test('a condition on a tag that the backup lacks opens nothing, and is reported', async () => {
  const { run, resultOf, refusal } = await open();
  await run('alter stable m add tag k int', 'grant read on d.m with k is null to eve');
  expect(await resultOf('restore stable m as good with grants')).toContain(
    'of eve name tags that differ',
  );
  expect(await refusal('select v from good', 'eve')).not.toBe('accepted');
});
