/** Sends the same selects to TDnode and to a real PostgreSQL: the results are equal, or TDnode refuses. */
import { reservePorts } from '@tdnode/launch';
import { isFull } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';
import { startPostgres } from '../../../scripts/bench/own-postgres.mjs';
import { generatedSelect, setupOf } from '../../postgres/test/generated-selects.ts';
import {
  judge,
  MAX_UNEQUAL_SHARE,
  outcomeOf,
  printCases,
  recording,
  type Case,
} from '../../postgres/test/outcomes.ts';
import { WireClient } from '../../postgres/test/wire-client.ts';
import { taosd } from '../test/shared-server.ts';

const SEED = Number(process.env['TDNODE_SEED'] ?? 1);
const CASES = Number(process.env['TDNODE_CASES'] ?? (isFull ? 10_000 : 2000));
const RECORDED_CASES = 400;

let theirs: WireClient;
let ours: WireClient;

beforeAll(async () => {
  const ports = await reservePorts();
  const stop = await startPostgres(ports.port);
  await taosd.sql("create database compared precision 'us' keep 36500 vgroups 2");
  theirs = await WireClient.open(ports.port, { database: 'postgres' });
  ours = await WireClient.open(taosd.postgresPort, { database: 'compared' });
  for (const sql of setupOf('postgres')) await theirs.rows(sql);
  for (const sql of setupOf('tdnode')) await ours.rows(sql);
  return async () => {
    for (const client of [ours, theirs]) client.socket.destroy();
    await stop();
    ports.release();
  };
});

async function casesOf(selects: readonly string[]): Promise<Case[]> {
  const cases: Case[] = [];
  for (const sql of selects) cases.push({ sql, expected: await outcomeOf(theirs, sql) });
  return cases;
}

function generated(seed: number, length: number): string[] {
  return Array.from({ length }, (_, i) => generatedSelect(seed + i));
}

test(`${CASES} generated selects agree (seed ${SEED})`, async () => {
  const { different, refused, lenient } = await judge(ours, await casesOf(generated(SEED, CASES)));
  expect(different).toEqual([]);
  for (const some of [refused, lenient])
    expect(some.length, some.slice(0, 20).join('\n')).toBeLessThan(CASES * MAX_UNEQUAL_SHARE);
});

test.each([
  ['operators', recording('operators').selects],
  ['times', recording('times').selects],
  ['functions', recording('functions').selects],
  ['generated', generated(1, RECORDED_CASES)],
])('the recorded results are those of PostgreSQL: %s', async (name, selects) => {
  await expect(printCases(await casesOf(selects))).toMatchFileSnapshot(recording(name).file);
});
