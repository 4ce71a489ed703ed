/** Restores give no user more rights than before, and jobs are for superusers. */
import { expect, test } from 'vitest';
import { ARCHIVING } from './backup-setup.ts';
import { TABLES, openSite } from './direct-setup.ts';

async function open(settings = {}) {
  const site = await openSite(settings);
  const { run } = site;
  await run(...TABLES, "create user ann pass 'old'", 'grant all on d.* to ann');
  const rightsOf = async (user: string): Promise<string[]> =>
    (await run('show user privileges'))
      .filter(([name]) => name === user)
      .map((row) => row.slice(1, 3).join(' '));
  return { ...site, rightsOf };
}

test.each(['restore users', 'restore cluster'])(
  '%s leaves the password, grants and tokens of an existing user alone',
  async (restore) => {
    const { run, column, rightsOf } = await open();
    await run('create token leaked from user ann', "create user bob pass 'bob'");
    await run('alter user bob privilege read', 'create token kept from user bob');
    const bob = await run('show create user bob');
    await run('backup cluster', 'drop user bob', 'drop token leaked', "alter user ann pass 'new'");
    await run('revoke all on *.* from ann', 'drop database d');
    const ann = await run('show create user ann');
    await run(restore);
    expect(await run('show create user ann')).toEqual(ann);
    expect(await run('show create user bob')).toEqual(bob);
    expect([await rightsOf('ann'), await rightsOf('bob')]).toEqual([[], ['read all']]);
    expect(await column('show tokens')).toEqual(['kept']);
    expect(await column('show databases')).toEqual(restore === 'restore users' ? [] : ['d']);
  },
);

test('restore cluster adds nothing if one of its databases exists', async () => {
  const { run, column, refusal } = await open();
  await run('create database c', 'backup cluster', 'drop database c', 'drop user ann');
  expect(await refusal('restore cluster')).toContain('database d exists');
  expect(await column('show databases')).toEqual(['d']);
  expect(await column('show users')).not.toContain('ann');
});

test('grants follow a rename, and do not pass to a later database of the name', async () => {
  const { run, rightsOf } = await open(ARCHIVING);
  await run('create database c', 'grant read on c.* to ann', 'backup cluster', 'drop user ann');
  await run('alter database c rename to renamed', 'drop database d', 'create database d');
  await run('backup database d', "restore users until 'latest'");
  expect(await rightsOf('ann')).toEqual(['read renamed']);
});

test('restore database brings no grants back', async () => {
  const { run, rightsOf } = await open();
  await run('backup cluster', 'drop database d', 'restore database d');
  expect(await rightsOf('ann')).toEqual([]);
});

test("a user who may write everywhere starts and kills no job, and sees no other user's", async () => {
  const { server, run, refusal } = await open();
  const [[id]] = (await run('grant all on *.* to ann', 'backup cluster')) as [[number]];
  for (const text of [
    'backup cluster',
    'backup database d',
    'verify backup',
    'show backups',
    'restore users',
    'restore table n as x',
    'restore vgroup 2',
    'split vgroup 2',
    'balance database d',
    `kill job ${id}`,
  ])
    expect(await refusal(text, 'ann'), text).toContain('does not have the required privilege');
  expect(await server.sql('show jobs', 'ann')).toEqual([]);
  expect(await server.sql(`show jobs ${id}`, 'ann')).toEqual([]);
  expect(await run('show jobs')).toHaveLength(1);
});

test.each([
  ['drop stable m', 'restore stable d.m'],
  ['drop database d', 'restore database d'],
  ['drop user bob', 'restore users'],
  ['drop user bob; drop database d', 'restore cluster'],
])('a grant by tag and a limited token hold after %s, and %s', async (drops, restore) => {
  const { server, run } = await open();
  await run("create user bob pass 'x' privilege none", 'grant read on d.m with g = 2 to bob');
  await run('create token gate from user bob for read on d.m with h = 2');
  const before = await run('show privileges for bob');
  await run('backup cluster', ...drops.split('; '), restore);
  expect(await run('show privileges for bob')).toEqual(before);
  for (const login of ['bob', 'bob/gate'])
    expect(await server.sql('select v from m', login)).toEqual([[2]]);
});

test('a copy under another name is not granted', async () => {
  const { run, refusal } = await open();
  await run("create user bob pass 'x' privilege none", 'grant read on d.m to bob');
  await run('backup cluster', 'restore database d as e');
  expect(await refusal('select v from e.m', 'bob')).toContain('may not read');
});

test('a grant does not pass to a restored tag that had its name', async () => {
  const { server, run, refusal } = await open();
  await run('alter table a set tag h = 2', 'alter table b set tag h = 1');
  await run("create user bob pass 'x' privilege none", 'grant read on d.m with g = 1 to bob');
  const renames = ['alter stable m rename tag h old', 'alter stable m rename tag g h'];
  await run('backup database d', ...renames, 'drop database d', 'restore database d');
  expect(await refusal('select v from m', 'bob')).toBe('there is no table d.m');
  expect(String(await run('show privileges for bob'))).toContain('not in force');
  await run(...renames);
  expect(await server.sql('select v from m', 'bob')).toEqual([[1]]);
});
