/** A pipe says which rows a `max_size` at either end has kept from its target. */
import { objectsOf, sql, until } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { startPair } from './pair.ts';
import { run, untilPipe } from './pipe-harness.ts';

const { plant, centre, clock, verdicts } = await startPair({
  settings: { dropGrace: 0 },
  walSegmentBytes: 1024,
});
const ROWS = 400;

const countOf = async (server, db) => (await sql(server, `select count(*) from ${db}.t`))[0]?.[0];

const pipeNamed = async (wanted) =>
  (await objectsOf(plant, 'show pipes')).find(({ name }) => name === wanted);

/** Writes about 400 KiB, a row for each ms. */
async function fill(db, ageMs = 0) {
  const from = Math.floor(clock.now()) - ageMs - ROWS;
  const values = Array.from({ length: ROWS }, (_, i) => `(${from + i}, '${`${i}`.padEnd(1000)}')`);
  await run(plant, db, `insert into t values ${values.join('')}`);
}

async function openPipe(db, options = '') {
  for (const server of [plant, centre])
    await sql(server, `create database ${db} comp 0 ${options}`);
  await run(plant, db, 'create table t (ts timestamp, pad binary(1000))');
  await sql(plant, `create pipe ${db} from database ${db} to centre with deletes`);
  await untilPipe(plant, db, { status: 'running' });
}

async function limit(server, db) {
  await run(server, db, `flush database ${db}`, `alter database ${db} max_size 200KB`);
  await until(async () => expect(await countOf(server, db)).toBeLessThan(ROWS / 2));
}

async function removeAt(limited, db) {
  await openPipe(db);
  await fill(db);
  await until(async () => expect(await countOf(centre, db).catch(() => 0)).toBe(ROWS));
  await limit(limited, db);
}

test('a repair with deletes leaves the history that a limit has removed at the source', async () => {
  await removeAt(plant, 'small');
  expect(await verdicts('small')).toEqual({ t: 'equal' });
  await sql(plant, 'alter database small max_size 0');
  await sql(plant, 'repair pipe small with deletes');
  await untilPipe(plant, 'small', { status: 'running' });
  expect(await verdicts('small')).toEqual({ t: 'equal' });
  expect(await countOf(centre, 'small')).toBe(ROWS);
});

test.each(['0', '1GB'])(
  "a repair brings back the target's rows after max_size %s",
  async (size) => {
    const db = `raised${size}`.toLowerCase();
    await removeAt(centre, db);
    expect((await verdicts(db)).t).toMatch(/^lacking t: the target lacks rows before .* max_size/u);
    await untilPipe(plant, db, { status: 'running' });
    await sql(centre, `alter database ${db} max_size ${size}`);
    expect((await verdicts(db)).t).toContain('differs');
    await sql(plant, `repair pipe ${db}`);
    await until(async () => expect(await countOf(centre, db)).toBe(ROWS));
    expect(await verdicts(db)).toEqual({ t: 'equal' });
  },
);

test('a new pipe says what a full target has no room for, and copies it to one that has', async () => {
  await removeAt(centre, 'filled');
  await sql(plant, "create pipe second from database filled to centre prefix 'b_'");
  expect((await verdicts('second')).t).toContain('lacking');
  expect((await pipeNamed('second')).last_error).toContain('its max_size leaves no room');

  await sql(centre, 'alter database filled max_size 1GB');
  await sql(plant, "create pipe third from database filled to centre prefix 'c_'");
  expect(await verdicts('third')).toEqual({ t: 'equal' });
  expect(await sql(centre, 'select count(*) from filled.c_t')).toEqual([[ROWS]]);
});

/** The feed keeps its newest file, and what was read in the last minute. */
async function outlastFeed(db) {
  for (let file = 0; file < 3; file++) {
    await run(plant, db, `insert into t values (now, '${'x'.repeat(1000)}')`);
    await run(plant, db, `flush database ${db}`);
    clock.advance(60_000);
  }
}

test.each([
  ['recent', 0],
  ['older', 86_400_000],
])('a pipe says that the limit has removed %s rows which it has not sent', async (db, ageMs) => {
  await openPipe(db, 'wal_retention_size 1');
  await sql(plant, `pause pipe ${db}`);
  clock.advance(60_000);
  await fill(db, ageMs);
  await limit(plant, db);
  await outlastFeed(db);
  await sql(plant, `resume pipe ${db}`);
  const loss = /max_size has removed rows of t before .*, which may not have been sent/u;
  expect((await verdicts(db)).t).toMatch(new RegExp(`^lacking .*${loss.source}`, 'u'));
  await untilPipe(plant, db, { status: 'degraded' });
  expect((await pipeNamed(db)).last_error).toMatch(loss);

  await sql(plant, `repair pipe ${db}`);
  expect(await verdicts(db)).toEqual({ t: 'equal' });
});

test('a cut during an outage is no loss if its rows were sent before', async () => {
  await openPipe('sent', 'wal_retention_size 1');
  await fill('sent');
  await run(plant, 'sent', 'flush database sent');
  expect(await verdicts('sent')).toEqual({ t: 'equal' });
  await sql(plant, 'pause pipe sent');
  await limit(plant, 'sent');
  await outlastFeed('sent');
  await sql(plant, 'resume pipe sent');
  expect(await verdicts('sent')).toEqual({ t: 'equal' });
  expect((await pipeNamed('sent')).last_error).toContain('the feed lacks changes');
});

test('a pipe that has never reached its target says what the limit has removed since its creation', async () => {
  await sql(plant, 'create database late comp 0');
  await run(plant, 'late', 'create table t (ts timestamp, pad binary(1000))');
  await sql(plant, 'create pipe late from database late to centre');
  await fill('late');
  await limit(plant, 'late');
  await sql(centre, 'create database late');
  await untilPipe(plant, 'late', { status: 'degraded' });
  expect((await verdicts('late')).t).toContain('lacking');

  // The rows were gone before this one was created.
  await sql(plant, "create pipe later from database late to centre prefix 'b_'");
  expect(await verdicts('later')).toEqual({ t: 'equal' });
});
