/** A continuous query of a user who is dropped runs on only if that user could have run it. */
import { openWithTables } from '@tdnode/testcluster';
import { ManualClock } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';

/** Eve's query copies `hr.pay` into `d.copy`. It has copied the value 1. */
async function withQueryOfEve() {
  const { server } = await openWithTables(new ManualClock(), '', { dropGrace: 3600 });
  onTestFinished(() => server.close());
  const run = async (statements: string[]) => {
    for (const sql of statements) await server.sql(sql);
  };
  /** Runs the statements, writes `v`, and returns all values that have been copied. */
  const copiedAfter = async (v: number, ...statements: string[]) => {
    await run(statements);
    await server.advance(2000);
    await server.sql(`insert into hr.pay values (now, ${v})`);
    for (let i = 0; i < 2; i++) await server.advance(12_000);
    return (await server.sql('select v from copy')).flat();
  };
  await run([
    'create database hr',
    'create table hr.pay (ts timestamp, v int)',
    "create user eve pass 'x'",
    'grant all on d.* to eve',
    'grant read on hr.* to eve',
  ]);
  await server.sql(
    'create stream s watermark 1s into copy as select max(v) as v from hr.pay interval(1s)',
    'eve',
  );
  expect(await copiedAfter(1)).toEqual([1]);
  const error = () => [...server.progress.values()].find(({ isFailing }) => isFailing)?.error;
  return { server, copiedAfter, error };
}

test('a running query passes to root, and keeps its name', async () => {
  const { server, copiedAfter, error } = await withQueryOfEve();
  expect(await copiedAfter(2, 'drop user eve')).toEqual([1, 2]);
  expect((await server.sql('show streams')).map((row) => row[1])).toEqual(['root']);
  const readOnlyEve = ["create user eve pass 'y'", 'alter user eve privilege read'];
  expect(await copiedAfter(3, ...readOnlyEve)).toEqual([1, 2, 3]);
  expect(error()).toBeUndefined();
  expect(await copiedAfter(4, 'drop stream s')).toEqual([1, 2, 3]);
});

test.each([
  'revoke read on hr.* from eve',
  'revoke write on d.* from eve',
  'alter user eve privilege read',
])('a query stays stopped after "%s", even if a new user has the name', async (revoke) => {
  const { copiedAfter, error } = await withQueryOfEve();
  expect(await copiedAfter(2, revoke)).toEqual([1]);
  expect(await copiedAfter(3, 'drop user eve')).toEqual([1]);
  expect(await copiedAfter(4, "create user eve pass 'y'")).toEqual([1]);
  expect(error()).toContain('its owner was dropped');
});

test('a query that is undropped without its owner waits for that user', async () => {
  const { copiedAfter, error } = await withQueryOfEve();
  const statements = ['drop table copy', 'drop user eve', 'undrop table copy'];
  expect(await copiedAfter(2, 'revoke read on hr.* from eve', ...statements)).toEqual([1]);
  expect(error()).toContain('there is no user eve');
  expect(await copiedAfter(3, "create user eve pass 'y'")).toEqual([1, 2, 3]);
});
