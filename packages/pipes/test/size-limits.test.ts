/** Rows that `max_size` has removed at one end of a pipe are no difference. */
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

/** Writes about 400 KiB at the times of the last ms. */
async function fill(db) {
  const from = Math.floor(clock.now()) - ROWS;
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
  expect(await verdicts(db)).toEqual({ t: 'equal' });
  await run(limited, db, `alter database ${db} max_size 0`);
}

test('a repair with deletes leaves the history that a limit has removed at the source', async () => {
  await removeAt(plant, 'small');
  await sql(plant, 'repair pipe small with deletes');
  await untilPipe(plant, 'small', { status: 'running' });
  expect(await verdicts('small')).toEqual({ t: 'equal' });
  expect(await countOf(centre, 'small')).toBe(ROWS);
});

test("a repair brings back the target's rows once its limit is lifted", async () => {
  await removeAt(centre, 'large');
  expect((await verdicts('large')).t).toContain('differs');
  await sql(plant, 'repair pipe large');
  await until(async () => expect(await countOf(centre, 'large')).toBe(ROWS));
});

test('a pipe says that the limit has removed rows which it has not sent', async () => {
  await openPipe('paused', 'wal_retention_size 1');
  await sql(plant, 'pause pipe paused');
  clock.advance(60_000);
  await fill('paused');
  await limit(plant, 'paused');
  // The feed keeps its newest file, and what was read in the last minute.
  for (let file = 0; file < 3; file++) {
    await run(plant, 'paused', `insert into t values (now, '${'x'.repeat(1000)}')`);
    await run(plant, 'paused', 'flush database paused');
    clock.advance(60_000);
  }
  await sql(plant, 'resume pipe paused');
  await until(async () => {
    const pipe = (await objectsOf(plant, 'show pipes')).find(({ name }) => name === 'paused');
    expect(pipe.last_error).toContain('outlasted max_size');
  });
});
