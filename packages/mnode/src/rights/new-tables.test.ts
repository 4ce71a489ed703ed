/** A writer neither creates nor is given a table outside its grants, by any of the three ways. */
import { NO_TAG_HASH, taggedSupertable } from '@tdnode/contracts';
import { describe, expect, test } from 'vitest';
import { SampleCatalog, outcomeOf, sessionOf } from '../testing/sample-catalog.ts';

const SITE_1 = 'insert on d.s with site = 1';

/** Asks for series with fixed names: by supertable, each name with its site. Returns a name or a kind for each. */
async function ensureSeries(
  catalog: SampleCatalog,
  wanted: Record<string, Record<string, number | null>>,
  limit: { maxTables?: number } = {},
): Promise<string[]> {
  const groups = [];
  for (const [supertable, sites] of Object.entries(wanted)) {
    const { uid, schema } = await catalog.table(supertable);
    const series = Object.entries(sites).map(([name, site]) => ({
      name,
      tags: [site, 0],
      tagHash: NO_TAG_HASH,
    }));
    groups.push({ supertable, uid, tags: schema.tags, series });
  }
  const tables = await catalog.mnode.ensureSeries({
    db: 'd',
    session: sessionOf('u'),
    groups,
    ...limit,
  });
  const metas = await catalog.mnode.tables('d', Object.values(wanted).flatMap(Object.keys));
  const names = new Map(metas.map((meta) => [meta?.uid, meta?.name]));
  return tables.map((table) => (table.kind === 'table' ? names.get(table.uid)! : table.kind));
}

/** Returns whether the user gets a child table of `s`. */
type Way = (catalog: SampleCatalog, name: string, site: number | null) => Promise<boolean>;

const byStatement: Way = async (catalog, name, site) =>
  (await catalog.attempt(`create table ${name} using s tags (${site}, 0)`)) === 'done';

const byInsert: Way = async (catalog, name, site) => {
  const { uid, schema } = await catalog.table('s');
  const supertable = taggedSupertable('s', uid, schema);
  const tables = [{ name, tags: [site, 0] }];
  const request = catalog.mnode.ensureChildTables('d', supertable, tables, sessionOf('u'));
  return (await outcomeOf(request)) !== 'refused';
};

const bySeries: Way = async (catalog, name, site) => {
  const outcome = await outcomeOf(ensureSeries(catalog, { s: { [name]: site } }));
  return outcome !== 'refused' && outcome[0] !== 'forbidden';
};

describe.each(Object.entries({ byStatement, byInsert, bySeries }))('a new table, %s', (_, ask) => {
  test.each([
    ['insert on d.*', 2, true],
    ['write on d.s', 2, true],
    [SITE_1, 1, true],
    [SITE_1, null, false],
    [`${SITE_1}; read on d.*`, 2, false],
    ['insert on d.s with floor = 0', 2, true],
    ["insert on d.s with tbname like 'n%'", 2, true],
    ['insert on d.a1', 1, false],
    ['insert on d.other', 1, false],
  ])('with "%s" and site %s is created: %s', async (grants, site, isCreated) => {
    const catalog = await SampleCatalog.open(grants);
    expect(await ask(catalog, 'n', site)).toBe(isCreated);
    expect((await catalog.table('n')) !== undefined).toBe(isCreated);
  });
});

describe.each(Object.entries({ byInsert, bySeries }))('an existing table, %s', (_, ask) => {
  test.each([
    [SITE_1, 'a1', 1, true],
    [SITE_1, 'a1', 2, true],
    [SITE_1, 'c2', 1, false],
    [`${SITE_1}; read on d.*`, 'c2', 2, false],
    ['insert on d.c2', 'c2', 2, true],
    ['insert on d.other', 'a1', 1, false],
  ])('with "%s", %s for site %i is given: %s', async (grants, name, site, isGiven) => {
    expect(await ask(await SampleCatalog.open(grants), name, site)).toBe(isGiven);
  });
});

test('each table of a statement is tested against the grants on its own supertable', async () => {
  const catalog = await SampleCatalog.open('insert on d.s; insert on d.other with site = 1');
  const sql = 'create table n using s tags (2, 0) m using other tags (2, 0)';
  expect(await catalog.attempt(sql)).toBe('refused');
  expect(await catalog.table('n')).toBeUndefined();
});

test('permitted and forbidden series keep their order', async () => {
  const catalog = await SampleCatalog.open(SITE_1);
  const wanted = { other: { o1: 1 }, s: { n2: 2, n1: 1, a1: 2, c2: 1, b1: 1 } };
  expect((await ensureSeries(catalog, wanted)).join(' ')).toBe(
    'forbidden forbidden n1 a1 forbidden b1',
  );
});

test.each([
  [1, ['overLimit', 'view', 'otherTable']],
  [2, ['forbidden', 'forbidden', 'forbidden']],
])('only a permitted series learns why it has no table: site %i', async (site, kinds) => {
  const catalog = await SampleCatalog.open(SITE_1);
  const wanted = { s: { n: site, vw: site, plain: site } };
  expect(await ensureSeries(catalog, wanted, { maxTables: 0 })).toEqual(kinds);
});

test('a user who may insert nowhere in the database is refused outright', async () => {
  const catalog = await SampleCatalog.open('read on d.*; insert on e.plain');
  expect(await outcomeOf(ensureSeries(catalog, { s: { n: 1 } }))).toBe('refused');
});

test('the series of a supertable that was dropped meanwhile fail', async () => {
  const catalog = await SampleCatalog.open(`${SITE_1}; insert on d.plain`);
  const { uid, schema } = await catalog.table('s');
  await catalog.run('drop table s');
  const series = [{ name: 'n', tags: [1, 0], tagHash: NO_TAG_HASH }];
  const groups = [{ supertable: 's', uid, tags: schema.tags, series }];
  const request = catalog.mnode.ensureSeries({ db: 'd', session: sessionOf('u'), groups });
  expect(await outcomeOf(request)).toBe('missing');
});
