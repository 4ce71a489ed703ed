/** Alerts to a real Alertmanager, which passes them on to a webhook. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { reservePorts } from '@tdnode/launch';
import { startDnode } from '@tdnode/testcluster';
import { until, sql, skipUnless, temporaryFolder, FastClock, isResponding } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { MockWebhook, targetLines } from './mock-webhook.ts';

const PROGRAM = 'prometheus-alertmanager';
const hasAlertmanager = spawnSync(PROGRAM, ['--version']).status === 0;

/** Starts an Alertmanager on loopback that routes everything to `receiver`; returns its URL. */
async function startAlertmanager(receiver: MockWebhook): Promise<string> {
  const dir = temporaryFolder('alertmanager');
  const ports = await reservePorts();
  const config = {
    route: { receiver: 'mock', group_by: ['alertname'], group_wait: '0s', group_interval: '1s' },
    receivers: [{ name: 'mock', webhook_configs: [{ url: `http://${receiver.host}/` }] }],
  };
  writeFileSync(path.join(dir, 'config.yml'), JSON.stringify(config));
  const flags = [
    `--config.file=${dir}/config.yml`,
    `--storage.path=${dir}`,
    `--web.listen-address=127.0.0.1:${ports.port}`,
    '--cluster.listen-address=',
    '--log.level=error',
  ];
  const child = spawn(PROGRAM, flags, { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
    ports.release();
  });
  const url = `http://127.0.0.1:${ports.port}`;
  await until(() => isResponding(`${url}/-/ready`));
  return url;
}

test('Alertmanager gets a firing alert, its repetitions and its end', async (context) => {
  skipUnless(context, hasAlertmanager, `needs ${PROGRAM}`);
  const [routed, direct] = [await new MockWebhook().start(), await new MockWebhook().start()];
  onTestFinished(() => [routed, direct].forEach((webhook) => webhook.close()));
  const url = await startAlertmanager(routed);
  const alertTarget = targetLines(
    `ops alertmanager ${url}/`,
    `chat webhook http://${direct.host}/`,
  );
  const dnode = await startDnode(
    { alertTarget, alertResendInterval: 1 },
    new FastClock({ idleSpeed: 1 }),
  );
  const active = async (): Promise<{ readonly endsAt: string }[]> =>
    (await (await fetch(`${url}/api/v2/alerts`)).json()) as { endsAt: string }[];

  await sql(dnode, 'create database d');
  await sql(dnode, 'create table d.meters (ts timestamp, v float) tags (`site name` nchar(8))');
  await sql(dnode, `insert into d.d1 using d.meters tags ('北京') values (now - 1m, 100.1)`);
  await sql(
    dnode,
    `create alert hot every 1s labels (severity 'page') annotations (summary 'too hot')
     as select last(v) from d.meters group by tbname, \`site name\` having last(v) > 100`,
  );
  await until(() => expect(routed.eventsOf('hot')).toEqual(['firing d1']));
  const [first] = await active();
  expect(first).toMatchObject({
    labels: { alertname: 'hot', severity: 'page', site_name: '北京', tbname: 'd1' },
    annotations: { summary: 'too hot', last_v: '100.1' },
    status: { state: 'active' },
  });
  await until(async () =>
    expect(Date.parse((await active())[0]!.endsAt)).toBeGreaterThan(Date.parse(first!.endsAt)),
  );

  await sql(dnode, 'insert into d.d1 values (now, 20)');
  await until(() => expect(routed.eventsOf('hot')).toEqual(['firing d1', 'resolved d1']));
  expect(await active()).toEqual([]);

  // A webhook gets from TDnode what it would get from Alertmanager, fingerprints included.
  await until(() => expect(direct.requests).toHaveLength(2));
  const comparable = ({ requests }: MockWebhook): unknown[] =>
    requests.map(({ body }) => ({
      ...body,
      receiver: '',
      externalURL: '',
      alerts: body.alerts.map((alert) => ({
        ...alert,
        startsAt: Date.parse(alert.startsAt),
        endsAt: Date.parse(alert.endsAt),
      })),
    }));
  expect(comparable(direct)).toEqual(comparable(routed));
});
