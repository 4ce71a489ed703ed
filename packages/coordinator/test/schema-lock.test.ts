/** `schema_lock`, by which only a user's own `alter` changes a supertable. */
import { expect, test } from 'vitest';
import { withBackups } from '../../pipes/test/pair.ts';
import { STALE } from '../../protocols/test/protocol-client.ts';
import { openService } from './customers.ts';
import { Login, NO_RIGHTS } from './login.ts';

const LOCKED = 'and the schema of "m" is locked';
const VOLTS = ['m,customer=south volts=230 9'];

test('each point that needs a change is refused by itself, for any user', async () => {
  const { root, south } = await openService();
  await root.run('alter stable m schema_lock 1', 'alter stable m schema_lock 1');
  const before = await root.run('describe m');
  const lines = [
    'm,customer=south kw=1,volts=230 1',
    'm,customer=south kw=2 2',
    'm,customer=south,request=a kw=3 3',
    'm,customer=south note="too long" 4',
    'm,customer=south,meter=much_too_long kw=5 5',
    'm,customer=south,meter=new kw=6,note="fits" 6',
  ];
  for (const login of [south, root])
    expect(await login.write('d', lines)).toEqual([
      `1: field "volts" is unknown, ${LOCKED}`,
      `3: tag "request" is unknown, ${LOCKED}`,
      `4: field "note" is too long for BINARY(4), ${LOCKED}`,
      `5: tag "meter" is too long for BINARY(8), ${LOCKED}`,
    ]);
  expect(await root.column('select kw from m')).toEqual([2, 6]);
  expect(await root.run('describe m')).toEqual(before);
});

test('Prometheus, OpenTSDB and OTLP name the unknown tag, and store the other points', async () => {
  const { root } = await openService();
  await root.run(
    'create table p (ts timestamp, `value` double) tags (host nchar(8)) schema_lock 1',
  );
  const ms = 1_700_000_000_000;
  const keys = ['typo', 'host'];
  const json = (path: string, body: unknown) =>
    root.post(path, JSON.stringify(body), { 'content-type': 'application/json' });
  const series = keys.map((key) => ({
    labels: { __name__: 'p', [key]: 'a' },
    samples: [
      [1, ms],
      [STALE, ms + 1],
    ] as const,
  }));
  const puts = keys.map((key) => ({ metric: 'p', timestamp: ms, value: 2, tags: { [key]: 'b' } }));
  const dataPoints = keys.map((key) => ({
    attributes: [{ key, value: { stringValue: 'c' } }],
    timeUnixNano: `${ms}000000`,
    asDouble: 3,
  }));
  const scopeMetrics = [{ metrics: [{ name: 'p', gauge: { dataPoints } }] }];
  for (const { text } of [
    await root.remoteWrite('d', 1, ...series),
    await json('/api/put?db=d&details', puts),
    await json('/v1/metrics?db=d', { resourceMetrics: [{ scopeMetrics }] }),
  ])
    expect(text.replaceAll('\\', '')).toContain('tag "typo" is unknown');
  expect(await root.column('select `value` from p')).toEqual([1, 2, 3, null]);
});

test('the owner alters, locks and unlocks, and another dnode follows at once', async () => {
  const { cluster, south } = await openService({ dnodes: 2 });
  const owner = new Login(cluster.first, 'root');
  await south.write('d', ['m,customer=south kw=1 1']);
  await owner.run('alter table m schema_lock 1');
  expect(await south.write('d', VOLTS)).toEqual([`1: field "volts" is unknown, ${LOCKED}`]);
  expect(await south.code('alter table m schema_lock 0')).toBe(NO_RIGHTS);
  await owner.run('alter table m add column volts double');
  expect(await south.write('d', VOLTS)).toEqual([]);
  await owner.run('alter table m schema_lock 0');
  expect(await south.write('d', ['m,customer=south amps=1 1'])).toEqual([]);
  expect(await south.run('show schema_locks')).toEqual([]);
});

test('the lock outlasts restarts, renames, undrops and restores', async () => {
  const { root, south, restart } = await openService({ settings: withBackups() });
  await root.run('alter stable m schema_lock 1 keep 36000');
  await restart('kill');
  await restart('stop');
  await root.run('drop stable m', 'undrop stable m', 'drop database d', 'undrop database d');
  expect(await south.write('d', VOLTS)).toEqual([expect.stringContaining(LOCKED)]);
  await root.run('backup database d', 'restore stable d.m as saved');
  const [[, definition]] = await root.run('show create stable m');
  await root.run('alter stable m rename to old', String(definition));
  expect(await root.names('show d.schema_locks')).toEqual(['m', 'old', 'saved']);
});

test('slips', async () => {
  const { root, south } = await openService();
  await root.run("create table c using m tags ('a', 'b')", 'alter table m schema_lock 0');
  for (const [text, error] of [
    ['alter table m schema_lock on', '0 or 1'],
    ['alter table m lock', 'schema_lock'],
    ['alter table c schema_lock 1', 'only a supertable'],
    ['create table n (ts timestamp, v int) schema_lock 1', 'only a supertable'],
  ] as const)
    expect((await root.ask(text)).error).toContain(error);
  expect(await south.write('d', VOLTS)).toEqual([]);
});
