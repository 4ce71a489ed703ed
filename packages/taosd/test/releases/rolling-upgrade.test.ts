/**
 * Upgrades a cluster from the last release to this build, one dnode at a time and under load,
 * following the manual.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { BUILD_LEVEL, Level } from '@tdnode/contracts';
import { until } from '@tdnode/testkit';
import { Client } from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import { CHECKOUT, buildRelease } from './build-release.ts';
import { expectEqualReplicas } from '../check-replicas.ts';
import { TestCluster, endPoint, sql } from '../cluster-harness.ts';
import { WORK_SETTINGS, doEachKindOfWork } from './each-kind-of-work.ts';
import { WITH_POSTGRES, type Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { MeterLoad, createMeters } from '../meter-load.ts';
import { rollingRestart } from './rolling-restart.ts';
import { SteadyConsumer } from '../steady-consumer.ts';

const LAST_RELEASE = { commit: 'ca3587d0', level: Level.base };
const TABLES = 12;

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

test(
  'three dnodes are upgraded under load, one is rolled back, and no acknowledged row is lost',
  { timeout: 900_000 },
  async () => {
    const old = await buildRelease(LAST_RELEASE.commit);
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
      },
      path.join(old, 'packages/taosd/bin/taosd'),
    );
    onTestFinished(() => cluster.dispose());
    const dnodes = [await cluster.join(), await cluster.join(), await cluster.join()];
    const [first, second, third] = dnodes;
    await sql(first, 'create database power replica 3 quorum 2');
    await createMeters(first, 'power', TABLES);
    await sql(first, 'create topic readings as select v, g from power.meters');
    await sql(
      first,
      'create table power.counts as select count(*) as n from power.meters interval(10s)',
    );
    await sql(first, 'backup database power');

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
    third.change({ maxFeatureLevel: LAST_RELEASE.level });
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
    expect(await levels()).toEqual(dnodes.map(() => LAST_RELEASE.level));

    // One old dnode, which reads what the new build has written, under a new mnode leader.
    await rollingRestart([second], { build: old });
    await relieve(second);
    await workThrough(second, first);

    third.change({ maxFeatureLevel: 255 });
    await rollingRestart([third, second], { build: CHECKOUT });
    await until(async () => expect(await levels()).toEqual(dnodes.map(() => BUILD_LEVEL)));
    await workThrough(third);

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
    });
    expect(consumer.gaps).toEqual([]);
    await expectEqualReplicas(first, 'power');

    // The old release took the backup, and both have archived its WAL.
    await sql(first, "restore database power as restored until 'latest'");
    expect(await sql(first, 'select count(*) from restored.meters')).toEqual([[rows]]);
  },
);
