/** What a restore pauses, and what it leaves out or refuses at an older feature level. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { Level } from '@tdnode/contracts';
import { objectsOf } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { TABLES, openSite } from './direct-setup.ts';

/** The settings for a broker and a pipe target that close every connection. */
async function closedRemotes() {
  const server = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    mqttBroker: `hall mqtt://${address}`,
    pipeTarget: `far http://${address} token=tdn.u.x`,
  };
}

/** Backs up `d` after these statements, and returns an empty server with the same target. */
async function elsewhere(settings: object, ...statements: string[]) {
  const remotes = await closedRemotes();
  // Older levels would refuse the files with strings that a newer one writes.
  const first = await openSite({ ...remotes, maxFeatureLevel: Level.sortedStrings - 1 });
  await first.run(...TABLES, ...statements, 'backup database d');
  const site = await openSite({ ...remotes, backupTarget: `file://${first.target}`, ...settings });
  site.clock.advance(1000);
  return site;
}

const PIPE = 'create pipe p from database d to far';
const SOURCE = "create source s from hall topic 'p/a' into d.`{measurement}` format line";
const ALERT = 'create alert hot every 1h as select v from n';

test('sources and pipes come back paused, and only under the old name', async () => {
  const { server, run } = await elsewhere({}, PIPE, SOURCE);
  const statuses = async () =>
    [
      ...(await objectsOf(server.dnode, 'show pipes')),
      ...(await objectsOf(server.dnode, 'show sources')),
    ].map(({ name, status }) => [name, status]);
  expect(String(await run('restore database d as e'))).toMatch(/pipe p is left out/u);
  expect(await statuses()).toEqual([]);
  expect(String(await run('restore database d'))).toContain('resume pipe p');
  expect(await statuses()).toEqual([
    ['p', 'paused'],
    ['s', 'paused'],
  ]);
});

test.each([
  [Level.transfers, [PIPE], 'pipe p is left out, because it needs feature level'],
  [Level.views, ['create view w as select v from n'], 'w is left out, because it needs'],
  [Level.tableComments, ["alter table n comment 'x'"], 'table comments are left out'],
  [Level.tableExpiry, ['alter table a ttl 5'], 'ttl and expire_tables are left out'],
  [Level.pausedAlerts, [ALERT], 'alert hot runs and notifies'],
  [Level.pausedAlerts, [ALERT, 'pause alert hot'], 'alert hot is left out'],
])('below level %i, the rows come back after %j', async (level, statements, remark) => {
  const { run, column } = await elsewhere({ maxFeatureLevel: level - 1 }, ...statements);
  expect(String(await run('restore database d'))).toContain(remark);
  expect(await column('select v from m order by v')).toEqual([1, 2]);
});

test('a database is not restored without its rollup, but a supertable is', async () => {
  const { run, column, refusal } = await elsewhere(
    { maxFeatureLevel: Level.rollups - 1 },
    'create tsma daily on m function(sum(v)) interval(1d)',
  );
  expect(await refusal('restore database d')).toContain('rollup daily needs feature level');
  expect(await column('show databases')).toEqual([]);
  expect(String(await run('restore stable d.m'))).toContain('states of rollup daily are left out');
});

test.each([
  ['nanoseconds', Level.segmentTicks, 'ns', 'int', [1, 2, 3]],
  ['strings', Level.sortedStrings, 'ms', 'nchar(4)', ['1', '2', '3']],
])(
  '%s in a newer segment format are restored only from level %i on',
  async (_, level, precision, type, values) => {
    const older = { maxFeatureLevel: level - 1 };
    const backUp = async (settings: object): Promise<object> => {
      const { run, target } = await openSite(settings);
      await run(
        `create database d precision '${precision}'`,
        `create table n (ts timestamp, v ${type})`,
      );
      await run(
        'insert into n values (now, 1) (now + 1s, 2) (now + 3s, 3)',
        'flush database d',
        'backup database d',
      );
      return { backupTarget: `file://${target}` };
    };
    const restore = async (settings: object): Promise<unknown> => {
      const site = await openSite(settings);
      site.clock.advance(1000);
      const outcome = await site.refusal('restore database d');
      return outcome === 'accepted' ? site.column('select v from n') : outcome;
    };
    const [ofOlder, ofNewer] = [await backUp(older), await backUp({})];
    expect(await restore({ ...ofOlder, ...older })).toEqual(values);
    expect(await restore(ofNewer)).toEqual(values);
    expect(await restore({ ...ofNewer, ...older })).toContain(`needs feature level ${level}`);
  },
);

test('the extremes of integers come back in rows, tags and the states of a rollup', async () => {
  const { server, run, clock } = await openSite({ sqlDialect: 3, maxFirstStreamCompDelay: 1000 });
  await run(
    'create database d',
    'create table m (ts timestamp, a tinyint, b smallint unsigned) tags (k int)',
    'insert into t using m tags (-2147483648) values (now - 3d, -128, 65535) (now - 2d, null, null)',
    'create tsma daily on m function(min(a), max(b), count(a)) interval(1d)',
  );
  const totals = 'select min(a), max(b), count(a), k from @.m partition by k';
  await server.advanceUntil(1000, async () => {
    expect(String(await run(`explain ${totals.replace('@', 'd')}`))).toContain('rollup daily');
  });
  await run('backup database d');
  clock.advance(1000);
  await run('restore database d as e');
  for (const db of ['d', 'e'])
    expect(await run(totals.replace('@', db))).toEqual([[-128, 65_535, 1, -(2 ** 31)]]);
});
