/** Metric collection agents, each of which sends its own protocol. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { reservePorts, type PortBlock } from '@tdnode/launch';
import { until } from '@tdnode/testkit';
import { afterAll, beforeAll, test } from 'vitest';
import { startTaosd, type Taosd } from '../test/harness.ts';
import { blocksOf } from './pages.ts';
import {
  untilResponding,
  clients,
  debian,
  folder,
  freePort,
  outputOfModule,
  program,
  start,
  untilStored,
} from './program.ts';

let taosd: Taosd;
let open: PortBlock;
beforeAll(async () => {
  open = await reservePorts();
  taosd = await startTaosd({ opentsdbTelnetPort: open.port, statsdPort: open.port + 1 });
});
afterAll(async () => {
  await taosd.dispose();
  open.release();
});

test('collectd sends its values after an authentication challenge', async () => {
  const dir = folder('collectd');
  const lines = [
    `BaseDir "${dir}"`,
    `PluginDir "${debian}/usr/lib/collectd"`,
    `TypesDB "${debian}/usr/share/collectd/types.db"`,
    'Interval 1',
    'LoadPlugin load',
    'LoadPlugin write_http',
    '<Plugin write_http>',
    '  <Node "tdnode">',
    `    URL "${taosd.rest}/collectd/v1/write?db=collectd"`,
    '    User "root"',
    '    Password "taosdata"',
    '    Format "JSON"',
    '    BufferSize 1024',
    '  </Node>',
    '</Plugin>',
  ];
  writeFileSync(`${dir}/collectd.conf`, `${lines.join('\n')}\n`);
  const collectd = start(program('sbin/collectd'), ['-f', '-C', `${dir}/collectd.conf`]);
  await untilStored(taosd, 'select count(*) from collectd.load_load', collectd);
});

test('netdata exports over the OpenTSDB line protocol', async () => {
  const dir = folder('netdata');
  for (const name of ['cache', 'lib', 'log', 'plugins']) mkdirSync(`${dir}/${name}`);
  const off = (section: string, name = 'enabled'): string[] => [`[${section}]`, `${name} = no`];
  const config = [
    '[global]',
    `run as user = ${userInfo().username}`,
    '[directories]',
    `config = ${dir}`,
    `stock config = ${debian}/usr/lib/netdata/conf.d`,
    ...['cache', 'lib', 'log', 'plugins'].map((name) => `${name} = ${dir}/${name}`),
    `home = ${dir}`,
    `web = ${debian}/usr/share/netdata/web`,
    '[db]',
    'mode = ram',
    '[web]',
    `bind to = 127.0.0.1:${await freePort()}`,
    ...['health', 'ml', 'statsd'].flatMap((section) => off(section)),
    ...off('plugins', 'enable running new plugins'),
  ];
  writeFileSync(`${dir}/netdata.conf`, config.join('\n'));
  const exporting = [
    '[exporting:global]',
    'enabled = yes',
    '[opentsdb:tdnode]',
    'enabled = yes',
    `destination = 127.0.0.1:${open.port}`,
    'data source = as collected',
    'update every = 1',
  ];
  writeFileSync(`${dir}/exporting.conf`, exporting.join('\n'));
  const netdata = start(program('sbin/netdata'), ['-D', '-c', `${dir}/netdata.conf`]);
  await untilStored(
    taosd,
    'select count(*) from opentsdb_telnet.`netdata.system.cpu.user`',
    netdata,
  );
});

test('hot-shots sends to the StatsD port', async () => {
  await outputOfModule(`
    import StatsD from 'hot-shots';
    const client = new StatsD({ host: '127.0.0.1', port: ${open.port + 1}, globalTags: { page: 'home' } });
    client.increment('shop.hits', 3);
    client.timing('shop.time', 21.5);
    await new Promise((resolve) => client.close(resolve));`);
  await untilStored(taosd, "select `value` from statsd.shop_hits where page = 'home'");
  await untilStored(taosd, 'select mean from statsd.shop_time');
});

test('OpenTelemetry exports its metrics', async () => {
  await outputOfModule(`
    import { MeterProvider, PeriodicExportingMetricReader } from '@opentelemetry/sdk-metrics';
    import { OTLPMetricExporter } from '@opentelemetry/exporter-metrics-otlp-proto';
    const headers = { authorization: 'Basic ' + btoa('root:taosdata') };
    const exporter = new OTLPMetricExporter({ url: '${taosd.rest}/otlp/otel/v1/metrics', headers });
    const provider = new MeterProvider({ readers: [new PeriodicExportingMetricReader({ exporter })] });
    provider.getMeter('m').createHistogram('http.duration').record(12);
    await provider.shutdown();`);
  await untilStored(taosd, 'select `value` from otel.http_duration_sum');
});

test('Node-RED runs the documented flow', async () => {
  const [flow] = blocksOf('node-red', ['json'], taosd.port + 11);
  const nodes = JSON.parse(flow!.code) as object[];
  const tab = { id: 'tab', type: 'tab', label: 'imported' };
  const dir = folder('node-red');
  const file = `${dir}/flows.json`;
  writeFileSync(file, JSON.stringify([tab, ...nodes.map((node) => ({ ...node, z: tab.id }))]));
  const port = await freePort();
  const main = `${clients}/node_modules/node-red/red.js`;
  const words = [main, '--userDir', dir, '--port', String(port), file];
  const nodeRed = start(process.execPath, words);
  const inject = `http://127.0.0.1:${port}/inject/a1`;
  await untilResponding(`http://127.0.0.1:${port}/`, nodeRed);
  await until(async () => (await fetch(inject, { method: 'POST' })).ok); // 404 until the flow runs
  await untilStored(taosd, 'select temperature from home.room', nodeRed);
});
