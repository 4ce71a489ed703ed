/** Sums of integers just beyond 2⁵³, which a double rounds to 2⁵³. */
import { ManualRest } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';

const THIRD = 3_002_399_751_580_331n;

const server = await ManualRest.open();
afterAll(() => server.close());

test.each([
  ['pair', [2n ** 53n - 1n, 2n]],
  ['negative_pair', [1n - 2n ** 53n, -2n]],
  ['thirds', [THIRD, THIRD, THIRD]],
  ['negative_thirds', [-THIRD, -THIRD, -THIRD]],
])('the sum of %s is exact in memory, in files and across tables', async (name, values) => {
  const db = `integer_sums_${name}`;
  const expected = String(values.reduce((sum, value) => sum + value));
  await sql(server, `create database ${db} keep 36500`);
  await sql(server, `create table ${db}.st (ts timestamp, v bigint) tags (g int)`);
  for (const [i, value] of values.entries()) {
    const row = `values (${1_700_000_000_000 + i}, ${value})`;
    await sql(server, `insert into ${db}.whole using ${db}.st tags (0) ${row}`);
    await sql(server, `insert into ${db}.part${i} using ${db}.st tags (1) ${row}`);
  }
  const sums = (): Promise<unknown[]> =>
    Promise.all(
      ['whole', 'st where g = 1'].map((from) =>
        sql(server, `select cast(sum(v) as binary(30)) from ${db}.${from}`),
      ),
    );
  expect(await sums()).toEqual([[[expected]], [[expected]]]);
  await sql(server, `flush database ${db}`);
  expect(await sums()).toEqual([[[expected]], [[expected]]]);
});
