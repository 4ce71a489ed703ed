/** The console's sources and pipes, with a real broker and a second cluster. */
import { until, sql, skipUnless } from '@tdnode/testkit';
import type { Page } from 'playwright-core';
import { expect, test } from 'vitest';
import { clusterOf } from '../cluster-harness.ts';
import { HOSTILE, confirm, logIn, useBrowser } from './console-harness.ts';
import type { Taosd } from '../harness.ts';
import { hasMosquitto, newMosquitto } from '../transfers/mosquitto.ts';
import { pipeToken } from '../../../pipes/test/pipe-harness.ts';

let plant: Taosd;
const open = useBrowser(() => plant);

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const list = (page: Page, name: string) => page.getByRole('group', { name, exact: true });

async function fill(page: Page, values: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, value] of Object.entries(values))
    await page.getByRole('dialog').getByRole('textbox', { name }).first().fill(value);
}

async function perform(page: Page, title: string): Promise<void> {
  await button(page, title).click();
  await confirm(page, title);
}

test('a source is previewed, and it and a pipe are created, watched and removed', async (context) => {
  skipUnless(context, hasMosquitto, 'there is no mosquitto');
  const broker = await newMosquitto();
  await broker.start();
  const { first: centre } = await clusterOf(1);
  const pipeTarget = `centre ${centre.rest} token=${await pipeToken(centre)}`;
  plant = (await clusterOf(1, { mqttBroker: `hall ${broker.url}`, pipeTarget })).first;
  await sql(plant, 'create database iot');
  const page = await open({ timezoneId: 'Asia/Shanghai' }, '/#streams');
  await logIn(page);
  const [sources, pipes, preview] = [
    list(page, 'MQTT sources'),
    list(page, 'Pipes'),
    list(page, 'Preview'),
  ];
  const time = Date.now();
  const publish = () => broker.publish('hall/pump1', [`{"t": ${time}, "temp": 21.5}`, HOSTILE]);

  await button(page, 'Create source').click();
  await fill(page, {
    Name: "Hall's",
    Broker: 'roof',
    Topic: 'hall/{device}',
    Supertable: 'readings',
    'Time field': 't',
  });
  await button(page, 'Preview for 5 s').click();
  await page.getByText('no mqttBroker roof').waitFor();
  await fill(page, { Broker: 'hall' });
  await page.getByText('The statement has changed').waitFor();
  await button(page, 'Preview for 60 s').click();
  await until(() => publish().then(() => preview.isVisible()));
  const local = new Date(time + 8 * 3_600_000).toISOString().slice(11, -1);
  for (const text of ['readings (device="pump1")', `${local}  temp=21.5`, HOSTILE])
    expect(await preview.textContent()).toContain(text);
  expect(await sql(plant, 'show iot.stables')).toEqual([]);
  await confirm(page, 'Create source');
  await sources.getByText('Running').waitFor();
  await publish();
  await sources.getByText('messages: 2 · rows: 1 · rejected: 1').waitFor();
  await button(page, "Rejected messages of Hall's").click();
  await list(page, "Rejected messages of Hall's").getByText(HOSTILE, { exact: true }).waitFor();

  await button(page, 'Create pipe').click();
  await fill(page, {
    Name: 'up',
    pipeTarget: 'centre',
    'Tag to add': 'plant',
    'Tag value': "O'Hare 北",
  });
  await confirm(page, 'Create pipe');
  await pipes.locator('.trouble', { hasText: 'iot' }).waitFor();
  await sql(centre, 'create database iot');
  await pipes.getByText('Running').waitFor();
  await button(page, 'Check pipe up').click();
  await button(page, 'Run').click();
  await list(page, 'Result').getByRole('row', { name: 'readings Equal 1 0 1 0 0' }).waitFor();
  await button(page, 'Close').click();
  expect(await sql(centre, 'select plant, temp from iot.readings')).toEqual([["O'Hare 北", 21.5]]);

  await perform(page, 'Pause pipe up');
  await sql(plant, "create user ann pass 'x'");
  const other = await open({ locale: 'zh-CN' }, '/#streams');
  await logIn(other, 'ann', 'x');
  await list(other, '同步管道').getByText('已暂停').waitFor();
  await list(other, 'MQTT 数据源').waitFor();
  expect(await other.locator('.transfers button').allTextContents()).toEqual(['被拒消息']);

  await perform(page, "Replay what Hall's has rejected");
  await perform(page, "Discard what Hall's has rejected");
  await sources.getByText('Running').waitFor();
  await perform(page, 'Resume pipe up');
  await pipes.getByText('Running').waitFor();
  await perform(page, 'Drop pipe up');

  const inflow = String((await sql(centre, 'show inflows'))[0][0]);
  const atCentre = await open({}, '/#streams', centre);
  await logIn(atCentre);
  await perform(atCentre, `Pause inflow ${inflow}`);
  await list(atCentre, 'Inflows').getByText('Paused').waitFor();
  await perform(atCentre, `Drop inflow ${inflow}`);
  expect(await sql(centre, 'show inflows')).toEqual([]);

  await perform(page, "Drop source Hall's");
  expect(await sql(plant, 'show statements')).toEqual([]);
});
