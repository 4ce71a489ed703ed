/** A vnode that was offline serves queries before it has received the schema changes that it has missed. */
import { encodeChanges } from '@tdnode/contracts';
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

const QUERIES = [
  'select tbname, ts, x from s',
  'select ts, x from s order by ts desc',
  'select x from s order by v limit 1',
  'select count(*) from s where x is null',
  'select count(*), count(x), first(x), last(x) from s',
  'select last_row(*) from t0',
  'select count(*) from s group by x',
  'select cast(x as binary(30)) from t1',
  'select y, count(*) from s where y is null group by y',
];

test.each(['int', 'bigint', 'bigint unsigned', 'binary(8)', 'nchar(8)'])(
  'a column or tag of type %s that the vnode does not know reads as NULL',
  async (type) => {
    const { server } = await openWithTables(new ManualClock(), "precision 'ns'");
    onTestFinished(() => server.close());
    await server.sql('create table s (ts timestamp, v int) tags (g int)');
    const rows = (step) =>
      Array.from({ length: 50 }, (_, i) => `(now - ${i * step}s, ${i})`).join('');
    await server.sql(`insert into t0 using s tags (0) values ${rows(2)}`);
    await server.sql('flush database d');
    await server.sql(`insert into t1 using s tags (1) values ${rows(1)} t0 values ${rows(3)}`);
    const [{ uid, schema }, { vgId }] = await server.coordinator
      .catalog('root')
      .tables('d', ['s', 't0']);
    await server.sql(`alter table s add column x ${type}`);
    await server.sql(`alter table s add tag y ${type}`);
    const results = () => Promise.all(QUERIES.map((sql) => server.sql(sql)));
    const expected = await results();
    const without = { ...schema, version: schema.version + 3 };
    const change = { kind: 'putSchema', uid, name: 's', isStable: true, schema: without } as const;
    await server.vnodes.write(vgId, 'change', encodeChanges([change]));
    expect(await results()).toEqual(expected);
  },
);
