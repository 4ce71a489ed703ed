/** A query that computes on a real merge thread, which only its termination can stop. */
import { ErrorCode } from '@tdnode/common';
import { sql, until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { startTaosd } from '../harness.ts';

const ENDLESS = 'select count(*) from d.t a, d.t b, d.t c where a.v + b.v + c.v < 0';

test('its CPU time is listed, and a kill gives its memory back', async () => {
  const taosd = await startTaosd();
  onTestFinished(() => taosd.dispose());
  const rows = Array.from({ length: 4500 }, (_, i) => `(${1e12 + i}, ${i})`);
  await sql(taosd, 'create database d keep 36500');
  await sql(taosd, 'create table d.t (ts timestamp, v int)');
  await sql(taosd, `insert into d.t values ${rows.join('')}`);
  const running = taosd.sql(ENDLESS);
  await until(async () =>
    expect((await sql(taosd, 'show queries'))[0]?.[8] ?? 0).toBeGreaterThan(200_000),
  );
  await sql(taosd, `kill query ${String((await sql(taosd, 'show queries'))[0]![0])}`);
  expect(await running).toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
  await until(async () =>
    expect((await taosd.metrics())['tdnode_memory_used_bytes{part="buffers"}']).toBe(0),
  );
});
