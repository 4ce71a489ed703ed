import { expect, test } from 'vitest';
import { SampleCatalog } from '../testing/sample-catalog.ts';

test.each([
  ['read on d.s with site = 1', true],
  ['read on d.plain; read on d.a1 with floor = 10 or site = 1', true],
  ['read on d.s with floor = 10', false],
  ['read on d.other with site = 1', false],
  ['read on d.s; read on d.vw', false],
])('"%s" keeps the tag s.site from being dropped: %s', async (grants, isKept) => {
  const catalog = await SampleCatalog.open(grants);
  const { desc = '' } = await catalog.harness.responseTo('alter table d.s drop tag site');
  expect(desc.includes('tag is used by a grant')).toBe(isKept);
  expect((await catalog.table('s')).schema.tags).toHaveLength(isKept ? 2 : 1);
});

test('the refusal names one user, and counts the others', async () => {
  const catalog = await SampleCatalog.open('read on d.s with site = 1');
  await catalog.run("create user second pass 'x'", 'grant read on d.s with site = 2 to second');
  await expect(catalog.run('alter table s drop tag site')).rejects.toMatchObject({
    detail: 'a grant to u and 1 more tests site: revoke it first',
  });
});

test('grants keep their meaning when two tags exchange their names', async () => {
  const catalog = await SampleCatalog.open(
    'read on d.s with site = 1 and floor = 20; read on d.other with site = 1',
  );
  for (const names of ['site spare', 'floor site', 'spare floor']) {
    await catalog.run(`alter table s rename tag ${names}`);
    expect(await catalog.usable(['read']), names).toBe('s? b1 other? o1');
  }
});

test.each([
  ['write on d.s with site = 1', 'floor = 30', 'done'],
  ['write on d.s with site = 1', 'site = 2', 'refused'],
  ['write on d.s with site = 1', 'site = null', 'refused'],
  ['write on d.s with site = 1; insert on d.*; read on d.*', 'site = 2', 'refused'],
  ['write on d.s with site = 1; write on d.s with site = 2', 'site = 2', 'done'],
  ['write on d.a1', 'site = 2', 'done'],
  ['write on d.s', 'site = 2', 'done'],
])('with "%s", setting %s is %s, and the table stays writable', async (grants, tag, outcome) => {
  const catalog = await SampleCatalog.open(grants);
  expect(await catalog.attempt(`alter table a1 set tag ${tag}`)).toBe(outcome);
  expect(await catalog.usable(['write'])).toContain('a1');
});
