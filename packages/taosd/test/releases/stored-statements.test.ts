/**
 * The statements and grants that earlier releases have stored keep their meaning, by whichever way
 * they come: in a data folder, a dropped database, a backup or a dump. `statement-workload.mjs` has them.
 */
import { readFileSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { objectsOf, sql, until } from '@tdnode/testkit';
import { describe, expect, test } from 'vitest';
import { HttpStream } from '../../../http/test/http-stream.ts';
import type { Taosd } from '../harness.ts';
import { runTool } from '../run-tool.ts';
import {
  expectRecorded,
  install,
  newCluster,
  send,
  startAt,
  unpack,
  valuesOf,
  type Fixture,
} from './fixtures.ts';
import {
  GRANT_CONDITION,
  RENAMED_CHILDREN,
  SPEED_ANNOTATION,
  TAGGED_TABLES,
  databasesOf,
} from './statement-workload.mjs';

const RELEASE_0_5 = 'd958229f';
const RELEASE_0_6 = '23370ccc';
const RELEASE_0_7 = '77dcb2842';

/** Round 0 is in the mnode's checkpoint, and round 1 in its WAL. */
const ROUNDS = [0, 1];
const KEPT = ROUNDS.map((round) => databasesOf(round).kept);
const DROPPED = ROUNDS.map((round) => databasesOf(round).dropped);
const FAST_STREAMS = { maxFirstStreamCompDelay: 1000, maxStreamCompDelay: 100 };

async function openFolder(fixture: Fixture): Promise<Taosd> {
  const cluster = newCluster(FAST_STREAMS);
  await install(fixture, cluster);
  await startAt(cluster.first, fixture.time);
  return cluster.first;
}

async function restoreBackup({ folder }: Fixture): Promise<Taosd> {
  const dnode = await newCluster({
    ...FAST_STREAMS,
    backupTarget: `file://${folder}/backups`,
  }).join();
  await sql(dnode, 'restore cluster');
  return dnode;
}

async function restoreDump({ folder }: Fixture): Promise<Taosd> {
  const dnode = await newCluster(FAST_STREAMS).join();
  const restore = ['-h', 'localhost', '-P', String(dnode.port), '-i', 'dump'];
  await runTool('taosdump', restore, folder);
  return dnode;
}

/** Waits until the alert rule has one series, and checks its values. */
async function expectAlert(dnode: Taosd, name: string, values: object): Promise<void> {
  await until(async () => {
    const states = await objectsOf(dnode, 'show alert states');
    const own = states.filter(({ alert_name }) => alert_name === name);
    expect(
      own.map((state) => JSON.parse(String(state['value']))),
      name,
    ).toEqual([values]);
  });
}

/** The topic, the stream and the alert rules of `db` compute new rows as the release did. */
async function expectRunning(dnode: Taosd, db: string): Promise<void> {
  for (const rule of ['high', 'fast', 'hot']) await sql(dnode, `resume alert ${db}_${rule}`);
  const topic = await HttpStream.open(dnode.rest, { topic: `${db}_halves` });
  await sql(dnode, `insert into ${db}.readings values ('2024-01-05 00:00:00', 201, 'new fan')`);
  await sql(dnode, `insert into ${db}.fan0 values (now, 300) ${db}.fan1 values (now, 301)`);

  expect(await topic.rows(1)).toEqual([[100.5, 'New Fan']]);
  topic.close();
  await until(async () => expect(await valuesOf(dnode, `${db}.sums`)).toEqual([2.5, 3.5, 100.5]));
  await expectAlert(dnode, `${db}_high`, { half: 100.5 });
  await expectAlert(dnode, `${db}_hot`, { heat: 300 });
  await expectAlert(dnode, `${db}_fast`, { [SPEED_ANNOTATION]: 301 });
}

async function expectAllRunning(dnode: Taosd, databases: readonly string[]): Promise<void> {
  await Promise.all(databases.map((db) => expectRunning(dnode, db)));
}

describe.each([RELEASE_0_6, RELEASE_0_7])('the statements of release %s', (release) => {
  test('keep their results in its data folder, and in its dropped databases', async () => {
    const fixture = unpack(release, 'statements');
    const dnode = await openFolder(fixture);
    await expectRecorded(dnode, fixture);
    for (const db of DROPPED) await sql(dnode, `undrop database ${db}`);
    await expectRecorded(dnode, { answers: fixture.droppedAnswers });

    // This build writes the checkpoint again, and reads it back.
    await dnode.stop();
    await startAt(dnode, fixture.time);
    await expectRecorded(dnode, { answers: { ...fixture.answers, ...fixture.droppedAnswers } });
    await expectAllRunning(dnode, [...KEPT, ...DROPPED]);
  });

  test.each([
    ['backup', restoreBackup],
    ['dump', restoreDump],
  ])('keep their results in its %s', async (_, restore) => {
    const fixture = unpack(release, 'statements');
    const dnode = await restore(fixture);
    await expectRecorded(dnode, fixture);
    await expectAllRunning(dnode, KEPT);
  });
});

/** The files of the fixture's mnode that contain `text`. */
function mnodeFilesWith({ folder }: Fixture, text: string): string[] {
  const mnode = path.join(folder, 'dnode1/mnode');
  return readdirSync(mnode, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => path.join(parentPath, name))
    .filter((file) => readFileSync(file).includes(text))
    .map((file) => path.relative(mnode, file));
}

/** Those of the election, the three statements, and the creation of the inserted row's table. */
const NEW_VERSIONS = 5;

describe('the records of release 0.6.0', () => {
  test('a large undrop under a new name is replayed with the numbers that its vnode has applied', async () => {
    const fixture = unpack(RELEASE_0_6, 'statements');
    expect(mnodeFilesWith(fixture, 'returned').map((file) => path.dirname(file))).toEqual(['wal']);
    const dnode = await openFolder(fixture);
    await expectRecorded(dnode, { answers: fixture.undropAnswers });

    // New changes continue the numbers of the replayed ones.
    await sql(dnode, 'undrop table fleet.returned_t1');
    await sql(dnode, 'drop table fleet.returned_t0');
    await sql(dnode, 'insert into fleet.added using fleet.returned tags (-1) values (now, -1, 0)');
    expect(await sql(dnode, 'select tbname, v from fleet.returned order by v')).toEqual([
      ['added', -1],
      ['returned_t1', 1],
      ['renamed', 2],
      [`returned_t${RENAMED_CHILDREN - 1}`, RENAMED_CHILDREN - 1],
    ]);

    // With other numbers, the vnode would have got old changes again, which adds versions.
    const page = await fetch(`${dnode.rest}/metrics`).then((response) => response.text());
    const version = Number(/^tdnode_vnode_version\{.*db="fleet"\} (\d+)$/mu.exec(page)?.[1]);
    expect(version - fixture.undropVersion).toBeLessThanOrEqual(NEW_VERSIONS);
  });

  test('its tag sets are built again, and then choose the vgroup', async () => {
    const dnode = await openFolder(unpack(RELEASE_0_6, 'statements'));
    for (let g = 0; g < TAGGED_TABLES; g++) {
      const query = `select v from tagged.m where g = ${g}`;
      expect(await sql(dnode, query), query).toEqual([[g]]);
      await until(async () =>
        expect(String(await sql(dnode, `explain ${query}`)), query).toContain('tags choose 1 of 4'),
      );
      expect(await sql(dnode, query), query).toEqual([[g]]);
    }
  });
});

/** The grant still limits the rows, and a grant or revoke with the same condition finds it. */
async function expectGrant(dnode: Taosd, round: number, db: string): Promise<void> {
  const user = `tenant${round}`;
  const read = async (): Promise<unknown> =>
    JSON.parse(await send(dnode, `select v from ${db}.m`, `${user}:tenant-${round}`)).data;
  const grants = (): Promise<number> =>
    sql(dnode, 'show user privileges').then(({ length }) => length);
  expect(await read()).toEqual([[1]]);

  const before = await grants();
  await sql(dnode, `grant read on ${db}.m with ${GRANT_CONDITION} to ${user}`);
  expect(await grants()).toBe(before);
  await sql(dnode, `revoke read on ${db}.m with ${GRANT_CONDITION} from ${user}`);
  expect(await read()).toBeUndefined();
}

describe('the grants of release 0.5.0, whose conditions it printed with fewer quotes', () => {
  test('can be revoked in its data folder, and in its dropped databases', async () => {
    const fixture = unpack(RELEASE_0_5, 'grants');
    expect(fixture.answers['show user privileges']).toContain(`"${GRANT_CONDITION}"`);
    const dnode = await openFolder(fixture);
    for (const round of ROUNDS) {
      const { kept, dropped } = databasesOf(round);
      await expectGrant(dnode, round, kept);
      await sql(dnode, `undrop database ${dropped}`);
      await expectGrant(dnode, round, dropped);
    }
  });

  test('can be revoked after its backup is restored', async () => {
    const dnode = await restoreBackup(unpack(RELEASE_0_5, 'grants'));
    for (const round of ROUNDS) await expectGrant(dnode, round, databasesOf(round).kept);
  });
});
