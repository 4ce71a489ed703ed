/** `show cluster risks` on a running cluster: its remedies, and how it follows the cluster's state. */
import { startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { USERS_DEFAULTS, objectsOf, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { MIB, startOnDisks } from '../../dnode/test/small-disks.ts';
import { addArbitrator } from './local-arbitrator.ts';

type Row = Record<string, unknown>;

async function create(dnode: LocalDnode, db: string, options = ''): Promise<void> {
  await sql(dnode, `create database ${db} ${options}`);
  await sql(dnode, `create table ${db}.t (ts timestamp, v int)`);
}

/** The rows of one database, by risk. */
async function risksOf(dnode: LocalDnode, db = 'd'): Promise<Record<string, Row>> {
  const rows = await objectsOf(dnode, 'show cluster risks');
  return Object.fromEntries(
    rows.filter((row) => row['db'] === db).map((row) => [row['risk'], row]),
  );
}

function untilRisks({ first }: LocalCluster, expected: Record<string, Row>): Promise<void> {
  return until(async () => expect(await risksOf(first)).toMatchObject(expected));
}

test('the remedies end the risks, whatever the database is called', async () => {
  const cluster = await startCluster({ settings: { numOfMnodes: 1 } });
  const { first } = cluster;
  await create(first, '`My select`', 'wal 1');
  const losses = async (): Promise<Row[]> => {
    const { host, disk, power } = await risksOf(first, 'My select');
    return [host!, disk!, power!];
  };
  const replicate = 'alter database `My select` replica 3 quorum 2';
  const needs = '2 more dnodes (create dnode)';
  await until(async () =>
    expect(await losses()).toMatchObject([
      { status: 'outage', remedy: replicate, needs },
      { status: 'loses_all', remedy: replicate, needs },
      { status: 'loses_newest', seconds: 3, needs: '' },
    ]),
  );

  await cluster.join();
  await cluster.join();
  const applied: unknown[] = [];
  await until(async () => {
    const next = (await losses()).find((row) => row['remedy'] !== '' && row['needs'] === '');
    if (next !== undefined) await sql(first, String(next['remedy']));
    if (next !== undefined) applied.push(next['remedy']);
    expect((await losses()).map((row) => row['status'])).toEqual(['ok', 'ok', 'ok']);
  });
  expect(applied.toSorted()).toEqual([
    'alter cluster numOfMnodes 3',
    replicate,
    'alter database `My select` wal 2 fsync 0',
  ]);
  expect((await losses())[0]!['detail']).toContain('replicas have the same host name');

  await cluster.dnodes[2]!.kill();
  await until(async () =>
    expect(await losses()).toMatchObject([
      { status: 'outage', remedy: '', needs: 'dnode 3 online' },
      { status: 'outage' },
      { status: 'ok' },
    ]),
  );
});

test("a default cluster risks nothing in a power cut, and the monitor's samples do not count", async () => {
  const settings = { ...USERS_DEFAULTS, numOfMnodes: 3, monitor: 1 };
  const cluster = await startCluster({ dnodes: 3, settings });
  const { first } = cluster;
  await create(first, 'd');
  const safe = { host: { status: 'ok' }, disk: { status: 'ok' }, power: { status: 'ok' } };
  await untilRisks(cluster, safe);
  await until(async () => expect(await risksOf(first, 'log')).toMatchObject(safe));
  expect(await objectsOf(first, 'show databases')).toContainEqual(
    expect.objectContaining({ name: 'log', wallevel: 1, fsync: 3000 }),
  );
});

test('two replicas with an arbitrator are mended by syncs, and need no third', async () => {
  const cluster = await startCluster({ dnodes: 2, settings: { numOfMnodes: 2 } });
  await addArbitrator(cluster);
  await create(cluster.first, 'd', 'replica 2 wal 1');
  const remedy = 'alter database d wal 2 fsync 0';
  const loss = { status: 'loses_newest', remedy, needs: '' };
  await untilRisks(cluster, { host: loss, disk: loss, power: loss });
  await sql(cluster.first, remedy);
  const ok = { status: 'ok' };
  await untilRisks(cluster, { host: ok, disk: ok, power: ok });
});

test('zones are judged if there are any, and a zone that is safe to lose names the rows at risk', async () => {
  const cluster = await startCluster({ dnodes: 0 });
  for (const zone of ['a', 'a', 'b']) await cluster.join({ zone });
  const { first } = cluster;
  await create(first, 'd', 'replica 3 quorum 2');
  await untilRisks(cluster, {
    host: { status: 'ok' },
    zone: { status: 'outage', remedy: '', needs: 'dnodes in 3 zones' },
  });

  await cluster.join({ zone: 'c' });
  await untilRisks(cluster, { zone: { status: 'ok' } });
  await sql(first, 'alter database d quorum 1');
  await untilRisks(cluster, {
    zone: { status: 'loses_newest', remedy: 'alter database d quorum 2' },
  });
  const zones = await objectsOf(first, 'show cluster zones');
  expect(zones.map((row) => row['safe_to_lose'])).toEqual(['yes', 'yes', 'yes']);
  expect(zones.filter((row) => row['reason'] !== '')).toMatchObject([
    { db: 'd', reason: 'vgroup 2 can lose its newest rows, because it has quorum 1' },
  ]);
});

test('the time until a disk is full follows from its reports', async () => {
  const cluster = await startOnDisks([32]);
  const { first } = cluster;
  await create(first, 'd');
  await untilRisks(cluster, { space: { status: 'unknown', seconds: null } });
  // Another program takes 0.1 MiB a second.
  for (let second = 0; second <= 80; second += 2) {
    first.fs.free = (24 - second / 10) * MIB;
    await cluster.advance(2000);
  }
  const { space } = await risksOf(first);
  expect(space).toMatchObject({ status: 'full_soon' });
  // 16 MiB are left. The reports lag behind by a few seconds.
  expect(Math.abs(Number(space!['seconds']) - 160)).toBeLessThan(20);
});

test('a user sees the risks of its own databases', async () => {
  const { first } = await startCluster();
  await create(first, 'd');
  await sql(first, 'create database empty');
  await sql(first, 'create database other');
  await sql(first, "create user u pass 'a-long-password' privilege none");
  await sql(first, 'grant read on d.* to u');
  await sql(first, 'grant read on empty.* to u');
  const response = await fetch(`${first.rest}/rest/sql`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa('u:a-long-password')}` },
    body: 'show cluster risks',
  });
  const { data } = (await response.json()) as { data: unknown[][] };
  expect([...new Set(data.map(([db]) => db))]).toEqual(['d', 'empty']);
  expect((await risksOf(first, 'empty'))['disk']).toMatchObject({ status: 'empty' });
  await until(async () =>
    expect((await risksOf(first))['backup']).toMatchObject({
      status: 'no_backup',
      needs: expect.stringContaining('backupTarget'),
    }),
  );
});
