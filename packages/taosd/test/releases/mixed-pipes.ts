/** Pipes in both directions between this build and the last release, which is then upgraded under load. */
import path from 'node:path';
import { MS_PER_DAY } from '@tdnode/common';
import { BUILD_LEVEL } from '@tdnode/contracts';
import { until, sql, objectsOf } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';
import { newTaosd, type Taosd } from '../harness.ts';
import { linesOf, pipeToken, untilPipe } from '../../../pipes/test/pipe-harness.ts';

const T = Date.now() - MS_PER_DAY;
/** Only the targets keep rows of this time. */
const PAST = T - 100 * MS_PER_DAY;

/** A pipe, which has the name of its database at both ends. */
interface Flow {
  readonly db: string;
  readonly source: Taosd;
  readonly target: Taosd;
}

async function run(server: Taosd, db: string, ...statements: string[]): Promise<void> {
  for (const text of statements)
    expect(await server.sql(text, `/rest/sql/${db}`), `${db}: ${text}`).not.toHaveProperty('desc');
}

/** The check, SQL and the status must agree that the copy is right. */
async function expectCopied(
  { db, source, target }: Flow,
  supertable: string,
  fields: string,
): Promise<void> {
  await untilPipe(source, db, { status: 'running' });
  const checked = await objectsOf(source, `check pipe ${db}`);
  expect(
    checked.filter(({ status }) => status !== 'equal'),
    db,
  ).toEqual([]);
  const text = `select tbname, ts, ${fields} from ${db}.${supertable} where ts >= ${T}`;
  const lines = await linesOf(source, text);
  expect(await linesOf(target, text), db).toEqual(lines.map((line) => `north_${line}`));
  await untilPipe(source, db, { status: 'running' });
}

async function copyBefore(flow: Flow): Promise<void> {
  const { db, source, target } = flow;
  await sql(source, `create database ${db} update 1 keep 30`);
  await sql(target, `create database ${db} update 1`);
  const tables = ['busy', 'idle', 'marked', 'dropped', 'undropped'];
  await run(
    source,
    db,
    'create stable m (ts timestamp, v int, note binary(4)) tags (site int)',
    ...tables.map(
      (name, i) =>
        `insert into ${name} using m tags (${i}) values (${T}, 1, 'a') (${T + 1}, 2, 'b')`,
    ),
    'create table plain (ts timestamp, v int)',
    `insert into plain values (${T}, 1)`,
    `create pipe ${db} from database ${db} to other tag plant 'north' with deletes`,
  );
  await expectCopied(flow, 'm', 'v, note, site');
  await run(
    source,
    db,
    'alter stable m add column w double',
    'alter stable m modify column note binary(12)',
    'alter stable m add tag line int',
    'alter table busy set tag line = 7',
    `insert into busy values (${T}, 3, 'overwritten', 0.5)`,
    `insert into later using m tags (8, 9) values (${T}, 4, null, 1.5)`,
    `delete from busy where ts = ${T + 1}`,
    'drop table dropped',
  );
  await expectCopied(flow, 'm', 'v, note, w, site, line');
  await run(
    target,
    db,
    ...['idle', 'undropped', 'plain'].map(
      (name) => `insert into north_${name} (ts, v) values (${PAST}, 0)`,
    ),
    // A pipe that compared all tables again would overwrite this.
    `insert into north_marked (ts, v) values (${T}, -1)`,
  );
}

/** Inserts rows until `work` ends, as far as the source is up. */
async function underLoad({ db, source }: Flow, work: Promise<void>): Promise<void> {
  let isOver = false;
  let rows = 10;
  const writing = until(async () => {
    await Promise.allSettled([
      sql(source, `insert into ${db}.busy (ts, v) values (${T + ++rows}, ${rows})`),
    ]);
    return isOver;
  });
  await Promise.all([writing, work.finally(() => (isOver = true))]);
}

async function expectResumed(flow: Flow): Promise<void> {
  const { db, source, target } = flow;
  await sql(source, `insert into ${db}.busy (ts, v) values (${T + 2}, 0)`);
  const text = `select ts, v from ${db}.m where site = 0`;
  await until(async () => expect(await linesOf(target, text)).toEqual(await linesOf(source, text)));
  await untilPipe(source, db, { status: 'running' });
  expect(await sql(target, `select v from ${db}.north_marked`), db).toEqual([[-1], [2]]);
  await sql(source, `insert into ${db}.marked (ts, v) values (${T}, 5)`);
}

/** Most of these tables have had no row since the upgrade. */
async function copyAfter(flow: Flow): Promise<void> {
  const { db, source, target } = flow;
  await run(
    source,
    db,
    'alter table idle rename to renamed',
    'alter table plain rename to simple',
    'alter table simple rename column v to level',
    'alter stable m rename column v to volts',
    'alter stable m rename tag site to area',
    'alter stable m rename to gauges',
    'delete from renamed where volts = 2',
    'update later set w = null where true',
    'drop table undropped',
  );
  await expectCopied(flow, 'gauges', 'volts, note, w, area, line');
  await run(source, db, 'undrop table undropped');
  await expectCopied(flow, 'gauges', 'volts, note, w, area, line');
  expect(
    await linesOf(target, `select tbname, volts from ${db}.gauges where ts < ${T}`),
    db,
  ).toEqual(['north_renamed,0', 'north_undropped,0']);
  expect(await sql(target, `select level from ${db}.north_simple`), db).toEqual([[0], [1]]);
  expect(await sql(target, `show ${db}.stables`), db).toHaveLength(1);
}

/** `release` is the folder of the built release. */
export async function upgradeLateEnd(release: string): Promise<void> {
  const early = await newTaosd({ pipeCheckInterval: 0 });
  const late = await newTaosd(
    { pipeCheckInterval: 0 },
    path.join(release, 'packages/taosd/bin/taosd'),
  );
  for (const server of [early, late]) onTestFinished(() => server.dispose());
  await early.startOnFreePorts();
  late.change({ pipeTarget: `other ${early.rest} token=${await pipeToken(early)}` });
  await late.startOnFreePorts();
  early.change({ pipeTarget: `other ${late.rest} token=${await pipeToken(late)}` });
  await early.stop();
  await early.start();
  const flows = [
    { db: 'from_old', source: late, target: early },
    { db: 'to_old', source: early, target: late },
  ];
  await Promise.all(flows.map(copyBefore));

  const upgrade = (async () => {
    await late.stop();
    late.program = early.program;
    await late.start();
    await until(async () => (await late.metrics())['tdnode_feature_level'] === BUILD_LEVEL);
  })();
  await Promise.all(flows.map((flow) => underLoad(flow, upgrade)));
  await Promise.all(flows.map(expectResumed));
  await Promise.all(flows.map(copyAfter));
}
