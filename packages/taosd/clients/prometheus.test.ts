/** Prometheus and related tools, from Debian and npm. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { taosd } from '../test/shared-server.ts';
import { blocksOf } from './pages.ts';
import {
  untilResponding,
  folder,
  freePort,
  outputOfModule,
  program,
  start,
  untilStored,
} from './program.ts';

test('Prometheus scrapes, writes remotely and reads what other clients wrote', async () => {
  const [config] = blocksOf('prometheus', ['yaml'], taosd.port + 11);
  const [push] = blocksOf('prometheus', ['js'], taosd.port + 11);
  await outputOfModule(push!.code);
  const dir = folder('prometheus');
  writeFileSync(`${dir}/prometheus.yml`, config!.code.replace('15s', '1s'));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [
    `--config.file=${dir}/prometheus.yml`,
    `--storage.tsdb.path=${dir}/data`,
    `--web.listen-address=${address}`,
  ];
  const prometheus = start(program('bin/prometheus'), flags);
  await untilStored(taosd, 'select count(*) from metrics.up', prometheus);
  // Only TDnode has this series, which the documented snippet pushed.
  const answer = await outputOfModule(`
    import { PrometheusDriver } from 'prometheus-query';
    const driver = new PrometheusDriver({ endpoint: 'http://${address}' });
    const { result } = await driver.instantQuery('sum(last_over_time(queue_size[1h]))');
    console.log(result[0].value.value);`);
  expect(answer, prometheus.output()).toBe('15\n');
});

test('promtool finds no problems in /metrics', async () => {
  const page = await fetch(`${taosd.rest}/metrics`);
  const check = start(program('bin/promtool'), ['check', 'metrics']);
  check.child.stdin!.end(await page.text());
  const [code] = (await once(check.child, 'close')) as [number];
  expect([code, check.output()]).toEqual([0, '']);
});

test('vmagent of VictoriaMetrics writes what it scrapes', async () => {
  const dir = folder('vmagent');
  const config = `scrape_configs: [{ job_name: x, scrape_interval: 1s, static_configs: [{ targets: ['${taosd.rest.slice(7)}'] }] }]`;
  writeFileSync(`${dir}/scrape.yml`, config);
  const listen = `127.0.0.1:${await freePort()}`;
  const vmagent = start(program('bin/vmagent'), [
    `-httpListenAddr=${listen}`,
    `-promscrape.config=${dir}/scrape.yml`,
    `-remoteWrite.tmpDataPath=${dir}/data`,
    `-remoteWrite.url=${taosd.rest}/prometheus/v1/remote_write/vm`,
    '-remoteWrite.basicAuth.username=root',
    '-remoteWrite.basicAuth.password=taosdata',
  ]);
  await untilResponding(`http://${listen}/`, vmagent);
  await untilStored(taosd, 'select count(*) from vm.up', vmagent);
});
