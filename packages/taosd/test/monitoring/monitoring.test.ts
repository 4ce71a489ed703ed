/** What only a real process shows of monitoring: the figures of its host and disk, and all that it prints. */
import { sql, until } from '@tdnode/testkit';
import { afterAll, expect, test } from 'vitest';
import { MockWebhook } from '../../../alerts/test/mock-webhook.ts';
import { startTaosd } from '../harness.ts';

const chat = await new MockWebhook().start();
const alertTarget = `chat webhook http://bot:s3cret@${chat.host}/s3cret`;
const taosd = await startTaosd({ monitor: 1, monitorInterval: 1, alertTarget });
afterAll(() => taosd.dispose().finally(() => chat.close()));

test('the log database gets the figures of the host', async () => {
  await until(async () => expect((await taosd.sql('select count(*) from log.dn1')).rows).toBe(1));
  const [row] = await sql(taosd, 'select cpu_cores, mem_taosd, mem_total, disk_total from log.dn');
  for (const figure of row!) expect(figure).toBeGreaterThan(0);
});

test('an alert reaches its webhook, whose secret is in no log and no output', async () => {
  await sql(taosd, 'create database d');
  await sql(taosd, 'create table d.t (ts timestamp, v int)');
  await sql(taosd, 'create alert silent every 1s notify chat as no data from d.t for 1s');
  await until(() => expect(chat.eventsOf('silent')).toEqual(['firing t']));
  expect((await taosd.finalLog()) + taosd.output).not.toContain('s3cret');
});
