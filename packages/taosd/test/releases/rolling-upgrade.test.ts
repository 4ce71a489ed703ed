/**
 * Upgrades a cluster from the last release to this build, one dnode at a time and under load,
 * following the manual.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { MS_PER_DAY } from '@tdnode/common';
import { BUILD_LEVEL, OLDEST_LEVEL, OLDEST_RELEASE } from '@tdnode/contracts';
import {
  until,
  endPoint,
  sql,
  WITH_POSTGRES,
  isFull,
  skipUnless,
  expectEqualReplicas,
  MeterLoad,
  createMeters,
} from '@tdnode/testkit';
import { Client } from 'pg';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { CHECKOUT, buildRelease, hasCommit, removeReleases } from './build-release.ts';
import { upgradeWithKills } from './checkpoint-kills.ts';
import { RELEASES } from './release-list.ts';
import { TestCluster } from '../cluster-harness.ts';
import { WORK_SETTINGS, doEachKindOfWork } from './each-kind-of-work.ts';
import type { Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { upgradeLateEnd } from './mixed-pipes.ts';
import { rollFromOldLevel } from './old-level.ts';
import { rollingRestart } from './rolling-restart.ts';
import { SteadyConsumer } from '../../../websocket/test/steady-consumer.ts';
import { pipeToken } from '../../../pipes/test/pipe-harness.ts';

const TABLES = 12;
const LAST = RELEASES[0]!;
/** The newest release that cannot run beside this build. Its checkpoints have no pages. */
const TOO_OLD = RELEASES.find(({ version }) => version === '0.6.0')!;

afterAll(removeReleases);

/** Moves the mnode leadership away from `dnode`, which hands it over when it stops. */
async function relieve(dnode: Taosd): Promise<void> {
  await until(async () => {
    const leader = (await dnode.sql('show mnodes')).data?.find((row) => row[2] === 'master');
    if (leader?.[1] !== endPoint(dnode)) return leader !== undefined;
    await rollingRestart([dnode], { build: path.resolve(dnode.program, '../../../..') });
    return false;
  });
}

/** Keeps creating tables, through each dnode in turn. Returns a function that stops it and gives the acknowledged names. */
function createTables(dnodes: readonly Taosd[], load: MeterLoad): () => Promise<string[]> {
  const created: string[] = [];
  const stop = new AbortController();
  const running = (async () => {
    for (let i = 0; !stop.signal.aborted; i++) {
      // A dnode that restarts refuses the connection.
      const [outcome] = await Promise.allSettled([
        sql(dnodes[i % dnodes.length]!, `create table power.n${i} (ts timestamp, v int)`),
      ]);
      if (outcome.status === 'fulfilled') created.push(`n${i}`);
      const { rounds } = load;
      await until(() => stop.signal.aborted || load.rounds > rounds + 2);
    }
  })();
  onTestFinished(() => stop.abort());
  return async () => {
    stop.abort();
    await running;
    return created;
  };
}

/** The tables that a PostgreSQL client sees, apart from those of `createTables`. */
async function catalogTables(dnode: Taosd): Promise<string[]> {
  const client = new Client(dnode.postgresUrl('power'));
  await client.connect();
  try {
    const { rows } = await client.query(
      "select tablename from pg_tables where schemaname = 'power' and tablename !~ '^n' order by 1",
    );
    return rows.map(({ tablename }) => tablename);
  } finally {
    await client.end();
  }
}

/** Starts the target of a pipe, which is never upgraded. */
async function startCentre(program: string): Promise<Taosd> {
  const cluster = new TestCluster({}, program);
  onTestFinished(() => cluster.dispose());
  const centre = await cluster.join();
  await sql(centre, 'create database power');
  return centre;
}

/** Leaves a result whose rows are deleted, and returns a check that a late row does not replace it. */
async function outliveRows(dnode: Taosd): Promise<() => Promise<void>> {
  const [old, recent] = [40, 2].map(
    (days) => (Math.floor(Date.now() / MS_PER_DAY) - days) * MS_PER_DAY,
  ) as [number, number];
  const expectTotals = (...totals: number[]): Promise<unknown> =>
    until(async () =>
      expect((await sql(dnode, 'select total from kept.hourly')).flat()).toEqual(totals),
    );
  await sql(dnode, 'create database kept replica 3');
  await sql(dnode, 'create table kept.raw (ts timestamp, v int)');
  await sql(
    dnode,
    `insert into kept.raw values (${old}, 30) (${recent - MS_PER_DAY}, 5) (${recent}, 1)`,
  );
  await sql(dnode, 'create table kept.hourly as select sum(v) as total from kept.raw interval(1h)');
  await expectTotals(30, 5, 1);
  await sql(dnode, `delete from kept.raw where ts <= ${old}`);
  return async () => {
    // The first row shows that the query has run at the new level.
    await sql(dnode, `insert into kept.raw values (${recent + 1}, 1)`);
    await expectTotals(30, 5, 2);
    await sql(dnode, `insert into kept.raw values (${old + 1}, 1)`);
    await until(async () =>
      expect(String(await sql(dnode, 'show cluster streams'))).toContain('are skipped'),
    );
    await expectTotals(30, 5, 2);
  };
}

test('the last release has the oldest level at which this build runs', () => {
  expect(LAST).toMatchObject({ level: OLDEST_LEVEL, version: OLDEST_RELEASE });
});

test.for([LAST])(
  'three dnodes of $version are upgraded under load, one is rolled back, and no acknowledged row is lost',
  { timeout: 900_000 },
  async ({ commit, level }, context) => {
    skipUnless(context, hasCommit(commit), `needs git, and commit ${commit} in the history`);
    const old = await buildRelease(commit);
    const program = path.join(old, 'packages/taosd/bin/taosd');
    const centre = await startCentre(program);
    const target = mkdtempSync(path.join(tmpdir(), 'tdnode-backups-'));
    onTestFinished(() => rmSync(target, { recursive: true }));
    const cluster = new TestCluster(
      {
        ...WORK_SETTINGS,
        numOfMnodes: 3,
        balance: 0,
        backupTarget: `file://${target}`,
        backupWal: 1,
        backupWalInterval: 1,
        maxStreamCompDelay: 100,
        maxFirstStreamCompDelay: 1000,
        pipeTarget: `centre ${centre.rest} token=${await pipeToken(centre)}`,
      },
      program,
    );
    onTestFinished(() => cluster.dispose());
    const dnodes = [await cluster.join(), await cluster.join(), await cluster.join()];
    const [first, second, third] = dnodes;
    await sql(first, 'create database power replica 3 quorum 2');
    const variables = await sql(first, 'show variables');
    await createMeters(first, 'power', TABLES);
    await sql(first, 'create topic readings as select v, g from power.meters');
    await sql(
      first,
      'create table power.counts as select count(*) as n from power.meters interval(10s)',
    );
    const expectKeptResults = await outliveRows(first);
    await sql(first, 'backup database power');
    await sql(first, 'create pipe up from stable power.meters to centre');

    const consumed = new Set<string>();
    const consumer = new SteadyConsumer(dnodes, 'readings', (rows) => {
      for (const { values } of rows) consumed.add(values.join());
    });
    onTestFinished(() => consumer.stop());
    const load = new MeterLoad(dnodes, 'power', TABLES, 50);
    onTestFinished(() => load.stop());
    await load.start();
    const stopCreating = createTables(dnodes, load);

    let works = 0;
    const workThrough = async (...some: Taosd[]): Promise<void> => {
      for (const dnode of some) {
        await doEachKindOfWork(dnode, `work${++works}`);
        await expectEqualReplicas(dnode, 'power');
      }
    };
    const levels = (): Promise<unknown[]> =>
      Promise.all(dnodes.map(async (dnode) => (await dnode.metrics())['tdnode_feature_level']));

    // One new dnode, under an old mnode leader.
    second.change(WITH_POSTGRES);
    third.change({ maxFeatureLevel: level });
    await rollingRestart([second, third, first], {
      build: CHECKOUT,
      between: async (restarted) => {
        if (restarted > 1) return;
        await relieve(second);
        await workThrough(first, second);
        expect(await catalogTables(second)).toEqual(['counts', 'meters']);
      },
    });
    await waitForLog(
      dnodes,
      `feature level ${BUILD_LEVEL} waits for dnode 3 (${endPoint(third)}), which reports`,
    );
    expect(await levels()).toEqual(dnodes.map(() => level));

    // One old dnode, which reads what the new build has written, under a new mnode leader.
    await rollingRestart([second], { build: old });
    await relieve(second);
    await workThrough(second, first);

    third.change({ maxFeatureLevel: 255 });
    await rollingRestart([third, second], { build: CHECKOUT });
    await until(async () => expect(await levels()).toEqual(dnodes.map(() => BUILD_LEVEL)));
    await workThrough(third);
    const settings = await sql(third, 'show cluster settings');
    const values = Object.fromEntries(settings.map(([name, value]) => [name, value]));
    expect(values).toMatchObject({ balance: '0', backupWal: '1', backupWalInterval: '1' });
    // No file sets them, and their defaults are for new clusters.
    const differing = settings.filter(([, , , , differsOn]) => differsOn !== '');
    expect(Object.fromEntries(differing.map(([name, value]) => [name, value]))).toEqual({
      driverDialect: '2',
    });
    // The earlier release has stored its own defaults.
    const newDefaults = { update: '2', walLevel: '2', fsync: '0' };
    expect(values).toMatchObject({ ...newDefaults, restfulRowLimit: '0' });
    const before = variables.filter(
      ([name]) => String(name) in values && !(String(name) in newDefaults),
    );
    expect(await sql(third, 'show variables')).toEqual(expect.arrayContaining(before));

    const created = await stopCreating();
    await load.finish();
    const rows = load.rounds * TABLES;
    expect(created.length).toBeGreaterThan(10);
    expect((await sql(first, 'show power.tables')).map(([name]) => name)).toEqual(
      expect.arrayContaining(created),
    );
    await until(async () => {
      expect(consumed.size).toBe(rows);
      expect(await sql(first, 'select sum(n) from power.counts')).toEqual([[rows]]);
      expect(await sql(centre, 'select count(*) from power.meters')).toEqual([[rows]]);
    });
    await expectKeptResults();
    expect(consumer.gaps).toEqual([]);
    await expectEqualReplicas(first, 'power');

    // The old release took the backup, and both have archived its WAL.
    await sql(first, "restore database power as restored until 'latest'");
    expect(await sql(first, 'select count(*) from restored.meters')).toEqual([[rows]]);
  },
);

test.for(isFull ? [LAST, TOO_OLD] : [LAST])(
  'kills during the first checkpoints lose no table of $version, dropped or not',
  { timeout: 900_000 },
  async ({ commit }, context) => {
    skipUnless(context, hasCommit(commit), `needs git, and commit ${commit} in the history`);
    await upgradeWithKills(await buildRelease(commit));
  },
);

test.for(isFull ? [LAST, TOO_OLD] : [LAST])(
  'an upgrade of $version below the oldest level does not roll, and harms nothing',
  { timeout: 900_000 },
  async ({ commit, level }, context) => {
    skipUnless(context, hasCommit(commit), `needs git, and commit ${commit} in the history`);
    await rollFromOldLevel(await buildRelease(commit), level);
  },
);

test(
  'a dnode of the last release joins a new cluster that is held at its level',
  { timeout: 900_000 },
  async (context) => {
    skipUnless(
      context,
      hasCommit(LAST.commit),
      `needs git, and commit ${LAST.commit} in the history`,
    );
    const program = path.join(await buildRelease(LAST.commit), 'packages/taosd/bin/taosd');
    const cluster = new TestCluster({ maxFeatureLevel: LAST.level });
    onTestFinished(() => cluster.dispose());
    const first = await cluster.join();
    const old = await cluster.add();
    old.program = program;
    await sql(first, `create dnode '${endPoint(old)}'`);
    await old.start();
    await cluster.untilReady(old);
    await sql(old, 'create database power replica 2 quorum 2');
    await sql(old, 'create table power.t (ts timestamp, v int)');
    await sql(old, 'insert into power.t values (now, 7)');
    expect(await sql(first, 'select v from power.t')).toEqual([[7]]);
  },
);

if (isFull)
  test(
    'pipes run to and from the last release, and go on when it is upgraded',
    { timeout: 900_000 },
    async (context) => {
      skipUnless(
        context,
        hasCommit(LAST.commit),
        `needs git, and commit ${LAST.commit} in the history`,
      );
      await upgradeLateEnd(await buildRelease(LAST.commit));
    },
  );
