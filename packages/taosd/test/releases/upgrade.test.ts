/**
 * The current build opens what earlier releases wrote: data folders, stopped cleanly or killed with rows still in the WAL, dumps and
 * backups. It must return the rows that the release returned. `generate.mjs` writes the fixtures.
 */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { until, sql, WITH_POSTGRES, isFull, skipUnless, objectsOf } from '@tdnode/testkit';
import { Client } from 'pg';
import { describe, expect, test } from 'vitest';
import type { Taosd } from '../harness.ts';
import { HttpStream } from '../../../http/test/http-stream.ts';
import { ProtocolClient } from '../../../protocols/test/protocol-client.ts';
import { runTool } from '../run-tool.ts';
import { TmqClient } from '../../../websocket/test/tmq-client.ts';
import { hasMosquitto, newMosquitto, type Mosquitto } from '../transfers/mosquitto.ts';
import {
  expectAnswers,
  expectRecorded,
  install,
  newCluster,
  opened,
  releases,
  releasesWith,
  rowsOf,
  send,
  start,
  startAt,
  unpack,
  valuesOf,
  type Fixture,
} from './fixtures.ts';
import { LABELS, LONG_LABEL, PAGED_PREFIX, seriesOf, sizedRowOf } from './workload.mjs';

/** A killed dnode has both files and a WAL to replay. */
const SCENARIOS = [
  'three-killed',
  ...(isFull ? ['single-killed', 'single-stopped', 'two-stopped'] : []),
];
const SEGMENT_FORMAT_OFFSET = 8;

async function expectUsers(dnode: Taosd): Promise<void> {
  const read = 'select * from millis.p0';
  const write = "insert into events.raw values ('2024-01-01T00:00:00Z', 1)";
  const may = async (login: string, statement: string): Promise<boolean> =>
    (await send(dnode, statement, login)).includes('"succ"');
  for (const round of [0, 1]) {
    expect(await may(`writer${round}:write-${round}`, write)).toBe(true);
    expect(await may(`reader${round}:read-${round}`, read)).toBe(true);
    expect(await may(`reader${round}:read-${round}`, write)).toBe(false);
    expect(await may(`reader${round}:replaced`, read)).toBe(false);
    expect(await may(`dropped${round}:dropped`, read)).toBe(false);
  }
}

/** The format numbers of the files in a fixture whose names have that ending. */
function formatsOf({ folder }: Fixture, ending: string, offset = 4): number[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith(ending) && !file.includes('_bak'))
    .map((file) => readFileSync(path.join(folder, file)).readUInt32LE(offset));
}

test('the fixtures hold every released format of replica state and manifest', () => {
  const fixtures = releases.map((release) => unpack(release, 'three-killed'));
  const formats = (name: string): number[] => fixtures.flatMap((one) => formatsOf(one, name));
  expect(formats('replica')).toEqual(expect.arrayContaining([1, 2, 3]));
  expect(formats('manifest')).toEqual(expect.arrayContaining([2, 3, 4]));
});

describe.each(opened)('release %s', (release) => {
  test.each(SCENARIOS)('%s: the data is unchanged, and takes new writes', async (scenario) => {
    const fixture = unpack(release, scenario);
    const cluster = newCluster();
    await install(fixture, cluster);
    const { dnodes, first } = cluster;
    await Promise.all(
      dnodes.map(({ dir }) => runTool('taosd', ['-c', path.join(dir, 'cfg'), '--check'], dir)),
    );
    await start(cluster);
    await expectAnswers(dnodes, fixture.answers);
    await expectUsers(first);

    // The continuous query still runs.
    await sql(first, 'insert into events.raw values (now, 22)');
    await until(async () =>
      (await sql(first, 'select * from events.sums')).some((row) => row[1] === 22),
    );

    // A flush in the current format, into a partition that the release wrote, keeps old and new rows.
    await sql(first, "insert into millis.p0 values ('2024-01-01T03:00:00Z', 'more')");
    await Promise.all(dnodes.map((dnode) => dnode.stop()));
    await start(cluster);
    const {
      'select * from millis.p0': _appended,
      'select * from events.raw': _streamed,
      ...unchanged
    } = fixture.answers;
    await expectAnswers(dnodes.toReversed(), unchanged);
    expect(await sql(first, 'select v from millis.p0')).toEqual([['new'], ['more']]);
  });

  test('its dump is restored', async () => {
    const { folder, answers } = unpack(release, 'dump');
    const dnode = await newCluster().join();
    const restore = ['-h', 'localhost', '-P', String(dnode.port), '-i', 'dump'];
    for (const mode of [['--check'], [], ['--verify']])
      await runTool('taosdump', [...restore, ...mode], folder);
    await expectAnswers([dnode], answers);
  });
});

/** The consumer group and the resume token each continue with the one row that they had not read. */
async function expectUnread(
  dnode: Taosd,
  topic: string,
  resume: string,
  value: number,
): Promise<void> {
  const consumer = await TmqClient.subscribe(dnode, { group: 'readers', topics: [topic] });
  const polled: unknown[] = [];
  await until(async () => polled.push(...(await consumer.poll()).map(({ values }) => values)) > 0);
  consumer.close();
  expect(polled).toEqual([[value]]);
  const stream = await HttpStream.open(dnode.rest, { topic, resume });
  expect(await stream.rows(1)).toEqual([[value]]);
  stream.close();
}

describe.each(releasesWith('features'))('release %s', (release) => {
  const firstRows = [0, 1, 2, 3, 4, 5, 6, 7];
  const lastRows = [...firstRows, ...firstRows.map((v) => v + 100), 200].filter(
    (v) => v % 100 !== 3,
  );

  test('its topics, offsets, tokens, alerts and dropped tables work', async () => {
    const fixture = unpack(release, 'features');
    const cluster = newCluster();
    await install(fixture, cluster);
    const dnode = cluster.first;
    await startAt(dnode, fixture.time);
    const { 'show dropped': dropped, ...answers } = fixture.answers;
    for (const [query, rows] of Object.entries(answers))
      await until(async () => expect(await rowsOf(dnode, query), query).toBe(rows));
    // A later release may add columns at the end.
    const recorded: unknown[][] = JSON.parse(dropped);
    const listed: unknown[][] = JSON.parse(await rowsOf(dnode, 'show dropped'));
    expect(listed.map((row) => row.slice(0, recorded[0].length))).toEqual(recorded);

    for (const round of [0, 1]) {
      const [db, topic] = [`f${round}`, `rows${round}`];
      await expectUnread(dnode, topic, fixture.resumeTokens[round]!, 200);

      const login = `viewer${round}:${fixture.accessTokens[round]}`;
      expect(await send(dnode, `select v from ${db}.j`, login)).toContain('"succ"');
      expect(await send(dnode, `select * from f${1 - round}.j`, login)).toContain('"code":771');

      for (const object of [`table ${db}.dropped`, `table ${db}.t3`, `database gone${round}`])
        await sql(dnode, `undrop ${object}`);
      expect(await valuesOf(dnode, `${db}.dropped`)).toEqual([42]);
      expect(await valuesOf(dnode, `${db}.t3`)).toEqual([3, 103]);
      expect(await valuesOf(dnode, `gone${round}.t`)).toEqual([43]);

      await sql(dnode, `insert into ${db}.t7 values ('2024-01-02', 999, null)`);
      await until(
        async () =>
          JSON.stringify(await sql(dnode, 'show alert states')).split('999}').length === round + 2,
      );
      await sql(dnode, `drop stream sums${round}`);
    }
  });

  test('its backups and WAL archive are restored into a new cluster', async () => {
    const { folder } = unpack(release, 'features');
    const dnode = await newCluster({ backupTarget: `file://${folder}/backups` }).join();
    await sql(dnode, 'verify backup');
    await sql(dnode, 'restore database f0 as taken');
    expect(await valuesOf(dnode, 'taken.m')).toEqual(firstRows);
    for (const db of ['f0', 'f1']) {
      await sql(dnode, `restore database ${db} until 'latest'`);
      expect(await valuesOf(dnode, `${db}.m`)).toEqual(lastRows);
    }
    expect(await sql(dnode, 'show topics')).toHaveLength(4);
    expect(await sql(dnode, 'show alerts')).toHaveLength(4);
  });
});

/** Logs in as a round's user, which must happen by SCRAM, and reads the round's view. */
async function readViewByScram(dnode: Taosd, round: number): Promise<unknown[]> {
  const client = new Client(dnode.postgresUrl(`plant${round}`, `analyst${round}:scram-${round}`));
  let isScram = false;
  client.connection.on('authenticationSASLFinal', () => (isScram = true));
  await client.connect();
  try {
    expect(isScram).toBe(true);
    return (await client.query('select v from tens order by v')).rows.map(({ v }) => Number(v));
  } finally {
    await client.end();
  }
}

/** What a new PostgreSQL session gets for 5 / 2. */
async function halfOfFive(dnode: Taosd): Promise<unknown> {
  const client = new Client(dnode.postgresUrl('plant0'));
  await client.connect();
  const { rows } = await client.query('select 5 / 2 as half').finally(() => client.end());
  return rows[0].half;
}

const backupSettings = ({ folder }: Fixture) => ({
  backupTarget: `file://${folder}/backups`,
  backupKeyFile: path.join(folder, 'backup.key'),
});
const untilValues = (dnode: Taosd, table: string, values: number[]): Promise<void> =>
  until(async () => expect(await valuesOf(dnode, table), table).toEqual(values));

/** Starts the broker and the dnode of a fixture with sources and pipes, and checks its recorded results. */
async function openWithTransfers(
  fixture: Fixture,
  broker: Mosquitto,
  settings: object,
): Promise<Taosd> {
  await broker.start();
  const cluster = newCluster({ ...settings, ...backupSettings(fixture) });
  await install(fixture, cluster);
  const dnode = cluster.first;
  dnode.change({
    mqttBroker: `hall ${broker.url}`,
    pipeTarget: `self ${dnode.rest} token=${fixture.pipeToken}`,
  });
  await startAt(dnode, fixture.time);
  await expectRecorded(dnode, fixture);
  return dnode;
}

describe.each(releasesWith('transfers'))('release %s', (release) => {
  test('its views, SCRAM users, sources and pipes work', async (context) => {
    skipUnless(context, hasMosquitto, 'needs mosquitto and mosquitto_pub');
    const fixture = unpack(release, 'transfers');
    const broker = await newMosquitto();
    const dnode = await openWithTransfers(fixture, broker, WITH_POSTGRES);
    await until(async () =>
      expect(await objectsOf(dnode, 'show sources')).toMatchObject([
        { status: 'running' },
        { status: 'running' },
      ]),
    );

    for (const round of [0, 1]) {
      expect(await readViewByScram(dnode, round)).toEqual([20, 30, 40]);
      // A delete and a row are waiting for the pipe.
      expect(await valuesOf(dnode, `centre${round}.m`)).toEqual([1, 2, 3]);
      await sql(dnode, `resume pipe up${round}`);
      await untilValues(dnode, `centre${round}.m`, [2, 3, 4]);
      await broker.publish(`sensors${round}/pump`, '{"v":8}');
      await untilValues(dnode, `centre${round}.readings`, [7, 8]);
    }

    // Also in a cluster that 0.3.0 founded, where it was 2.5.
    expect(await halfOfFive(dnode)).toBe(2);

    // A new backup shares encrypted files with those of the release.
    await sql(dnode, 'backup database plant0');
    await sql(dnode, 'restore database plant0 as again');
    expect(await valuesOf(dnode, 'again.readings')).toEqual([7, 8]);
  });

  test('its encrypted backup and WAL archive are restored into a new cluster', async () => {
    const fixture = unpack(release, 'transfers');
    expect(readdirSync(path.join(fixture.folder, 'backups'))).toEqual(['encrypted']);
    const dnode = await newCluster({ ...WITH_POSTGRES, ...backupSettings(fixture) }).join();
    await sql(dnode, 'verify backup');
    await sql(dnode, "restore cluster until 'latest'");
    for (const round of [0, 1]) expect(await readViewByScram(dnode, round)).toEqual([20, 30, 40]);
    for (const list of ['show sources', 'show pipes'])
      expect(await objectsOf(dnode, list)).toMatchObject([
        { status: 'paused' },
        { status: 'paused' },
      ]);
  });
});

describe.each(releasesWith('corrections'))('release %s', (release) => {
  const corrected = [10, 40, 5_000_000_000];

  test('its rollups, corrections, renames, zone, inflows and rejected messages work', async (context) => {
    skipUnless(context, hasMosquitto, 'needs mosquitto and mosquitto_pub');
    const fixture = unpack(release, 'corrections');
    const dnode = await openWithTransfers(fixture, await newMosquitto(), { zone: 'rack1' });
    const settings = await sql(dnode, 'show cluster settings');
    expect(Object.fromEntries(settings)).toMatchObject({
      repairDelay: '1234',
      offlineThreshold: '4321',
    });
    expect(await objectsOf(dnode, 'show cluster maintenance')).toMatchObject([
      { zone: 'rack1', chosen_for: expect.stringMatching(/^\d+\D+\d+$/u) },
    ]);
    expect(String(await sql(dnode, 'show tokens'))).toContain('south_');

    const inflows = await objectsOf(dnode, 'show inflows');
    expect(inflows).toMatchObject([{ status: 'paused' }, { status: 'paused' }]);
    for (const { name } of inflows) await sql(dnode, `resume inflow ${String(name)}`);
    for (const round of [0, 1]) {
      const db = `grid${round}`;
      await untilValues(dnode, `centre${round}.m`, corrected);
      await sql(dnode, `insert into ${db}.p values (now - 1d, 5)`);
      await sql(dnode, `flush database ${db}`);
      await sql(dnode, `compact database ${db}`);
      expect(await valuesOf(dnode, `${db}.m`)).toEqual(corrected);
      // Only the rollups have the two expired rows.
      expect(await valuesOf(dnode, `${db}.power`)).toEqual([5, 60]);
      expect(await sql(dnode, `select sum(v) from ${db}.power`)).toEqual([[95]]);
    }

    await until(async () =>
      expect(await objectsOf(dnode, 'show sources')).toMatchObject([{ kept: 1 }, { kept: 1 }]),
    );
    await sql(dnode, 'alter source sensors0 discard rejected');
    await until(async () =>
      expect(await objectsOf(dnode, 'show sources')).toMatchObject([{ kept: 0 }, { kept: 1 }]),
    );
  });

  test('its WAL archive of corrections, renames and rollups is restored into a new cluster', async () => {
    const fixture = unpack(release, 'corrections');
    const dnode = await newCluster(backupSettings(fixture)).add();
    await startAt(dnode, fixture.time);
    for (const db of ['grid0', 'grid1']) {
      await sql(dnode, `restore database ${db} until 'latest'`);
      expect(await valuesOf(dnode, `${db}.m`)).toEqual(corrected);
      expect(await valuesOf(dnode, `${db}.even`)).toEqual([40]);
      await until(async () =>
        expect(await sql(dnode, `select sum(v) from ${db}.power`)).toEqual([[90]]),
      );
    }
  });
});

/** Undoes a round's changes as they are listed, from the newest to the oldest. */
async function expectUndone(dnode: Taosd, db: string): Promise<void> {
  const dropped = await objectsOf(dnode, 'show dropped');
  const changes = dropped.filter((change) => String(change.sql).includes(db));
  expect(changes).toHaveLength(7);
  for (const { id } of changes) await sql(dnode, `undo ${Number(id)}`);
  expect(await sql(dnode, `select v, note, g, site from ${db}.m`)).toEqual(
    [1, 2, 3, 4].map((v) => [v, `n${v}`, 1, 'north']),
  );
  expect(await sql(dnode, `select sum(c99) from ${db}.wide`)).toEqual([[15_000]]);
}

/** Writes a late row with a round's limited token, which its grants, view and streams must follow. */
async function expectTenant(dnode: Taosd, round: number, token: string): Promise<void> {
  const db = `shared${round}`;
  const [user, device] = [`tenant${round}:tenant-${round}`, `tenant${round}:${token}`];
  const insert = (table: string, login: string): Promise<string> =>
    send(dnode, `insert into ${db}.${table} values ('2024-01-01T00:30:00Z', 2)`, login);
  const read = async (table: string, login = user): Promise<unknown> =>
    JSON.parse(await send(dnode, `select v from ${db}.${table} order by v`, login)).data?.flat();
  expect([await read('m'), await read('others')]).toEqual([
    [1, 11],
    [2, 12],
  ]);
  expect([await read('totals'), await read('m', device)]).toEqual([undefined, undefined]);

  const east = `t2 using ${db}.m tags (2, 'east')`;
  await insert('t1', user);
  await insert(east, device);
  expect(await valuesOf(dnode, `${db}.m`)).toEqual([1, 2, 11, 12]);
  await insert('t0', device);
  await insert(east, user);
  expect([await read('m'), await read('others')]).toEqual([[1, 2, 11], [12]]);
  await untilValues(dnode, `${db}.totals`, [2, 14, 14]);
  expect(await valuesOf(dnode, `${db}.total_east`)).toEqual([2]);
  // The late row joins the two sessions of its table.
  await untilValues(dnode, `${db}.visits`, [2, 2, 12, 14]);
}

describe.each(releasesWith('undos'))('release %s', (release) => {
  test('its pending undos, grants by tag, named streams, extremes and unread rows work', async () => {
    const fixture = unpack(release, 'undos');
    expect(formatsOf(fixture, '.seg', SEGMENT_FORMAT_OFFSET)).toContain(3);
    const cluster = newCluster({ maxFirstStreamCompDelay: 1000, maxStreamCompDelay: 100 });
    await install(fixture, cluster);
    const dnode = cluster.first;
    await startAt(dnode, fixture.time);
    await expectRecorded(dnode, fixture);
    for (const db of ['exact0', 'exact1', 'slips0', 'slips1']) {
      await sql(dnode, `flush database ${db}`);
      await sql(dnode, `compact database ${db}`);
    }
    await expectRecorded(dnode, fixture);

    await Promise.all(
      [0, 1].map(async (round) => {
        await expectUnread(dnode, `aged${round}`, fixture.resumeTokens[round]!, 4);
        await expectUndone(dnode, `slips${round}`);
        await expectTenant(dnode, round, fixture.accessTokens[round]!);
      }),
    );
  });
});

/** The tag sets choose the one vgroup of each table, and follow an undo and a new value. */
async function expectTagSets(dnode: Taosd, db: string): Promise<void> {
  const expectChosen = async (g: number, v: number): Promise<void> => {
    const query = `select v from ${db}.m where g = ${g}`;
    expect(await sql(dnode, query), query).toEqual([[v]]);
    await until(async () =>
      expect(String(await sql(dnode, `explain ${query}`)), query).toContain('tags choose 1 of 4'),
    );
    expect(await sql(dnode, query), query).toEqual([[v]]);
  };
  for (let v = 3; v < 12; v++) await expectChosen(v, v);
  await expectChosen(102, 2);
  await undoOnly(dnode, `update ${db}.m`);
  await expectChosen(1, 1);
  await sql(dnode, `alter table ${db}.t0 set tag g = 200`);
  await expectChosen(200, 0);
}

/** Undoes the one listed change whose statement begins with `text`. */
async function undoOnly(dnode: Taosd, text: string): Promise<void> {
  const dropped = await objectsOf(dnode, 'show dropped');
  const changes = dropped.filter((change) => String(change.sql).startsWith(text));
  expect(changes, text).toHaveLength(1);
  await sql(dnode, `undo ${Number(changes[0]!.id)}`);
}

/** A round's schema is still locked, and its user has one of two tables and sees only that one. */
async function expectCustomer(dnode: Taosd, round: number): Promise<void> {
  const db = `service${round}`;
  const login = `north${round}:north-${round}`;
  const create = (table: string): Promise<string> =>
    send(dnode, `insert into ${db}.${table} using ${db}.m tags ('north') values (now, 11)`, login);
  expect(await create('n1')).toContain('"succ"');
  expect(await create('n2')).toContain('"error"');
  const own = await send(dnode, `select v from ${db}.own order by v`, login);
  expect(JSON.parse(own).data).toEqual([[10], [11]]);

  const point = await fetch(`${dnode.rest}/write?db=${db}`, {
    method: 'POST',
    headers: { authorization: `Basic ${btoa('root:taosdata')}` },
    body: 'm,customer=south volts=230',
  });
  expect(await point.text()).toContain('is locked');

  await undoOnly(dnode, `drop tables from ${db}.m`);
  expect(await valuesOf(dnode, `${db}.own`)).toEqual([1, 2, 3, 10, 11]);
}

describe.each(releasesWith('customers'))('release %s', (release) => {
  test('its tag sets, undo extracts, locks, table limits, batched drops and invoker views work', async () => {
    const fixture = unpack(release, 'customers');
    const files = readdirSync(fixture.folder, { recursive: true, encoding: 'utf8' });
    const endings = files.map((file) => path.extname(file));
    expect(endings).toEqual(expect.arrayContaining(['.rows', '.was']));
    const cluster = newCluster();
    await install(fixture, cluster);
    const dnode = cluster.first;
    await startAt(dnode, fixture.time);
    await expectRecorded(dnode, fixture);

    for (const round of [0, 1]) {
      await expectTagSets(dnode, `tagged${round}`);
      await expectCustomer(dnode, round);
      await undoOnly(dnode, `delete from extracted${round}.wide`);
      expect(await sql(dnode, `select sum(c99) from extracted${round}.wide`)).toEqual([[25_000]]);
    }
  });
});

/** The tables in the release's pages are found, and those that it dropped come back. */
async function expectPages(dnode: Taosd): Promise<void> {
  for (const round of [0, 1]) await sql(dnode, `undrop table paged.${PAGED_PREFIX}${round}`);
  await sql(dnode, `insert into paged.${PAGED_PREFIX}4000 values (now, 20)`);
  expect(await valuesOf(dnode, 'paged.m')).toEqual([0, 1, 10, 11, 20]);
}

/** The release's cut is still known, and new rows make the limit cut again. */
async function expectLimit(dnode: Taosd, db: string): Promise<void> {
  const sizeOf = async (): Promise<Record<string, unknown>> =>
    (await objectsOf(dnode, 'show sizes')).find(({ database }) => database === db)!;
  const before = await valuesOf(dnode, `${db}.t`);
  expect(before[0]).toBeGreaterThan(0);
  const { kept_from: keptFrom } = await sizeOf();
  expect(keptFrom).not.toBeNull();

  const added = Array.from({ length: 300 }, (_, i) => Number(before.at(-1)) + 1 + i);
  await sql(dnode, `insert into ${db}.t values ${added.map(sizedRowOf).join('')}`);
  await sql(dnode, `flush database ${db}`);
  await until(async () => {
    const size = await sizeOf();
    expect(size['kept_from']).not.toEqual(keptFrom);
    expect(size['bytes']).toBeLessThanOrEqual(Number(size['max_size']));
  });
  const after = await valuesOf(dnode, `${db}.t`);
  expect(after).toEqual([...before, ...added].slice(-after.length));
  expect(after.length).toBeGreaterThan(before.length * 0.8);
}

/**
 * The release has merged the successor of the series `a`, and this build merges that of `b`. Each
 * series then has one table, which its sender and its long labels still find.
 */
async function expectSeries(dnode: Taosd, db: string): Promise<void> {
  const client = new ProtocolClient(dnode);
  const read = (name: string, value: string): Promise<unknown> =>
    client.remoteRead(db, [name, '=', value]);
  const [merged, dropped] = LABELS;
  expect(await read(LONG_LABEL, 'File')).toEqual([{ labels: merged, values: [1, 2, 3] }]);
  expect(await read('query', dropped.query)).toEqual([{ labels: dropped, values: [2, 3] }]);

  await undoOnly(dnode, `drop tables from ${db}.restarts`);
  expect((await client.remoteWrite(db, 1, ...seriesOf(LABELS, 4))).status).toBe(204);
  for (const labels of LABELS)
    expect(await read('pod', labels.pod)).toEqual([{ labels, values: [1, 2, 3, 4] }]);
  expect(await sql(dnode, `show ${db}.tables`)).toHaveLength(LABELS.length);

  await client.influx(db, `drop series from restarts where "${LONG_LABEL}" != 'File'`);
  expect(await sql(dnode, `select distinct pod from ${db}.restarts`)).toEqual([['a']]);
}

describe.each(releasesWith('limits'))('release %s', (release) => {
  test('its size limits, paged checkpoint, sorted strings, long labels and successors work', async () => {
    const fixture = unpack(release, 'limits');
    expect(formatsOf(fixture, '.seg', SEGMENT_FORMAT_OFFSET)).toContain(4);
    expect(formatsOf(fixture, 'mnode/checkpoint')).toEqual([2]);
    expect(readdirSync(path.join(fixture.folder, 'dnode1/mnode')).join()).toMatch(/pages-\d/u);
    const cluster = newCluster();
    await install(fixture, cluster);
    const dnode = cluster.first;
    await startAt(dnode, fixture.time);
    await expectRecorded(dnode, fixture);

    // This build writes the files and the checkpoint again, and reads them back.
    for (const db of ['sorted0', 'sorted1', 'sized0', 'sized1'])
      await sql(dnode, `compact database ${db}`);
    await dnode.stop();
    await startAt(dnode, fixture.time);
    await expectRecorded(dnode, fixture);

    await expectPages(dnode);
    await Promise.all([0, 1].map((round) => expectLimit(dnode, `sized${round}`)));
    for (const round of [0, 1]) await expectSeries(dnode, `metrics${round}`);
  });
});
